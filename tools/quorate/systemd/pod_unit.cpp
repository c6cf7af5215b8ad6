#include "tools/quorate/systemd/pod_unit.hpp"

#include "adapters/base/files.hpp"
#include "adapters/kubeadm/paths.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/seed/private_etcd.hpp"
#include "core/rules/etcd_versions.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/systemd/service.hpp"

namespace quorate::cli {
namespace {

constexpr const char* pod_unit_head =
    R"(# Written by quorate adopt in place of kubeadm's static pod; quorate adopt undo removes it.
[Unit]
Description=etcd of the Kubernetes control plane
After=network-online.target
Wants=network-online.target
Before=kubelet.service
ConditionPathExists=!/etc/kubernetes/manifests/etcd.yaml
StartLimitIntervalSec=0

[Install]
WantedBy=multi-user.target

[Service]
# Not notify: the kubelet must start also while etcd has no quorum.
Type=exec
NotifyAccess=main
# As the kubelet: the kernel kills any pod first.
OOMScoreAdjust=-999
LimitNOFILE=1048576
)";

std::filesystem::path pod_unit_file() {
    return std::filesystem::path(unit_directory) / pod_unit_name;
}

// systemd.syntax(7). Each of `doubled` stands for itself only if it is written twice.
std::string unit_word(const std::string& word, std::string_view doubled) {
    constexpr std::string_view digits = "0123456789abcdef";
    std::string text;
    for (const char letter : word) {
        const auto byte = static_cast<unsigned char>(letter);
        if (byte <= ' ' || std::string_view("\"'\\;#").find(letter) != std::string_view::npos)
            text += {'\\', 'x', digits[byte >> 4], digits[byte & 0xf]};
        else
            text.append(doubled.find(letter) == std::string_view::npos ? 1 : 2, letter);
    }
    return text.empty() ? "\"\"" : text;
}

Result<void> copy_program(const std::filesystem::path& from, const std::filesystem::path& to) {
    const std::filesystem::path next = to.string() + ".tmp";
    std::error_code error;
    copy_file(from, next, std::filesystem::copy_options::overwrite_existing, error);
    if (!error) permissions(next, std::filesystem::perms{0755}, error);
    if (error) return failed("copy " + from.filename().string() + " to it", error.value(), to);
    QUORATE_TRY(sync(next));
    return move_durably(next, to);
}

// Not every image has the tool that a restore needs. Then that of the bundled release serves.
Result<std::filesystem::path> restore_tool_for(const std::filesystem::path& program) {
    const process::EtcdBinary etcd = QUORATE_TRY(process::find_etcd(program));
    if (auto own = agent::restore_tool(etcd.path, etcd.version)) return own;
    if (const auto bundled = process::find_etcd(minor_text(etcd.version)))
        return agent::restore_tool(bundled->path, bundled->version);
    return refused(
        "has no etcdutl, which a restore needs; install a package of Quorate that has etcd " +
            minor_text(etcd.version),
        "the image of etcd");
}

}  // namespace

std::optional<pid_t> pod_etcd_pid() {
    for (const auto& file :
         {kubeadm::etcd_manifest, kubeadm::kept_manifest, kubeadm::former_manifest})
        if (const auto pod = kubeadm::read_static_pod(file))
            if (const auto pid = kubeadm::process_of(*pod)) return pid;
    return std::nullopt;
}

Result<agent::OwnersStart> start_of_pod() {
    const kubeadm::StaticPod pod = QUORATE_TRY(kubeadm::read_static_pod(kubeadm::etcd_manifest));
    if (!pod.obstacle.empty()) return refused(pod.obstacle, kubeadm::etcd_manifest);
    if (const auto second = kubeadm::second_manifest(kubeadm::etcd_manifest))
        return refused(
            "is a second manifest of this member, which the kubelet would go on running; move it "
            "out of that directory",
            *second);
    if (const std::string file = pod.options()["cert-file"];
        file != kubeadm::etcd_pki / "server.crt")
        return refused(
            "has --cert-file=" + file +
                ", and only kubeadm's own layout is adopted: an installer such as Kubespray would "
                "write the manifest again; it can still be checked: sudo quorate check",
            kubeadm::etcd_manifest);
    if (!on_one_mount(kubeadm::manifests, present(system_config_dir) ? system_config_dir : "/etc"))
        return refused(std::string("is on another mount than ") + system_config_dir +
                           ", so a manifest cannot be moved in one step; put both on one",
                       kubeadm::manifests);
    const auto pid = kubeadm::process_of(pod);
    if (!pid)
        return refused(
            "no container runs its command; wait until the kubelet has started it, or "
            "see journalctl --unit kubelet",
            kubeadm::etcd_manifest);
    agent::OwnersStart start{pod_unit_name, pod.command, pod.environment, "/"};
    start.command.front() = QUORATE_TRY(kubeadm::program_of(*pid));
    QUORATE_TRY(restore_tool_for(start.command.front()));
    return start;
}

std::string pod_unit_text(const agent::OwnersStart& start) {
    std::string text = pod_unit_head;
    for (const std::string& variable : start.environment)
        text += "Environment=" + unit_word(variable, "%") + "\n";
    text += "ExecStart=" + kubeadm::etcd_program.string();
    for (std::size_t i = 1; i < start.command.size(); ++i)
        text += " \\\n  " + unit_word(start.command[i], "%$");
    return text + "\n";
}

Result<void> write_pod_unit(const agent::OwnersStart& start) {
    const std::filesystem::path etcd = start.command.front();
    const std::filesystem::path programs = kubeadm::etcd_program.parent_path();
    QUORATE_TRY(make_directory(kubeadm::kept_directory));
    QUORATE_TRY(make_directory(programs));
    QUORATE_TRY(copy_program(etcd, kubeadm::etcd_program));
    const std::filesystem::path tool = QUORATE_TRY(restore_tool_for(etcd));
    QUORATE_TRY(copy_program(tool, programs / tool.filename()));
    return write_unit_file(pod_unit_file(), pod_unit_text(start));
}

// The unit goes before its drop-in, without which it would start etcd as a founder.
Result<void> remove_pod_unit() {
    if (!present(kubeadm::kept_directory)) return {};
    if (present(pod_unit_file()))
        QUORATE_TRY(run_tool({"systemctl", "--quiet", "--no-reload", "disable", pod_unit_name}));
    QUORATE_TRY(remove_tree(pod_unit_file()));
    const std::filesystem::path drop_ins = pod_unit_file().string() + ".d";
    QUORATE_TRY(remove_tree(drop_ins / drop_in_name));
    std::error_code not_empty;
    std::filesystem::remove(drop_ins, not_empty);
    return run_tool({"systemctl", "daemon-reload"});
}

Result<void> forget_pod_unit() {
    QUORATE_TRY(remove_tree(kubeadm::etcd_program.parent_path()));
    if (present(kubeadm::kept_manifest))
        QUORATE_TRY(move_durably(kubeadm::kept_manifest, kubeadm::former_manifest));
    return remove_tree(kubeadm::kept_directory);
}

Result<void> move_manifest_for(Manager manager) {
    if (manager == Manager::owner) {
        QUORATE_TRY(make_directory(kubeadm::manifests));
        return move_durably(kubeadm::kept_manifest, kubeadm::etcd_manifest);
    }
    // systemctl does not sync the link by which a boot starts the unit.
    QUORATE_TRY(run_tool({"systemctl", "--quiet", "enable", pod_unit_name}));
    QUORATE_TRY(sync(std::filesystem::path(unit_directory) / "multi-user.target.wants"));
    return move_durably(kubeadm::etcd_manifest, present(kubeadm::kept_manifest)
                                                    ? kubeadm::former_manifest
                                                    : kubeadm::kept_manifest);
}

}  // namespace quorate::cli

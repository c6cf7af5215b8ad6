#include "tools/quorate/systemd/pod_unit.hpp"

#include "adapters/base/files.hpp"
#include "adapters/kubeadm/paths.hpp"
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

// The kubelet runs every file there, also a copy that an editor or a person has left.
Result<void> check_has_one_manifest(const kubeadm::StaticPod& pod) {
    for (const std::string& name : QUORATE_TRY(names_in(kubeadm::manifests))) {
        const std::filesystem::path file = kubeadm::manifests / name;
        if (file == kubeadm::etcd_manifest || name.starts_with('.')) continue;
        if (const auto other = kubeadm::read_static_pod(file);
            other && other->options()["name"] == pod.options()["name"])
            return refused(
                "is a second manifest of this member, which the kubelet would go on "
                "running; move it out of that directory",
                file);
    }
    return {};
}

}  // namespace

std::optional<pid_t> pod_etcd_pid() {
    const auto pod = kubeadm::read_static_pod(
        present(kubeadm::etcd_manifest) ? kubeadm::etcd_manifest : kubeadm::kept_manifest);
    return pod ? kubeadm::process_of(*pod) : std::nullopt;
}

Result<agent::OwnersStart> start_of_pod() {
    const kubeadm::StaticPod pod = QUORATE_TRY(kubeadm::read_static_pod(kubeadm::etcd_manifest));
    if (!pod.obstacle.empty()) return refused(pod.obstacle, kubeadm::etcd_manifest);
    QUORATE_TRY(check_has_one_manifest(pod));
    if (const std::string file = pod.options()["cert-file"];
        without_links(file) != without_links(kubeadm::etcd_pki / "server.crt"))
        return refused(
            "has --cert-file=" + file + ", and Quorate renews only the certificates in " +
                kubeadm::pki_directory.string() + "; make that a link to kubeadm's certificatesDir",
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
    // A restore needs one of the two, and the images have not always had both.
    for (const char* tool : {"etcdutl", "etcdctl"})
        if (present(etcd.parent_path() / tool))
            QUORATE_TRY(copy_program(etcd.parent_path() / tool, programs / tool));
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
    QUORATE_TRY(run_tool({"systemctl", "daemon-reload"}));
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
    return move_durably(kubeadm::etcd_manifest, kubeadm::kept_manifest);
}

}  // namespace quorate::cli

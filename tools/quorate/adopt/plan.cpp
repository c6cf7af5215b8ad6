#include "tools/quorate/adopt/plan.hpp"

#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <sstream>

#include "adapters/base/address.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/checkup/survey.hpp"
#include "adapters/disk/examine.hpp"
#include "adapters/disk/in_memory.hpp"
#include "adapters/disk/member_log.hpp"
#include "adapters/etcd/url.hpp"
#include "adapters/kubeadm/node.hpp"
#include "adapters/kubeadm/paths.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/server/adopting.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/owners_trial.hpp"
#include "adapters/server/server.hpp"
#include "core/base/mix.hpp"
#include "core/rules/adoption.hpp"
#include "core/rules/etcd_versions.hpp"
#include "tools/quorate/adopt/kubeadm_config.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/server/start.hpp"

namespace quorate::cli {
namespace {

// The messages of a check-up name its own options.
Result<backup::ServingMember> own_member(const agent::OwnersEtcd& etcd) {
    const std::string url = etcd.client_url();
    auto member = backup::member_at(url, etcd.keys().client, etcd.keys().login);
    if (member || member.error().kind != FailureKind::unavailable) return member;
    return refused(std::string("does not answer; wait until the member serves") +
                       (etcd.keys().client ? ", or give --cacert, --cert and --cert-key" : ""),
                   url);
}

Result<void> check_cluster(const AdoptionPlan& plan, const backup::ServingMember& own) {
    const std::filesystem::path data = plan.etcd.data_directory();
    checkup::AdoptionCase input{
        plan.cluster,
        plan.cluster.members[plan.self.value].listed.id,
        QUORATE_TRY(process::find_etcd(plan.etcd.start().command[0])).version,
        {},
        disk::is_in_memory(data),
        etcd::count_v2_keys(*own.port, seconds(30))};
    if (input.v2_keys == 0U)
        input.v2_keys =
            v2_keys_on_disk(plan.etcd, plan.cluster.members[plan.self.value].status.version);
    QUORATE_TRY(disk::examine_etcd(data, input.disk, plan.etcd.wal_directory()));
    if (const auto refusal = checkup::refusal_to_adopt(input))
        return refused(refusal->evidence + "; " + refusal->next_step, plan.etcd.start().unit);
    return {};
}

// The member is stopped before its agent starts it for the first time, so etcd must accept what the
// agent changes. The trial ends with a fatal line, which does not belong into the owner's log.
Result<void> try_start_by_agent(const AdoptionPlan& plan) {
    std::error_code error;  // the first use names the cause
    const Scratch folder(scratch_path(std::filesystem::temp_directory_path(error), "trial"));
    QUORATE_TRY(make_directory(folder.path()));
    const Version version = QUORATE_TRY(process::find_etcd(plan.etcd.start().command[0])).version;
    const ReplicaAddress& own = plan.members[plan.self.value];
    agent::EtcdOptions changes = agent::options_in(log_flags_for(version));
    changes["log-outputs"] = folder / "etcd.log";
    changes["name"] = own.name;
    changes["initial-advertise-peer-urls"] = own.peer_url;
    changes["initial-cluster"] = own.name + "=" + own.peer_url;
    changes["initial-cluster-state"] = "existing";
    const std::string complaint =
        QUORATE_TRY(servers::complaint_of(plan.etcd, changes, folder / "etcd.yaml"));
    if (complaint.empty()) return {};
    const std::filesystem::path& file = plan.etcd.config_file();
    return refused("etcd would reject its options at the start by Quorate: " + complaint +
                       "; correct them, and restart etcd",
                   file.empty() ? plan.etcd.start().unit : file.string());
}

// Clients know the machine by this address, unless they are on it too.
std::string address_for_peers(const agent::OwnersEtcd& etcd) {
    const std::string host = etcd::parse_url(etcd.client_url()).value_or(etcd::Url()).host;
    const auto address = servers::as_address(servers::resolve(host).value_or(""));
    return address && !is_loopback(*address) ? *address : servers::own_address({});
}

bool peer_port_is_open_to_others(const agent::OwnersEtcd& etcd) {
    std::istringstream urls(etcd.option("listen-peer-urls"));
    for (std::string text; std::getline(urls, text, ',');)
        if (const auto url = etcd::parse_url(text); url && !is_loopback(url->host)) return true;
    return false;
}

std::string etcdctl_for(const agent::OwnersEtcd& etcd) {
    std::string line = "sudo etcdctl --endpoints " + as_word(etcd.client_url());
    const auto& [tls, peer, login] = etcd.keys();
    if (tls) line += " --cacert " + as_word(tls->ca);
    if (tls && !tls->cert.empty())
        line += " --cert " + as_word(tls->cert) + " --key " + as_word(tls->key);
    return login ? line + " --user " + as_word(login->user) : line;
}

// Debian's etcd has such a URL by default.
std::optional<checkup::Finding> risk_of_peer_url(const agent::OwnersEtcd& etcd,
                                                 const ListedMember& member) {
    const auto listed = etcd::parse_url(member.peer_urls.front());
    if (!listed || !is_loopback(listed->host)) return std::nullopt;
    const std::string url =
        (listed->tls ? "https://" : "http://") +
        authority(etcd::Url{listed->tls, address_for_peers(etcd), listed->port});
    const std::string& unit = etcd.start().unit;
    const std::string update =
        etcdctl_for(etcd) + " member update " + hex(member.id) + " --peer-urls " + as_word(url);
    const std::string restart =
        " && sudo systemctl daemon-reload && sudo systemctl restart " + unit;
    std::string step;
    if (peer_port_is_open_to_others(etcd))
        step = "run: " + update;
    else if (etcd.config_file().empty() && etcd.option("listen-peer-urls").empty())
        step = "run: printf '[Service]\\nEnvironment=ETCD_LISTEN_PEER_URLS=" + url +
               "\\n' | sudo install -D -m 644 /dev/stdin /etc/systemd/system/" + unit +
               ".d/peer-url.conf && " + update + restart;
    else
        step = "set listen-peer-urls to " + url + " in " +
               (etcd.config_file().empty() ? unit : etcd.config_file().string()) +
               ", and run: " + update + restart;
    return checkup::Finding{
        "loopback",
        "no other machine reaches the peer URL " + member.peer_urls.front() +
            ", so no member can be added",
        std::string("to change that before the adoption, which then needs a new plan, ") +
            (listed->tls ? "put the new address into the peer certificate, "
                         : "close the port to strangers, ") +
            "and " + step};
}

// `plan` cannot see whether the last two apply.
std::vector<checkup::Finding> risks_of_kubeadm() {
    std::vector<checkup::Finding> risks;
    if (const auto key = kubeadm::etcd_pki / "ca.key"; !present(key))
        risks.push_back({"kubeadm", "without " + key.string() + ", Quorate renews no certificate",
                         "renew them yourself"});
    risks.push_back({"kubeadm", "KubeOne, Ansible or the like may write kubeadm-config again",
                     "let their files say that etcd is external"});
    risks.push_back({"kubeadm",
                     "monitoring and backup scripts that use the pod of etcd stop working",
                     "give them the addresses of the nodes"});
    return risks;
}

std::string changes_of(const AdoptionPlan& plan) {
    const std::string& unit = plan.etcd.start().unit;
    if (!plan.of_kubeadm)
        return unit + " starts Quorate, and Quorate starts etcd; etcd's log moves to `quorate log`";
    return unit +
           " replaces the pod, and kubeadm-config says that etcd is external"
           "\n         Quorate renews etcd's four certificates, and `quorate upgrade` upgrades etcd"
           "\n         etcd's log moves to `quorate log`, and its program to " +
           kubeadm::etcd_program.parent_path().string();
}

std::string writes_during(std::size_t members) {
    if (members > 2) return "go on; this member is away for a few seconds";
    return "pause for a few seconds, since a quorum needs this member";
}

}  // namespace

std::optional<std::uint64_t> v2_keys_on_disk(const agent::OwnersEtcd& etcd, Version running) {
    if (running >= Version{3, 6, 0}) return 0;
    disk::MemberFiles files = disk::files_of_member(etcd.data_directory() / "member");
    if (!etcd.wal_directory().empty()) files.wal = etcd.wal_directory();
    const auto log = disk::read_member_log(files);
    return log && log->cluster != ClusterId{} ? log->v2_keys : std::nullopt;
}

// The agents run as the user of this command. etcd has read its own files already.
Result<void> check_user_can_read(const agent::OwnersAccess& access) {
    for (const std::string& file : {access.cacert, access.cert, access.key}) {
        if (file.empty()) continue;
        QUORATE_TRY(check_service_can_use(file));
        if (::access(file.c_str(), R_OK) != 0)
            return refused(
                "is missing, or the user of etcd cannot read it; the agents run as that "
                "user",
                file);
    }
    return {};
}

Result<void> check_server_directory(const machine::Layout& layout) {
    QUORATE_TRY(check_service_can_use(installed_program()));
    QUORATE_TRY(check_service_can_use(layout.root()));
    QUORATE_TRY(check_place_is_roots(layout));
    const servers::DirectorySurvey survey = QUORATE_TRY(servers::survey_directory(layout));
    if (survey.content == consensus::DirectoryContent::other)
        return refused("holds " + survey.stranger + "; choose an empty directory with --dir",
                       layout.root());
    if (present(installed_dir_link) && !is_installed(layout))
        return refused("this machine has a server already; run quorate server uninstall first",
                       installed_dir_link);
    if (has_server(layout) && !present(layout.adopted_members()))
        return refused(
            "belongs to a server of another cluster; choose another directory with --dir",
            layout.root());
    return {};
}

// etcd creates the log of a new member beside wal-dir, and renames it.
Result<void> check_wal_directory(const agent::OwnersEtcd& etcd) {
    const std::filesystem::path wal = etcd.wal_directory();
    if (wal.empty()) return {};
    const std::filesystem::path inside = etcd.data_directory() / "member" / "wal";
    std::error_code none;
    if (std::filesystem::is_symlink(wal, none) || !on_one_mount(wal, wal.parent_path()))
        return refused(
            "is a mount point or a link, where etcd cannot create a new member; move "
            "the log into a folder on that disk, and name that as wal-dir",
            wal);
    if (std::filesystem::is_directory(std::filesystem::symlink_status(inside, none)))
        return refused("is not in use, since wal-dir is " + wal.string() + "; move it away",
                       inside);
    return {};
}

Result<AdoptionPlan> plan_adoption(const EtcdUnit& unit, const agent::OwnersAccess& access,
                                   const machine::Layout& layout, std::uint16_t port_base) {
    OwnersProcess process = QUORATE_TRY(unit.process());
    process.start.access = access;
    QUORATE_TRY(check_server_directory(layout));
    // etcd can change its own command line, and so the paths that are read from here on.
    QUORATE_TRY(act_as_service(layout, process.user));
    QUORATE_TRY(check_user_can_read(access));
    AdoptionPlan plan{
        QUORATE_TRY(agent::OwnersEtcd::of(process.start)), process.user, {}, {}, {}, {}};
    QUORATE_TRY(plan.etcd.check_options());
    QUORATE_TRY(check_wal_directory(plan.etcd));

    const backup::ServingMember own = QUORATE_TRY(own_member(plan.etcd));
    plan.cluster = QUORATE_TRY(checkup::survey(own, plan.etcd.keys().login));
    std::vector<checkup::Member>& members = plan.cluster.members;
    std::ranges::sort(members, {}, [](const checkup::Member& one) { return one.listed.name; });
    const auto self = std::ranges::find(members, own.origin.member,
                                        [](const checkup::Member& one) { return one.listed.name; });
    if (self == members.end())
        return refused("its member completes no linearizable read; bring a quorum back",
                       unit.name());
    plan.self.value = static_cast<std::uint32_t>(self - members.begin());
    QUORATE_TRY(check_cluster(plan, own));

    for (const checkup::Member& member : members)
        plan.members.push_back({member.listed.name, member.listed.peer_urls[0], member.client_url});
    for (const ReplicaAddress& member : plan.members)
        QUORATE_TRY(plan.etcd.check_has_tls(member));
    QUORATE_TRY(try_start_by_agent(plan));
    plan.token = checkup::adoption_token(plan.cluster);
    if (unit.replaces_pod()) {
        // The new server would leave at once, with the manifest moved away.
        if (kubeadm::examine_node().was_reset)
            return refused(
                "has files of a member that kubeadm reset has ended; run quorate adopt undo first",
                kubeadm::kept_directory);
        const kubeadm::ClusterConfiguration configuration = QUORATE_TRY(plan_external_etcd());
        plan.of_kubeadm.emplace();
        if (!configuration.is_external) plan.of_kubeadm->local_etcd = configuration.etcd;
        // Without etcd's part, which the first member changes for all.
        plan.token = as_token(mix_text(0, plan.token + configuration.with_etcd("")));
    }
    const auto options = QUORATE_TRY(servers::adopters_options(plan.members, plan.self, port_base));
    QUORATE_TRY(servers::hold_ports_of_agents(options));
    plan.has_agents = QUORATE_TRY(servers::another_door_is_open(options));
    return plan;
}

void print_adoption_plan(const AdoptionPlan& plan, const machine::Layout& layout,
                         const std::string& apply, const std::string& format) {
    checkup::Checkup checkup = checkup::judge(plan.cluster);
    const checkup::Member& own = plan.cluster.members[plan.self.value];
    if (const auto risk = risk_of_peer_url(plan.etcd, own.listed))
        checkup.findings.push_back(*risk);
    if (plan.of_kubeadm)
        std::ranges::move(risks_of_kubeadm(), std::back_inserter(checkup.findings));
    const std::string& unit = plan.etcd.start().unit;
    if (printed({format}, {{"unit", unit},
                           {"member", own.listed.name},
                           {"members", plan.members.size()},
                           {"etcd_version", to_text(own.status.version)},
                           {"db_size", own.status.db_size.value},
                           {"data_dir", plan.etcd.data_directory().string()},
                           {"findings", findings_json(checkup.findings)},
                           {"unchecked", findings_json(checkup.unchecked)},
                           {"needs_join_token", plan.has_agents},
                           {"plan_id", plan.token}}))
        return;
    const std::filesystem::path& file = plan.etcd.config_file();
    std::cout << "etcd " << to_text(own.status.version) << " of "
              << (plan.of_kubeadm ? "kubeadm's static pod" : unit) << ": member " << own.listed.name
              << " of " << plan.members.size() << ", " << render_size(own.status.db_size.value)
              << (plan.members.size() > 1 ? ", all members equal by hash" : "")
              << "\nstays    names, addresses, certificates, users, " << plan.etcd.options().size()
              << " options" << (file.empty() ? "" : " in " + file.string()) << ", "
              << plan.etcd.data_directory().string() << "\nchanges  " << changes_of(plan)
              << "\n         Quorate keeps its files in " << layout.root().string() << " and "
              << system_config_dir << "\n";
    const char* label = "risks    ";
    for (const auto& [check, evidence, next_step] : checkup.findings)
        std::cout << std::exchange(label, "         ") << evidence << "; " << next_step << "\n";
    std::cout << "writes   " << writes_during(plan.members.size())
              << (plan.of_kubeadm ? "; this node's API server waits for it" : "")
              << "\nlater    quorate backup enable STORE"
              << (plan.etcd.option("auto-compaction-retention", "0") == "0"
                      ? "; unless a client compacts, quorate set compaction=on"
                      : "")
              << "\nNothing was changed. To adopt this member, run:\n  " << apply
              << (plan.has_agents ? " --token TOKEN\n`sudo quorate token create` prints "
                                    "TOKEN on the machine of an adopted member."
                                  : "")
              << std::endl;
}

}  // namespace quorate::cli

#include "tools/quorate/places/pod.hpp"

#include <cstdlib>

#include "adapters/base/files.hpp"
#include "adapters/base/replica_name.hpp"
#include "adapters/config/vcluster/config.hpp"
#include "adapters/http/client.hpp"
#include "adapters/kube/pod_paths.hpp"
#include "adapters/kube/vcluster.hpp"
#include "adapters/places/pod/adoption.hpp"
#include "adapters/places/pod/certificates.hpp"
#include "adapters/places/pod/vcluster.hpp"
#include "adapters/status/claims.hpp"
#include "tools/quorate/clients/clients.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/migration/report.hpp"
#include "tools/quorate/remote/certificates.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/restore/restores.hpp"

namespace quorate::cli {
namespace {

std::optional<AgentStatus> status_page(const std::string& host) {
    return agent::status_in(
        http::get({host, kube::pod_pages_port, "/status"}, ask_deadline).value_or(""));
}

// https://HOST:PORT
std::string host_in(const std::string& url) {
    const std::size_t from = url.find("://");
    if (from == std::string::npos) return "";
    return url.substr(from + 3, url.rfind(':') - from - 3);
}

}  // namespace

PodRemote::PodRemote(machine::Layout layout) : LocalRemote(std::move(layout)) {
    if (const std::string set = prompt().statefulset; !set.empty()) name_pods(set);
}

questions::ReplicaFiles PodRemote::files_of(Ordinal replica) const {
    const auto etcd = []() -> Result<std::string> {
        return QUORATE_TRY(vcluster::read_config("/etc/quorate/vcluster.yaml")).etcd;
    };
    const disk::Volume volume{kube::pod_data_dir};
    return {.replica = replica,
            .volume = volume,
            .journal = kube::pod_journal_dir,
            .etcd_log = kube::pod_etcd_log,
            .pki = kube::pod_pki_dir,
            .agent_socket = layout().socket(replica),
            // The volume is the only place in a pod that has room for a database.
            .workplace = disk::workplace(volume),
            .migration = migration_folder(),
            .etcd = etcd,
            // The Secret may have a newer CA than the volume.
            .fetch_ca = [] { return pod::take_ca(kube::pod_pki_dir); }};
}

// A migration that the chart's values ask for has its files in the root of the volume.
std::filesystem::path PodRemote::migration_folder() const {
    const migration::MigrationFiles planned = migration_files(layout());
    return present(planned.state()) ? planned.folder() : kube::pod_data_dir;
}

agent::Prompt PodRemote::prompt() const { return prompt_of_pod(layout()); }

std::string PodRemote::command_to_check_store(const std::string&) const {
    std::string command = "kubectl quorate backup check";
    if (const agent::Prompt own = prompt(); !own.statefulset.empty())
        for (const std::string& word : own.flags)
            command += " " + word;
    return command;
}

// The backup's pod has no replica.
std::vector<Replica> PodRemote::replicas() const {
    const std::string text = read_file(layout().pod()).value_or(std::nullopt).value_or("");
    const std::string pod = text.substr(0, text.find('\n'));
    const auto own = parse_replica_name(pod);
    if (!own) return {};
    return {{own->ordinal, "replica " + std::to_string(own->ordinal.value), pod}};
}

std::filesystem::path PodRemote::data_of(Ordinal replica) const {
    const std::vector<Replica> own = replicas();
    return !own.empty() && own.front().ordinal == replica ? LocalRemote::data_of(replica) : "";
}

Result<ClusterStatus> PodRemote::status() {
    std::vector<AgentStatus> answers = ask_status(layout(), {.renews_evidence = true});
    // The backup's pod has no agent. This Service leads to any of them.
    if (const char* agents = std::getenv("QUORATE_AGENTS"); agents != nullptr && answers.empty())
        if (auto any = status_page(agents)) answers.push_back(std::move(*any));
    if (answers.empty()) return agent::merge({}, answers);
    std::vector<std::future<std::optional<AgentStatus>>> asked;
    for (const MemberReport& other : answers.front().view.members)
        if (other.ordinal != answers.front().self.ordinal && asked.size() < limits::replicas_max)
            asked.push_back(std::async(std::launch::async, status_page, host_in(other.client_url)));
    for (auto& one : asked)
        if (auto other = one.get()) answers.push_back(std::move(*other));
    ClusterStatus merged = merge({.authority = lease_holder_in(answers)}, answers);
    merged.prompt = prompt();
    merged.backup_step =
        pod::vcluster_volume() ? kube::backup_step_in_vcluster : agent::backup_step_in_pods;
    add_claims(merged);
    return merged;
}

Result<ServingMember> PodRemote::member(MemberChoice choice) {
    const auto owners = QUORATE_TRY(pod::owners_etcd());
    return ready_member(*this, choice, kube::pod_pki_dir, std::nullopt,
                        owners ? std::optional(owners->keys()) : std::nullopt);
}

Result<std::unique_ptr<CaStore>> PodRemote::ca_store(const std::string& verb) {
    return refused("is in a pod; use kubectl quorate " + verb, layout().root());
}

Result<std::unique_ptr<Clients>> PodRemote::clients(const std::string& verb) {
    return refused("is in a pod; use kubectl quorate " + verb, layout().root());
}

Result<std::unique_ptr<Restores>> PodRemote::restores(const std::string& verb) const {
    return refused("is in a pod; use kubectl quorate " + verb, layout().root());
}

}  // namespace quorate::cli

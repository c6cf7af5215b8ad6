#include "adapters/places/pod/adoption.hpp"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <utility>

#include "adapters/agent/etcd_start.hpp"
#include "adapters/base/environment.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/random.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/disk/volume.hpp"
#include "adapters/etcd/client.hpp"
#include "adapters/etcd/url.hpp"
#include "adapters/etcd/user_admin.hpp"
#include "adapters/json/field.hpp"
#include "adapters/kube/pod_paths.hpp"
#include "core/base/limits.hpp"
#include "core/rules/pod_adoption.hpp"

namespace quorate::pod {
namespace {

constexpr std::chrono::milliseconds adoption_pause{200};
constexpr Span adoption_call_deadline = seconds(2);

// The agent knows its data as <volume>/etcd. The former manager must still find it where it was.
Result<void> link_to_owners_data(const agent::AgentConfig& config) {
    const std::filesystem::path data = config.adopted->data_directory();
    const std::filesystem::path link = config.paths.volume / "etcd";
    if (!present(data)) QUORATE_TRY(make_directory(data));
    const std::filesystem::path target = data.lexically_relative(config.paths.volume);
    std::error_code none;
    if (std::filesystem::read_symlink(link, none) == target) return {};
    if (::symlink(target.c_str(), link.c_str()) != 0)
        return failed("create a symlink", errno, link);
    return {};
}

// After a rollback, Bitnami's scripts would delete the data because of the first file, and take the
// second for the id of a member that Quorate may have replaced.
Result<void> retire_former_notes(const agent::AgentConfig& config) {
    for (const std::filesystem::path& note : {config.paths.volume / "member_removal.log",
                                              config.adopted->data_directory() / "member_id"})
        if (present(note))
            QUORATE_TRY(move_durably(
                note, config.paths.volume / (note.filename().string() + ".before-quorate")));
    return {};
}

// No etcd runs, so the files are consistent. The copy takes at most half of the free space, and
// gets the name of set-aside data only when it is whole.
Result<void> copy_before_adoption(const std::filesystem::path& volume) {
    namespace fs = std::filesystem;
    constexpr const char* reason = "before-adoption";
    const fs::path all = volume / "set-aside";
    const fs::path data = volume / "etcd" / "member";
    const auto kept = QUORATE_TRY(kept_in(all));
    if (!present(data) || std::ranges::count(kept, reason, &Kept::reason) > 0) return {};
    const std::uint64_t size = QUORATE_TRY(allocated_below(data));
    QUORATE_TRY(remove_tree(volume / reason));
    QUORATE_TRY(check_room(volume, size * 2));
    const Scratch copy(volume / reason);
    QUORATE_TRY(make_directory(copy.path()));
    std::error_code error;
    fs::copy(data, copy / "member", fs::copy_options::recursive, error);
    if (error) return failed("copy", error.value(), data);
    for (fs::recursive_directory_iterator at(copy.path(), error), end; !error && at != end;
         at.increment(error))
        QUORATE_TRY(sync(at->path()));
    if (error) return failed("read", error.value(), copy.path());
    QUORATE_TRY(make_directory(all));
    const std::string name = QUORATE_TRY(free_name(all, {}, reason, clock::wall()));
    return move_durably(copy.path(), all / name);
}

Result<bool> pod_lacks_agent(const kube::Client& client, const Pod& pod, Ordinal replica) {
    const kube::Json other = QUORATE_TRY(client.read_pod(
        pod.names.space, Pod{pod.names, pod.service, replica}.name(), adoption_call_deadline));
    const auto is_agent = [](const auto& container) {
        return text_field(container, "/name") == "quorate";
    };
    return !other.is_null() && std::ranges::none_of(field(other, "/spec/containers"), is_agent);
}

Result<void> read_kubernetes(PodAdoptionFacts& facts, const kube::Client& client, const Pod& pod,
                             RecordStore& store) {
    const std::optional<Desired> desired = QUORATE_TRY(store.desired());
    if (!desired) return unavailable("does not exist", "statefulset " + pod.names.statefulset);
    facts.replicas = std::min<std::uint32_t>(desired->replicas, limits::replicas_max);
    facts.record = QUORATE_TRY(store.record());
    facts.foreign_pods.clear();
    for (Ordinal replica{0}; replica.value < facts.replicas; ++replica.value)
        if (replica != pod.self && QUORATE_TRY(pod_lacks_agent(client, pod, replica)))
            facts.foreign_pods.push_back(replica);
    return {};
}

struct MemberAnswer {
    MemberStatus status;
    std::optional<MemberList> list;
};

MemberAnswer ask_member(const ReplicaAddress& address, const agent::EtcdKeys& keys) {
    const auto client = etcd::Client::create(
        {.client_url = address.client_url, .peer_url = "", .login = keys.login}, keys.client);
    if (!client) return {};
    MemberAnswer answer{(*client)->status(adoption_call_deadline), {}};
    if (!answer.status.serves) return answer;
    auto listed = (*client)->members(Freshness::linearizable, adoption_call_deadline);
    if (auto* list = std::get_if<MemberList>(&listed)) answer.list = std::move(*list);
    return answer;
}

// Refused: a member denies the agents, which then could not run this one either.
Result<void> ask_members(PodAdoptionFacts& facts, const agent::EtcdKeys& keys) {
    std::vector<std::pair<Ordinal, std::future<MemberAnswer>>> asked;
    for (Ordinal replica{0}; replica.value < facts.replicas; ++replica.value)
        if (replica != facts.self)
            asked.emplace_back(replica, std::async(std::launch::async, ask_member,
                                                   facts.addresses.at(replica.value), keys));
    facts.list.reset();
    for (auto& [replica, future] : asked) {
        const MemberAnswer answer = future.get();
        if (answer.status.refuses_agents)
            return refused(
                "refuses the agents; set auth.rbac.create: true, with the password of the user "
                "root, or roll back",
                "member " + facts.addresses[replica.value].name);
        facts.statuses[replica] = answer.status;
        if (answer.list) facts.list = answer.list;
    }
    return {};
}

Result<PodAdoptionFacts> facts_of_volume(const agent::AgentConfig& config) {
    PodAdoptionFacts facts;
    facts.self = config.self;
    facts.addresses = config.network.members;
    facts.token = variable("QUORATE_ADOPT");
    facts.binary = config.etcd_version;
    facts.new_lineage = {random_uuid()};
    facts.home = config.home;
    facts.disk = QUORATE_TRY(disk::examine({config.paths.volume}));
    return facts;
}

// True: there is nothing more to do.
Result<bool> try_to_enable_root_password(const agent::EtcdKeys& keys, const std::string& url,
                                         RecordStore& store) {
    const auto client = QUORATE_TRY(etcd::Client::create(
        {.client_url = url, .peer_url = "", .login = keys.login}, keys.client));
    if (!client->status(adoption_call_deadline).serves) return false;
    const std::optional<ClusterRecord> record = QUORATE_TRY(store.record());
    if (!record) return false;
    if (record->founders.empty() || record->epoch != Epoch{1}) return true;
    const auto answer = client->auth_status({}, adoption_call_deadline);
    const auto* status = std::get_if<etcd::AuthStatus>(&answer);
    if (status == nullptr || status->enabled) return status != nullptr;
    const auto users = QUORATE_TRY(etcd::UserAdmin::at({url, keys.client}));
    QUORATE_TRY(users.require_root_password(keys.login->password));
    return true;
}

}  // namespace

// Bitnami's chart gives etcd a CA only to verify clients. cert-manager puts one into each Secret,
// and without any the certificate must have signed itself.
Result<agent::OwnersEtcd> owners_etcd_in(const std::vector<std::string>& environment) {
    agent::OwnersStart start{"the StatefulSet", {"etcd"}, environment, "/"};
    const agent::OwnersEtcd plain = QUORATE_TRY(agent::OwnersEtcd::of(start));
    if (!plain.wal_directory().empty())
        return refused("is not supported in pods; move the log into the data directory",
                       "ETCD_WAL_DIR");
    const std::filesystem::path certificate = plain.option("cert-file");
    if (!certificate.empty() && plain.option("trusted-ca-file").empty()) {
        const std::filesystem::path beside = certificate.parent_path() / "ca.crt";
        start.access.cacert = present(beside) ? beside : certificate;
    }
    start.access.password_file = plain.option("root-password-file");
    if (!start.access.password_file.empty()) start.access.user = etcd::root;
    // etcd warns of each variable that it does not know.
    std::erase_if(start.environment,
                  [](const std::string& one) { return one.starts_with("ETCD_ROOT_PASSWORD"); });
    return agent::OwnersEtcd::of(std::move(start));
}

Result<std::optional<agent::OwnersEtcd>> owners_etcd() {
    if (variable(owners_etcd_variable).empty()) return std::nullopt;
    return QUORATE_TRY(owners_etcd_in(whole_environment()));
}

void trust_peers_by_certificate(agent::AgentConfig& config) {
    const std::filesystem::path certificate = config.adopted->option("peer-cert-file");
    if (certificate.parent_path() != kube::pod_pki_dir) return;
    // 3.6 accepts both names, 3.7 only the new one (docs/etcd-facts.md#flags).
    const std::string dashes = config.etcd_version < Version{3, 6, 0} ? "--experimental-" : "--";
    config.extra_arguments.push_back(dashes + "peer-skip-client-san-verification=true");
}

Result<void> use_owners_addresses(const agent::OwnersEtcd& etcd, const Pod& pod,
                                  agent::Network& network) {
    for (const bool is_peer : {false, true}) {
        const std::string own =
            is_peer ? etcd.option("initial-advertise-peer-urls") : etcd.client_url();
        const etcd::Url url = QUORATE_TRY(etcd::parse_url(own));
        if (!url.host.starts_with(pod.name() + "."))
            return refused("does not begin with the name of this pod; leave it to the chart", own);
        const std::string scheme = url.tls ? "https://" : "http://";
        for (ReplicaAddress& member : network.members)
            (is_peer ? member.peer_url : member.client_url) =
                scheme + member.name + authority(url).substr(pod.name().size());
        (is_peer ? network.own_peer_url : network.own_client_url) =
            scheme + "127.0.0.1:" + url.port;
        network.own_certified_name = url.host;
    }
    return {};
}

Result<void> adopt_member(const agent::AgentConfig& config, const kube::Client& client,
                          const Pod& pod, RecordStore& store, const Warn& warn) {
    // That etcd has outlived its agent, which had passed here.
    if (agent::generation_of_running_etcd(config.paths)) return {};
    QUORATE_TRY(link_to_owners_data(config));
    PodAdoptionFacts facts = QUORATE_TRY(facts_of_volume(config));
    std::optional<Instant> asked_since;
    std::string last_printed;
    const auto print = [&](const std::string& line) {
        if (std::exchange(last_printed, line) != line) warn(line);
    };
    const auto pause_after = [&](const std::string& line) {
        print(line);
        std::this_thread::sleep_for(adoption_pause);  // no event says that a server is back
    };
    for (;;) {
        if (const auto read = read_kubernetes(facts, client, pod, store); !read) {
            pause_after(text_of(read.error()) + "; retrying");
            continue;
        }
        facts.list.reset();
        facts.asked_for = {};
        PodAdoptionVerdict verdict = next_pod_adoption_step(facts);
        if (verdict.step == PodAdoptionStep::ask_members) {
            asked_since = asked_since.value_or(clock::since_boot());
            QUORATE_TRY(ask_members(facts, config.adopted->keys()));
            facts.asked_for = clock::since_boot() - *asked_since;
            verdict = next_pod_adoption_step(facts);
        }
        if (verdict.step == PodAdoptionStep::refuse)
            return refused(verdict.because, "the adoption");
        if (verdict.step == PodAdoptionStep::start_agent) return retire_former_notes(config);
        if (verdict.step == PodAdoptionStep::ask_members) {
            pause_after(verdict.because);
            continue;
        }
        print(verdict.because);
        // The first pod of an adoption keeps a copy. Its member is down, so it does not give up.
        if (!is_adopting(facts.record) && !facts.disk.identity)
            if (const auto copied = copy_before_adoption(config.paths.volume); !copied)
                warn("the adoption goes on without a copy of the data: " + text_of(copied.error()));
        const auto written = store.swap({facts.record ? facts.record->revision : RecordRevision{},
                                         record_after_adoption(facts), Fence{}});
        if (written && !written->conflict) return retire_former_notes(config);
        if (!written) pause_after(text_of(written.error()) + "; retrying");
    }
}

std::jthread enable_root_password(const agent::AgentConfig& config,
                                  std::shared_ptr<RecordStore> store, Warn warn) {
    const agent::EtcdKeys keys =
        with_server_name(config.adopted->keys(), config.network.own_certified_name);
    if (config.self != Ordinal{0} || !keys.login) return {};
    return std::jthread([keys, url = config.network.own_client_url, store = std::move(store),
                         warn = std::move(warn)](const std::stop_token& stop) {
        for (std::string last_printed; !stop.stop_requested();) {
            const auto done = try_to_enable_root_password(keys, url, *store);
            if (done && *done) return;
            const std::string line = done ? "" : text_of(done.error());
            if (!done && std::exchange(last_printed, line) != line)
                warn("cannot turn authentication on yet: " + line);
            std::this_thread::sleep_for(adoption_pause);  // no event says that etcd serves
        }
    });
}

}  // namespace quorate::pod

#include "adapters/etcd/client.hpp"

#include <algorithm>
#include <utility>

#include "adapters/base/member_bounds.hpp"
#include "adapters/base/transfer.hpp"
#include "adapters/etcd/auth_status.hpp"
#include "adapters/etcd/changes.hpp"
#include "adapters/etcd/compaction.hpp"
#include "adapters/etcd/handshake.hpp"
#include "adapters/etcd/methods.hpp"
#include "adapters/etcd/peer_http.hpp"
#include "adapters/etcd/snapshot_file.hpp"
#include "adapters/etcd/texts.hpp"
#include "adapters/etcd/url.hpp"

namespace quorate::etcd {

namespace {

Result<Url> parse_url_for(const std::string& text, const std::optional<Tls>& tls) {
    auto url = parse_url(text);
    if (url && url->tls && !tls)
        return refused("an https URL needs a CA, a certificate and a key", text);
    return url;
}

// --- calls -----------------------------------------------------------------------------------

template <class Response>
Answer<Done> done(Answer<Response> answer) {
    return then<Done>(std::move(answer), [](const Response&) { return Done{}; });
}

// The cheapest read that goes through a quorum: it reads the smallest possible key.
Answer<pb::RangeResponse> linearizable_read(Link& link, gpr_timespec until) {
    pb::RangeRequest request;
    request.set_key(std::string(1, '\0'));
    request.set_limit(1);
    request.set_keys_only(true);
    return call(link, methods::range, request, until);
}

// Needs no quorum, and a learner answers too. Revision 0 means "now".
Answer<pb::RangeResponse> count_locally(Link& link, const std::string& key, Revision at,
                                        gpr_timespec until) {
    pb::RangeRequest request;
    request.set_key(key);
    request.set_revision(at.value);
    request.set_serializable(true);
    request.set_count_only(true);
    return call(link, methods::range, request, until);
}

// True only if this member has not compacted up to `at`.
bool has_history_before(Revision at, Link& link, gpr_timespec until) {
    return at.value >= 2 && std::holds_alternative<pb::RangeResponse>(
                                count_locally(link, std::string(1, '\0'), {at.value - 1}, until));
}

pb::TxnRequest if_unchanged(const std::vector<StoredKey>& keys) {
    pb::TxnRequest request;
    for (const StoredKey& one : keys) {
        pb::Compare& compare = *request.add_compare();
        compare.set_target(pb::Compare::MOD);
        compare.set_key(one.key);
        compare.set_mod_revision(one.modified.value);
    }
    return request;
}

// kube-apiserver writes the second with each compaction, whatever its prefix is, but not before it
// has run for five minutes [k8s.io/apiserver pkg/storage/etcd3/compact.go]. Other prefixes do not
// count here: API servers that share an etcd often leave the compaction to it, as Kamaji's do.
constexpr const char* keys_of_kube_apiserver[] = {"/registry/namespaces/kube-system",
                                                  "compact_rev_key"};

// etcd looks at permissions after the read went through a quorum (v3.6.16 v3_server.go Range), so
// that refusal proves the same.
template <class T>
bool refuses_user(const Answer<T>& answer) {
    const auto* refused = std::get_if<Refused>(&answer);
    return refused != nullptr && is_about_users(*refused);
}

// --- from the wire ---------------------------------------------------------------------------

ListedMember from_wire(const pb::Member& member) {
    ListedMember listed;
    listed.id = MemberId{member.id()};
    listed.name = member.name();
    listed.peer_urls.assign(member.peerurls().begin(), member.peerurls().end());
    listed.learner = member.islearner();
    return within_bounds(std::move(listed));
}

// A part of a list would give a wrong quorum.
template <class Response>
Answer<Response> with_few_members(Answer<Response> answer) {
    const auto* response = std::get_if<Response>(&answer);
    if (response == nullptr || std::cmp_less_equal(response->members_size(), listed_members_max))
        return answer;
    return Unknown{"etcd lists " + std::to_string(response->members_size()) + " members"};
}

template <class Response>
MemberList list_from_wire(const Response& response, Freshness freshness) {
    MemberList list;
    list.freshness = freshness;
    list.cluster_id = ClusterId{response.header().cluster_id()};
    if (freshness == Freshness::linearizable) list.term = Term{response.header().raft_term()};
    for (const pb::Member& member : response.members())
        list.members.push_back(from_wire(member));
    std::sort(list.members.begin(), list.members.end(),
              [](const ListedMember& a, const ListedMember& b) { return a.id < b.id; });
    return list;
}

std::vector<Alarm> alarms_from_wire(const pb::StatusResponse& status) {
    std::vector<Alarm> alarms;
    for (const std::string& text : status.errors()) {
        if (const auto alarm = parse_alarm(text)) alarms.push_back(*alarm);
    }
    return alarms;
}

MemberStatus from_wire(const pb::StatusResponse& status) {
    MemberStatus member;
    member.answers = true;
    member.member_id = MemberId{status.header().member_id()};
    member.cluster_id = ClusterId{status.header().cluster_id()};
    member.leader = MemberId{status.leader()};
    member.term = Term{status.raftterm()};
    member.index = LogIndex{status.raftindex()};
    member.applied = LogIndex{status.raftappliedindex()};
    member.revision = Revision{status.header().revision()};
    member.db_size = Bytes{static_cast<std::uint64_t>(std::max<std::int64_t>(status.dbsize(), 0))};
    member.db_size_in_use =
        Bytes{static_cast<std::uint64_t>(std::max<std::int64_t>(status.dbsizeinuse(), 0))};
    member.version = parse_version(status.version());
    member.storage_version = parse_version(status.storageversion());
    member.learner = status.islearner();
    for (const Alarm& alarm : alarms_from_wire(status)) {
        if (alarm.kind == AlarmKind::nospace) member.alarm_nospace = true;
        if (alarm.kind != AlarmKind::corrupt) continue;
        member.alarm_corrupt = true;
        if (member.accused.size() < listed_members_max) member.accused.push_back(alarm.member);
    }
    return member;
}

pb::AlarmType to_wire(AlarmKind kind) {
    switch (kind) {
        case AlarmKind::nospace:
            return pb::NOSPACE;
        case AlarmKind::corrupt:
            return pb::CORRUPT;
    }
    return pb::NONE;
}

pb::AlarmRequest alarm_request(pb::AlarmRequest::AlarmAction action, MemberId member,
                               AlarmKind kind) {
    pb::AlarmRequest request;
    request.set_action(action);
    request.set_memberid(member.value);
    request.set_alarm(to_wire(kind));
    return request;
}

NotDone refused_by_peer_port(const PeerReply& reply) {
    constexpr unsigned precondition_failed = 412;  // etcd: another X-Etcd-Cluster-ID
    if (reply.status == precondition_failed) return Refused{Refusal::wrong_cluster, reply.body};
    NotDone why = classify(0, reply.body);
    if (auto* unknown_why = std::get_if<Unknown>(&why))
        unknown_why->text = "HTTP " + std::to_string(reply.status) + ": " + reply.body;
    return why;
}

NotDone not_written(const Failure& failure) {
    std::string text = failure.what + " (" + failure.where + ")";
    if (failure.kind == FailureKind::unknown) return Unknown{std::move(text)};
    return Refused{Refusal::disk, std::move(text)};
}

}  // namespace

struct Client::Wire {
    std::unique_ptr<Link> link;
    std::optional<Url> peer_url;
    std::optional<Tls> peer_tls;
    std::unique_ptr<Handshake> handshake = std::make_unique<Handshake>();
};

// --- Client ----------------------------------------------------------------------------------

Result<std::unique_ptr<Client>> Client::create(Endpoint endpoint, std::optional<Tls> tls,
                                               std::optional<Tls> peer_tls) {
    auto url = QUORATE_TRY(parse_url_for(endpoint.client_url, tls));
    auto link =
        QUORATE_TRY(Link::create(url, tls, std::move(endpoint.address), std::move(endpoint.login)));
    if (!peer_tls) peer_tls = std::move(tls);
    std::optional<Url> peer_url;
    if (!endpoint.peer_url.empty()) {
        peer_url = QUORATE_TRY(parse_url_for(endpoint.peer_url, peer_tls));
    }
    return std::unique_ptr<Client>(new Client(
        std::make_unique<Wire>(Wire{std::move(link), std::move(peer_url), std::move(peer_tls)})));
}

Client::Client(std::unique_ptr<Wire> wire) : wire_(std::move(wire)) {}
Client::~Client() = default;

MemberStatus Client::status(Span deadline) {
    const auto until = deadline_after(deadline);
    const auto answer = call(*wire_->link, methods::status, {}, until);
    const auto* response = std::get_if<pb::StatusResponse>(&answer);
    if (response == nullptr) {
        // Without TLS, etcd 3.6 denies even this call. Such a member may well serve its clients.
        MemberStatus unknown_member;
        unknown_member.refuses_agents = refuses_user(answer);
        return unknown_member;
    }
    MemberStatus member = from_wire(*response);
    // A learner does not serve linearizable reads.
    if (member.learner) return member;
    const auto read = linearizable_read(*wire_->link, until);
    member.refuses_agents = refuses_user(read);
    member.serves = member.refuses_agents || std::holds_alternative<pb::RangeResponse>(read);
    return member;
}

bool Client::serves_as(const MemberStatus& before, Span deadline) {
    const auto answer = linearizable_read(*wire_->link, deadline_after(deadline));
    const auto* read = std::get_if<pb::RangeResponse>(&answer);
    return read != nullptr && MemberId{read->header().member_id()} == before.member_id &&
           ClusterId{read->header().cluster_id()} == before.cluster_id &&
           Term{read->header().raft_term()} == before.term &&
           Revision{read->header().revision()} == before.revision;
}

// No call returns the compact revision. A watch from revision 1 would, but a member that was never
// compacted would send its whole history. So this searches for the oldest revision that can be
// read.
Answer<StorageStatus> Client::storage(Revision known, Revision newest, Span deadline) {
    const auto until = deadline_after(deadline);
    const auto failed = [](Answer<pb::RangeResponse> answer) {
        return then<StorageStatus>(std::move(answer), [](const auto&) { return StorageStatus{}; });
    };
    StorageStatus storage;
    for (const char* key : keys_of_kube_apiserver) {
        auto answer = count_locally(*wire_->link, key, {}, until);
        const auto* found = std::get_if<pb::RangeResponse>(&answer);
        if (found == nullptr) return failed(std::move(answer));
        storage.has_kube_apiserver = storage.has_kube_apiserver || found->count() > 0;
    }
    std::int64_t low =
        std::clamp<std::int64_t>(known.value, 1, std::max<std::int64_t>(1, newest.value));
    std::int64_t high = newest.value;
    for (std::int64_t at = low; low < high; at = low + (high - low) / 2) {
        auto answer = count_locally(*wire_->link, std::string(1, '\0'), {at}, until);
        const auto* refusal = std::get_if<Refused>(&answer);
        if (std::holds_alternative<pb::RangeResponse>(answer))
            high = at;
        else if (refusal != nullptr && refusal->refusal == Refusal::compacted)
            low = at + 1;
        else
            return failed(std::move(answer));
    }
    storage.compacted = Revision{low > 1 ? low : 0};
    return storage;
}

Answer<Done> Client::reach_client_port(Span deadline) {
    return done(call(*wire_->link->another(), methods::status, {}, deadline_after(deadline)));
}

Answer<Done> Client::reach_peer_port(ClusterId cluster_id, Span deadline,
                                     const std::vector<std::string>& environment,
                                     std::size_t padding) {
    if (!wire_->peer_url) return Refused{Refusal::not_possible, "this client has no peer URL"};
    auto answer = peer_get(*wire_->peer_url, wire_->peer_tls,
                           {"/members", "", {}, environment, padding}, deadline);
    const auto* reply = std::get_if<PeerReply>(&answer);
    if (reply != nullptr && reply->cluster_id != cluster_id)
        return Refused{Refusal::wrong_cluster, "the peer port belongs to a different cluster"};
    return then<Done>(std::move(answer), [](const auto&) { return Done{}; });
}

Publication Client::publication_of(const std::string& peer_url, Span deadline) {
    if (!wire_->peer_url) return Publication::unknown;
    const auto answer = peer_get(*wire_->peer_url, wire_->peer_tls, {"/members", "", {}}, deadline);
    const auto* reply = std::get_if<PeerReply>(&answer);
    return reply == nullptr ? Publication::unknown : publication_in(reply->body, peer_url);
}

Answer<Done> Client::read_as_new_client(Span deadline) {
    return done(linearizable_read(*wire_->link->another(), deadline_after(deadline)));
}

bool Client::takes_new_connection(Span deadline) {
    return wire_->handshake->succeeds(wire_->link->url(), wire_->link->tls(), deadline);
}

Answer<Revision> Client::committed_revision(Span deadline) {
    return then<Revision>(linearizable_read(*wire_->link, deadline_after(deadline)),
                          [](const auto& read) { return Revision{read.header().revision()}; });
}

Answer<std::vector<Alarm>> Client::alarms(Span deadline) {
    return then<std::vector<Alarm>>(
        call(*wire_->link, methods::status, {}, deadline_after(deadline)), alarms_from_wire);
}

Answer<MemberList> Client::members(Freshness freshness, Span deadline) {
    const auto until = deadline_after(deadline);
    const bool linearizable = freshness == Freshness::linearizable;
    if (linearizable) {
        auto read = linearizable_read(*wire_->link, until);
        if (!std::holds_alternative<pb::RangeResponse>(read) && !refuses_user(read))
            return then<MemberList>(std::move(read), [](const auto&) { return MemberList{}; });
    }
    pb::MemberListRequest request;
    request.set_linearizable(linearizable);
    return then<MemberList>(
        with_few_members(call(*wire_->link, methods::member_list, request, until)),
        [&](const auto& response) { return list_from_wire(response, freshness); });
}

Answer<Added> Client::add_learner(const std::string& peer_url, Span deadline) {
    pb::MemberAddRequest request;
    request.add_peerurls(peer_url);
    request.set_islearner(true);
    return then<Added>(with_few_members(call(*wire_->link, methods::member_add, request,
                                             deadline_after(deadline))),
                       [](const auto& response) {
                           // The change itself went through raft, and the list is its result.
                           return Added{from_wire(response.member()),
                                        list_from_wire(response, Freshness::linearizable)};
                       });
}

Answer<Done> Client::promote(MemberId member, Span deadline) {
    pb::MemberPromoteRequest request;
    request.set_id(member.value);
    return done(call(*wire_->link, methods::member_promote, request, deadline_after(deadline)));
}

Answer<Done> Client::remove(MemberId member, Span deadline) {
    pb::MemberRemoveRequest request;
    request.set_id(member.value);
    return done(call(*wire_->link, methods::member_remove, request, deadline_after(deadline)));
}

Answer<Done> Client::move_leader(MemberId to, Span deadline) {
    pb::MoveLeaderRequest request;
    request.set_targetid(to.value);
    return done(call(*wire_->link, methods::move_leader, request, deadline_after(deadline)));
}

Answer<Done> Client::disarm(MemberId member, AlarmKind kind, Span deadline) {
    const auto request = alarm_request(pb::AlarmRequest::DEACTIVATE, member, kind);
    return done(call(*wire_->link, methods::alarm, request, deadline_after(deadline)));
}

Answer<Done> Client::arm(MemberId member, AlarmKind kind, Span deadline) {
    const auto request = alarm_request(pb::AlarmRequest::ACTIVATE, member, kind);
    return done(call(*wire_->link, methods::alarm, request, deadline_after(deadline)));
}

Answer<Done> Client::compact(Revision at, Span deadline) {
    return compact_without_loss(*wire_->link, at, deadline_after(deadline));
}

Answer<Done> Client::defragment(Span deadline) {
    return done(call(*wire_->link, methods::defragment, {}, deadline_after(deadline)));
}

// The list of alarms is read through the log [etcd v3.6.16 etcdserver/v3_server.go Alarm].
Answer<Done> Client::commit_no_op(Span deadline) {
    pb::AlarmRequest request;
    request.set_action(pb::AlarmRequest::GET);
    return done(call(*wire_->link, methods::alarm, request, deadline_after(deadline)));
}

Answer<Done> Client::downgrade(DowngradeAction action, Version target, Span deadline) {
    pb::DowngradeRequest request;
    request.set_action(action == DowngradeAction::enable   ? pb::DowngradeRequest::ENABLE
                       : action == DowngradeAction::cancel ? pb::DowngradeRequest::CANCEL
                                                           : pb::DowngradeRequest::VALIDATE);
    request.set_version(std::to_string(target.major) + "." + std::to_string(target.minor));
    return done(call(*wire_->link, methods::downgrade, request, deadline_after(deadline)));
}

// etcd has no call for this. It shows in the refusal of a downgrade that would otherwise be valid.
bool Client::is_downgrading_to(Version target, Span deadline) {
    const auto answer = downgrade(DowngradeAction::validate, target, deadline);
    const auto* refusal = std::get_if<Refused>(&answer);
    const auto* unclear = std::get_if<Unknown>(&answer);
    const std::string text = refusal ? refusal->text : unclear ? unclear->text : "";
    return text.ends_with("has a downgrade job in progress");
}

// For the revision of a compaction a member refuses, or answers with the hash that it made then, of
// what was there before. "Now" is revision 0, for which there is such an answer as well once a
// store was compacted to 0. An answer of this kind names an older compact revision.
Answer<ContentHash> Client::latest_of(Revision at, Span deadline,
                                      const std::function<Answer<ContentHash>(Revision)>& ask) {
    auto answer = ask(at);
    if (at == Revision{} || status(deadline).revision != at) return answer;
    // A second hash would read the whole database again.
    if (std::holds_alternative<ContentHash>(answer) &&
        has_history_before(at, *wire_->link, deadline_after(deadline)))
        return answer;
    auto now = ask(Revision{});
    const auto* one = std::get_if<ContentHash>(&answer);
    const auto* other = std::get_if<ContentHash>(&now);
    const bool is_later = other != nullptr && other->revision == at &&
                          (one == nullptr || other->compact_revision > one->compact_revision);
    return is_later ? now : answer;
}

Answer<ContentHash> Client::hash(Revision at, Span deadline) {
    return latest_of(at, deadline, [&](Revision asked) {
        pb::HashKVRequest request;
        request.set_revision(asked.value);
        return then<ContentHash>(
            call(*wire_->link, methods::hash_kv, request, deadline_after(deadline)), hash_in);
    });
}

Answer<ContentHash> Client::peer_hash(Revision at, ClusterId cluster_id, Span deadline) {
    return latest_of(at, deadline,
                     [&](Revision asked) { return ask_peer_port(asked, cluster_id, deadline); });
}

Answer<ContentHash> Client::ask_peer_port(Revision at, ClusterId cluster_id, Span deadline) {
    if (!wire_->peer_url) return Refused{Refusal::not_possible, "this client has no peer URL"};
    const PeerRequest request{"/members/hashkv", R"({"revision":)" + std::to_string(at.value) + "}",
                              cluster_id};
    auto answer = peer_get(*wire_->peer_url, wire_->peer_tls, request, deadline);
    const auto* reply = std::get_if<PeerReply>(&answer);
    if (reply == nullptr)
        return then<ContentHash>(std::move(answer), [](const auto&) { return ContentHash{}; });
    if (reply->status != 200) return not_done<ContentHash>(refused_by_peer_port(*reply));
    // Versions before 3.4.28 and 3.5.10 do not compare the cluster ID of the request; they return
    // their own.
    if (cluster_id.value != 0 && reply->cluster_id != cluster_id)
        return Refused{Refusal::wrong_cluster, "the peer port belongs to a different cluster"};
    return parse_hash(reply->body);
}

Answer<Revision> Client::put(const std::string& key, const std::string& value, Span deadline) {
    pb::PutRequest request;
    request.set_key(key);
    request.set_value(value);
    return then<Revision>(
        call(*wire_->link, methods::put, request, deadline_after(deadline)),
        [](const auto& response) { return Revision{response.header().revision()}; });
}

Answer<Revision> Client::erase(const std::string& key, Span deadline) {
    pb::DeleteRangeRequest request;
    request.set_key(key);
    return then<Revision>(
        call(*wire_->link, methods::delete_range, request, deadline_after(deadline)),
        [](const auto& response) { return Revision{response.header().revision()}; });
}

Answer<std::optional<std::string>> Client::get(const std::string& key, Span deadline) {
    pb::RangeRequest request;
    request.set_key(key);
    return then<std::optional<std::string>>(
        call(*wire_->link, methods::range, request, deadline_after(deadline)),
        [](const auto& response) {
            return response.kvs().empty() ? std::nullopt : std::optional(response.kvs(0).value());
        });
}

Answer<std::vector<Change>> Client::changes(Revision from, Span during) {
    return read_changes(*wire_->link, from, during);
}

Answer<NextChanges> Client::changes_after(Revision known, Span during, Span pause) {
    if (pause != Span{}) return read_changes_in_batches(*wire_->link, known, during, pause);
    return read_changes_after(*wire_->link, known, during);
}

Answer<Revision> Client::repeat(const std::vector<Change>& changes, Span deadline) {
    // The end of a lease deletes all its keys in one revision. etcd limits the operations of a
    // transaction to 128, but of nested ones only the sum of the lengths along each path [etcd
    // v3.6.16 server/etcdserver/api/v3rpc/key.go checkTxnRequest]. Three levels take more keys than
    // fit into a request.
    constexpr std::size_t flat_max = 128;
    constexpr std::size_t width = flat_max / 3;
    pb::TxnRequest request;
    pb::TxnRequest* middle = nullptr;
    pb::TxnRequest* inner = &request;
    for (std::size_t i = 0; i < changes.size(); ++i) {
        if (changes.size() > flat_max && i % width == 0) {
            if (i % (width * width) == 0) middle = request.add_success()->mutable_request_txn();
            inner = middle->add_success()->mutable_request_txn();
        }
        const Change& change = changes[i];
        pb::RequestOp& operation = *inner->add_success();
        if (change.deletes) {
            operation.mutable_request_delete_range()->set_key(change.key);
            continue;
        }
        pb::KeyValue written;
        if (!written.ParseFromString(change.record))
            return Refused{Refusal::not_possible, "a change to be applied is malformed"};
        pb::PutRequest& put = *operation.mutable_request_put();
        put.set_key(change.key);
        put.set_value(std::move(*written.mutable_value()));
        put.set_lease(change.lease);
    }
    return then<Revision>(
        call(*wire_->link, methods::txn, request, deadline_after(deadline)),
        [](const auto& response) { return Revision{response.header().revision()}; });
}

Answer<bool> Client::holds(const Change& change, Span deadline) {
    pb::RangeRequest request;
    request.set_key(change.key);
    request.set_revision(change.revision.value);
    return then<bool>(call(*wire_->link, methods::range, request, deadline_after(deadline)),
                      [&](const auto& response) {
                          if (response.kvs().empty()) return change.deletes;
                          return response.kvs(0).SerializeAsString() == change.record;
                      });
}

Answer<AuthStatus> Client::auth_status(const AuthStatus& last, Span deadline) {
    return ask_auth_status(*wire_->link, last, deadline);
}

Answer<Span> Client::lease_granted(std::int64_t lease, Span deadline) {
    pb::LeaseTimeToLiveRequest request;
    request.set_id(lease);
    return then<Span>(
        call(*wire_->link, methods::lease_time_to_live, request, deadline_after(deadline)),
        [](const auto& response) {
            return response.ttl() < 0 ? Span{} : seconds(response.grantedttl());
        });
}

Answer<std::vector<std::int64_t>> Client::leases(Span deadline) {
    return then<std::vector<std::int64_t>>(
        call(*wire_->link, methods::lease_leases, {}, deadline_after(deadline)),
        [](const auto& response) {
            std::vector<std::int64_t> ids;
            for (const auto& lease : response.leases())
                ids.push_back(lease.id());
            return ids;
        });
}

Answer<Done> Client::grant(std::int64_t lease, Span time_to_live, Span deadline) {
    pb::LeaseGrantRequest request;
    request.set_id(lease);
    request.set_ttl(time_to_live.us / 1'000'000);
    return done(call(*wire_->link, methods::lease_grant, request, deadline_after(deadline)));
}

Answer<Done> Client::renew(std::int64_t lease, Span deadline) {
    pb::LeaseKeepAliveRequest request;
    request.set_id(lease);
    std::int64_t left = 0;  // in seconds; 0: there is no such lease
    auto ended = wire_->link->read(methods::lease_keep_alive.path, request.SerializeAsString(),
                                   deadline_after(deadline),
                                   [&](const std::string& message) -> std::optional<NotDone> {
                                       pb::LeaseKeepAliveResponse response;
                                       if (response.ParseFromString(message)) left = response.ttl();
                                       return Unknown{"enough"};
                                   });
    if (left > 0) return Done{};
    if (std::holds_alternative<Refused>(ended)) return ended;
    return Unknown{"the lease was not renewed"};
}

Answer<std::vector<std::string>> Client::keys(const std::string& prefix, Span deadline) {
    pb::RangeRequest request;
    request.set_key(prefix.empty() ? std::string(1, '\0') : prefix);
    request.set_range_end(prefix_end(prefix));
    request.set_keys_only(true);
    request.set_limit(keys_max);
    auto answer = call(*wire_->link, methods::range, request, deadline_after(deadline));
    const auto* response = std::get_if<pb::RangeResponse>(&answer);
    if (response != nullptr && response->more())
        return Refused{Refusal::not_possible, "more than " + std::to_string(keys_max) +
                                                  " keys begin with \"" + prefix + "\""};
    return then<std::vector<std::string>>(std::move(answer), [](const auto& range) {
        std::vector<std::string> keys;
        for (const auto& pair : range.kvs())
            keys.push_back(pair.key());
        return keys;
    });
}

Answer<std::vector<StoredKey>> Client::range(const std::string& first, const std::string& last,
                                             std::int64_t limit, Span deadline) {
    pb::RangeRequest request;
    request.set_key(first);
    request.set_range_end(last + '\0');
    request.set_limit(limit);
    const gpr_timespec until = deadline_after(deadline);
    auto answer = call(*wire_->link, methods::range, request, until);
    // A caller can ask for fewer keys when an answer is too large, but not for less than one.
    if (const auto* refusal = std::get_if<Refused>(&answer);
        limit == 1 && refusal != nullptr && refusal->refusal == Refusal::not_possible)
        answer = call(*wire_->link->another(Link::AnswerSize::any), methods::range, request, until);
    return then<std::vector<StoredKey>>(std::move(answer), [](const auto& response) {
        std::vector<StoredKey> found;
        for (const pb::KeyValue& one : response.kvs())
            found.push_back({one.key(), one.value(), one.lease(), Revision{one.create_revision()},
                             Revision{one.mod_revision()}});
        return found;
    });
}

Answer<bool> Client::compare_and_put(const std::vector<StoredKey>& keys, Span deadline) {
    pb::TxnRequest request = if_unchanged(keys);
    for (const StoredKey& one : keys) {
        pb::PutRequest& write = *request.add_success()->mutable_request_put();
        write.set_key(one.key);
        write.set_value(one.value);
        write.set_lease(one.lease);
    }
    return then<bool>(call(*wire_->link, methods::txn, request, deadline_after(deadline)),
                      [](const auto& response) { return response.succeeded(); });
}

Answer<bool> Client::compare_and_erase(const std::vector<StoredKey>& keys, Span deadline) {
    pb::TxnRequest request = if_unchanged(keys);
    for (const StoredKey& one : keys)
        request.add_success()->mutable_request_delete_range()->set_key(one.key);
    return then<bool>(call(*wire_->link, methods::txn, request, deadline_after(deadline)),
                      [](const auto& response) { return response.succeeded(); });
}

Answer<Bytes> Client::snapshot(const std::filesystem::path& to, Span deadline) {
    auto file = SnapshotFile::create(to);
    if (!file) return not_done<Bytes>(not_written(file.error()));
    Transfer transfer("copying etcd's database");
    const auto take = [&](const std::string& message) -> std::optional<NotDone> {
        pb::SnapshotResponse part;
        if (!part.ParseFromString(message)) return Unknown{"a part of the snapshot is damaged"};
        const std::size_t bytes = part.blob().size();
        transfer.add(bytes, transfer.done() + bytes + part.remaining_bytes());
        const auto written = (*file)->append(part.blob());
        return written ? std::nullopt : std::optional(not_written(written.error()));
    };
    auto done = wire_->link->read(methods::snapshot.path, {}, deadline_after(deadline), take);
    if (!std::holds_alternative<Done>(done))
        return then<Bytes>(std::move(done), [](Done) { return Bytes{}; });
    const auto size = (*file)->finish();
    if (!size) return not_done<Bytes>(not_written(size.error()));
    return *size;
}

}  // namespace quorate::etcd

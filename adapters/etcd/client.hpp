// A client of one etcd member, for its client port (gRPC) and its peer port (HTTP). Every call
// blocks until it is answered or its deadline has passed. It returns the payload, a definite
// refusal, or `Unknown` when the call may have taken effect. It retries nothing. A Client may be
// used from several threads at once.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/etcd/alarm.hpp"
#include "adapters/etcd/errors.hpp"
#include "adapters/etcd/login.hpp"
#include "adapters/etcd/publication.hpp"
#include "adapters/etcd/tls.hpp"
#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/model/members.hpp"
#include "core/model/outcome.hpp"

namespace quorate::etcd {

struct Endpoint {
    std::string client_url;
    std::string peer_url;  // empty: peer_hash is refused
    // Not empty: the IP address of the client URL's host, used instead of DNS. For TLS only,
    // because the server must still prove that it is that host.
    std::string address = {};
    std::optional<Login> login = {};  // absent: the certificate names the user
};

// Shows whether users, roles or the switch for authentication have changed.
struct AuthStatus {
    std::uint64_t revision = 0;  // grows with each change, except when authentication is enabled
    bool enabled = false;
    LogIndex holds_at = {};  // this is still true while the member has applied so much; 0: unknown
};

struct Added {
    ListedMember member;
    MemberList list;  // after the change; the arguments of a joining member are made from it
    bool operator==(const Added&) const = default;
};

// One record of etcd's log of changes, with the bytes that its database keeps.
struct Change {
    Revision revision;
    std::int64_t number = 0;  // of this change within the revision
    bool deletes = false;
    std::string key;
    std::string record;      // etcd's KeyValue; of a deleted key it has the key alone
    std::int64_t lease = 0;  // 0: none
    bool operator==(const Change&) const = default;
};

// A key with its value, as a member has it now.
struct StoredKey {
    std::string key;
    std::string value;
    std::int64_t lease = 0;  // 0: none
    Revision created = {};
    Revision modified = {};
};

enum class DowngradeAction { validate, enable, cancel };

struct NextChanges {
    std::vector<Change> changes;  // may begin with the puts of the revision that was known
    Revision newest;              // of the member, when the read began
};

class Client {
  public:
    // Refused: a malformed URL, https without `tls`, unreadable files. Does not connect yet.
    // `peer_tls`: for the peer port, which may accept only the certificates of peers. When it is
    // not given, the peer port gets `tls`.
    // Certificates are read again when their files change and after each failed attempt to connect,
    // so that renewed ones are used.
    static Result<std::unique_ptr<Client>> create(Endpoint endpoint, std::optional<Tls> tls,
                                                  std::optional<Tls> peer_tls = std::nullopt);
    ~Client();
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    // Never fails: `answers` and `serves` are false when that part was not answered in time. The
    // alarms are those of the whole cluster, as this member knows them.
    MemberStatus status(Span deadline);
    // True if the member still serves, with the ids, the term and the revision of `before`. One
    // call, where status() takes two.
    bool serves_as(const MemberStatus& before, Span deadline);
    // What this member's own keys show; the other fields are left empty. `known`: the compact
    // revision of an earlier answer, with which three reads suffice. `newest`: its revision.
    Answer<StorageStatus> storage(Revision known, Revision newest, Span deadline);
    // A linearizable read over a new connection, which is closed afterwards.
    Answer<Done> read_as_new_client(Span deadline);
    // Cheaper, but false has no cause and proves nothing (handshake.hpp).
    bool takes_new_connection(Span deadline);
    // By a linearizable read: no write that was acknowledged before the call has a later revision.
    Answer<Revision> committed_revision(Span deadline);
    // Each opens a new connection to that port and asks something that needs no quorum. A member of
    // another cluster gives wrong_cluster. `environment`, `padding`: as in PeerRequest.
    Answer<Done> reach_client_port(Span deadline);
    Answer<Done> reach_peer_port(ClusterId cluster_id, Span deadline,
                                 const std::vector<std::string>& environment = {},
                                 std::size_t padding = 0);
    // Asks the peer port about the member that is listed with this peer URL.
    Publication publication_of(const std::string& peer_url, Span deadline);

    // The alarms as this member knows them (no quorum needed). `disarm` needs their member and
    // kind.
    Answer<std::vector<Alarm>> alarms(Span deadline);

    // Linearizable means that a linearizable read through this member succeeded before its list
    // was read: 3.4 has no linearizable list, but a member answers such a read only after it has
    // applied everything committed before, member changes included.
    Answer<MemberList> members(Freshness freshness, Span deadline);

    Answer<Added> add_learner(const std::string& peer_url, Span deadline);
    Answer<Done> promote(MemberId member, Span deadline);
    Answer<Done> remove(MemberId member, Span deadline);
    Answer<Done> move_leader(MemberId to, Span deadline);  // on the leader only; else not_leader

    Answer<Done> disarm(MemberId member, AlarmKind kind, Span deadline);
    // After an alarm of kind `corrupt` no member changes any key, and all still answer reads [etcd
    // v3.6.11 server/etcdserver/apply/apply.go applierV3Corrupt].
    Answer<Done> arm(MemberId member, AlarmKind kind, Span deadline);
    Answer<Done> compact(Revision at, Span deadline);  // as compaction.hpp; waits for free pages
    Answer<Done> defragment(Span deadline);            // blocks the member completely
    // Commits an entry that changes nothing, also while an alarm is raised.
    Answer<Done> commit_no_op(Span deadline);
    // From etcd 3.5. The only valid target is the minor release before the cluster version
    // (docs/etcd-facts.md#downgrades).
    Answer<Done> downgrade(DowngradeAction action, Version target, Span deadline);
    // True only if the member says so, and then `target` is the one of that downgrade.
    bool is_downgrading_to(Version target, Span deadline);

    // HashKV: the hash of what the member holds at a revision; 0: now. The client port answers on
    // voters only. A revision that was compacted and is not the newest has no hash, or the hash of
    // what was there before (docs/etcd-facts.md#content-hashes).
    Answer<ContentHash> hash(Revision at, Span deadline);
    // The same through the peer port, which also answers on learners and without quorum.
    // `cluster_id` 0: not known. A member of another cluster gives wrong_cluster. The peer port
    // does not name its member, so member_id stays 0. (3.4 with its default logger drops the
    // connection instead of refusing, which gives Unknown. Started with --logger=zap it returns its
    // reasons.)
    Answer<ContentHash> peer_hash(Revision at, ClusterId cluster_id, Span deadline);
    // As the peer port answers, also with a hash from before a compaction.
    Answer<ContentHash> ask_peer_port(Revision at, ClusterId cluster_id, Span deadline);

    Answer<Revision> put(const std::string& key, const std::string& value, Span deadline);
    Answer<Revision> erase(const std::string& key, Span deadline);
    Answer<std::optional<std::string>> get(const std::string& key, Span deadline);
    // All changes of all keys from revision `from` on that arrive within `during`, in order; less
    // when they exceed 64 MiB. Only whole revisions. Refused with Refusal::compacted: they are no
    // longer all there. An empty answer does not show that there are none.
    Answer<std::vector<Change>> changes(Revision from, Span during);
    // The same for a reader that must lose nothing. If the member has a later revision, it returns
    // at least one or fails, and takes up to a minute longer for that. Refusal::compacted also
    // means that a revision is too large to be read: in both cases only a snapshot leads past it.
    // With a `pause`, it reads what has gathered after each such time, which costs etcd less.
    Answer<NextChanges> changes_after(Revision known, Span during, Span pause = {});
    // Makes the changes of one revision once more, in one transaction. Their leases must exist.
    // Returns the revision that this made.
    Answer<Revision> repeat(const std::vector<Change>& changes, Span deadline);
    // Whether the key was at that revision exactly as this change left it.
    Answer<bool> holds(const Change& change, Span deadline);

    // `last`: an earlier answer, or what a snapshot of this cluster holds. It spares an idle member
    // the question, which is a write to its log. Refused: authentication is on and the caller is
    // not root, or etcd 3.4 does not serve /metrics on its client port.
    Answer<AuthStatus> auth_status(const AuthStatus& last, Span deadline);

    // The time to live that the lease was granted with; zero: it has ended.
    Answer<Span> lease_granted(std::int64_t lease, Span deadline);
    Answer<std::vector<std::int64_t>> leases(Span deadline);  // the ids that this member knows
    Answer<Done> grant(std::int64_t lease, Span time_to_live, Span deadline);
    Answer<Done> renew(std::int64_t lease, Span deadline);  // has its full time again

    // In order. Refused when there are more than `keys_max`.
    Answer<std::vector<std::string>> keys(const std::string& prefix, Span deadline);

    // The first `limit` keys from `first` up to and including `last`, in order. Refused with
    // Refusal::not_possible also when their values exceed the largest answer.
    Answer<std::vector<StoredKey>> range(const std::string& first, const std::string& last,
                                         std::int64_t limit, Span deadline);
    // Writes all keys in one transaction if each was last written at its `modified`, where 0 means
    // that it does not exist. False: one was not, and nothing was written.
    Answer<bool> compare_and_put(const std::vector<StoredKey>& keys, Span deadline);
    // The same, but deletes the keys.
    Answer<bool> compare_and_erase(const std::vector<StoredKey>& keys, Span deadline);

    // Writes the database to a file, which appears only when it is complete and on disk. Only one
    // call at a time may write to a path.
    Answer<Bytes> snapshot(const std::filesystem::path& to, Span deadline);

  private:
    struct Wire;
    explicit Client(std::unique_ptr<Wire> wire);

    Answer<ContentHash> latest_of(Revision at, Span deadline,
                                  const std::function<Answer<ContentHash>(Revision)>& ask);

    std::unique_ptr<Wire> wire_;
};

// 10,000 keys of 256 bytes fit into the largest answer that the client accepts.
inline constexpr std::int64_t keys_max = 10'000;

}  // namespace quorate::etcd

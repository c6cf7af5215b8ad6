// The simulated etcd cluster: one process for each replica, which runs raft on its volume. The
// safety of raft is not built in. It follows from volumes that keep what was written to them, and
// is lost when they do not, as measured on real members (docs/etcd-facts.md#rolled-back-disk). The
// member that gets a request to change the membership applies the rules of
// docs/etcd-facts.md#membership.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/model/child.hpp"
#include "core/model/command.hpp"
#include "core/model/members.hpp"
#include "core/model/outcome.hpp"
#include "sim/faults/catalogue.hpp"
#include "sim/kernel/kernel.hpp"
#include "sim/world/disk.hpp"
#include "sim/world/network.hpp"

namespace quorate::sim {

struct View {  // one member, as another member that applied it knows it
    MemberId id;
    std::uint8_t ordinal = 0;
    bool learner = false;
    bool started = false;
    std::uint8_t name = 0;  // the ordinal whose name it published; wrong after a volume was cloned
    bool has_other_url = false;  // than the one that its replica is configured with
};

// Flags of a process, apart from those for its place in the cluster. By default no check runs.
struct EtcdFlags {
    bool strict = true;  // --strict-reconfig-check
    bool initial_check = false;
    bool is_mute = false;              // it runs, and never takes a connection
    Span corrupt_check;                // 0: never
    Span compact_check;                // 0: never
    std::uint64_t snapshot_count = 0;  // 0: the default of the release
    std::uint64_t quota_mib = 0;       // 0: it never raises an alarm by itself
};

struct Progress {
    MemberId id;
    std::uint64_t match = 0;
    std::uint64_t next = 1;
    Instant last_contact;
};

enum class Role : std::uint8_t { follower, candidate, leader };
enum class Life : std::uint8_t { down, booting, up };

struct Process {
    Life life = Life::down;
    bool frozen = false;  // as after SIGSTOP: alive, but it answers nothing
    std::uint64_t incarnation = 0;
    Version version;
    Instant up_since;
    Instant versions_at;  // as leader: when it last asked all members for their versions
    StartEtcd start;
    EtcdFlags flags;

    Role role = Role::follower;
    MemberId leader;
    std::uint32_t elapsed = 0;  // ticks since the last message from a leader
    std::uint32_t timeout = 10;
    Instant published_at;  // when it last tried to publish its name
    bool ready = false;    // its name is published, so it serves its client port [ReadyNotify]
    std::vector<MemberId> votes;
    std::vector<Progress> progress;
    std::uint64_t pending_conf = 0;
    bool established = false;  // as leader: has committed an entry of its own term

    std::uint64_t applied = 0;
    // The index of the snapshot by which this start joined: until it has applied a later entry, it
    // refuses every request, its own as well (docs/etcd-facts.md#learners). 0: none.
    std::uint64_t joined_at = 0;
    bool missed_publication = false;  // that snapshot had it, so the member has not applied it
    std::uint64_t read_up_to = 0;  // the index that linearizable reads through it have waited for
    std::vector<View> conf;
    std::vector<MemberId> removed;
    std::vector<MemberId> accused;   // those with a CORRUPT alarm; it stops writes
    std::vector<MemberId> short_of;  // those with a NOSPACE alarm; it stops writes
    std::uint64_t freeable_mib = 0;  // what a compaction would free
    std::vector<std::pair<std::uint64_t, std::uint64_t>> churned;  // part of that: revision, MiB
    std::uint64_t stored_mib = 0;
    std::vector<std::uint64_t> hashes;  // after each applied write
    std::vector<bool> has;              // by number of the write
    bool superseded = false;            // a key was written again since the last compaction
    std::uint64_t compacted = 0;        // the revision of the last compaction
    std::uint64_t thinned = 0;          // the last one that removed something
    // What both were before the last compaction; nullopt: an earlier process made it.
    std::optional<std::pair<std::uint64_t, std::uint64_t>> before_compaction;
    std::uint64_t compact_checked = 0;  // the compaction that was compared last
    Instant corrupt_checked_at;
    Instant compact_checked_at;

    Instant busy_until;  // it is defragmented, or hashes its content, until then
    bool busy = false;

    bool up() const { return life == Life::up && !frozen; }
    bool answers() const { return up() && ready && !busy; }  // answers on its client port
};

// Conditions that any etcd of a replica meets, apart from its volume (out-of-memory, crash loop,
// port taken, slow apply).
struct Surroundings {
    bool port_taken = false;
    bool no_files = false;  // no process can be started
    Span lives_at_most;     // 0: no limit
    ExitClass ends_as = ExitClass::unknown;
    std::uint32_t applies = 0;  // entries that it applies in a tick; 0: all that are committed
    Span defrag_takes;          // it answers and applies nothing meanwhile
    bool operator==(const Surroundings&) const = default;
};

// Callbacks of the cluster to the world.
class EtcdWatcher {
  public:
    virtual ~EtcdWatcher() = default;
    virtual void suffered(Fault) {}  // this fault has changed the behaviour of an etcd
    virtual void starting(std::uint8_t ordinal, const EtcdData& data) = 0;
    virtual void founding(std::uint8_t ordinal, const EtcdData& data) = 0;
    virtual void exited(std::uint8_t ordinal, ExitClass why) = 0;
    virtual void applied(std::uint8_t ordinal, const LogEntry& entry, bool accepted) = 0;
    virtual void established(std::uint8_t ordinal) = 0;
    virtual void removal_asked(std::uint8_t leader, MemberId target) = 0;
    virtual void promotion_asked(std::uint8_t leader, MemberId target) = 0;
};

// The references of a cluster to its world. They stay as they are when the cluster is assigned
// another one.
class Footing {
  protected:
    Footing(Kernel& kernel, Network& network, std::array<Volume, Network::size>& volumes,
            EtcdWatcher& watcher)
        : kernel_(kernel), network_(network), volumes_(volumes), watcher_(watcher) {}
    Footing(const Footing&) = delete;
    Footing& operator=(const Footing&) { return *this; }

    Kernel& kernel_;
    Network& network_;
    std::array<Volume, Network::size>& volumes_;
    EtcdWatcher& watcher_;
};

class Cluster : private Footing {
  public:
    static constexpr std::size_t size = Network::size;

    Cluster(Kernel& kernel, Network& network, std::array<Volume, Network::size>& volumes,
            EtcdWatcher& watcher, Version version);

    const Process& process(std::uint8_t ordinal) const { return processes_[ordinal]; }
    const EtcdData* data(std::uint8_t ordinal) const {
        return volumes_[ordinal].data ? &*volumes_[ordinal].data : nullptr;
    }
    static std::string peer_url(std::uint8_t ordinal);
    static std::optional<std::uint8_t> ordinal_of(const std::string& url);

    // Installs another release for this replica. A running etcd is not affected.
    void install(std::uint8_t ordinal, Version version) { binaries_[ordinal] = version; }
    Version installed(std::uint8_t ordinal) const { return binaries_[ordinal]; }
    Version binary(std::uint8_t ordinal) const { return binaries_[ordinal]; }
    // etcdctl downgrade enable: the leader lowers the cluster version. False: `to` is not the minor
    // release before it.
    bool enable_downgrade(Version to);
    void cancel_downgrade() { downgrade_.reset(); }
    bool is_downgrading_to(Version to) const { return downgrade_ == to; }

    // The life of a process.
    void start(std::uint8_t ordinal, const StartEtcd& how, const EtcdFlags& flags = {}) {
        start(ordinal, how, flags, binary(ordinal));
    }
    void start(std::uint8_t ordinal, const StartEtcd& how, const EtcdFlags& flags, Version version);
    void stop(std::uint8_t ordinal);                // SIGTERM
    void end(std::uint8_t ordinal, ExitClass why);  // at once
    void freeze(std::uint8_t ordinal, bool frozen);
    // Makes every start there take so much longer.
    void slow_start(std::uint8_t ordinal, Span more) { slow_[ordinal] = more; }
    const Medium& medium(std::uint8_t ordinal) const { return media_[ordinal]; }
    void set_medium(std::uint8_t ordinal, const Medium& medium) {
        wake();
        media_[ordinal] = medium;
    }
    const Surroundings& surroundings(std::uint8_t ordinal) const { return surroundings_[ordinal]; }
    void surround(std::uint8_t ordinal, const Surroundings& by);
    // With passwords, reads without one are refused. Changes of the membership need none
    // [v3rpc/member.go].
    bool asks_for_passwords() const { return auth_; }
    void ask_for_passwords(bool auth) {
        if (auth != auth_) touch();  // members stop serving, or serve again
        auth_ = auth;
    }
    // Replaces the data by that of a cluster of one member that keeps the content of this log.
    bool rebuild(std::uint8_t ordinal, const RebuildEtcd& how);
    // The directory of a new cluster with this one member and all writes in the source's log.
    EtcdData cluster_of_one(const EtcdData& source, const std::string& token, std::uint8_t ordinal);

    // Requests to client ports. `uid` identifies a request; EtcdWatcher::applied reports its end at
    // `via`.
    MemberStatus status(std::uint8_t ordinal) const;
    std::optional<MemberList> members(std::uint8_t ordinal, Freshness freshness) const;
    bool put(std::uint8_t via, std::uint64_t write, std::uint64_t uid);
    std::optional<Refused> add_learner(std::uint8_t via, std::uint8_t ordinal, std::uint64_t uid) {
        return add(via, ordinal, EntryKind::add_learner, uid);
    }
    std::optional<Refused> add(std::uint8_t via, std::uint8_t ordinal, EntryKind as,
                               std::uint64_t uid);
    std::optional<Refused> promote(std::uint8_t via, MemberId id, std::uint64_t uid);
    std::optional<Refused> remove(std::uint8_t via, MemberId id, std::uint64_t uid);
    std::optional<Refused> move_leader(std::uint8_t via, MemberId to);
    // The agent at `from` asks a follower to campaign, in the name of a leader that has ended.
    void send_timeout_now(std::uint8_t from, Ordinal to, const MemberStatus& follower);
    // `etcdctl member update`; false: this member accepts no requests.
    bool update(std::uint8_t via, MemberId id);
    // Raises or disarms an alarm for `id`; false: this member accepts no requests.
    bool alarm(std::uint8_t via, EntryKind kind, MemberId id, std::uint64_t uid);
    // Fills or frees space in the database; false: this member accepts no requests.
    bool resize(std::uint8_t via, EntryKind kind, std::uint64_t mib, std::uint64_t uid);
    // Beyond its quota a member refuses writes and raises the alarm for itself.
    std::optional<Refused> over_quota(std::uint8_t via, std::uint64_t mib);
    bool defragment(std::uint8_t ordinal);
    // It answers and applies nothing for so long, or until an earlier such work has ended.
    void stall(std::uint8_t ordinal, Span takes);
    // Each tick calls this, and so does the answer of the work that has stalled the member.
    void end_stall_if_due(std::uint8_t ordinal);
    // Changes bytes of a value on the disk: the member then answers something else than was
    // written.
    void change_content(std::uint8_t ordinal);
    void damage(std::uint8_t ordinal, Damage kind);  // only while it does not run
    // The content itself, for oracles.
    std::optional<ContentHash> hash_at(std::uint8_t ordinal, Revision revision) const;
    // What etcd answers; revision 0 means now (docs/etcd-facts.md#content-hashes).
    std::optional<ContentHash> hash_answer(std::uint8_t ordinal, Revision revision) const;
    Revision revision(std::uint8_t ordinal) const;

    // The truth, which no member or agent can see as a whole.
    bool serves(std::uint8_t ordinal) const;  // a linearizable read succeeds now
    void end_stall(std::uint8_t ordinal);
    void reset(std::uint8_t ordinal);                 // breaks all its connections now
    void read_through(std::uint8_t ordinal);          // a linearizable read through it is made now
    std::optional<std::uint8_t> able_leader() const;  // the first leader that can commit now
    // The leader of the side of a split that the oracles do not follow is no able_leader().
    void set_apart(std::uint8_t o, bool is_apart) { is_apart_[o] = is_apart; }
    std::size_t group_size(std::uint8_t leader) const;  // voters that follow it
    bool able(std::uint8_t leader) const;
    // Changes whenever another leader may be able to commit.
    std::uint64_t topology() const { return topology_; }
    void touch() { ++topology_; }

    void happen(const Happening& what);

    // Without leaps each heartbeat is an event of its own. The life is the same either way.
    void set_leaps(bool leaps) { leaps_ = leaps; }
    // True: a member has a new address after each start, as in a pod.
    void set_addresses_change(bool change) { addresses_change_ = change; }
    void set_misses_publications(bool misses) { misses_publications_ = misses; }
    // Call this before changing from outside anything that a heartbeat on its way could meet.
    void wake();

  private:
    enum class Say : std::uint8_t {
        append,
        append_reply,
        heartbeat,
        heartbeat_reply,
        vote,
        vote_reply,
        timeout_now,
        propose,
    };
    struct Message {
        Say say = Say::append;
        bool reject = false;
        bool forced = false;  // a transfer of leadership: members do not wait for the old leader
        std::uint8_t from = 0;
        std::uint8_t to = 0;
        MemberId from_id;
        MemberId to_id;
        ClusterId cluster;
        std::uint64_t term = 0;
        std::uint64_t index = 0;
        std::uint64_t log_term = 0;
        std::uint64_t commit = 0;
        std::vector<LogEntry> entries;
    };

    Process& at(std::uint8_t ordinal) { return processes_[ordinal]; }
    EtcdData& disk(std::uint8_t ordinal) { return *volumes_[ordinal].data; }
    static const View* find(const Process& process, MemberId id);
    static std::size_t voters(const Process& process);

    // raft.cpp
    void tick(std::uint8_t o);
    void campaign(std::uint8_t o, bool forced);
    void become_follower(std::uint8_t o, std::uint64_t term, MemberId leader);
    void become_leader(std::uint8_t o);
    void reset_timeout(std::uint8_t o);
    void propose(std::uint8_t o, LogEntry entry);
    void lead_append(std::uint8_t o, LogEntry entry);
    void send_append(std::uint8_t o, Progress& to);
    void send(std::uint8_t from, MemberId to, Message message);
    void post(std::uint8_t from, Message message);
    void deliver(Message message, const Turn& when);
    Span usual_delay(std::uint8_t from);
    void receive(Message& message);
    void on_append(const Message& m);
    void on_append_reply(const Message& m);
    void on_heartbeat(const Message& m);
    void on_heartbeat_reply(const Message& m);
    void on_vote(const Message& m);
    void on_vote_reply(const Message& m);
    void advance_commit(std::uint8_t o);
    void commit_to(std::uint8_t o, std::uint64_t index);
    void apply(std::uint8_t o);
    void apply_entries(std::uint8_t o, std::uint64_t most);
    bool can_write(std::uint8_t o);
    ExitClass end_of_removed(std::uint8_t o);
    void take_write(std::uint8_t o, std::uint64_t write);
    void compact(std::uint8_t o, std::uint64_t revision);
    bool apply_one(std::uint8_t o, const LogEntry& entry);
    void publish(std::uint8_t o);

    // beats.cpp
    bool is_calm(std::uint8_t leader, const Progress& progress);
    void beat(std::uint8_t leader, const Progress& progress);
    void settle_beats();
    void wake(std::uint8_t o);

    // versions.cpp
    void agree_on_version(std::uint8_t o);
    std::optional<Version> oldest_version(std::uint8_t leader) const;
    void note_in_db(std::uint8_t o, const LogEntry& entry, bool accepted);
    bool may_run(std::uint8_t o) const;
    // checks.cpp
    std::optional<ExitClass> cannot_open(std::uint8_t o);
    std::optional<ExitClass> cannot_begin(std::uint8_t o);
    bool passes_initial_check(std::uint8_t o) const;
    void check_content(std::uint8_t o);
    void compare_followers(std::uint8_t o);
    void compare_compacted(std::uint8_t o);
    void accuse(std::uint8_t o, MemberId id);
    bool snapshot_due(std::uint8_t o) const;

    // cluster.cpp
    void boot(std::uint8_t o);
    bool found(std::uint8_t o);
    bool join(std::uint8_t o);
    void come_up(std::uint8_t o);
    void exit_after(std::uint8_t o, Span wait, ExitClass why);
    bool runs_as(std::uint8_t o, MemberId id, ClusterId cluster) const;
    std::uint8_t address_of(std::uint8_t from, const View& view);
    std::optional<std::uint8_t> twin_of(std::uint8_t from, const Message& message) const;
    bool connected(std::uint8_t a, std::uint8_t b, Span least) const;
    bool takes_for_inactive(std::uint8_t a, std::uint8_t b, Instant since) const;
    std::size_t connected_voters(std::uint8_t o, Span least) const;
    std::optional<std::uint8_t> leader_of(std::uint8_t o) const;

    std::array<Version, Network::size> binaries_;
    std::optional<Version> downgrade_;
    std::array<Process, Network::size> processes_;
    std::array<bool, size> is_apart_{};
    std::array<Span, Network::size> slow_{};
    std::array<Medium, Network::size> media_{};
    std::array<Surroundings, Network::size> surroundings_{};
    bool auth_ = false;
    std::vector<Message> messages_;
    std::vector<std::uint32_t> free_;
    // The one of several processes with the same id that gets the messages of a member, and until
    // when.
    struct Route {
        std::uint8_t from = 0;
        MemberId id;
        std::uint8_t to = 0;
        Instant until;
    };
    std::vector<Route> routes_;
    std::uint64_t topology_ = 0;
    struct Beat {
        std::uint8_t from = 0;
        std::uint8_t to = 0;
        std::uint64_t commit = 0;
        Turn arrives;
        std::optional<Turn> answered;  // set when the heartbeat has arrived
    };
    std::vector<Beat> beats_;  // heartbeats on their way
    bool leaps_ = true;
    bool addresses_change_ = false;
    bool misses_publications_ = false;
    std::vector<std::uint64_t> matches_;  // used in advance_commit; a member to reuse its memory
};

}  // namespace quorate::sim

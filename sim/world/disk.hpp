// The content of one volume: etcd's directory as its log, the identity file, what was set aside,
// and the agent's journal. A volume is a value: to copy an old one back is a rollback, and to copy
// it to another replica is a clone.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/engine/ports.hpp"
#include "core/model/disk.hpp"
#include "core/model/state.hpp"
#include "core/server/step.hpp"

namespace quorate::sim {

enum class EntryKind : std::uint8_t {
    nothing,  // the first entry of a new leader
    write,
    add_voter,
    add_learner,
    promote,
    remove,
    publish,  // a member publishes its name, and counts as started from then on
    accuse,   // raises the CORRUPT alarm for a member; 0: without a name
    disarm,   // disarms it
    fill,     // MiB of old revisions, which any compaction frees
    store,    // MiB that only deleting frees
    erase,
    compact,  // payload: the revision; 0: the newest
    nospace,  // raises the NOSPACE alarm for a member
    room,     // disarms it
    agree,    // the members agree on a cluster version; payload: its minor
    churn,    // MiB that the present revision adds to the history
    update,   // a member gets another peer URL, which leads to the same process
};

// A change of membership. There can be one at a time, and it takes effect when it is applied.
constexpr bool is_conf(EntryKind kind) {
    return kind == EntryKind::add_voter || kind == EntryKind::add_learner ||
           kind == EntryKind::promote || kind == EntryKind::remove;
}

struct LogEntry {
    std::uint64_t term = 0;
    std::uint64_t uid = 0;      // of the request; 0: its end is not awaited
    std::uint64_t payload = 0;  // number of the write, the member id, or MiB
    EntryKind kind = EntryKind::nothing;
    std::uint8_t ordinal = 0;  // of the member, by its peer URL
};

// Damage to the files of a member that does not run (docs/etcd-facts.md#damaged-files).
enum class Damage : std::uint8_t {
    none,
    wal_bit,          // one bit of an entry in the middle of the log
    wal_last_bit,     // one bit of the last entry
    wal_last_half,    // zeroed from the middle of the last entry on
    wal_last_sector,  // zeroed from the 512-byte sector on that the last entry ends in
    wal_cut,          // the file cut in the middle of the last entry
    wal_lost,         // the log directory is gone, the database is not
    restore_killed,   // a `snapshot restore` of its database was killed: there is no log yet
    db_value,         // bytes of a value
    db_record,        // one bit in the framing of a key's record
    db_half,          // the file cut to half its size
    db_pages,         // the file cut within its used pages
    db_lost,
    snap_lost,  // the .snap files are gone, the database is not
};

// How the disk of a volume behaves, whatever is on it (disk errors, full, slow or read-only, full
// journal).
struct Medium {
    std::uint32_t errors = 0;  // the percentage of reads and writes that fail with EIO
    bool read_only = false;
    bool full = false;  // for etcd; the small records of the journal still fit
    bool journal_full = false;
    Span slow;  // a sync takes longer, by up to this

    bool sound() const { return errors == 0 && !read_only && !full && !journal_full; }
    bool operator==(const Medium&) const = default;
};

// A data directory. The log is never compacted: entry 1 is log[0].
struct EtcdData {
    MemberId id;
    ClusterId cluster;
    std::vector<LogEntry> log;
    std::uint64_t term = 0;
    MemberId vote;
    std::uint64_t commit = 0;
    std::uint64_t revision_base = 0;  // raised by a rebuild
    std::uint64_t file_mib = 0;       // of the db; a restart does not enlarge it
    std::uint64_t file_index = 0;     // the last index that enlarged it
    std::uint64_t changed = 0;        // not 0: values read differently from what was written
    // The content of the db as of `in_db`, the last index that was applied to it.
    std::uint64_t in_db = 0;
    Version cluster_version;           // 0: the members have not agreed on one yet
    Version served;                    // the release of the etcd that last published its name here
    std::vector<MemberId> unpromoted;  // were promoted, but are learners in the db (etcd#19557)
    std::uint64_t snapshot = 0;        // the index of the newest .snap file; 0: there is none yet
    Damage damage = Damage::none;      // found at the next start
    // A database without its log: the writes in it, and the index up to which it ignores entries
    // [consistent_index].
    std::vector<std::uint64_t> kept;
    std::uint64_t kept_index = 0;
    OperationId restored_by;  // the restore that made this directory; 0: none did
    // Members that the db lists beyond the applied index that 3.4 has saved, and members that 3.5
    // has therefore marked as removed (docs/etcd-facts.md#membership-stores).
    std::vector<MemberId> listed_early;
    std::vector<MemberId> marked_as_removed;

    std::uint64_t last_index() const { return log.size(); }
    std::uint64_t last_term() const { return log.empty() ? 0 : log.back().term; }
    std::uint64_t term_at(std::uint64_t index) const {
        return index == 0 || index > log.size() ? 0 : log[index - 1].term;
    }
    LogPosition last() const { return {Term{last_term()}, LogIndex{last_index()}}; }
};

// An agent's journal: the newest records, and the state that the older ones fold to. To keep all
// records would make a life grow with every decision.
struct Journal {
    static constexpr std::size_t records_most = 256;
    static constexpr std::size_t records_least =
        64;  // kept by a fold: more than any fault removes from the end

    std::uint8_t owner = 0;
    std::vector<Record> records;
    // The part of the folded state that outlives a life.
    SmallMap<Ordinal, PeerFact> peers = {};
    Settings settings =
        {};  // these distinguish an absence of the agent from a silence of its peers
    std::optional<ClusterRecord> newest = {};
    std::vector<SizeSample> live_sizes = {};
    bool defragments = false;                    // RestartState::defragments
    std::vector<RepairApproval> approvals = {};  // of a life that ends with a planned restart
    State folded = {};                           // the state before the first of `records`
    bool flipped = false;  // a bit is wrong: the next life sets the journal aside
};

// The source of a restore on the volume of its seed, and what the agent has made of it.
struct StagedRestore {
    OperationId operation;
    EtcdData data;
    bool is_prepared = false;
};

// What a server keeps beside its acceptor (adapters/server/peers/local_files.hpp).
struct ServerFiles {
    consensus::ServerName self;
    consensus::KeyChain keys;
    consensus::KeyList list = {};
    consensus::Addresses addresses = {};
    bool stands_alone = false;
    consensus::ServerName given_up_by = {};
    server::OthersRecalled memory = {};
    bool is_apart = false;  // Servers::is_apart(), which no server reads
};

struct Volume {
    std::optional<VolumeIdentity> identity;
    std::optional<VolumeIdentity> identity_before;  // the one before the last stamp
    std::optional<EtcdData> data;
    std::vector<std::string> set_aside;  // the reasons, oldest first
    std::vector<std::string> deleted;    // the paths of those that are gone
    Journal journal;
    std::optional<StagedRestore> staged;
    // These two only without a host.
    std::optional<consensus::Acceptor> acceptor;
    std::optional<ServerFiles> server;
};

}  // namespace quorate::sim

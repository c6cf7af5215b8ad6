// Whether a volume continues what its replica's etcd last ran on (S5). Decided before etcd starts,
// from the disk report, the record and what other agents remember.
#pragma once

#include <optional>
#include <string>

#include "core/base/ids.hpp"
#include "core/model/disk.hpp"
#include "core/model/record.hpp"

namespace quorate {

// Why a volume does not continue its identity. The kebab-case name becomes part of the name under
// which the data is set aside.
enum class Discontinuity {
    not_a_member,   // the record gives this ordinal no identity
    unidentified,   // the volume carries no readable identity
    other_lineage,  // another cluster's volume
    other_epoch,    // from before a forced rebuild
    other_ordinal,  // another replica's volume: swapped or cloned
    other_nonce,    // a copy from before the last start: rolled back
    behind,         // its log ends before the high-water mark in the record
    other_member,   // the WAL belongs to another member or cluster
    damaged,        // etcd would not start, or would start on half of the data
    without_wal,    // etcd would start on the old db, without its history
    without_db,     // the log no longer begins at 1, so the db cannot be rebuilt
    behind_memory,  // its log ends before what another agent remembers
};
const char* name_of(Discontinuity why);

struct VolumeFacts {
    Ordinal self;
    const DiskReport& disk;
    const ClusterRecord& record;
    LogPosition remembered = {};  // how far this log reached, as other agents remember
    Nonce stamped = {};           // by this life of the agent
};

// The store went back to a record from before this volume's last start. Either the record has the
// nonce of a former start on this volume. Or the copy of the record that the last start left on the
// volume shows it: the copy announces the volume's nonce, and the record has the same member id and
// the same confirmed nonce as the copy.
bool record_is_before_start(const ClusterRecord& record, const VolumeIdentity& identity);

// nullopt: the volume continues its identity, and etcd may run on it.
std::optional<Discontinuity> discontinuity(const VolumeFacts& facts);

// The volume is empty, and etcd has written nothing under this identity yet. A founder or learner
// that crashed before its first WAL may start again.
bool start_unused(const VolumeFacts& facts);

}  // namespace quorate

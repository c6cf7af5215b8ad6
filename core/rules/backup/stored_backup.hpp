// What a store of backups holds, as values. The rules that choose a backup (choice.hpp) and
// that delete one (retention.hpp) read nothing else.
//
// A cluster's past is a tree of timelines. The first begins when the cluster is formed; each
// restore and each rebuild begins another one, at a revision of its parent. etcd gets a new cluster
// id then, so that id names the timeline. Within a timeline the revision gives the order. A clock
// never does, because any clock has been wrong once.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate {

// Users, roles and the switch for authentication change without a revision of the keys. Each
// change raises `revision`, except that of switching authentication on (etcd v3.6
// server/auth/store.go AuthEnable). So this order is the order in which they happened.
struct AuthState {
    std::uint64_t revision = 0;
    bool enabled = false;
    constexpr auto operator<=>(const AuthState&) const = default;
};

// As etcd prints a cluster id.
inline std::string timeline_text(ClusterId timeline) { return hex(MemberId{timeline.value}); }

// Whose a backup is.
struct BackupOwner {
    Lineage lineage = {};     // of an etcd that Quorate does not run: its cluster id, in hex
    Epoch epoch = {};         // 0: it was read by its address, so Quorate may not run it
    ClusterId timeline = {};  // 0: not known
    std::string name = {};    // NAMESPACE/NAME, or HOST:DIRECTORY
    std::string signer = {};  // the public key whose signature was verified; empty: not signed
    bool operator==(const BackupOwner&) const = default;
};

// Where a timeline left an earlier one.
struct Fork {
    BackupOwner parent = {};
    Revision at = {};   // the last revision that both share
    Revision end = {};  // how far the parent's backups reached when the fork was made
    bool operator==(const Fork&) const = default;
};

// A state of one lineage. Later states are greater.
struct HistoryPosition {
    Epoch epoch = {};
    Revision revision = {};
    constexpr auto operator<=>(const HistoryPosition&) const = default;
};

// The store has all changes up to this revision, which were all that existed at this time.
struct SavedChanges {
    Revision until;
    Instant at;  // since the Unix epoch, by the clock of the writer
};

// A snapshot with the changes that follow it without a hole.
struct StoredBackup {
    std::string snapshot = {};  // its name
    BackupOwner owner = {};
    std::vector<Fork> ancestry = {};  // the parent first
    Revision first = {};              // of the snapshot
    Instant taken_at = {};            // since the Unix epoch, by the clock of the writer
    AuthState auth = {};              // of the snapshot; the changes carry no users
    std::uint64_t keys = 0;           // of the snapshot
    // The store held this later state of the same cluster when the snapshot was begun: the
    // cluster's disks were rolled back, or the snapshot is of a stale member. Zero: it did not.
    HistoryPosition behind = {};
    bool proven = false;   // by the member's own hash
    bool drilled = false;  // a drill has restored it
    std::vector<SavedChanges> changes = {};
    // The public keys that its signer says to have replaced in a lock-out (signers.hpp).
    std::vector<std::string> replaced_keys = {};
    bool loss_is_accepted = false;  // a person has agreed that the cluster goes on without it

    Revision reach() const { return changes.empty() ? first : changes.back().until; }
    Instant last_change() const { return changes.empty() ? taken_at : changes.back().at; }
    HistoryPosition position() const { return {owner.epoch, reach()}; }
};

}  // namespace quorate

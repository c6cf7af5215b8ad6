// Everything that depends on the etcd release, in one table. Each row names its source.
#pragma once

#include <string>
#include <vector>

#include "core/base/ids.hpp"

namespace quorate {

enum class VersionTrait {
    logger_must_be_named,      // 3.4 logs no fields unless --logger=zap
    adds_beside_a_dead_voter,  // isConnectedToQuorumAfterAddingNewMemberSince
    corrupt_check_old_flags,   // --experimental-initial-corrupt-check,
                               // --experimental-corrupt-check-time
    corrupt_check_new_flags,   // --feature-gates=InitialCorruptCheck=true, --corrupt-check-time
    acknowledges_before_fsync_alone,  // one-member cluster, etcd#14370
    diverges_after_crash,             // etcd#13766
    skews_when_defragmenting,         // if it crashes; agents defragment by themselves, etcd#14685
};

struct VersionRule {
    VersionTrait trait;
    Version from;   // inclusive
    Version below;  // exclusive
    const char* source;
};

const VersionRule* begin_of_version_rules();
const VersionRule* end_of_version_rules();

bool has(Version version, VersionTrait trait);

// The oldest release that an agent starts (docs/etcd-facts.md#faulty-releases). `version_refusal`
// says why a release may not be started; empty: it may.
inline constexpr Version version_floor{3, 4, 21};
std::string version_refusal(Version version);

// The flags with which this release logs its reasons as JSON and checks its content when it starts.
// etcd runs no corruption check by default (docs/etcd-facts.md#corruption-checks).
std::vector<std::string> flags_for(Version version);
// Without that check, for a member that has no running peer to compare with.
std::vector<std::string> log_flags_for(Version version);

// With this flag etcd defragments its database before it serves (docs/etcd-facts.md#full-database).
// Empty: this release cannot.
std::string defragmenting_flag_for(Version version);

// Whether the member that is asked accepts a new member while it is connected to `connected` of
// `voters` voters, itself included. etcd v3.5.29 isConnectedFullySince; v3.5.30, v3.6.11
// isConnectedToQuorumAfterAddingNewMemberSince.
bool may_add_member(Version version, std::size_t voters, std::size_t connected);

// The binary is of an older minor release than the data, whose storage or cluster version is
// `data`. Such a binary must never open that data.
bool binary_is_older(Version binary, Version data);

// For an upgrade to the minor release `to`: the release that every member must have run before.
struct UpgradeFloor {
    Version to;     // a minor release, patch 0
    Version floor;  // the oldest sufficient patch of the minor release before it
    Version first;  // the oldest patch of `to` that may come first
    const char* because;
    const char* source;
};
const UpgradeFloor* begin_of_upgrade_floors();
const UpgradeFloor* end_of_upgrade_floors();

// The row for this binary's minor release. A minor release without a row needs only the one before
// it.
UpgradeFloor upgrade_floor(Version binary);

// The minor release alone: 3.5.35 -> 3.5.0.
constexpr Version minor_of(Version version) { return {version.major, version.minor, 0}; }
constexpr Version minor_after(Version version) { return {version.major, version.minor + 1, 0}; }
std::string minor_text(Version version);  // "3.5"

// "3.6.0" -> 3.6.0; anything else -> 0.0.0.
Version parse_version(const std::string& text);
std::string to_text(Version version);

}  // namespace quorate

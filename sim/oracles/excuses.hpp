// Everything that the oracles forgive because of a fault, one row each in excuses.cpp. A check asks
// `Findings::excused`, which counts the use. tools/guarantees-doc writes the manual's list from the
// same rows.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace quorate::sim {

enum class Excuse : std::uint8_t {
    majority_lost,
    crash_loop,
    accepted_loss,
    restore,
    missed_restore,
    all_went_back,
    unseen_rollback,
    misled_joiner,
    two_histories,
    hidden_loss,
    lost_voter,
    lost_journal,
    lost_record,
    older_record,
    no_record,
    unknown_cluster,
    two_clusters,
    vouched_down,
    old_acceptor,
    given_up,
    other_side,
    just_failed,
    just_changed,
    just_scaled,
    changed_by_hand,
    removed_by_hand,
    added_by_hand,
    false_reports,
    wrong_content,
    silent_member,
    unknown_process,
    passwords,
    cannot_see,
    frozen_agent,
    halted_agent,
    standing_clock,
    undecided_content,
    quorum_lost,
    owner_repairs,
    overdue_lock_out,
    another_history,
    lease_of_other_side,
    cancelled_rebuild,
    continued_history,
    unlisted_server,
    replaced_survivor,
    delayed_rebuild,
    repeated_rebuild,
    went_back_alone,
    hand_over_in_outage,
    count_,
};
inline constexpr auto excuses_count = static_cast<std::size_t>(Excuse::count_);

// excuse: the fault leaves the agents no way to keep the promise. gap: they could do better.
enum class ExcuseKind : std::uint8_t { excuse, gap };

struct ExcuseRow {
    Excuse excuse;
    ExcuseKind kind;
    const char* promises;  // ids; it applies to no other
    const char* covers;
    const char* ends;
};
const ExcuseRow& row_of(Excuse excuse);
std::string name_of(Excuse excuse);
bool applies_to(Excuse excuse, std::string_view promise);

using ExcuseCounts = std::array<std::uint64_t, excuses_count>;

// The name of the first row of this kind that was used; empty: none was.
std::string first_used(const ExcuseCounts& uses, ExcuseKind kind);

// What many lives were forgiven.
struct ExcuseTally {
    std::uint64_t lives = 0;
    std::uint64_t in_a_gap = 0;
    std::uint64_t excused = 0;  // lives that used any excuse
    ExcuseCounts lives_by_row{};
    ExcuseCounts uses{};
};
ExcuseTally tally_of(const ExcuseCounts& uses_of_a_life);
void add(ExcuseTally& to, const ExcuseTally& more);
// The two shares, then a line for each row.
std::string text_of(const ExcuseTally& tally);

}  // namespace quorate::sim

#include "tools/quorate/server/tiebreak.hpp"

#include <algorithm>

#include "adapters/base/random.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/object_store/tiebreak.hpp"
#include "adapters/server/setup/backup_setup.hpp"
#include "adapters/status/tiebreak.hpp"
#include "tools/cli/replica_names.hpp"
#include "tools/quorate/places/server.hpp"
#include "tools/quorate/remote/await.hpp"

namespace quorate::cli {
namespace {

// For a check of the bucket that reaches its deadline, and for the agents to read the setting.
constexpr Span tiebreak_patience = seconds(30);

Result<void> share_tiebreak(const ServerRemote& target, const agent::TiebreakSettings& settings) {
    return target.change_config([&](machine::SharedConfig& config, const auto&) {
        config.tiebreak = settings;
        return Result<void>();
    });
}

// The marker of an id is written only once, so no second store can have it.
Result<agent::TiebreakSettings> tried_tiebreak(const std::string& url,
                                               const agent::TiebreakSettings& before) {
    const bool is_same_store = url == before.store;
    const machine::BackupPlan access =
        machine::plan_of_access(url, is_same_store ? before.variables : agent::Variables());
    const ScopedVariables variables = machine::with_variables_of(access);
    agent::TiebreakSettings next{before.id, url, machine::all_variables_of(access)};
    if (is_same_store && store::check_tiebreak({url, before.id})) return next;
    next.id = random_uuid().value;
    QUORATE_TRY(store::set_up_tiebreak({url, next.id}));
    return next;
}

// The first server that has not read the bucket, and why; empty: all have.
struct UnreadBucket {
    std::string why;
    bool is_final = false;
};
UnreadBucket unread_bucket(const ClusterStatus& status, const std::string& id) {
    for (const MemberReport& member : status.members) {
        const auto report = member.agent ? member.agent->tiebreak : std::nullopt;
        if (!report || report->id != id || !report->trouble)
            return {member.name + " has not read the bucket; start it, or upgrade Quorate there"};
        if (!report->trouble->empty())
            return {member.name + " cannot read the bucket: " + *report->trouble, true};
    }
    return {};
}

bool is_preparing(const ClusterStatus& status) {
    return std::ranges::any_of(status.members, [](const MemberReport& member) {
        return member.ready && member.agent && member.agent->tiebreak &&
               !member.agent->tiebreak->is_prepared;
    });
}

}  // namespace

Result<Outcome> set_tiebreak(const machine::Layout& layout, const std::string& url) {
    ServerRemote target(layout);
    const auto before = QUORATE_TRY(agent::TiebreakFiles{layout.root()}.read());
    if (url.empty()) {
        if (before.id.empty()) return unchanged("there is no tie-breaker");
        QUORATE_TRY(share_tiebreak(target, {}));
        // Until an agent has read that, `status` promises a take-over.
        Polling(target, tiebreak_patience).until([&] {
            const auto now = target.status();
            return !now || agent::render_tiebreak(*now).empty();
        });
        return changed("there is no tie-breaker now; its objects stay in " + before.store);
    }
    ClusterStatus status = QUORATE_TRY(target.status());
    if (const std::string why = agent::why_no_equal_halves(status); !why.empty())
        return bad_input("tiebreak: " + why + "; it needs 1 + 1 or 2 + 2 servers that serve");
    const auto next = QUORATE_TRY(as_input(tried_tiebreak(url, before)));
    if (next == before) return unchanged("the tie-breaker is " + url + " already");
    QUORATE_TRY(share_tiebreak(target, next));

    // After new credentials, an agent reports the trouble of the former ones for another second.
    const Instant all_have_read = clock::since_boot() + seconds(3);
    Polling(target, tiebreak_patience).until([&] {
        status = target.status().value_or(status);
        return (before.id != next.id || clock::since_boot() >= all_have_read) &&
               (unread_bucket(status, next.id).is_final ||
                (unread_bucket(status, next.id).why.empty() && !is_preparing(status)));
    });
    if (const std::string why = unread_bucket(status, next.id).why; !why.empty()) {
        QUORATE_TRY(share_tiebreak(target, before));
        return failure_of(FailureCause::refusal, why + "; nothing was changed", "tiebreak");
    }
    std::string line = with_names(agent::render_tiebreak(status));
    line.pop_back();
    return changed(line).with("store", url);
}

}  // namespace quorate::cli

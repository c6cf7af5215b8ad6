#include "tools/quorate/restore/apply.hpp"

#include <algorithm>
#include <iostream>
#include <map>
#include <tuple>
#include <vector>

#include "adapters/seed/consent.hpp"
#include "adapters/status/merge.hpp"
#include "core/base/mix.hpp"
#include "tools/cli/replica_names.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/last_words.hpp"
#include "tools/quorate/remote/operation.hpp"
#include "tools/quorate/restore/restores.hpp"

namespace quorate::cli {
namespace {

// Agents that have just been started, or restarted, answer within this time.
constexpr Span seed_patience = seconds(30);

// The lower bits of a restore's id are a digest of its plan, so a repeated command finds its
// operation in the record. The others are random: a plan can be applied again after an abort.
OperationId id_for_plan(const std::string& token, OperationId random) {
    constexpr std::uint64_t digest_mask = (std::uint64_t{1} << 40) - 1;
    return {(random.value & ~digest_mask) | (mix_text(0, token) & digest_mask) | 1};
}

std::string restore_title(const RestorePlan& plan) {
    constexpr std::size_t name_max = 160;  // the whole title must fit limits::detail_max
    std::string_view name = plan.name;
    // The end of a path says most. A byte from 0x80 to 0xbf continues a character of UTF-8.
    while (name.size() > name_max || (!name.empty() && (name.front() & 0xc0) == 0x80))
        name.remove_prefix(1);
    return "restore of " + std::string(name) + " (plan " + plan.token + ")";
}

struct SeedCandidate {
    UploadPlace place;
    bool serves = false;
    Revision revision;  // 0: its etcd does not answer
};

// The best first.
std::vector<SeedCandidate> seed_candidates(const ClusterStatus& status) {
    std::vector<SeedCandidate> found;
    for (const MemberReport& member : status.members) {
        if (!member.agent || member.phase == "stuck" ||
            !desired_of(status).includes(member.ordinal))
            continue;
        const Bytes quota = member.agent->quota;
        found.push_back({{member.ordinal, quota == Bytes{} ? Bytes{UINT64_MAX} : quota},
                         member.ready,
                         member.revision});
    }
    std::ranges::stable_sort(found, std::greater(), [](const SeedCandidate& one) {
        return std::tuple(one.serves, one.revision != Revision{});
    });
    return found;
}

Result<std::vector<SeedCandidate>> await_seed_candidates(Remote& target, const Restores& restores) {
    const auto can_take_it = [&](const SeedCandidate& one) {
        return restores.can_upload_to(one.place.seed);
    };
    for (Polling polling(target, seed_patience); polling.next();)
        if (const auto status = target.status())
            if (auto found = seed_candidates(*status); std::ranges::any_of(found, can_take_it))
                return found;
    return unavailable(
        "no agent answers, and a restore needs at least one; see " + target.command("status"), "");
}

// The seed keeps the users that its own volume has, so it must have the newest. With consent, the
// other candidates follow those.
Result<std::vector<SeedCandidate>> with_newest_users(const Remote& target, const Restores& restores,
                                                     std::vector<SeedCandidate> candidates,
                                                     const Consent& consent) {
    const auto serves_here = [&](const SeedCandidate& one) {
        return one.serves && restores.can_upload_to(one.place.seed);
    };
    if (std::ranges::all_of(candidates, serves_here)) return candidates;
    std::vector<Replica> asked;
    for (const SeedCandidate& one : candidates)
        asked.push_back({one.place.seed, with_names(named({one.place.seed}))});
    std::map<Ordinal, std::uint64_t> versions;
    std::uint64_t newest = 0;
    for (const auto& [replica, version] : ask_each(target, asked, questions::UsersVersion{}))
        newest = std::max(newest, versions[replica.ordinal] = version.value_or(0));
    const auto has_them = [&](const SeedCandidate& one) {
        return one.serves || versions[one.place.seed] == newest;
    };
    const auto others = std::ranges::stable_partition(candidates, has_them);
    if (std::ranges::count(consent, LossKind::users) > 0) return candidates;
    candidates.erase(others.begin(), others.end());
    if (std::ranges::any_of(candidates, [&](const SeedCandidate& one) {
            return restores.can_upload_to(one.place.seed);
        }))
        return candidates;
    const std::string holder = with_names(named({candidates.front().place.seed}));
    const Loss loss{LossKind::users,
                    "lacks etcd's newest users and roles, so a removed client could get in again; "
                    "plan and apply the restore on " +
                        holder + ", which has them"};
    return std::unexpected(check_consent({loss}, consent, "this server").error());
}

// Another replica may not have this problem. A source that cannot be used fails everywhere.
bool is_fault_of_volume(FailureCause cause) {
    return cause == FailureCause::full_disk || cause == FailureCause::volume;
}

// Returns the first replica that could take it.
Result<Ordinal> upload_to_seed(const Restores& restores, std::vector<SeedCandidate> candidates,
                               OperationId id, const RestorePlan& plan) {
    std::erase_if(candidates, [&](const SeedCandidate& one) {
        return !restores.can_upload_to(one.place.seed);
    });
    for (const SeedCandidate& one : candidates) {
        std::cout << "copying the snapshot to " << with_names(named({one.place.seed})) << std::endl;
        const auto sent = restores.upload(one.place, id, plan);
        if (sent) return one.place.seed;
        if (!is_fault_of_volume(sent.error().cause) || &one == &candidates.back())
            return std::unexpected(sent.error());
        std::cout << with_names(named({one.place.seed})) << " cannot take it: " << sent.error().what
                  << std::endl;
    }
    return unavailable("no replica can take the snapshot", "");
}

}  // namespace

Result<bool> has_quorum(Remote& target) {
    const ClusterStatus status = QUORATE_TRY(target.status());
    return std::ranges::any_of(status.members, agent::serves_clients);
}

bool was_carried_out(Remote& target, const std::string& token) {
    const auto last = last_operation(target).value_or(std::nullopt);
    return last && last->id == id_for_plan(token, last->id) && last->stage == OperationStage::done;
}

Result<bool> watch_or_refuse(Remote& target, const std::string& token, Span timeout) {
    const auto status = QUORATE_TRY(target.status());
    if (status.desired == 0U)
        return failure_of(
            FailureCause::refusal,
            "the cluster is paused, and its agents carry out a restore; resume it first. "
            "It serves its current data until the restore stops it");
    // While no agent answers, the one that gets the request refuses it if need be.
    const auto last = last_operation(target).value_or(std::nullopt);
    if (!last) return false;
    const bool is_this_plan = last->id == id_for_plan(token, last->id);
    if (is_this_plan && last->stage == OperationStage::done)
        return failure_of(
            FailureCause::refusal,
            last->title + ": was carried out already; to restore again, make a new plan");
    if (has_ended(*last) || last->stage == OperationStage::reverting) return false;
    if (!is_this_plan)
        return failure_of(FailureCause::refusal,
                          "another operation is under way: " + last->title +
                              "; wait for it, or cancel it: " + target.command("abort"));
    std::cout << "this restore is running already" << std::endl;
    QUORATE_TRY(watch_operation(target, last->id, timeout));
    return true;
}

Result<void> apply_restore(Remote& target, const Restores& restores, const RestorePlan& planned,
                           Span timeout, RestoredFrom from) {
    const LastWords words(not_requested_yet);
    auto candidates = QUORATE_TRY(from_cluster(await_seed_candidates(target, restores)));
    RestorePlan plan = planned;
    for (const SeedCandidate& one : candidates)
        plan.served = std::max(plan.served, one.revision);
    if (planned.served != Revision{} && plan.served > planned.served)
        std::cout << "the cluster has gone on to revision " << plan.served.value
                  << " since the plan was made; those writes are set aside as well" << std::endl;
    plan.served = std::max(plan.served, plan.highest_related);
    std::ranges::stable_partition(
        candidates, [&](const SeedCandidate& one) { return target.is_here(one.place.seed); });
    if (from == RestoredFrom::backup)
        candidates = QUORATE_TRY(
            with_newest_users(target, restores, candidates, plan.source.accepted_losses));
    const OperationId id = id_for_plan(plan.token, new_operation_id());
    const auto seed = upload_to_seed(restores, candidates, id, plan);
    if (!seed) return unusable(seed.error());
    // The same command may have been typed in another terminal during the upload.
    if (QUORATE_TRY(watch_or_refuse(target, plan.token, timeout))) return {};
    const Restore restore{*seed, false, plan.without_quorum};
    QUORATE_TRY(run_operation(
        target, {id, plan.epoch, OperationStage::open, restore_title(plan), "", restore}, timeout));
    std::cout << "restored " << plan.name << std::endl;
    return {};
}

}  // namespace quorate::cli

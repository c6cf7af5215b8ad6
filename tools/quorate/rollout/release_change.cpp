#include "tools/quorate/rollout/release_change.hpp"

#include <algorithm>
#include <atomic>
#include <future>
#include <iostream>

#include "adapters/backup/member.hpp"
#include "core/rules/etcd_versions.hpp"
#include "tools/quorate/print/progress_bar.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/operation.hpp"

namespace quorate::cli {
namespace {

using etcd::DowngradeAction;

constexpr Span downgrade_deadline = seconds(10);
// Members that have caught up show it only at their next probe, however short the timeout is.
constexpr Span catch_up_timeout_min = seconds(30);

Version minor_before(Version version) { return {version.major, version.minor - 1, 0}; }

// etcd accepts as the target of a downgrade only the minor release before its cluster version.
bool has_cluster_version(Remote& target, Version version) {
    const auto member = target.member(MemberChoice::leader);
    return member && std::holds_alternative<Done>(member->client->downgrade(
                         DowngradeAction::validate, minor_before(version), downgrade_deadline));
}

// The cluster version is that of the running release, or already the one before it.
bool has_downgrade(Remote& target, Version running) {
    const auto member = target.member(MemberChoice::leader);
    const auto is_in_progress_at = [&](Version cluster_version) {
        return member->client->is_downgrading_to(minor_before(cluster_version), downgrade_deadline);
    };
    return member && (is_in_progress_at(running) || is_in_progress_at(minor_before(running)));
}

Result<void> run_downgrade(Remote& target, Downgrade downgrade, Span timeout) {
    Operation request;
    request.id = new_operation_id();
    request.title =
        (downgrade.cancels ? "cancel the downgrade to etcd " : "convert the data for etcd ") +
        minor_text(downgrade.to);
    request.what = downgrade;
    return run_operation(target, request, timeout);
}

// No entry that was committed before this call has a higher index. nullopt: no member answers.
std::optional<LogIndex> newest_index(Remote& target) {
    const auto member = target.member(MemberChoice::leader);
    if (!member || !std::holds_alternative<Done>(member->client->commit_no_op(downgrade_deadline)))
        return std::nullopt;
    const MemberStatus status = member->client->status(downgrade_deadline);
    return status.answers ? std::optional(status.applied) : std::nullopt;
}

// Each agent judges its own volume, so it is not enough that one member has applied a change.
bool await_all_members(Remote& target, Polling& polling) {
    std::optional<LogIndex> index;
    return polling.until([&] {
        if (!index) index = newest_index(target);
        const auto status = target.status();
        return index && status && all_members_reached(*status, *index);
    });
}

// The leader raises the cluster version some seconds after the last member has started.
Result<void> await_cluster_version(Remote& target, Version running, Span timeout) {
    QUORATE_TRY(cancel_downgrade(target, running));
    if (Polling(target, timeout).until([&] { return has_cluster_version(target, running); }))
        return {};
    return unavailable("the members have not agreed on this cluster version in time; see " +
                           target.command("status"),
                       "etcd " + minor_text(running));
}

// Until each member has written a raft snapshot after the last request of API v2. etcd has no call
// for that, but writes one `snapshot_count` entries after the one before.
std::int64_t entries_for_raft_snapshots(Remote& target, const ClusterStatus& status) {
    std::vector<std::pair<const MemberReport*, Result<questions::ReplayedLog>>> logs;
    LogIndex last_request;  // a member that lags may not have it yet
    for (const MemberReport& member : status.members) {
        if (!member.agent) continue;
        const auto& log =
            logs.emplace_back(&member, target.ask(member.ordinal, questions::Replay{})).second;
        last_request = std::max(last_request, log ? log->v2_request : LogIndex{UINT64_MAX});
    }
    std::int64_t entries = 0;
    for (const auto& [member, log] : logs) {
        if (log && log->snapshot >= last_request) continue;
        const LogIndex applied = member->raft_applied_index;
        const std::uint64_t since =
            log && applied >= last_request ? applied.value - log->snapshot.value : 0;
        const std::uint64_t count = member->agent->snapshot_count;
        entries = std::max(entries, static_cast<std::int64_t>(count - std::min(count, since)) + 1);
    }
    return entries;
}

// Afterwards no start replays what older releases have written (U09).
Result<void> cause_raft_snapshots(Remote& target, const ClusterStatus& status) {
    constexpr int writers = 32;  // their entries share syncs
    const std::int64_t entries = entries_for_raft_snapshots(target, status);
    if (entries == 0) return {};
    std::cout << "committing " << entries
              << " entries that change nothing, so that every member writes a raft snapshot"
              << std::endl;
    const ServingMember member = QUORATE_TRY(target.member(MemberChoice::leader));
    std::atomic<std::int64_t> left = entries;
    const auto write = [&] {
        while (left-- > 0)
            if (!std::holds_alternative<Done>(member.client->commit_no_op(downgrade_deadline)))
                return false;
        return true;
    };
    std::vector<std::future<bool>> all;
    for (int i = 0; i < writers; ++i)
        all.push_back(std::async(std::launch::async, write));
    ProgressBar bar;
    for (const std::future<bool>& writer : all)
        while (writer.wait_for(std::chrono::milliseconds(200)) == std::future_status::timeout)
            bar.show("committing", static_cast<std::uint64_t>(std::min(entries, entries - left)),
                     static_cast<std::uint64_t>(entries));
    if (std::ranges::count(all, false, &std::future<bool>::get) == 0) return {};
    return unavailable("did not commit an entry; repeat this command", member.origin.member);
}

}  // namespace

std::vector<Version> running_releases(const ClusterStatus& status) {
    std::vector<Version> releases;
    for (const MemberReport& member : status.members)
        if (!member.etcd_version.empty()) releases.push_back(parse_version(member.etcd_version));
    return releases;
}

bool all_members_reached(const ClusterStatus& status, LogIndex index) {
    return std::ranges::all_of(status.members, [&](const MemberReport& member) {
        if (member.role == agent::Role::none) return true;
        return member.raft_applied_index >= index;
    });
}

Result<void> prepare_first_step(Remote& target, const ClusterStatus& status,
                                const UpgradePath& path, bool may_have_served_v2, Span timeout) {
    // An earlier command was interrupted, and the agents are still at its conversion.
    if (status.phase == agent::Phase::converting && status.operation) {
        QUORATE_TRY(watch_operation(target, status.operation->operation.id, timeout));
        return prepare_first_step(target, QUORATE_TRY(target.status()), path, may_have_served_v2,
                                  timeout);
    }
    const std::vector<Version> running = running_releases(status);
    if (status.phase != agent::Phase::steady || running.empty()) {
        if (path.steps.size() == 1 && !path.goes_back) return {};  // it may be the repair
        return refused(
            "the cluster is not steady, so nothing was changed; see " + target.command("status"),
            "upgrade");
    }
    const Version to = minor_of(path.steps.front());
    if (path.goes_back) return run_downgrade(target, {to}, timeout);
    const auto [oldest, newest] = std::ranges::minmax(running);
    const Version from = minor_of(oldest);
    if (from != minor_of(newest) || from < Version{3, 5, 0}) return {};
    QUORATE_TRY(await_cluster_version(target, from, timeout));
    if (from == to) return {};
    if (to == Version{3, 7, 0} || (to == Version{3, 6, 0} && may_have_served_v2))
        QUORATE_TRY(cause_raft_snapshots(target, status));
    Polling polling(target, std::max(timeout, catch_up_timeout_min));
    if (await_all_members(target, polling)) return {};
    return unavailable("a member has not caught up in time, and no replica was restarted; see " +
                           target.command("status"),
                       "upgrade to " + minor_text(to));
}

Result<void> cancel_downgrade(Remote& target, Version running) {
    if (!has_downgrade(target, running)) return {};
    return run_downgrade(target, {minor_before(running), true}, minutes(1));
}

}  // namespace quorate::cli

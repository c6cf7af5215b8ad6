#include "tools/quorate/rollout/release_change.hpp"

#include <algorithm>
#include <atomic>
#include <future>
#include <iostream>

#include "adapters/backup/member.hpp"
#include "core/rules/etcd_versions.hpp"
#include "tools/quorate/print/progress_bar.hpp"
#include "tools/quorate/remote/await.hpp"

namespace quorate::cli {
namespace {

using etcd::DowngradeAction;

constexpr Span downgrade_deadline = seconds(10);

Version minor_before(Version version) { return {version.major, version.minor - 1, 0}; }

bool ask(Remote& target, DowngradeAction action, Version to) {
    const auto member = target.member(MemberChoice::leader);
    return member &&
           std::holds_alternative<Done>(member->client->downgrade(action, to, downgrade_deadline));
}

// Only the refusal of a downgrade that would otherwise be valid shows this. The cluster version is
// that of the running release, or already the one before it.
bool downgrade_is_enabled(Remote& target, Version running) {
    const auto member = target.member(MemberChoice::leader);
    if (!member) return false;
    const auto is_in_progress = [&](Version to) {
        const auto answer =
            member->client->downgrade(DowngradeAction::validate, to, downgrade_deadline);
        const auto* refusal = std::get_if<Refused>(&answer);
        const auto* unclear = std::get_if<Unknown>(&answer);
        const std::string text = refusal ? refusal->text : unclear ? unclear->text : "";
        return text.ends_with("has a downgrade job in progress");
    };
    return is_in_progress(minor_before(running)) ||
           is_in_progress(minor_before(minor_before(running)));
}

bool all_store_for(Remote& target, Version release) {
    const auto status = target.status();
    return status && std::ranges::all_of(status->members, [&](const MemberReport& member) {
               return member.role == agent::Role::none ||
                      member.storage_version == minor_text(release);
           });
}

// Right after an upgrade the cluster version has yet to rise. Enabling fails then, and the data
// looks converted, but will not stay so.
Result<void> enable_downgrade(Remote& target, Version to, Span timeout) {
    std::cout << "waiting until every member has converted its data for etcd " << minor_text(to)
              << std::endl;
    const bool is_converted = Polling(target, timeout).until([&] {
        if (downgrade_is_enabled(target, minor_after(to))) return all_store_for(target, to);
        ask(target, DowngradeAction::enable, to);
        return false;
    });
    if (is_converted) return {};
    cancel_downgrade(target, minor_after(to));
    return unavailable("etcd did not convert its data in time, and no replica was restarted; see " +
                           target.command("log"),
                       "downgrade to " + minor_text(to));
}

// The leader raises the cluster version some seconds after the last member has started.
Result<void> await_cluster_version(Remote& target, Version running, Span timeout) {
    const bool has_risen = Polling(target, timeout).until([&] {
        if (ask(target, DowngradeAction::validate, minor_before(running))) return true;
        cancel_downgrade(target, running);
        return false;
    });
    if (has_risen) return {};
    return unavailable("the members have not agreed on this cluster version in time; see " +
                           target.command("status"),
                       "etcd " + minor_text(running));
}

// etcd has no call that writes a raft snapshot, but writes one after `snapshot_count` entries.
// Then no start replays what older releases have written (U09).
Result<void> cause_raft_snapshots(Remote& target, const ClusterStatus& status) {
    constexpr int writers = 32;  // their entries share syncs
    std::int64_t entries = 0;
    for (const MemberReport& member : status.members)
        if (member.agent)
            entries = std::max<std::int64_t>(entries, member.agent->snapshot_count + 1LL);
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

Result<void> prepare_first_step(Remote& target, const ClusterStatus& status,
                                const UpgradePath& path, Span timeout) {
    const std::vector<Version> running = running_releases(status);
    if (status.phase != agent::Phase::steady || running.empty()) {
        if (path.steps.size() == 1 && !path.goes_back) return {};  // it may be the repair
        return refused(
            "the cluster is not steady, so nothing was changed; see " + target.command("status"),
            "upgrade");
    }
    const Version to = minor_of(path.steps.front());
    if (path.goes_back) return enable_downgrade(target, to, timeout);
    const auto [oldest, newest] = std::ranges::minmax(running);
    const Version from = minor_of(oldest);
    if (from != minor_of(newest) || from < Version{3, 5, 0}) return {};
    QUORATE_TRY(await_cluster_version(target, from, timeout));
    return from < to && to == Version{3, 7, 0} ? cause_raft_snapshots(target, status)
                                               : Result<void>();
}

void cancel_downgrade(Remote& target, Version running) {
    if (downgrade_is_enabled(target, running) &&
        ask(target, DowngradeAction::cancel, minor_of(running)))
        std::cout << "cancelled etcd's unfinished downgrade" << std::endl;
}

}  // namespace quorate::cli

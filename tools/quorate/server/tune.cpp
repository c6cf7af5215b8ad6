#include "tools/quorate/server/tune.hpp"

#include <iostream>

#include "adapters/backup/member.hpp"
#include "core/rules/slow_disks.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/places/server_rollout.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/operation.hpp"

namespace quorate::cli {
namespace {

DiskSpeeds disk_speeds_in(const ClusterStatus& status, const agent::Choices& choices) {
    DiskSpeeds speeds{{},
                      status.phase == agent::Phase::steady,
                      choices.election_timeout,
                      names_timings_of_etcd(choices) ? Span{} : choices.election_timeout_max};
    for (const agent::MemberReport& member : status.members)
        speeds.voters.push_back({member.member_id, member.leader,
                                 member.agent ? member.agent->sync_time : std::nullopt});
    return speeds;
}

Result<void> transfer_leadership(ServerRemote& target, const ClusterStatus& status, MemberId to) {
    const auto leader = QUORATE_TRY(from_cluster(target.member(MemberChoice::leader)));
    const std::string name =
        std::ranges::find(status.members, to, &agent::MemberReport::member_id)->name;
    if (!std::holds_alternative<Done>(leader.client->move_leader(to, seconds(10))))
        return failure_of(FailureCause::other,
                          "the leader's disk is slow, and " + name + " did not take over");
    std::cout << name << " leads now, since its disk is faster" << std::endl;
    return {};
}

Result<void> raise_election_timeout(ServerRemote& target, const ClusterStatus& status, Span to,
                                    Span timeout) {
    const std::string title = "set election_timeout=" + to_text(to) + " for slow disks";
    // It has failed, or a person has cancelled it. Each new attempt would restart members again.
    if (status.operation && status.operation->operation.title == title) return {};
    return roll_out(target,
                    {new_operation_id(), title, {.values = {{"election_timeout", to_text(to)}}}},
                    timeout);
}

}  // namespace

Result<void> tune_for_slow_disks(const machine::Layout& layout, Span timeout) {
    QUORATE_TRY(must_run(layout));
    const auto target = std::make_unique<ServerRemote>(layout);
    const auto status = QUORATE_TRY(target->status());
    const auto setup = QUORATE_TRY(kept_setup(layout));

    const SlowDiskPlan plan = plan_for_slow_disks(disk_speeds_in(status, setup.choices));
    if (const auto* transfer = std::get_if<LeadershipTransfer>(&plan))
        return transfer_leadership(*target, status, transfer->to);
    if (const auto* raise = std::get_if<RaiseElectionTimeout>(&plan))
        return raise_election_timeout(*target, status, raise->to, timeout);
    return {};
}

}  // namespace quorate::cli

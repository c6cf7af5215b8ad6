#include "tools/quorate/server/tune.hpp"

#include <iostream>

#include "adapters/backup/member.hpp"
#include "core/rules/slow_disks.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/operation.hpp"
#include "tools/quorate/rollout/request.hpp"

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

Exit transfer_leadership(MachineRemote& target, const ClusterStatus& status, MemberId to) {
    const auto leader = target.member(MemberChoice::leader);
    if (!leader) return target.print_failure(leader.error());
    const std::string name =
        std::ranges::find(status.members, to, &agent::MemberReport::member_id)->name;
    if (!std::holds_alternative<Done>(leader->client->move_leader(to, seconds(10))))
        return fail(Exit::failed, "the leader's disk is slow, and " + name + " did not take over");
    std::cout << name << " leads now, since its disk is faster" << std::endl;
    return Exit::ok;
}

Exit raise_election_timeout(MachineRemote& target, const ClusterStatus& status, Span to,
                            Span timeout) {
    const std::string title = "set election_timeout=" + to_text(to) + " for slow disks";
    // It has failed, or a person has cancelled it. Each new attempt would restart members again.
    if (status.operation && status.operation->operation.title == title) return Exit::ok;
    return roll_out(target,
                    {new_operation_id(), title, {.values = {{"election_timeout", to_text(to)}}}},
                    timeout);
}

}  // namespace

Exit tune_for_slow_disks(const machine::Layout& layout, Span timeout) {
    if (auto runs = must_run(layout); !runs) return not_running(runs.error());
    const auto target = machine_remote(layout);
    const auto status = target->status();
    if (!status) return target->print_failure(status.error());
    const auto setup = kept_setup(layout);
    if (!setup) return fail(Exit::failed, setup.error());

    const SlowDiskPlan plan = plan_for_slow_disks(disk_speeds_in(*status, setup->choices));
    if (const auto* transfer = std::get_if<LeadershipTransfer>(&plan))
        return transfer_leadership(*target, *status, transfer->to);
    if (const auto* raise = std::get_if<RaiseElectionTimeout>(&plan))
        return raise_election_timeout(*target, *status, raise->to, timeout);
    return Exit::ok;
}

}  // namespace quorate::cli

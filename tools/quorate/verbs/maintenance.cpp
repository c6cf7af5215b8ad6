// quorate maintenance takes one replica out for a stated time. An agent judges the request and
// writes it to the cluster record (core/lifecycles/maintenance.cpp); the command asks and watches.
#include <algorithm>
#include <iostream>

#include "adapters/base/utc_stamp.hpp"
#include "core/rules/maintenance.hpp"
#include "tools/cli/duration.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

// For the record to reach the agent that `status` reads, and for a few attempts to hand over.
constexpr Span maintenance_patience = seconds(30);

struct MaintenanceArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    std::string name;
    Duration lasts;
    Duration waits = "0s";
};

// nullopt: no name is given, and this machine has no single replica.
Result<std::optional<Replica>> replica_to_maintain(const Remote& target,
                                                   const MaintenanceArguments& arguments) {
    std::vector<Replica> found = target.replicas();
    if (arguments.name.empty()) {
        std::erase_if(found, [&](const Replica& one) { return !target.is_here(one.ordinal); });
        return found.size() == 1 ? std::optional(found.front()) : std::nullopt;
    }
    const TargetArguments& of_target = arguments;
    TargetArguments by_name = of_target;
    by_name.replica = arguments.name;
    if (const auto chosen = chosen_replicas(target, by_name); !chosen.empty())
        return std::optional(chosen.front());
    return bad_input(target.name() + " has no replica \"" + arguments.name + "\"; it has " +
                     words_for(found));
}

// An agent whose member serves goes first, since it knows the quorum best.
Result<std::string> ask_about_maintenance(Remote& target, const MaintenanceRequested& request) {
    std::vector<MemberReport> members = QUORATE_TRY(target.status()).members;
    std::ranges::stable_partition(members, &MemberReport::ready);
    std::string silence = "no agent answers";
    for (const MemberReport& member : members) {
        if (!member.agent) continue;
        if (member.agent->feature_level < level_of_repairs)
            return named({member.ordinal}) +
                   " runs a build of Quorate that knows no maintenance; upgrade Quorate there";
        auto refusal = target.ask(member.ordinal, questions::RequestMaintenance{request});
        if (refusal) return refusal;
        silence = text_of(refusal.error());
    }
    return failure_of(FailureCause::unreachable, silence + "; see " + target.command("status"));
}

Result<void> request_maintenance(Remote& target, const MaintenanceRequested& request, Span waits) {
    Result<std::string> refusal = std::string();
    std::string shown;
    for (Polling polling(waits, seconds(2)); polling.next();) {
        refusal = ask_about_maintenance(target, request);
        if (refusal && refusal->empty()) return {};
        const std::string why = refusal ? with_names(*refusal) : refusal.error().what;
        if (waits != Span{} && std::exchange(shown, why) != why)
            std::cerr << "waiting: " << why << std::endl;
    }
    const std::string why = QUORATE_TRY(std::move(refusal));
    return failure_of(FailureCause::refusal,
                      with_names(why) + "; nothing was changed; see " + target.command("status"));
}

bool replica_leads(const ClusterStatus& status, Ordinal replica) {
    const auto member = std::ranges::find(status.members, replica, &MemberReport::ordinal);
    return member != status.members.end() && member->leader;
}

Result<Outcome> begin_maintenance(const MaintenanceArguments& arguments) {
    if (!arguments.lasts.is_given())
        return bad_input("a maintenance needs an end; add its length, such as --for 30m");
    const Span lasts{arguments.lasts.us};
    if (lasts < seconds(1) || lasts > maintenance_max)
        return bad_input("--for: a maintenance lasts from 1s to 7d");
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    const auto replica = QUORATE_TRY(replica_to_maintain(*target, arguments));
    if (!replica) return bad_input("name the replica; there are " + words_for(target->replicas()));
    QUORATE_TRY(request_maintenance(*target, {replica->ordinal, lasts}, Span{arguments.waits.us}));

    const std::string to_end = target->command("maintenance end", " " + word_for_replica(*replica));
    std::optional<Maintenance> running;
    const bool has_handed_over = Polling(*target, maintenance_patience).until([&] {
        const auto status = target->status();
        if (status) running = status->maintenance;
        return status && running && running->replica == replica->ordinal &&
               !replica_leads(*status, replica->ordinal);
    });
    if (!has_handed_over)
        return failure_of(FailureCause::timed_out,
                          "the maintenance of " + replica->name +
                              " was recorded, but no other member was seen to lead; see " +
                              target->command("status"));
    const std::string until = utc_text(running->ends_at);
    return changed(
               replica->name + " is in maintenance until " + until +
               ": it does not lead, and its repairs are held back\nto end that sooner: " + to_end)
        .with("replica", replica->ordinal.value)
        .with("until", until);
}

Result<Outcome> end_maintenance(const MaintenanceArguments& arguments) {
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    const auto replica = QUORATE_TRY(replica_to_maintain(*target, arguments));
    const ClusterStatus status = QUORATE_TRY(target->status());
    if (std::ranges::none_of(status.members, [](const auto& one) { return one.agent.has_value(); }))
        return failure_of(FailureCause::unreachable,
                          "no agent answers; see " + target->command("status"));
    if (!status.maintenance) return unchanged("no replica is in maintenance");
    const Ordinal maintained = status.maintenance->replica;
    const std::string name = with_names(named({maintained}));
    if (replica && replica->ordinal != maintained) {
        warn(name + " is in maintenance; to end that, run " +
             target->command("maintenance end", " " + std::to_string(maintained.value)));
        return unchanged(replica->name + " is not in maintenance");
    }
    QUORATE_TRY(request_maintenance(*target, {maintained, Span{}}, Span{}));
    return changed("the maintenance of " + name + " has ended").with("replica", maintained.value);
}

}  // namespace

void add_maintenance(const Verb& program, NewLocator new_locator) {
    const Verb maintenance = program.add_verb(
        "maintenance", "takes one replica out for a time, and holds its repairs back");
    constexpr const char* name_help = "the server or pod; default: the server of this machine";

    auto begun = std::make_shared<MaintenanceArguments>(new_locator);
    const Verb begin = maintenance.add_verb(
        "begin", "begins or prolongs a maintenance, if the quorum can spare the replica");
    begin.add_option("name", begun->name, name_help);
    begin.add_option("--for", begun->lasts, "how long it lasts from now, such as 30m; required");
    begin.add_option("--wait", begun->waits, "how long to wait until it can begin").show_default();
    begun->locator->add_options_beside_names(begin);
    runs_change(begin, [begun] { return begin_maintenance(*begun); });

    auto ended = std::make_shared<MaintenanceArguments>(new_locator);
    const Verb end = maintenance.add_verb("end", "ends a maintenance before its time");
    end.add_option("name", ended->name, name_help);
    ended->locator->add_options_beside_names(end);
    runs_change(end, [ended] { return end_maintenance(*ended); });
}

}  // namespace quorate::cli

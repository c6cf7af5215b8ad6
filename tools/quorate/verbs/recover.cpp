// quorate recover: rebuilds a cluster that lost its quorum. `plan` shows the best survivor and what
// may be lost; `apply` needs the token of exactly that plan. Without a survivor both salvage what
// is left (salvage.hpp).
#include <algorithm>
#include <iostream>
#include <ranges>

#include <nlohmann/json.hpp>
#include "adapters/base/word_for.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/status/status_json.hpp"
#include "core/rules/quorum.hpp"
#include "tools/cli/duration.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/cli/replica_names.hpp"
#include "tools/quorate/print/kubectl_words.hpp"
#include "tools/quorate/print/status_text.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/restore/apply.hpp"
#include "tools/quorate/restore/rebuild_loss.hpp"
#include "tools/quorate/salvage.hpp"
#include "tools/quorate/salvage_plan.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

// Twice what agents with the default settings take from an approval to the order.
constexpr Span order_patience = seconds(20);
// Agents restart after `server give-up`, which prints this command as the next step.
constexpr Span agent_restart_patience = seconds(5);

struct RecoverArguments : SalvageArguments {
    using SalvageArguments::SalvageArguments;

    bool salvage = false;
    Duration patience = "60s";
};

using PlanReply = Reply<agent::RecoveryOffer>;

using ServerNames = std::vector<std::string>;

// A server that is lost would only let each question wait for its deadline.
std::vector<Replica> replicas_but(const Remote& target, const ServerNames& lost) {
    std::vector<Replica> replicas = target.replicas();
    std::erase_if(replicas,
                  [&](const Replica& one) { return std::ranges::contains(lost, one.host); });
    return replicas;
}

// `lost`: the servers that a take-over gives up first. Empty: it is no take-over.
Result<agent::RecoveryOffer> ask_plan(const Remote& target, Ordinal agent,
                                      const ServerNames& lost) {
    if (lost.empty()) QUORATE_TRY(target.check_may_rebuild());
    auto offer = QUORATE_TRY(target.ask(agent, questions::RecoveryPlan{!lost.empty()}));
    offer.gives_up = lost;
    if (offer.plan.survivors.empty()) return unknown("its plan cannot be read", "");
    return offer;
}

bool finds_no_survivor(const PlanReply& reply) {
    return !reply.answer && reply.answer.error().cause == FailureCause::no_survivor;
}

// The quorum does not count as lost yet, or the other replicas still have time to report.
bool is_too_early(const PlanReply& reply) {
    return !reply.answer && reply.answer.error().cause == FailureCause::too_early;
}

bool is_unanswered(const PlanReply& reply) {
    return !reply.answer && reply.answer.error().kind != FailureKind::refused;
}

std::vector<PlanReply> await_plans(Remote& target, Span timeout, const ServerNames& lost) {
    std::vector<PlanReply> replies;
    bool has_said_so = false;
    const Instant restarted_by = clock::since_boot() + agent_restart_patience;
    Polling(target, timeout).until([&] {
        replies = ask_each<agent::RecoveryOffer>(replicas_but(target, lost), [&](Ordinal agent) {
            return ask_plan(target, agent, lost);
        });
        if (std::ranges::all_of(replies, is_unanswered) && clock::since_boot() < restarted_by)
            return false;
        if (timeout == Span{} || any_answered(replies) ||
            std::ranges::none_of(replies, is_too_early))
            return true;
        const ClusterStatus status = target.status().value_or(ClusterStatus());
        if (std::ranges::any_of(status.members, agent::serves_clients)) return true;
        if (!std::exchange(has_said_so, true))
            std::cerr << "waiting: no member serves; the replicas have some time to return, or to "
                         "report how recent their data is"
                      << std::endl;
        return false;
    });
    return replies;
}

// A refusal says more than a missing answer. An agent that has just started always finds it too
// early, so the refusal of any other agent says more still.
template <class Answer>
std::unexpected<Failure> no_agent_did(const Remote& target,
                                      const std::vector<Reply<Answer>>& replies) {
    for (const auto& [replica, answer] : replies)
        if (!answer && answer.error().kind == FailureKind::refused &&
            answer.error().cause != FailureCause::too_early)
            return failure_of(FailureCause::refusal, answer.error().what, replica.name);
    std::string cause;
    for (const auto& [replica, answer] : replies) {
        if (answer) continue;
        if (answer.error().kind == FailureKind::refused)
            return failure_of(FailureCause::refusal, answer.error().what, replica.name);
        if (cause.empty()) cause = " (" + replica.name + ": " + answer.error().what + ")";
    }
    return failure_of(FailureCause::unreachable,
                      "no agent answers" + cause + "; see " + target.command("status"));
}

void add_other_volumes(agent::RecoveryOffer& offer, const ClusterStatus& status) {
    for (const MemberReport& member : status.members)
        if (member.agent) offer.set_aside.push_back({member.name, member.agent->set_aside});
    for (const Ordinal replica : offer.plan.silent) {
        const auto refusal = std::ranges::find_if(status.problems, [&](const Finding& one) {
            return one.replica == replica &&
                   (one.topic == Topic::unusable || one.topic == Topic::parked);
        });
        if (refusal != status.problems.end()) offer.unusable.push_back({replica, refusal->what});
    }
}

std::optional<Span> no_contact_for(const std::vector<PlanReply>& replies,
                                   const RecoveryPlan& plan) {
    for (const auto& [replica, offer] : replies)
        if (offer && offer->plan.token == plan.token && offer->no_contact_for)
            return offer->no_contact_for;
    return std::nullopt;
}

std::string listed(const ServerNames& names) {
    return names | std::views::join_with(std::string_view(", ")) | std::ranges::to<std::string>();
}

std::string named_or_none(const std::vector<Ordinal>& replicas) {
    return replicas.empty() ? "none" : named(replicas);
}

// `loss`: from render_loss(). `apply`: the command that carries it out, without its token.
std::string render_offer(const agent::RecoveryOffer& offer, const MemberReports& members,
                         const std::string& loss, const std::string& apply) {
    const RecoveryPlan& plan = offer.plan;
    std::string text = render_survivors(plan, members);
    text += "volumes lost: " + named_or_none(plan.gone) + "\n";
    std::vector<Ordinal> silent = plan.silent;
    for (const auto& [replica, why] : offer.unusable) {
        std::erase(silent, replica);
        text += "left out: " + named({replica}) + ": " + why + "\n";
    }
    text += "no report from: " + named_or_none(silent) + "\n";
    if (offer.no_contact_for && !silent.empty())
        text += "the best survivor has had no contact with them for up to " +
                kubectl::age_text(*offer.no_contact_for) + "\n";
    text += loss;
    text += plan.every_quorum_survives
                ? "revision is not raised; clients resume their watches\n"
                : "revision is raised by: at least " + std::to_string(plan.bump.value) +
                      "; watches end, and their clients list again\n";
    if (!offer.gives_up.empty())
        text += "servers that are given up: " + listed(offer.gives_up) +
                "; make sure that they are off, or that no one takes over there too\n";
    text += render_set_aside(members) + "\n";
    if (!offer.blocked_by.empty())
        return text + "The plan cannot be applied yet: " + offer.blocked_by + "\n";
    const std::size_t survivors = plan.survivors.size();
    const auto may_start = [&](const Survivor& one) {
        const auto member = std::ranges::find(members, one.ordinal, &MemberReport::ordinal);
        return member == members.end() || member->phase != "parked";
    };
    if (static_cast<std::size_t>(std::ranges::count_if(plan.survivors, may_start)) >=
        quorum(survivors + plan.gone.size() + plan.silent.size()))
        text +=
            "Enough volumes remain for a quorum. Do not rebuild unless the status output "
            "recommends it.\n";
    if (!silent.empty())
        text += "If an unreachable replica can be brought back, do that instead of a rebuild.\n";
    return text + "To rebuild the cluster from " + named({plan.survivors.front().ordinal}) +
           ":\n  " + apply + " --approve " + plan.token + "\n";
}

nlohmann::json json_of_plan(const agent::RecoveryOffer& offer, const MemberReports& members,
                            const RebuildWitnesses& witnesses) {
    nlohmann::json json = json_of(offer);
    const RebuildLoss loss = loss_of_rebuild(witnesses);
    json["loss"] = word_for(loss);
    json["may_lose"] = loss != RebuildLoss::none;
    json["backup_revision"] = witnesses.backup ? nlohmann::json(witnesses.backup->value) : nullptr;
    for (std::size_t i = 0; i < offer.plan.survivors.size(); ++i) {
        const auto revision = revision_of(offer.plan.survivors[i].ordinal, members);
        json["survivors"][i]["revision"] = revision ? nlohmann::json(revision->value) : nullptr;
    }
    return json;
}

// `key`: the option that an encrypted backup needs.
std::string render_left_out(const std::string& key, const Remote& target) {
    return "A volume that is left out may hold later writes than any survivor. To compare their "
           "revisions:\n  " +
           target.command("recover plan", " --salvage" + key) +
           "\nIf none is higher than the best survivor's, use the plan below.\n\n";
}

Result<void> plan(const RecoverArguments& arguments) {
    auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    if (arguments.salvage || !arguments.use.empty() || !arguments.backup.place.empty())
        return print_salvage_plan(*target, arguments);
    ServerNames lost = target->servers_to_give_up();
    auto replies = await_plans(*target, arguments.patience, lost);
    // Just after a loss, servers count as missing only while this command waits.
    if (lost.empty() && !any_answered(replies)) {
        lost = target->servers_to_give_up();
        if (!lost.empty()) replies = await_plans(*target, arguments.patience, lost);
    }
    const ClusterStatus status = target->status().value_or(ClusterStatus());
    for (const auto& one : replies) {
        auto offer = one.answer;
        if (!offer) continue;
        // An agent that is cut off makes a plan although the other members serve.
        for (const MemberReport& member : status.members)
            if (serves_clients(member))
                return failure_of(FailureCause::refusal,
                                  member.name + " is serving, so quorum is not lost; see " +
                                      target->command("status"));
        add_other_volumes(*offer, status);
        offer->no_contact_for = no_contact_for(replies, offer->plan);
        RebuildEvidence evidence = ask_witnesses(*target, offer->plan, status);
        evidence.witnesses.has_unexpected_volume = !offer->unusable.empty();
        evidence.witnesses.every_quorum_survives = offer->plan.every_quorum_survives;
        if (printed(arguments.format, json_of_plan(*offer, status.members, evidence.witnesses)))
            return {};
        const std::string key = status.backup.encrypted ? " --identity PRIVATE-KEY-FILE" : "";
        if (offer->plan.may_lose && !offer->unusable.empty())
            std::cout << render_left_out(key, *target);
        const std::string loss = render_loss(
            evidence, target->command("restore plan " + as_word(status.backup.store), key));
        std::cout << with_names(render_offer(*offer, status.members, loss,
                                             target->command("recover apply")))
                  << std::flush;
        return {};
    }
    // Agents that have started without a majority of the servers know no record to plan from.
    if (const auto may = lost.empty() ? Result<void>() : target->check_may_rebuild(); !may)
        return failure_of(FailureCause::refusal, may.error().what);
    if (std::ranges::any_of(replies, finds_no_survivor)) {
        if (target->how_to_reach_others().empty()) return print_salvage_plan(*target, arguments);
        return failure_of(
            FailureCause::refusal,
            "no replica has reported a usable volume; to see what can be salvaged from "
            "all pods, run kubectl quorate recover plan");
    }
    std::cout << render_set_aside(status.members) << std::flush;
    return no_agent_did(*target, replies);
}

// Gives the servers up only for the plan that the person has seen. Then the agents
// write to the record what that plan had from their reports.
Result<void> begin_take_over(Remote& target, const ServerNames& lost, const std::string& token) {
    const auto has_token = [&](const PlanReply& one) {
        return one.answer && one.answer->plan.token == token;
    };
    const auto foreseen = await_plans(target, Span{}, lost);
    const auto approved = std::ranges::find_if(foreseen, has_token);
    if (approved == foreseen.end())
        return failure_of(FailureCause::refusal,
                          "the plan id does not match the current plan, and no server was given "
                          "up; review it: " +
                              target.command("recover plan"));
    QUORATE_TRY(target.give_up(lost));
    std::cout << "gave up " << listed(lost) << std::endl;
    const bool keeps_revisions = approved->answer->plan.every_quorum_survives;
    const auto is_as_foreseen = [&](const PlanReply& one) {
        return has_token(one) && (one.answer->plan.every_quorum_survives || !keeps_revisions);
    };
    const bool all_agree = Polling(target, order_patience).until([&] {
        return std::ranges::all_of(
            ask_each(target, replicas_but(target, lost), questions::RecoveryPlan{}),
            is_as_foreseen);
    });
    if (!all_agree && keeps_revisions)
        std::cout << "not every agent confirms the plan, so revisions may be raised after all"
                  << std::endl;
    return {};
}

// Sends the approval to all agents: any of them may be the one that rebuilds, and it happens only
// once.
Result<Outcome> apply(const RecoverArguments& arguments) {
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    if (is_salvage_token(arguments.token)) {
        if (was_carried_out(*target, arguments.token))
            return unchanged("this plan was carried out already");
        QUORATE_TRY(apply_salvage(arguments));
        return changed();
    }
    const ServerNames lost = target->servers_to_give_up();
    if (!lost.empty()) QUORATE_TRY(begin_take_over(*target, lost, arguments.token));
    const auto replies =
        ask_each(*target, replicas_but(*target, lost), questions::Approve{arguments.token});
    if (!any_answered(replies)) return no_agent_did(*target, replies);
    std::cout << "approved; " << target->command("wait --for serving")
              << " returns when the cluster serves again" << std::endl;
    for (const Replica& replica : target->replicas()) {
        const auto has_answered = [&](const auto& one) {
            return one.replica.ordinal == replica.ordinal &&
                   (one.answer || one.answer.error().kind == FailureKind::refused);
        };
        if (target->prompt().is_on_server && std::ranges::none_of(replies, has_answered))
            std::cout << "the cluster stays degraded without " << replica.name
                      << "; if it is lost for good, run: "
                      << target->command("server remove " + replica.host) << std::endl;
    }
    // Until the rebuild is ordered, `status` and `wait` would go on asking for an approval.
    Polling(*target, std::min<Span>(arguments.timeout, order_patience)).until([&] {
        const auto status = target->status();
        return status && !(status->parked && status->parked->cause == ParkedBy::quorum);
    });
    return changed();
}

}  // namespace

void add_recover(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<RecoverArguments>(new_locator);
    const Verb verb = program.add_verb("recover", "rebuilds a cluster that lost its quorum");
    const Verb planned =
        verb.add_verb("plan", "shows what a rebuild or a salvage would do and what may be lost");
    arguments->locator->add_options(planned);
    arguments->add_format(planned);
    planned.add_flag("--salvage", arguments->salvage,
                     "rank damaged volumes and the backup although a replica has a usable volume");
    planned.add_option("--use", arguments->use,
                       "salvage this source of the plan's list; default: the best");
    add_backup_options(planned, *arguments);
    planned
        .add_option("--timeout", arguments->patience,
                    "how long to wait until the quorum counts as lost")
        .show_default();
    planned.runs([arguments] { return plan(*arguments); });
    const Verb applied = verb.add_verb("apply", "carries out the plan");
    arguments->locator->add_options(applied);
    applied.add_option("--approve", arguments->token, "id of the plan to carry out").required();
    add_backup_options(applied, *arguments);
    applied
        .add_option("--timeout", arguments->timeout,
                    "how long to watch; the agents go on after that")
        .show_default();
    runs_change(applied, [arguments] { return apply(*arguments); });
}

}  // namespace quorate::cli

// quorate explain: what agents observed and decided, from the journals of a cluster or from one
// journal.
#include <algorithm>
#include <iostream>

#include <nlohmann/json.hpp>

#include "adapters/base/typed_time.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/questions/records.hpp"
#include "tools/cli/replica_names.hpp"
#include "tools/cli/wrap.hpp"
#include "tools/quorate/history/reloads.hpp"
#include "tools/quorate/print/live_frame.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/print/terminal.hpp"
#include "tools/quorate/remote/accounts.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

using questions::ReplicaDecision;
using questions::ReplicaDecisions;

struct ExplainArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    std::string journal;
    questions::Decisions query;
    std::string since_text;
    std::optional<Instant> since;
};

// A line for each fault, request and action. False: there is none.
bool print_events(const incident::Incident& incident, const ReplicaDecisions& decisions) {
    std::vector<LiveEvent> events = events_of(incident);
    // The decisions of servers and the steps of a migration are in no agent's journal.
    for (const auto& [replica, decision] : decisions)
        if (decision.seq == EventSeq{})
            events.push_back({decision.at, decision.reason.starts_with(questions::server_prefix)
                                               ? "replica " + std::to_string(replica.value) + ", " +
                                                     decision.reason
                                               : decision.reason});
    for (const std::string& line : render_events(events))
        std::cout << wrapped("", line, line.find(' ') + 1, output_columns());
    return !events.empty();
}

// Prints the last ones, oldest first. The main ones come as a summary and the events of their time,
// for which `read` adds the journals. False: they were printed for a program.
bool print_decisions(ReplicaDecisions all, const ExplainArguments& arguments,
                     const std::function<incident::Incident(Accounts&)>& read) {
    const questions::Decisions& query = arguments.query;
    std::ranges::stable_sort(all, {}, [](const ReplicaDecision& one) { return one.decision.at; });
    std::erase_if(all, [&](const auto& one) { return one.decision.at < arguments.since; });
    const bool has_earlier = all.size() >= query.count() && !arguments.since;
    if (all.size() > query.count())
        all.erase(all.begin(), all.end() - static_cast<std::ptrdiff_t>(query.count()));
    nlohmann::json json = nlohmann::json::array();
    for (const auto& [replica, decision] : all)
        json.push_back(as_json(decision, replica));
    if (printed(arguments.format, json)) return false;
    const bool are_main = !query.last && !query.event;
    bool is_brief = false;
    if (are_main && !all.empty()) {
        Accounts accounts{arguments.since.value_or(all.front().decision.at)};
        const incident::Incident incident = read(accounts);
        std::cout << render_summary(incident, output_columns()) << "\n";
        // The decisions also cover a journal that could not be read as a whole.
        is_brief =
            !arguments.format.is_verbose && accounts.notes.empty() && print_events(incident, all);
    }
    if (!is_brief)
        for (const auto& [replica, decision] : all)
            std::cout << render_whole(decision, replica, output_columns());
    if (all.empty() && arguments.since)
        std::cout << "no such decisions since " << utc_text(std::max(*arguments.since, Instant{}))
                  << "\n";
    if (are_main)
        std::cout << (is_brief ? "\nTimes are UTC. For the reasons and the rules, add --verbose.\n"
                               : "\nThese are only the last main decisions; add --last 100 for the "
                                 "details.\n")
                  << (has_earlier ? "For what happened earlier, add --since, such as 2h.\n" : "");
    std::cout << std::flush;
    return true;
}

Result<void> explain_journal(const ExplainArguments& arguments) {
    const auto decisions = QUORATE_TRY(
        with_cause(FailureCause::journal,
                   questions::read_decisions(arguments.journal, Ordinal{}, arguments.query)));
    print_decisions(decisions, arguments, [&](Accounts& accounts) {
        accounts.name = arguments.journal;
        accounts.read(arguments.journal);
        return accounts.incident();
    });
    return {};
}

Result<void> explain(ExplainArguments arguments) {
    if (!arguments.since_text.empty())
        arguments.since = QUORATE_TRY(parse_past_time(arguments.since_text, clock::wall(), warn));
    if (!arguments.journal.empty()) return explain_journal(arguments);
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::files));
    const questions::Decisions& query = arguments.query;
    const std::vector<Replica> replicas = chosen_replicas(*target, arguments);
    if (query.event && replicas.size() != 1)
        return bad_input(
            "--event: every replica numbers its own events; select a replica with --replica");
    const auto replies = ask_each(*target, replicas, query);
    // Only a host knows of causes when no journal can be read.
    if (!any_answered(replies) && (query.event || target->causes_outside().empty())) {
        if (replies.empty())
            return failure_of(FailureCause::journal, "no replica has a journal yet",
                              target->name());
        for (std::size_t i = 0; i + 1 < replies.size(); ++i)
            warn(text_of(failure_on(replies[i].replica, replies[i].answer.error()).error()));
        return failure_on(replies.back().replica, replies.back().answer.error());
    }
    ReplicaDecisions all;
    std::vector<Replica> answered;
    for (const auto& [replica, answer] : replies) {
        if (!answer) continue;
        all.insert(all.end(), answer->begin(), answer->end());
        answered.push_back(replica);
    }
    const auto fetch = [&](Accounts& accounts) {
        accounts.fetch(*target, answered);
        incident::Incident found = accounts.incident();
        // A reload is none of the main decisions.
        if (std::ranges::any_of(found.entries, incident::is_abrupt_restart))
            for (const auto& reply : ask_each(*target, answered, questions::Decisions{.last = 1}))
                note_reloads(reply.answer.value_or(ReplicaDecisions()), found);
        return found;
    };
    if (print_decisions(std::move(all), arguments, fetch) && !query.event)
        std::cout << with_names(target->causes_outside()) << std::flush;
    if (const std::string caveat = replica_names().caveat; !caveat.empty()) warn(caveat);
    for (const auto& [replica, answer] : replies)
        if (!answer)
            warn("the journal of " + replica.name + " could not be read: " + answer.error().what);
    if (any_answered(replies) || replies.empty()) return {};
    return already_printed(FailureCause::unreachable);
}

Verb add_explain_verb(const Verb& program, const std::shared_ptr<ExplainArguments>& arguments) {
    const Verb verb =
        program.add_verb("explain", "shows what agents saw, decided and did, and why");
    verb.add_option("--last", arguments->query.last,
                    "show this many decisions of all kinds, with their reasons and rules")
        .in_range(1, 100'000);
    verb.add_option("--event", arguments->query.event, "show only this event").excludes({"--last"});
    verb.add_option("--since", arguments->since_text, "only events newer than this, such as 2h")
        .excludes({"--event"});
    verb.add_flag("-v,--verbose", arguments->format.is_verbose,
                  "show the last 40 main decisions, with their reasons and rules");
    arguments->locator->add_options(verb);
    arguments->add_replica(verb, "show only this server, pod or replica number");
    verb.runs([arguments] { return explain(*arguments); });
    return verb;
}

}  // namespace

void add_explain(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<ExplainArguments>(new_locator);
    arguments->add_format(add_explain_verb(program, arguments));
}

void add_explain_also_of_files(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<ExplainArguments>(new_locator);
    const Verb verb = add_explain_verb(program, arguments);
    verb.add_option("--journal", arguments->journal, "a journal directory or an exported file")
        .instead_of_dir()
        .excludes({"--dir", "--replica"});
    arguments->add_format(verb);
}

}  // namespace quorate::cli

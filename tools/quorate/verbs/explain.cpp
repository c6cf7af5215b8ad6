// quorate explain: what agents observed and decided, from the journals of a cluster or from one
// journal.
#include <algorithm>
#include <iostream>

#include <nlohmann/json.hpp>

#include "tools/quorate/print/render.hpp"
#include "tools/quorate/print/terminal.hpp"
#include "tools/quorate/remote/accounts.hpp"
#include "tools/quorate/remote/logs.hpp"
#include "tools/quorate/remote/target.hpp"

namespace quorate::cli {
namespace {

struct ExplainArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    std::string journal;
    DecisionQuery query;
};

// Prints the last ones, oldest first. The main ones come after a summary of their time, for which
// `read` adds the journals. False: they were printed for a program.
bool print_decisions(ReplicaDecisions all, const ExplainArguments& arguments,
                     const std::function<void(Accounts&)>& read) {
    const DecisionQuery& query = arguments.query;
    std::ranges::stable_sort(all, {}, [](const ReplicaDecision& one) { return one.decision.at; });
    const bool has_earlier = all.size() >= query.count();
    if (all.size() > query.count())
        all.erase(all.begin(), all.end() - static_cast<std::ptrdiff_t>(query.count()));
    nlohmann::json json = nlohmann::json::array();
    for (const auto& [replica, decision] : all)
        json.push_back(as_json(decision, replica));
    if (printed(arguments.format, json)) return false;
    const bool are_main = !query.last && !query.event;
    if (are_main && !all.empty()) {
        Accounts accounts{all.front().decision.at};
        read(accounts);
        std::cout << render_summary(accounts.incident(), output_columns()) << "\n";
    }
    for (const auto& [replica, decision] : all)
        std::cout << render_whole(decision, replica, output_columns());
    if (are_main)
        std::cout << "\nThese are only the main decisions; add --last 100 for the details.\n"
                  << (has_earlier ? "For what happened before them, use report.\n" : "");
    std::cout << std::flush;
    return true;
}

Exit explain_journal(const ExplainArguments& arguments) {
    const auto decisions = read_decisions(arguments.journal, Ordinal{}, arguments.query);
    if (!decisions) return fail(Exit::journal, decisions.error());
    print_decisions(*decisions, arguments, [&](Accounts& accounts) {
        accounts.name = arguments.journal;
        accounts.read(arguments.journal);
    });
    return Exit::ok;
}

Exit explain(const ExplainArguments& arguments) {
    if (!arguments.journal.empty()) return explain_journal(arguments);
    const auto target = find_remote(arguments, Needs::files);
    if (!target) return target.error();
    const DecisionQuery& query = arguments.query;
    const std::vector<Replica> replicas = chosen_replicas(*target, arguments);
    if (query.event && replicas.size() != 1)
        return fail(
            Exit::usage,
            "--event: every replica numbers its own events; select a replica with --replica");
    const auto logs = target->logs();
    const auto replies = logs->decisions(replicas, query);
    if (!replies) return fail(query.event ? Exit::usage : Exit::journal, replies.error());
    ReplicaDecisions all;
    std::vector<Replica> answered;
    for (const auto& [replica, answer] : *replies) {
        if (!answer) continue;
        all.insert(all.end(), answer->begin(), answer->end());
        answered.push_back(replica);
    }
    const auto fetch = [&](Accounts& accounts) { accounts.fetch(*target, answered); };
    if (print_decisions(std::move(all), arguments, fetch) && !query.event)
        std::cout << logs->causes_outside() << std::flush;
    for (const auto& [replica, answer] : *replies)
        if (!answer)
            warn("the journal of " + replica.name + " could not be read: " + answer.error().what);
    return any_answered(*replies) || replies->empty() ? Exit::ok : Exit::unreachable;
}

Verb add_explain_verb(const Verb& program, const std::shared_ptr<ExplainArguments>& arguments) {
    const Verb verb =
        program.add_verb("explain", "shows what agents saw, decided and did, and why");
    verb.add_option("--last", arguments->query.last,
                    "show this many decisions of all kinds, instead of the last 40 main ones")
        .in_range(1, 100'000);
    verb.add_option("--event", arguments->query.event, "show only this event").excludes({"--last"});
    arguments->locator->add_options(verb);
    arguments->add_replica(verb, "show only this replica");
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
        .excludes({"--dir", "--replica"});
    arguments->add_format(verb);
}

}  // namespace quorate::cli

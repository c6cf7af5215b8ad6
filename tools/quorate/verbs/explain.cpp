// quorate explain: what agents observed and decided, from the journals of a cluster or from one
// journal.
#include <algorithm>
#include <iostream>

#include "adapters/base/json_field.hpp"
#include "adapters/base/json_text.hpp"
#include "tools/quorate/migration/report.hpp"
#include "tools/quorate/print/records.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {
namespace {

using Json = nlohmann::json;

struct ExplainArguments : TargetArguments {
    std::string journal;
    std::optional<std::uint64_t> event;
    std::optional<std::uint32_t> last;

    // The many small steps of a repair would push its cause out of sight.
    Decisions which() const { return last ? Decisions::all : Decisions::main; }
    std::uint32_t count() const { return last.value_or(40); }
};

// Reads the journal files directly. This does not disturb the agent, reaches back further than its
// memory, and works when it does not run.
Result<std::string> decisions_as_json(const std::filesystem::path& path, Ordinal replica,
                                      const ExplainArguments& arguments,
                                      const std::vector<api::Explained>& more = {}) {
    auto source = open_source(path);
    if (!source) return tl::unexpected(source.error());
    const Ordinal owner = replica_of(**source).value_or(replica);
    if (arguments.event) {
        const auto one = decision_at(**source, EventSeq{*arguments.event});
        if (!one) return tl::unexpected(one.error());
        return json_line(Json::array({as_json(*one, owner)}));
    }
    const auto decisions = last_decisions(**source, arguments.count(), arguments.which());
    if (!decisions) return tl::unexpected(decisions.error());
    Json list = Json::array();
    for (const auto* part : {&*decisions, &more})
        for (const api::Explained& one : *part)
            list.push_back(as_json(one, owner));
    return json_line(list);
}

api::Explained explained_in(const Json& json) {
    api::Explained one;
    one.seq = EventSeq{json.value("event", std::uint64_t{0})};
    one.at = Instant{json.value("at_us", std::int64_t{0})};
    one.observation = json.value("observation", "");
    one.rules = json.value("rules", std::vector<std::string>{});
    one.reason = json.value("reason", "");
    one.commands = json.value("commands", std::vector<std::string>{});
    return one;
}

// Prints the last decisions of all replicas together, oldest first.
void print_decisions(const std::vector<Reply>& replies, const ExplainArguments& arguments) {
    std::vector<Json> all;
    for (const Reply& one : replies)
        for (Json& decision : json_in(one.said.value_or("")))
            if (decision.contains("at_us")) all.push_back(std::move(decision));
    std::stable_sort(all.begin(), all.end(), [](const Json& a, const Json& b) {
        return number_field(a, "/at_us") < number_field(b, "/at_us");
    });
    if (all.size() > arguments.count())
        all.erase(all.begin(), all.end() - static_cast<std::ptrdiff_t>(arguments.count()));
    if (printed(arguments, all)) return;
    for (const Json& one : all)
        std::cout << render_whole(explained_in(one), Ordinal{one.value("replica", 0U)});
    if (!arguments.last && !arguments.event)
        std::cout << "\nThese are only the main decisions; add --last 100 for the details.\n";
    std::cout << std::flush;
}

Exit explain_journal(const ExplainArguments& arguments) {
    const Reply one{{}, decisions_as_json(arguments.journal, Ordinal{}, arguments)};
    if (!one.said) return fail(Exit::journal, one.said.error());
    print_decisions({one}, arguments);
    return Exit::ok;
}

Exit explain(const ExplainArguments& arguments) {
    if (!arguments.journal.empty()) return explain_journal(arguments);
    const auto target = find_remote(arguments, Needs::files);
    if (!target) return target.error();
    if (arguments.event && target->replicas().size() != 1)
        return fail(
            Exit::usage,
            "--event: every replica numbers its own events; select a replica with --replica");
    kubectl::Words in_pod{"quorate", "explain", "--output", "json"};
    if (arguments.event) in_pod.insert(in_pod.end(), {"--event", std::to_string(*arguments.event)});
    if (arguments.last) in_pod.insert(in_pod.end(), {"--last", std::to_string(*arguments.last)});
    const auto replies = target->ask(in_pod, [&](const machine::Layout& layout, Ordinal replica) {
        // Replica 0 gets the data of a migration.
        const auto more = replica == Ordinal{0} ? migration_decisions(migration_files(layout))
                                                : std::vector<api::Explained>();
        return decisions_as_json(is_pod(layout) ? kube::pod_journal_dir : layout.journal(replica),
                                 replica, arguments, more);
    });
    if (target->home() && replies.empty())
        return fail(Exit::journal, arguments.dir + ": no replica has a journal yet");
    if (target->home() && !any_answered(replies))
        return fail(arguments.event ? Exit::usage : Exit::journal, replies.back().said.error());
    print_decisions(replies, arguments);
    if (arguments.output.empty() && !arguments.event)
        std::cout << target->causes_outside() << std::flush;
    for (const auto& [replica, said] : replies)
        if (!said)
            warn("the journal of " + replica.name +
                 " could not be read: " + target->reworded(said.error().what));
    return any_answered(replies) || replies.empty() ? Exit::ok : Exit::unreachable;
}

}  // namespace

void add_explain(const Verb& program, Reach reach) {
    auto arguments = std::make_shared<ExplainArguments>();
    const Verb verb =
        program.add_verb("explain", "shows what agents saw, decided and did, and why");
    verb.add_option("--last", arguments->last,
                    "show this many decisions of all kinds, instead of the last 40 main ones")
        .in_range(1, 100'000);
    verb.add_option("--event", arguments->event, "show only this event").excludes({"--last"});
    arguments->add_cluster(verb, reach);
    arguments->add_replica(verb, "show only this replica");
    if (reach == Reach::locally)
        verb.add_option("--journal", arguments->journal, "a journal directory or an exported file")
            .excludes({"--dir", "--replica"});
    arguments->add_format(verb);
    verb.runs([arguments] { return explain(*arguments); });
}

}  // namespace quorate::cli

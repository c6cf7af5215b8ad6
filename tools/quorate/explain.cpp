// quorate explain: what agents observed and decided, from the journals of a cluster or from one
// journal.
#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/base/limits.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/json_text.hpp"
#include "tools/quorate/output.hpp"
#include "tools/quorate/records.hpp"
#include "tools/quorate/render.hpp"
#include "tools/quorate/verbs.hpp"

namespace quorate::cli {
namespace {

struct ExplainArguments {
    std::string dir = default_dir();
    std::string journal;
    std::string output = "text";
    std::optional<std::uint32_t> replica;
    std::optional<std::uint64_t> event;
    std::uint32_t last = 20;
};

using ReplicaDecisions = std::vector<std::pair<Ordinal, api::Explained>>;

// Reads the journal files directly. This does not disturb the agent, reaches back further than its
// memory, and works when it does not run.
Result<void> add_from(const std::filesystem::path& path, Ordinal replica,
                      const ExplainArguments& arguments, ReplicaDecisions& collected) {
    auto source = open_source(path);
    if (!source) return tl::unexpected(source.error());
    const Ordinal owner = replica_of(**source).value_or(replica);
    if (arguments.event) {
        auto one = decision_at(**source, EventSeq{*arguments.event});
        if (!one) return tl::unexpected(one.error());
        collected.emplace_back(owner, std::move(*one));
        return {};
    }
    auto decisions = last_decisions(**source, arguments.last);
    if (!decisions) return tl::unexpected(decisions.error());
    for (api::Explained& one : *decisions)
        collected.emplace_back(owner, std::move(one));
    return {};
}

// A pod has only its own journal; `kubectl quorate explain` combines those of all pods.
Result<void> must_be_here(const ExplainArguments& arguments) {
    if (!arguments.replica) return {};
    auto source = open_source(pod_journal_dir);
    if (!source) return {};  // add_from reports the error
    const auto own = replica_of(**source);
    if (!own || own->value == *arguments.replica) return {};
    return refused("this pod holds the journal of replica " + std::to_string(own->value) +
                       " alone; ask in the other pod, or use kubectl quorate explain",
                   "--replica");
}

Result<void> add_all(const local::Layout& layout, const ExplainArguments& arguments,
                     ReplicaDecisions& collected) {
    if (is_pod(layout)) return add_from(pod_journal_dir, Ordinal{}, arguments, collected);
    std::optional<Failure> failure;
    bool any = false;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i) {
        if (arguments.replica && i != *arguments.replica) continue;
        std::error_code error;
        const auto path = layout.journal(Ordinal{i});
        if (!arguments.replica && !std::filesystem::exists(path, error)) continue;
        if (auto added = add_from(path, Ordinal{i}, arguments, collected); added)
            any = true;
        else
            failure = added.error();
    }
    if (!any && failure) return tl::unexpected(*failure);
    if (!any) return refused("no replica has a journal yet", layout.root());
    return {};
}

void print(const ExplainArguments& arguments, const ReplicaDecisions& collected) {
    if (arguments.output == "json") {
        nlohmann::json list = nlohmann::json::array();
        for (const auto& [replica, one] : collected)
            list.push_back(as_json(one, replica));
        std::cout << json_lines(list) << std::endl;
        return;
    }
    for (const auto& [replica, one] : collected)
        std::cout << render_whole(one, replica);
    std::cout << std::flush;
}

Exit explain(const ExplainArguments& arguments) {
    ReplicaDecisions collected;
    if (arguments.journal.empty()) {
        const local::Layout layout = home_at(arguments.dir);
        if (auto home = must_be_home(layout); !home) return fail(Exit::usage, home.error());
        if (is_pod(layout))
            if (auto here = must_be_here(arguments); !here) return fail(Exit::usage, here.error());
        if (arguments.event && !arguments.replica && !is_pod(layout))
            return fail(Exit::usage,
                        "--event: every replica numbers its own events; name one with --replica");
        if (auto added = add_all(layout, arguments, collected); !added)
            return fail(arguments.event ? Exit::usage : Exit::journal, added.error());
    } else if (auto added = add_from(arguments.journal, Ordinal{}, arguments, collected); !added) {
        return fail(Exit::journal, added.error());
    }
    std::stable_sort(collected.begin(), collected.end(),
                     [](const auto& a, const auto& b) { return a.second.at < b.second.at; });
    if (!arguments.event && collected.size() > arguments.last)
        collected.erase(collected.begin(),
                        collected.end() - static_cast<std::ptrdiff_t>(arguments.last));
    print(arguments, collected);
    return Exit::ok;
}

}  // namespace

void add_explain(const Verb& program) {
    auto arguments = std::make_shared<ExplainArguments>();
    const Verb verb =
        program.add_verb("explain", "shows what agents saw, decided and did, and why");
    verb.add_option("--last", arguments->last, "number of decisions to show")
        .show_default()
        .in_range(1, 100'000);
    verb.add_option("--event", arguments->event, "show only this event").excludes({"--last"});
    verb.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    verb.add_option("--replica", arguments->replica, "show only this replica")
        .in_range(0U, limits::replicas_max - 1);
    verb.add_option("--journal", arguments->journal, "a journal directory or an exported file")
        .excludes({"--dir", "--replica"});
    add_output(verb, arguments->output);
    verb.runs([arguments] { return explain(*arguments); });
}

}  // namespace quorate::cli

// kubectl quorate explain: what the agents of all pods saw, decided and did, from their journals,
// and then why the cluster is parked and what to do next.
#include <algorithm>
#include <iostream>

#include "core/base/limits.hpp"
#include "tools/quorate/json_text.hpp"
#include "tools/quorate/kubectl/picture.hpp"
#include "tools/quorate/kubectl/verbs.hpp"
#include "tools/quorate/render.hpp"

namespace quorate::cli::kubectl {
namespace {

struct ExplainArguments : CommonArguments {
    std::optional<std::uint32_t> replica;
    std::optional<std::uint64_t> event;
    std::uint32_t last = 20;
};

Words command_of(const ExplainArguments& arguments) {
    Words words{"quorate", "explain", "--output", "json"};
    if (arguments.event)
        words.insert(words.end(), {"--event", std::to_string(*arguments.event)});
    else
        words.insert(words.end(), {"--last", std::to_string(arguments.last)});
    return words;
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

// The last decisions of all replicas together, oldest first.
std::vector<Json> last_of(const std::vector<PodReply>& replies, const ExplainArguments& arguments) {
    std::vector<Json> all;
    for (const PodReply& one : replies) {
        if (!one.said) continue;
        for (Json decision : json_in(*one.said)) {
            if (!decision.is_object()) continue;
            decision["replica"] = one.pod.ordinal.value;
            all.push_back(std::move(decision));
        }
    }
    std::stable_sort(all.begin(), all.end(),
                     [](const Json& a, const Json& b) { return a["at_us"] < b["at_us"]; });
    if (all.size() > arguments.last)
        all.erase(all.begin(), all.end() - static_cast<std::ptrdiff_t>(arguments.last));
    return all;
}

std::vector<PodReply> ask(const Cluster& cluster, const ExplainArguments& arguments) {
    if (!arguments.replica) return cluster.exec_everywhere(command_of(arguments));
    for (const Pod& pod : cluster.pods())
        if (pod.ordinal.value == *arguments.replica)
            return {{pod, cluster.exec(pod, command_of(arguments))}};
    return {};
}

Exit explain(const ExplainArguments& arguments) {
    if (arguments.event && !arguments.replica)
        return fail(Exit::usage,
                    "--event: every replica numbers its own events; name one with --replica");
    const auto cluster = Cluster::find(arguments);
    if (!cluster) return cluster.error();
    const auto replies = ask(*cluster, arguments);
    if (replies.empty() && arguments.replica)
        return fail(Exit::usage, "--replica: " + cluster->name() + " has no replica " +
                                     std::to_string(*arguments.replica));
    const bool any = std::any_of(replies.begin(), replies.end(),
                                 [](const PodReply& one) { return one.said.has_value(); });
    const std::vector<Json> decisions = last_of(replies, arguments);
    if (!printed(arguments, decisions)) {
        for (const Json& one : decisions)
            std::cout << render_whole(explained_in(one), Ordinal{one["replica"]});
        if (!arguments.event) {
            const Json picture = picture_of(
                cluster->statefulset(), cluster->exec_everywhere({"quorate", "status", "--own"}),
                cluster->spoken());
            std::cout << render_verdict(picture, cluster->spoken());
        }
        std::cout << std::flush;
    }
    for (const PodReply& one : replies)
        if (!one.said) warn(silence_of(one, cluster->spoken()));
    return any || replies.empty() ? Exit::ok : Exit::unreachable;
}

}  // namespace

void add_explain(const Verb& program) {
    auto arguments = std::make_shared<ExplainArguments>();
    const Verb verb =
        program.add_verb("explain", "shows what agents saw, decided and did, and why");
    add_target(verb, *arguments);
    add_formats(verb, *arguments, Formats::machine);
    verb.add_option("--last", arguments->last, "number of decisions to show")
        .show_default()
        .in_range(1, 100'000);
    verb.add_option("--event", arguments->event, "show only this event; needs --replica")
        .excludes({"--last"});
    verb.add_option("--replica", arguments->replica, "show only this replica")
        .in_range(0U, limits::replicas_max - 1);
    verb.runs([arguments] { return explain(*arguments); });
}

}  // namespace quorate::cli::kubectl

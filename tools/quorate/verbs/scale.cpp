#include "adapters/server/directory.hpp"
#include "adapters/server/setup/generations.hpp"
#include "tools/cli/duration.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/places/server.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/last_words.hpp"
#include "tools/quorate/up/checks.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct ScaleArguments {
    std::string dir = default_dir();
    std::int64_t replicas = 0;
    bool wait = false;
    Duration timeout = "5m";
};

constexpr Span agreement_patience = seconds(15);

Result<void> check_ports_of_new_servers(const machine::Layout& layout, std::uint32_t replicas) {
    const machine::Setup setup = QUORATE_TRY(kept_setup(layout));
    for (Ordinal replica{0}; replica.value < replicas; ++replica.value)
        if (const machine::Layout server = layout.of_replica(replica);
            !has_server(server) && !servers::is_marked_as_removed(server) &&
            replica.value >= read_replica_count(layout).value_or(0))
            QUORATE_TRY(check_ports_of(setup, replica));
    return {};
}

// Otherwise a `quorate wait` that follows could find the cluster steady at its former size.
bool servers_agree_on(const machine::Layout& layout, std::uint32_t replicas) {
    return Polling(agreement_patience, milliseconds(20)).until([&] {
        const auto view = servers::ask_view(machine::layout_at(layout.home()));
        return view && view->state && view->state->desired.size() == replicas;
    });
}

Result<Outcome> scale(const ScaleArguments& arguments) {
    QUORATE_TRY(check_replicas(arguments.replicas));
    const machine::Layout layout = home_at(arguments.dir);
    QUORATE_TRY(must_not_be_in_a_pod(layout, "use kubectl scale statefulset"));
    QUORATE_TRY(must_be_home(layout));
    if (!layout.is_of_up())
        return bad_input(
            "is the directory of a server; for more servers run quorate token create, for fewer "
            "quorate server remove",
            layout.root());
    QUORATE_TRY(must_own(layout));
    QUORATE_TRY(must_run(layout));
    const auto replicas = static_cast<std::uint32_t>(arguments.replicas);
    QUORATE_TRY(as_input(check_ports_of_new_servers(layout, replicas)));
    const bool is_new = read_replica_count(layout) != replicas;
    QUORATE_TRY(write_replica_count(layout, replicas));
    warn_of_even_count(replicas);
    if (replicas > 0 && !servers_agree_on(layout, replicas))
        warn("the servers have not agreed on this yet; quorate up keeps asking them");
    ServerRemote target(layout);
    if (!arguments.wait)
        return Outcome{
            is_new, (replicas == 0 ? "the cluster pauses, and keeps its data"
                                   : "the desired replica count is " + std::to_string(replicas)) +
                        "; see " + target.command("status")};
    const LastWords words("stopped waiting; the agents go on: see " + target.command("status"));
    QUORATE_TRY(await(target, {replicas == 0 ? "paused" : "steady", replicas}, arguments.timeout));
    return Outcome{.has_changed = is_new,
                   .message = replicas == 0 ? "the cluster is paused"
                                            : "the replica count is " + std::to_string(replicas),
                   .is_message_only_in_json = is_new};
}

}  // namespace

void add_scale(const Verb& program) {
    auto arguments = std::make_shared<ScaleArguments>();
    const Verb verb =
        program.add_verb("scale", "sets the desired replica count; 0 pauses the cluster");
    verb.add_option("replicas", arguments->replicas, "number of replicas, 0 to 9").required();
    verb.add_flag("--wait", arguments->wait, "wait until the cluster is steady at the new size");
    verb.add_option("--timeout", arguments->timeout, "timeout for --wait").show_default();
    verb.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    runs_change(verb, [arguments] { return scale(*arguments); });
}

}  // namespace quorate::cli

// quorate restore: a running cluster goes back to a snapshot. `plan` shows what that changes;
// `apply` needs the token of exactly that plan.
#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/paths.hpp"
#include "adapters/places/machine/desired.hpp"
#include "adapters/places/machine/file_lock.hpp"
#include "tools/cli/duration.hpp"
#include "tools/quorate/await_backup.hpp"
#include "tools/quorate/backup_setup.hpp"
#include "tools/quorate/from_snapshot.hpp"
#include "tools/quorate/give_up.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/ordered_restore.hpp"
#include "tools/quorate/partial_restore.hpp"
#include "tools/quorate/print/json_text.hpp"
#include "tools/quorate/print/output.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/replace_content.hpp"
#include "tools/quorate/restore/prepare.hpp"
#include "tools/quorate/restore_plan.hpp"
#include "tools/quorate/restore_preview.hpp"
#include "tools/quorate/supervisor.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

using Json = nlohmann::json;
namespace fs = std::filesystem;

struct ReceiveArguments {
    std::string token;
    std::int64_t served = 0;
    std::string parents;
    Consent give_up;
};

struct RestoreArguments {
    std::string dir = default_dir();
    std::string output = "text";
    std::string timeout = "10m";
    std::string token;
    Source source;
    MomentArguments moment;
    PartialRestoreArguments partial;
};

Result<RestorePlace> place_of(const machine::Layout& layout) {
    const auto setup = read_setup(layout.setup());
    if (!setup) return tl::unexpected(setup.error());
    if (!*setup) return refused("is missing; run quorate up", layout.setup());
    return place_on_one_machine(layout, **setup);
}

// By what the plan has measured just now: `apply` reads the snapshot once more before it pauses the
// cluster, etcd reads all of it when it starts, and each other replica gets a copy. To that add two
// waits of etcd: a leader that is stopped with all others looks so long for a successor (v3.6.0
// server/config/config.go ReqTimeout), and voters must have been connected for 5 s before it adds
// a member (docs/etcd-facts.md#adding-a-member).
RestoreTime expected_time(const RestorePreview& preview, std::uint32_t replicas) {
    const std::uint32_t others = replicas > 1 ? replicas - 1 : 0;
    const Span away = preview.read + (others > 0 ? seconds(7) : Span{});
    return {away, preview.read + away + (preview.copied + seconds(5)) * others};
}

Exit plan(RestoreArguments arguments) {
    const machine::Layout layout = home_at(arguments.dir);
    const auto moment = moment_of(arguments.moment);
    if (!moment) return fail(Exit::usage, moment.error());
    arguments.source.moment = *moment;
    if (auto valid = check_partial_restore_options(arguments.partial); !valid)
        return fail(Exit::usage, valid.error());
    if (auto machine = must_not_be_in_a_pod(layout, "use kubectl quorate restore"); !machine)
        return fail(Exit::usage, machine.error());
    if (auto owned = must_own(layout); !owned) return fail(Exit::usage, owned.error());
    if (auto runs = must_run(layout); !runs) return not_running(runs.error());
    use_remembered_variables(layout, arguments.source.place);
    const auto place = place_of(layout);
    if (!place) return fail(Exit::usage, place.error());
    arguments.source = source_at(*place, arguments.source);
    const Json status = cluster_status(layout);
    const auto member = serving_member(layout, status);
    arguments.source.asker = member ? backup_owner(*member) : former_owner(layout);
    arguments.source.workplace = layout.root();
    if (arguments.partial.selection)
        return member ? plan_partial_restore_in(layout, arguments.partial, arguments.source,
                                                *member, arguments.output == "json")
                      : fail(Exit::refused, member.error());
    if (member) await_deletion_in_backup(arguments.source, *member);
    if (auto found = check_source(arguments.source); !found)
        return fail(Exit::usage, found.error());
    if (!member)
        return fail(Exit::refused, text_of(member.error()) + "; if all volumes are lost: " +
                                       command_to_begin_again(layout, arguments.source.place));

    const Scratch scratch(scratch_path(layout.root(), "plan"));
    if (auto made = make_directory(scratch.path()); !made) return fail(Exit::failed, made.error());
    // `apply` may run in another directory.
    if (fs::exists(arguments.source.place))
        arguments.source.place = fs::absolute(arguments.source.place);
    if (!arguments.source.private_key.empty())
        arguments.source.private_key = fs::absolute(arguments.source.private_key);
    auto preview = preview_restore(arguments.source, &*member, scratch.path());
    if (!preview) return preview.error();
    if (auto fits = check_size(*place, scratch / "snapshot.db"); !fits)
        return unusable(fits.error());
    preview->takes = expected_time(*preview, status["desired"].get<std::uint32_t>());
    RestorePlan& plan = preview->plan;
    const auto agreed = check_consent(preview->losses, plan.source.give_up, plan.source.place);
    std::string command;
    if (agreed) {
        plan.token =
            token_of(plan, text_in(status, "lineage"), status["epoch"].get<std::uint64_t>());
        if (auto written = write_restore_plan(layout, plan); !written)
            return fail(Exit::failed, written.error());
        command = "quorate restore apply --token " + plan.token + in_dir(layout);
    }
    if (arguments.output == "json")
        std::cout << json_lines(json_of(*preview)) << std::endl;
    else
        std::cout << render(*preview, command) << std::flush;
    return agreed ? Exit::ok : fail(Exit::refused, agreed.error());
}

// 0: no member serves.
Revision served_revision(const machine::Layout& layout) {
    const auto member = serving_member(layout, cluster_status(layout));
    return member ? member->client->status(ask_deadline).revision : Revision{};
}

Exit apply(const RestoreArguments& arguments) {
    const auto timeout = duration_of("--timeout", arguments.timeout);
    if (!timeout) return Exit::usage;
    const machine::Layout layout = home_at(arguments.dir);
    if (auto owned = must_own(layout); !owned) return fail(Exit::usage, owned.error());
    if (auto home = must_be_home(layout); !home) return fail(Exit::usage, home.error());
    const auto alone = machine::FileLock::attempt(layout.cluster() / "restore.lock");
    if (!alone) return fail(Exit::refused, "another restore of this cluster is running");
    auto plan = read_restore_plan(layout);
    if (!plan) return fail(Exit::usage, plan.error());
    if (plan->token != arguments.token)
        return fail(Exit::refused,
                    "the token does not match the latest plan; run quorate restore plan");
    use_remembered_variables(layout, plan->source.place);
    if (is_partial_restore(*plan)) return apply_partial_restore_in(layout, *plan);
    auto place = place_of(layout);
    if (!place) return fail(Exit::usage, place.error());
    const Consent& more = arguments.source.give_up;
    plan->source.give_up.insert(plan->source.give_up.end(), more.begin(), more.end());
    const auto record = place->store->record();
    plan->epoch = record && *record ? (*record)->epoch : Epoch{1};
    if (auto begun = write_restore_plan(layout, *plan); !begun)
        return fail(Exit::failed, with_advice(begun.error(), place->volume));
    RestoredVolume volume(std::move(*place));
    const bool is_salvage = plan->source.place == salvaged_snapshot(layout);
    std::cout << "preparing the data" << (is_salvage ? "" : "; the cluster is still running")
              << std::endl;
    if (auto made = volume.prepare(plan->source, plan->served); !made)
        return unusable(made.error());
    const bool runs = running_up(layout).has_value();
    const Revision before = served_revision(layout);
    if (before > plan->served)
        std::cout << "the cluster has gone on to revision " << before.value
                  << " since the plan was made; those writes are set aside as well" << std::endl;
    const auto remember = [&](std::uint32_t replicas) {
        plan->replicas = replicas;
        return write_restore_plan(layout, *plan);
    };
    const auto forget = [&] { forget_restore_plan(layout); };
    const Exit replaced = replace_content(
        layout, volume, {"replaced-by-restore", plan->replicas, remember, forget, *timeout});
    if (replaced != Exit::ok) return replaced;
    std::cout << "restored " << plan->name
              << (runs ? "" : "; start the cluster with quorate up" + in_dir(layout)) << std::endl;
    return Exit::ok;
}

// After an interrupted `apply`: the cluster goes on with the data that it has.
Exit abort(const RestoreArguments& arguments) {
    const machine::Layout layout = home_at(arguments.dir);
    if (auto owned = must_own(layout); !owned) return fail(Exit::usage, owned.error());
    if (auto home = must_be_home(layout); !home) return fail(Exit::usage, home.error());
    const auto alone = machine::FileLock::attempt(layout.cluster() / "restore.lock");
    if (!alone)
        return fail(Exit::refused, "the restore of this cluster is still running; stop it first");
    const auto plan = read_restore_plan(layout);
    if (!plan) return fail(Exit::usage, plan.error());
    if (is_half_begun(layout))
        return fail(Exit::refused,
                    "the previous data has already been set aside; finish the restore: quorate "
                    "restore apply --token " +
                        plan->token + in_dir(layout));
    auto place = place_of(layout);
    if (!place) return fail(Exit::usage, place.error());
    { const RestoredVolume prepared(std::move(*place)); }  // deletes what `apply` has left
    const auto desired = machine::read_desired(layout.desired());
    if (desired && *desired && (*desired)->replicas == 0 && plan->replicas != 0)
        if (auto started = set_replicas(layout, plan->replicas); !started)
            return fail(Exit::failed, started.error());
    forget_restore_plan(layout);
    std::cout << "the cluster continues with its current data" << std::endl;
    return Exit::ok;
}

Exit receive(const ReceiveArguments& arguments) {
    const machine::Layout layout = home_at(default_dir());
    if (!is_pod(layout))
        return fail(Exit::usage, "restore receive is for pods; kubectl quorate restore calls it");
    const auto paths = agent::paths_in_pod(pod_data_dir, layout, Ordinal{0});
    const auto done =
        receive_snapshot("/dev/stdin", {paths.volume}, arguments.token, Revision{arguments.served},
                         arguments.parents, arguments.give_up);
    return done ? Exit::ok : unusable(done.error());
}

}  // namespace

Exit apply_restore_plan(const machine::Layout& layout, const std::string& token,
                        const Consent& give_up, const std::string& timeout) {
    RestoreArguments arguments;
    arguments.dir = layout.root();
    arguments.token = token;
    arguments.source.give_up = give_up;
    arguments.timeout = timeout;
    return apply(arguments);
}

void add_restore(const Verb& program) {
    auto arguments = std::make_shared<RestoreArguments>();
    const Verb verb = program.add_verb(
        "restore", "restores a running cluster, or some of its keys, from a backup");
    const Verb planned = verb.add_verb("plan", "shows what a restore would change");
    planned.add_option("source", arguments->source.place, "snapshot store or snapshot file")
        .required();
    planned.add_option("--snapshot", arguments->source.name,
                       "snapshot in the store; default: the newest");
    add_give_up(planned, arguments->source.give_up);
    add_source_options(planned, arguments->source, arguments->moment, "--to");
    add_partial_restore_options(planned, arguments->partial);
    planned.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    add_output(planned, arguments->output);
    planned.runs([arguments] { return plan(*arguments); });
    const Verb applied = verb.add_verb("apply", "carries out the plan");
    applied.add_option("--token", arguments->token, "token printed by plan").required();
    add_give_up(applied, arguments->source.give_up);
    applied.add_option("--timeout", arguments->timeout, "timeout for each step").show_default();
    applied.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    applied.runs([arguments] { return apply(*arguments); });
    const Verb aborted = verb.add_verb("abort", "aborts an interrupted restore");
    aborted.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    aborted.runs([arguments] { return abort(*arguments); });
    auto received = std::make_shared<ReceiveArguments>();
    const Verb receiving = verb.add_verb(
        "receive", "in a pod: stores the snapshot that kubectl quorate restore sends");
    receiving.add_option("--token", received->token, "token of the plan").required();
    receiving.add_option("--served", received->served, "the newest revision that clients have seen")
        .required();
    receiving.add_option("--parents", received->parents,
                         "the timelines that the snapshot is from, as JSON");
    add_give_up(receiving, received->give_up);
    receiving.runs([received] { return receive(*received); });
    add_restore_prepare(verb);
}

}  // namespace quorate::cli

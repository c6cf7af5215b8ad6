// quorate restore: a running cluster goes back to a snapshot. `plan` shows what that changes;
// `apply` needs the token of exactly that plan.
#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/base/json_text.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/machine/record.hpp"
#include "adapters/migration/state.hpp"
#include "adapters/places/machine/backup_setup.hpp"
#include "tools/cli/duration.hpp"
#include "tools/quorate/give_up.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/migration/report.hpp"
#include "tools/quorate/print/output.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/local.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/remote/upload.hpp"
#include "tools/quorate/restore/apply.hpp"
#include "tools/quorate/restore/await_backup.hpp"
#include "tools/quorate/restore/partial.hpp"
#include "tools/quorate/restore/plan.hpp"
#include "tools/quorate/restore/prepare.hpp"
#include "tools/quorate/restore/preview.hpp"
#include "tools/quorate/restore/source.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

using Json = nlohmann::json;
namespace fs = std::filesystem;

struct RestoreArguments {
    std::string dir = default_dir();
    std::string output = "text";
    std::string timeout = "10m";
    std::string token;
    Source source;
    MomentArguments moment;
    PartialRestoreArguments partial;
};

// By what the plan has measured just now: the snapshot is read once more before etcd stops, etcd
// reads all of it when it starts, and each other replica gets a copy. To that add two waits of
// etcd: a leader that is stopped with all others looks so long for a successor (v3.6.0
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
    const auto source = source_for(layout, arguments.source);
    if (!source) return fail(Exit::usage, source.error());
    arguments.source = *source;
    const ClusterStatus status = cluster_status(layout);
    const auto member = serving_member(layout, status);
    arguments.source.asker = member ? backup_owner(*member) : former_owner(layout);
    arguments.source.workplace = layout.root();
    if (arguments.partial.selection)
        return member ? plan_partial_restore_in(layout, arguments.partial, arguments.source,
                                                *member, arguments.output == "json")
                      : fail(Exit::refused, member.error());
    if (member) await_deletion_in_backup(arguments.source, *member);
    if (auto found = check_source(arguments.source, warn); !found)
        return fail(Exit::usage, found.error());
    const auto record = machine::read_record(layout.record());
    if (!record) return fail(Exit::refused, record.error());

    const Scratch scratch(scratch_path(layout.root(), "plan"));
    if (auto made = make_directory(scratch.path()); !made) return fail(Exit::failed, made.error());
    // `apply` may run in another directory.
    if (fs::exists(arguments.source.place))
        arguments.source.place = fs::absolute(arguments.source.place);
    if (!arguments.source.private_key.empty())
        arguments.source.private_key = fs::absolute(arguments.source.private_key);
    auto preview = preview_restore(arguments.source, member ? &*member : nullptr, scratch.path());
    if (!preview) return preview.error();
    const agent::Seed seed{{layout.replica(Ordinal{0})}, source->quota, source->tls};
    if (auto fits = agent::check_size(seed, scratch / "snapshot.db"); !fits)
        return unusable(fits.error());
    if (member) preview->takes = expected_time(*preview, status.desired.value_or(1));
    RestorePlan& plan = preview->plan;
    LocalRemote target(layout);
    plan.without_quorum = !member && has_quorum(target) == false;
    const auto agreed = check_consent(preview->losses, plan.source.give_up, plan.source.place);
    std::string command;
    if (agreed) {
        bind_plan(plan, *record);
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

Exit apply(const RestoreArguments& arguments) {
    const auto timeout = duration_of("--timeout", arguments.timeout);
    if (!timeout) return Exit::usage;
    const machine::Layout layout = home_at(arguments.dir);
    if (auto owned = must_own(layout); !owned) return fail(Exit::usage, owned.error());
    if (auto home = must_be_home(layout); !home) return fail(Exit::usage, home.error());
    if (auto runs = must_run(layout); !runs) return not_running(runs.error());
    if (present(migration_files(layout).request()))
        return fail(Exit::refused,
                    "a migration into this cluster is running; see quorate migrate status" +
                        in_dir(layout));
    auto plan = read_restore_plan(layout);
    if (!plan) return fail(Exit::usage, plan.error());
    if (plan->token != arguments.token)
        return fail(Exit::refused,
                    "the token does not match the latest plan; run quorate restore plan");
    use_remembered_variables(layout, plan->source.place);
    if (is_partial_restore(*plan)) return apply_partial_restore_in(layout, *plan);
    LocalRemote target(layout);
    if (const auto exit = watch_or_refuse(target, plan->token, *timeout)) return *exit;
    const auto record = machine::read_record(layout.record());
    if (!record) return fail(Exit::refused, record.error());
    if (token_of(*plan, *record) != plan->token)
        return fail(Exit::refused,
                    "the cluster was restored or rebuilt after the plan was made; run quorate "
                    "restore plan");
    const Consent& more = arguments.source.give_up;
    plan->source.give_up.insert(plan->source.give_up.end(), more.begin(), more.end());
    return apply_restore(target, *plan, *timeout);
}

}  // namespace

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
    applied
        .add_option("--timeout", arguments->timeout,
                    "how long to watch; the agents go on after that")
        .show_default();
    applied.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    applied.runs([arguments] { return apply(*arguments); });
    add_restore_receive(verb);
    add_restore_prepare(verb);
}

}  // namespace quorate::cli

// kubectl quorate restore: a cluster goes back to a snapshot, also when it has lost all its claims.
// The snapshot is read here and sent to the volume of one replica (restore/apply.hpp).
#include "tools/quorate/kubernetes/restore.hpp"

#include <iostream>

#include "adapters/base/files.hpp"
#include "adapters/base/json_text.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/kube/store.hpp"
#include "tools/cli/duration.hpp"
#include "tools/quorate/give_up.hpp"
#include "tools/quorate/kubernetes/backup_store.hpp"
#include "tools/quorate/kubernetes/verbs.hpp"
#include "tools/quorate/remote/forwarded_member.hpp"
#include "tools/quorate/restore/apply.hpp"
#include "tools/quorate/restore/await_backup.hpp"
#include "tools/quorate/restore/partial.hpp"
#include "tools/quorate/restore/preview.hpp"
#include "tools/quorate/restore/source.hpp"

namespace quorate::cli::kubectl {
namespace {

struct RestoreArguments : TargetArguments {
    Source source;
    MomentArguments moment;
    PartialRestoreArguments partial;
    std::string token;
    std::string wait = "15m";
};

struct Prepared {
    RestorePreview preview;
    std::optional<ClusterRecord> record;
};

// The same in `plan` and `apply`, so that both have the same token.
tl::expected<Prepared, Exit> prepare(const RestoreArguments& arguments, const Cluster& cluster,
                                     const ServingMember* member, const Scratch& scratch) {
    const auto moment = moment_of(arguments.moment);
    if (!moment) return tl::unexpected(fail(Exit::usage, moment.error()));
    Source source = arguments.source;
    source.moment = *moment;
    const auto record = record_there(cluster);
    if (const auto known = record.value_or(std::nullopt); known && is_founded(*known))
        source.asker = {known->lineage, known->epoch, known->cluster_id, known->home};
    if (member != nullptr) source.asker = backup_owner(*member);
    if (auto reached = reach_store(cluster, source.place); !reached)
        return tl::unexpected(print_failure(reached.error(), cluster.spoken()));
    if (member != nullptr) await_deletion_in_backup(source, *member);
    if (auto found = check_source(source, warn); !found)
        return tl::unexpected(fail(Exit::usage, found.error()));
    if (!record) return tl::unexpected(print_failure(record.error(), cluster.spoken()));
    auto preview = preview_restore(source, member, scratch.path());
    if (!preview) return tl::unexpected(preview.error());
    return Prepared{std::move(*preview), *record};
}

std::string apply_command(const Cluster& cluster, const RestorePlan& plan) {
    const Source& source = plan.source;
    std::string command = "kubectl quorate restore apply " + source.place;
    if (!source.name.empty()) command += " --snapshot " + source.name;
    if (source.moment.revision.value != 0)
        command += " --revision " + std::to_string(source.moment.revision.value);
    if (!source.private_key.empty()) command += " --identity " + source.private_key;
    command += give_up_option(source.give_up);
    return command + " --token " + plan.token + " " + cluster.name() + cluster.spoken().flags;
}

// Plans a partial restore, or carries it out. Both read and write through a forwarded port.
Exit restore_partially(const RestoreArguments& arguments, bool applies) {
    if (auto valid = check_partial_restore_options(arguments.partial); !valid)
        return fail(Exit::usage, valid.error());
    const auto moment = moment_of(arguments.moment);
    if (!moment) return fail(Exit::usage, moment.error());
    const auto cluster = Cluster::find(arguments);
    if (!cluster) return cluster.error();
    const Scratch scratch(scratch_path(std::filesystem::temp_directory_path(), "restore"));
    if (auto made = make_directory(scratch.path()); !made) return fail(Exit::failed, made.error());
    const auto member = forwarded_member(*cluster, scratch.path());
    if (!member) return print_failure(member.error(), cluster->spoken());
    Source source = arguments.source;
    source.moment = *moment;
    if (auto reached = reach_store(*cluster, source.place); !reached)
        return print_failure(reached.error(), cluster->spoken());
    if (applies)
        return apply_partial_restore(arguments.partial, source, arguments.token, *member,
                                     scratch.path());
    const auto preview =
        preview_partial_restore(arguments.partial, source, *member, scratch.path());
    if (!preview) return preview.error();
    const std::string command =
        apply_command(*cluster, preview->plan) + partial_restore_options(arguments.partial);
    if (!printed(arguments, json_of(*preview)))
        std::cout << render(*preview, command) << std::flush;
    return Exit::ok;
}

Exit plan(const RestoreArguments& arguments) {
    if (arguments.partial.is_given()) return restore_partially(arguments, false);
    auto target = find_remote(arguments, Needs::agents);
    if (!target) return target.error();
    const Cluster* cluster = target->cluster();
    const Scratch scratch(scratch_path(std::filesystem::temp_directory_path(), "restore"));
    if (auto made = make_directory(scratch.path()); !made) return fail(Exit::failed, made.error());
    const auto member = forwarded_member(*cluster, scratch.path());
    if (!member) warn(in_kubectls_words(text_of(member.error()), cluster->spoken()));
    auto prepared = prepare(arguments, *cluster, member ? &*member : nullptr, scratch);
    if (!prepared) return prepared.error();
    RestorePreview& preview = prepared->preview;
    const Source& source = preview.plan.source;
    const auto agreed = check_consent(preview.losses, source.give_up, source.place);
    preview.plan.without_quorum = !member && has_quorum(*target) == false;
    if (agreed) bind_plan(preview.plan, prepared->record);
    if (!printed(arguments, json_of(preview)))
        std::cout << render(preview, agreed ? apply_command(*cluster, preview.plan) : "")
                  << std::flush;
    return agreed ? Exit::ok : fail(Exit::refused, agreed.error());
}

Exit apply(const RestoreArguments& arguments) {
    if (arguments.partial.is_given()) return restore_partially(arguments, true);
    const auto wait = duration_of("--wait", arguments.wait);
    if (!wait) return Exit::usage;
    auto target = find_remote(arguments, Needs::agents);
    if (!target) return target.error();
    if (const auto exit = watch_or_refuse(*target, arguments.token, *wait)) return *exit;
    const Scratch scratch(scratch_path(std::filesystem::temp_directory_path(), "restore"));
    if (auto made = make_directory(scratch.path()); !made) return fail(Exit::failed, made.error());
    auto prepared = prepare(arguments, *target->cluster(), nullptr, scratch);
    if (!prepared) return prepared.error();
    RestorePlan& plan = prepared->preview.plan;
    // No plan is kept here, so only the token shows whether it had found a quorum.
    plan.without_quorum = token_of(plan, prepared->record) != arguments.token;
    bind_plan(plan, prepared->record);
    if (plan.token != arguments.token)
        return fail(Exit::refused,
                    "the token does not match this snapshot and the current cluster; run kubectl "
                    "quorate restore plan");
    const auto agreed =
        check_consent(prepared->preview.losses, plan.source.give_up, plan.source.place);
    if (!agreed) return fail(Exit::refused, agreed.error());
    plan.source.place = scratch / "snapshot.db";
    return apply_restore(*target, plan, *wait);
}

void add_source(const Verb& verb, RestoreArguments& arguments) {
    verb.add_option("source", arguments.source.place, "snapshot store or snapshot file").required();
    arguments.add_cluster(verb, Reach::by_kubectl);
    verb.add_option("--snapshot", arguments.source.name,
                    "snapshot in the store; default: the newest");
    add_give_up(verb, arguments.source.give_up);
    add_source_options(verb, arguments.source, arguments.moment, "--to");
    add_partial_restore_options(verb, arguments.partial);
}

}  // namespace

Result<std::optional<ClusterRecord>> record_there(const Cluster& cluster) {
    const kube::Names names{cluster.name(), cluster.space()};
    const std::string text =
        QUORATE_TRY(cluster.kubectl({"get", "configmap", kube::record_of(names).name,
                                     "--ignore-not-found", "--output", "json"}));
    if (text.empty()) return std::optional<ClusterRecord>();
    return kube::record_in(json_in(text), names);
}

void add_restore(const Verb& program) {
    auto arguments = std::make_shared<RestoreArguments>();
    const Verb verb =
        program.add_verb("restore", "restores a cluster, or some of its keys, from a backup");
    const Verb planned = verb.add_verb("plan", "shows what a restore would change");
    add_source(planned, *arguments);
    add_formats(planned, *arguments, Formats::machine);
    planned.runs([arguments] { return plan(*arguments); });
    const Verb applied = verb.add_verb("apply", "carries out the plan");
    add_source(applied, *arguments);
    applied.add_option("--token", arguments->token, "token printed by plan").required();
    applied.add_option("--wait", arguments->wait, "how long to watch; the agents go on after that")
        .show_default();
    applied.runs([arguments] { return apply(*arguments); });
}

}  // namespace quorate::cli::kubectl

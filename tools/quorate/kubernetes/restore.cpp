// kubectl quorate restore: a cluster goes back to a snapshot, also when it has lost all its claims.
// The snapshot is read here and sent to the volume of replica 0 (ordered_restore.hpp).
#include "tools/quorate/kubernetes/restore.hpp"

#include <algorithm>
#include <fstream>
#include <iostream>

#include "adapters/backup/manifest.hpp"
#include "adapters/base/file_writer.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/settings.hpp"
#include "adapters/object_store/packing.hpp"
#include "adapters/places/pod/store.hpp"
#include "tools/cli/duration.hpp"
#include "tools/quorate/await_backup.hpp"
#include "tools/quorate/from_snapshot.hpp"
#include "tools/quorate/give_up.hpp"
#include "tools/quorate/kubernetes/backup_store.hpp"
#include "tools/quorate/kubernetes/pause.hpp"
#include "tools/quorate/kubernetes/restore_order.hpp"
#include "tools/quorate/kubernetes/verbs.hpp"
#include "tools/quorate/ordered_restore.hpp"
#include "tools/quorate/partial_restore.hpp"
#include "tools/quorate/remote/forwarded_member.hpp"
#include "tools/quorate/restore_preview.hpp"

namespace quorate::cli::kubectl {
namespace {

constexpr Span upload_deadline = hours(1);

struct RestoreArguments : CommonArguments {
    Source source;
    MomentArguments moment;
    PartialRestoreArguments partial;
    std::string token;
    std::string wait = "15m";
    Revision served;  // the newest that clients may have seen, if no member can be asked
};

struct Prepared {
    RestorePreview preview;
    Epoch epoch;  // of the cluster today
};

// The same in `plan` and `apply`, so that both have the same token.
tl::expected<Prepared, Exit> prepare(const RestoreArguments& arguments, const Cluster& cluster,
                                     const ServingMember* member, const Scratch& scratch) {
    const auto moment = moment_of(arguments.moment);
    if (!moment) return tl::unexpected(fail(Exit::usage, moment.error()));
    Source source = arguments.source;
    source.moment = *moment;
    const auto record = record_there(cluster);
    if (record) source.asker = {record->lineage, record->epoch, record->cluster_id, record->home};
    if (member != nullptr) source.asker = backup_owner(*member);
    if (auto reached = reach_store(cluster, source.place); !reached)
        return tl::unexpected(print_failure(reached.error(), cluster.spoken()));
    if (member != nullptr) await_deletion_in_backup(source, *member);
    if (auto found = check_source(source); !found)
        return tl::unexpected(fail(Exit::usage, found.error()));
    if (!record) return tl::unexpected(print_failure(record.error(), cluster.spoken()));
    auto preview = preview_restore(source, member, scratch.path());
    if (!preview) return tl::unexpected(preview.error());
    preview->plan.token = token_of(preview->plan, record->lineage.value, record->epoch.value);
    preview->plan.served = std::max(preview->plan.served, arguments.served);
    return Prepared{std::move(*preview), record->epoch};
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
    const auto cluster = Cluster::find(arguments);
    if (!cluster) return cluster.error();
    const Scratch scratch(scratch_path(std::filesystem::temp_directory_path(), "restore"));
    if (auto made = make_directory(scratch.path()); !made) return fail(Exit::failed, made.error());
    const auto member = forwarded_member(*cluster, scratch.path());
    if (!member) warn(in_kubectls_words(text_of(member.error()), cluster->spoken()));
    auto prepared = prepare(arguments, *cluster, member ? &*member : nullptr, scratch);
    if (!prepared) return prepared.error();
    RestorePreview& preview = prepared->preview;
    const Source& source = preview.plan.source;
    const auto agreed = check_consent(preview.losses, source.give_up, source.place);
    if (!agreed) preview.plan.token.clear();
    if (!printed(arguments, json_of(preview)))
        std::cout << render(preview, agreed ? apply_command(*cluster, preview.plan) : "")
                  << std::flush;
    return agreed ? Exit::ok : fail(Exit::refused, agreed.error());
}

Result<void> pack(const std::filesystem::path& from, const std::filesystem::path& to) {
    std::ifstream in(from, std::ios::binary);
    const auto out = FileWriter::create(to, to.string() + ".part");
    if (!out) return tl::unexpected(out.error());
    store::Packer packer([&](std::string_view bytes) { return (*out)->write(bytes); });
    std::vector<char> piece(1 << 20);
    while (in) {
        in.read(piece.data(), static_cast<std::streamsize>(piece.size()));
        const std::string_view bytes(piece.data(), static_cast<std::size_t>(in.gcount()));
        if (auto packed = packer.write(bytes); !packed) return packed;
    }
    auto finished = packer.finish();
    return finished ? (*out)->finish() : finished;
}

Result<void> upload(const Cluster& cluster, const RestorePlan& plan, const Scratch& scratch) {
    if (auto packed = pack(scratch / "snapshot.db", scratch / "packed"); !packed) return packed;
    const auto& pods = cluster.pods();
    const auto first = std::find_if(pods.begin(), pods.end(),
                                    [](const Pod& pod) { return pod.ordinal == Ordinal{0}; });
    if (first == pods.end()) return refused("has no replica 0; start it first", cluster.name());
    std::vector<std::string> words{"quorate",
                                   "restore",
                                   "receive",
                                   "--token",
                                   plan.token,
                                   "--served",
                                   std::to_string(plan.served.value),
                                   "--parents",
                                   revisions::to_json(plan.source.ancestry)};
    if (const Consent& consent = plan.source.give_up; !consent.empty())
        words.insert(words.end(), {"--give-up", words_of(consent)});
    const auto sent = cluster.send(*first, words, scratch / "packed", upload_deadline);
    if (!sent) return tl::unexpected(sent.error());
    return {};
}

Exit apply(const RestoreArguments& arguments) {
    if (arguments.partial.is_given()) return restore_partially(arguments, true);
    const auto wait = duration_of("--wait", arguments.wait);
    if (!wait) return Exit::usage;
    const auto cluster = Cluster::find(arguments);
    if (!cluster) return cluster.error();
    if (unfinished_order(*cluster))
        return fail(Exit::refused, cluster->name() +
                                       " has an unfinished restore; if its command no longer runs, "
                                       "first run: " +
                                       cluster->command("restore abort"));
    if (cluster->replicas() == 0)
        return fail(Exit::refused,
                    cluster->name() + " is paused; first run: " + cluster->command("resume"));
    if (const std::string why = loses_data(cluster->statefulset()); !why.empty())
        return fail(Exit::refused, cluster->name() + " cannot be paused: " + why);
    const Scratch scratch(scratch_path(std::filesystem::temp_directory_path(), "restore"));
    if (auto made = make_directory(scratch.path()); !made) return fail(Exit::failed, made.error());
    auto prepared = prepare(arguments, *cluster, nullptr, scratch);
    if (!prepared) return prepared.error();
    RestorePlan& plan = prepared->preview.plan;
    if (plan.token != arguments.token)
        return fail(Exit::refused,
                    "the token does not match this snapshot and the current cluster; run kubectl "
                    "quorate restore plan");
    const auto agreed =
        check_consent(prepared->preview.losses, plan.source.give_up, plan.source.place);
    if (!agreed) return fail(Exit::refused, agreed.error());
    if (const auto member = forwarded_member(*cluster, scratch.path()))
        plan.served = member->client->status(seconds(10)).revision;
    std::cout << "sending the snapshot to replica 0; the cluster is still running" << std::endl;
    if (auto sent = upload(*cluster, plan, scratch); !sent)
        return print_failure(sent.error(), cluster->spoken());
    // In whole seconds, which the annotation keeps exactly.
    const Instant expires_at{(clock::wall() + *wait).us / 1'000'000 * 1'000'000};
    return restore_by_order(*cluster, {plan.token, plan.name, prepared->epoch, expires_at});
}

void add_source(const Verb& verb, RestoreArguments& arguments) {
    verb.add_option("source", arguments.source.place, "snapshot store or snapshot file").required();
    add_target(verb, arguments);
    verb.add_option("--snapshot", arguments.source.name,
                    "snapshot in the store; default: the newest");
    add_give_up(verb, arguments.source.give_up);
    add_source_options(verb, arguments.source, arguments.moment, "--to");
    add_partial_restore_options(verb, arguments.partial);
}

}  // namespace

Result<ClusterRecord> record_there(const Cluster& cluster) {
    const kube::Names names{cluster.name(), cluster.space()};
    const auto object = cluster.get({"configmap", kube::record_of(names).name});
    if (!object) return tl::unexpected(object.error());
    const auto record = kube::record_in(*object, names);
    if (!record) return tl::unexpected(record.error());
    if (!*record)
        return refused(
            "has no cluster record; to create a cluster from a snapshot, set quorate.beginFrom in "
            "the chart",
            cluster.name());
    return **record;
}

Exit restore_file(const CommonArguments& target, const Source& file, Revision served,
                  const std::string& wait) {
    RestoreArguments arguments;
    static_cast<CommonArguments&>(arguments) = target;
    arguments.source = file;
    arguments.wait = wait;
    arguments.served = served;
    const auto cluster = Cluster::find(arguments);
    if (!cluster) return cluster.error();
    {
        const Scratch scratch(scratch_path(std::filesystem::temp_directory_path(), "restore"));
        if (auto made = make_directory(scratch.path()); !made)
            return fail(Exit::failed, made.error());
        const auto prepared = prepare(arguments, *cluster, nullptr, scratch);
        if (!prepared) return prepared.error();
        arguments.token = prepared->preview.plan.token;
    }
    return apply(arguments);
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
    applied
        .add_option("--wait", arguments->wait,
                    "time after which the restore is cancelled, from the end of the upload")
        .show_default();
    applied.runs([arguments] { return apply(*arguments); });
    const Verb aborted = verb.add_verb(
        "abort", "cancels an unfinished restore; the cluster starts with its current data");
    add_target(aborted, *arguments);
    aborted.runs([arguments] {
        const auto cluster = Cluster::find(*arguments);
        return cluster ? abort_restore(*cluster) : cluster.error();
    });
}

}  // namespace quorate::cli::kubectl

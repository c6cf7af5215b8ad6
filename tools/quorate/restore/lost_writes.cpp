#include "tools/quorate/restore/lost_writes.hpp"

#include <algorithm>
#include <filesystem>
#include <iostream>

#include "adapters/backup/snapshot.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/questions/downloads.hpp"
#include "adapters/revisions/kube_roots.hpp"
#include "adapters/revisions/lost_keys.hpp"
#include "adapters/revisions/partial_restore.hpp"
#include "adapters/status/losses.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/quorate/print/key_text.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/restore/restores.hpp"
#include "tools/quorate/restore/source.hpp"

namespace quorate::cli {
namespace {

using agent::LostWrites;

constexpr Span current_data_deadline = hours(1);  // as etcdctl snapshot save on the largest store
// The agents read the store again every five seconds while it has a loss.
constexpr Span acceptance_is_seen_within = seconds(20);

struct LossArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    std::string name;
    std::string private_key;
    bool restores = false;
    bool overwrite = false;
    bool accepts = false;
};

Result<LostWrites> find_loss(const LossArguments& arguments, Remote& target) {
    const std::string name = std::filesystem::path(arguments.name).filename();
    std::optional<Failure> gap;
    for (const auto& [replica, answer] :
         ask_each(target, chosen_replicas(target, arguments), questions::SetAside{})) {
        if (!answer) {
            gap = failure_on(replica, answer.error()).error();
            continue;
        }
        for (const LostWrites& lost : agent::lost_writes_on(replica.ordinal, answer->folders))
            if (lost.name == name) return lost;
    }
    const ClusterStatus status = QUORATE_TRY(status_with_evidence(target));
    for (const auto& [replica, evidence] : status.evidence)
        if (const auto lost = agent::lost_writes_in(status.backup, evidence);
            lost && lost->name == name)
            return *lost;
    if (gap) return std::unexpected(*gap);
    return bad_input(arguments.name + ": no open loss has this name; see " +
                     target.command("status"));
}

Result<void> fetch_folder(const LostWrites& lost, Remote& target, const std::filesystem::path& to) {
    const auto line = QUORATE_TRY(target.line_to(*lost.replica));
    // An earlier release does not know `only_folder`, and chooses the folders by the epoch.
    const ClusterStatus status = QUORATE_TRY(target.status());
    const questions::Survey survey{status.lineage.value_or(Lineage{}),
                                   status.epoch.value_or(Epoch{}), lost.name};
    auto found = QUORATE_TRY(questions::ask(*line, survey));
    std::erase_if(found.sources, [&](const agent::FoundSource& one) {
        return !one.source.name.starts_with(lost.name + "/");
    });
    for (const auto* lines : {&found.damage, &found.failures})
        std::ranges::for_each(*lines, warn);
    if (found.sources.empty())
        return failure_of(FailureCause::snapshot,
                          "has no data that can be read; to accept the loss, run " +
                              command_line(target.prompt(), loss_action(lost, {"--accept"})),
                          lost.place);
    const agent::FoundSource& newest = *std::ranges::max_element(
        found.sources, {}, [](const agent::FoundSource& one) { return one.source.revision; });
    return questions::download(*line, {survey, newest.source.name, newest.digest}, to);
}

Result<void> fetch_history(const LostWrites& lost, const std::string& private_key,
                           const Remote& target, const std::filesystem::path& to) {
    const auto restores = QUORATE_TRY(as_input(target.restores("set-aside loss")));
    Source source = QUORATE_TRY(from_cluster(
        restores->reach({lost.place, lost.name, private_key, {.revision = lost.last}})));
    source.workplace = to.parent_path();
    source.keep = revisions::Keep::all;  // the two histories are compared record by record
    const auto fetched = fetch_source(source, to, warn);
    return fetched ? Result<void>() : unusable(fetched.error());
}

// Without `overwrite`, only keys change that no client has written since the cluster went back.
Result<PartialRestorePlan> plan_or_restore(const LossArguments& arguments, etcd::Client& member,
                                           const SavedKeys& saved, Revision shared,
                                           Revision today) {
    const PartialRestoreOptions options{.overwrite = true,
                                        .planned_at = arguments.overwrite ? today : shared};
    if (arguments.restores) return revisions::restore_keys(member, saved, options);
    const CurrentKeys current = QUORATE_TRY(revisions::read_current_keys(member, saved, ""));
    return plan_partial_restore(saved, current, options);
}

agent::ShellWords whole_restore_words(const LostWrites& lost, const LossArguments& arguments) {
    agent::ShellWords words{as_word(lost.place), "--snapshot", as_word(lost.name), "--revision",
                            std::to_string(lost.last.value)};
    if (!arguments.private_key.empty())
        words.insert(words.end(), {"--identity", as_word(arguments.private_key)});
    return words;
}

std::string render_loss(const LossArguments& arguments, const LostWrites& lost,
                        const revisions::LostKeys& keys, PartialRestorePlan plan,
                        const agent::Prompt& prompt) {
    const auto command = [&](agent::ShellWords flags) {
        if (!arguments.private_key.empty())
            flags.insert(flags.end(), {"--identity", as_word(arguments.private_key)});
        return command_line(prompt, loss_action(lost, flags)) + "\n";
    };
    std::erase_if(plan.steps,
                  [](const auto& entry) { return entry.second.action == KeyAction::same; });
    std::size_t writes = 0;
    bool keeps_some = false;
    for (auto& [key, step] : plan.steps) {
        if (step.writes()) ++writes;
        if (step.action == KeyAction::keep_newer) step.action = KeyAction::keep;
        keeps_some |= step.action == KeyAction::keep;
    }
    std::string text = render_key_steps(plan);
    for (const std::string& key : keys.deleted)
        text += "keep       " + escaped_key(key) + "  (its deletion is lost; delete it yourself)\n";
    text += (arguments.restores ? "restored " : "can restore ") + render_keys(writes) + " that " +
            lost.name + " has from after revision " + std::to_string(keys.shared.value) + "\n";
    if (writes > 0 && !arguments.restores) {
        if (keys.may_share_more)
            text +=
                "etcd has compacted later revisions, so some of these keys may have been "
                "deleted on purpose.\n";
        text += "To take them back while the cluster runs: " + command({"--restore"});
    }
    if (keeps_some)
        text += "To also replace what clients have written since: " +
                command({"--restore", "--overwrite"});
    if (!lost.replica && !arguments.restores)
        text += "To go back to that history, and give up all writes made since: " +
                command_line(prompt, {.kind = ActionKind::plan_restore,
                                      .arguments = whole_restore_words(lost, arguments)}) +
                "\n";
    return text + "To accept the loss of all that is still missing: " +
           command_line(prompt, loss_action(lost, {"--accept"})) + "\n";
}

Result<Outcome> show_or_restore(const LossArguments& arguments, const LostWrites& lost,
                                Remote& target) {
    const Scratch scratch(scratch_path(workplace_of(target), "restore"));
    QUORATE_TRY(make_directory(scratch.path()));
    const std::filesystem::path left = scratch / "left.db";
    const std::filesystem::path today = scratch / "today.db";
    QUORATE_TRY(lost.replica ? fetch_folder(lost, target, left)
                             : fetch_history(lost, arguments.private_key, target, left));
    const auto member = QUORATE_TRY(from_cluster(target.member(MemberChoice::leader)));
    if (!std::holds_alternative<Bytes>(member.client->snapshot(today, current_data_deadline)))
        return failure_of(FailureCause::other,
                          "no snapshot of the current data of " + member.origin.member +
                              " could be saved; check that there is room, and try again",
                          scratch.path().parent_path());
    const auto keys = QUORATE_TRY(revisions::find_lost_keys(left, today));
    const KubeRoots roots = QUORATE_TRY(revisions::read_kube_roots(left));
    const auto is_lost = [&](std::string_view key) { return keys.written.contains(key); };
    const SavedKeys saved = QUORATE_TRY(revisions::read_saved_keys(left, is_lost, roots));
    const Revision now = QUORATE_TRY(revisions::read_content(today)).revision;
    const auto plan = QUORATE_TRY(
        from_cluster(plan_or_restore(arguments, *member.client, saved, keys.shared, now)));
    std::cout << render_loss(arguments, lost, keys, plan, target.prompt()) << std::flush;
    const auto writes = [](const auto& entry) { return entry.second.writes(); };
    if (plan.blocking_namespace.empty())
        return arguments.restores ? Outcome{std::ranges::any_of(plan.steps, writes)} : listing();
    return failure_of(FailureCause::refusal,
                      "namespace " + escaped_key(plan.blocking_namespace) +
                          " is terminating, and Kubernetes would delete its objects again; try "
                          "again when it is gone");
}

Result<Outcome> accept_lost_writes(const LossArguments& arguments, const LostWrites& lost,
                                   Remote& target) {
    if (lost.replica) {
        const std::string folder =
            QUORATE_TRY(target.ask(*lost.replica, questions::AcceptLoss{lost.place}));
        std::cout << "accepted the loss; its data is now in " << folder
                  << ", and is pruned like other data that was set aside" << std::endl;
    } else if (!QUORATE_TRY(
                   arguments.locator->run_at_store({"accept-loss", lost.place, lost.name}))) {
        QUORATE_TRY(accept_loss_of_snapshot(lost.place, lost.name));
    }
    // A person runs `status` next.
    const auto is_it = [&](const Finding& one) {
        return one.next_step.action == loss_action(lost);
    };
    Polling(target, acceptance_is_seen_within).until([&] {
        const auto status = target.status();
        return !status || std::ranges::none_of(status->problems, is_it);
    });
    return changed();
}

Result<Outcome> run_loss(const LossArguments& arguments) {
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::files));
    const LostWrites lost = QUORATE_TRY(find_loss(arguments, *target));
    return arguments.accepts ? accept_lost_writes(arguments, lost, *target)
                             : show_or_restore(arguments, lost, *target);
}

}  // namespace

Result<void> accept_loss_of_snapshot(const std::string& store, const std::string& snapshot) {
    const auto opened = QUORATE_TRY(as_input(store::open_store(store)));
    QUORATE_TRY(backup::accept_loss_in(*opened, snapshot));
    std::cout << "accepted the loss; " << snapshot
              << " stays in the store, and is pruned like other snapshots" << std::endl;
    return {};
}

void add_loss_verb(const Verb& set_aside, NewLocator new_locator) {
    auto arguments = std::make_shared<LossArguments>(new_locator);
    const Verb verb = set_aside.add_verb(
        "loss", "shows the keys that the cluster has lost, takes them back, or accepts the loss");
    verb.add_option("source", arguments->name, "folder or snapshot that status names").required();
    arguments->locator->add_options(verb);
    arguments->add_replica(verb, "the server, pod or replica number that has the folder");
    verb.add_option("--identity", arguments->private_key, identity_help);
    verb.add_flag("--restore", arguments->restores,
                  "write the missing keys into the running cluster");
    verb.add_flag("--overwrite", arguments->overwrite,
                  "also replace keys that clients have written since")
        .needs("--restore");
    verb.add_flag("--accept", arguments->accepts,
                  "go on without what is missing; deletes nothing, but the data may be pruned")
        .excludes({"--restore"});
    runs_change(verb, [arguments] { return run_loss(*arguments); });
}

}  // namespace quorate::cli

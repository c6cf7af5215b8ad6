#include "tools/quorate/restore/partial.hpp"

#include <algorithm>
#include <charconv>
#include <iostream>

#include "adapters/base/files.hpp"
#include "adapters/base/opened_files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/revisions/kube_object.hpp"
#include "adapters/revisions/kube_roots.hpp"
#include "adapters/revisions/partial_restore.hpp"
#include "tools/quorate/accept_loss.hpp"
#include "tools/quorate/print/key_text.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/restore/await_backup.hpp"
#include "tools/quorate/restore/preview.hpp"
#include "tools/quorate/restore/undo.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

// HASH-REVISION. It carries the revision of the plan because `kubectl quorate` keeps no plan.
std::string partial_token(const PartialRestoreArguments& arguments, const SavedKeys& saved,
                          const backup::Origin& cluster, Revision planned_at) {
    const std::string revision = std::to_string(planned_at.value);
    Sha256 hash;
    const auto add = [&](std::string_view part) {
        hash.add(std::to_string(part.size()) + ":");
        hash.add(part);
    };
    for (const std::string& part : {cluster.lineage.value, std::to_string(cluster.epoch.value),
                                    revision, partial_restore_options(arguments)})
        add(part);
    for (const auto& [key, content] : saved.selected) {
        add(key);
        add(content.value);
        add(std::to_string(content.lease));
    }
    return hex_of(hash.finish()).substr(0, 12) + "-" + revision;
}

// 0: it is not the token of a partial restore.
Revision revision_in_token(std::string_view token) {
    Revision revision;
    if (const std::size_t dash = token.find('-'); dash != std::string_view::npos)
        std::from_chars(token.data() + dash + 1, token.data() + token.size(), revision.value);
    return revision;
}

// False for a file, and for the store of another tool: they hold one state only.
bool has_history(const Source& source) {
    constexpr std::string_view scheme = "file://";
    std::error_code ignored;
    const fs::path path = source.place.substr(source.place.starts_with(scheme) ? scheme.size() : 0);
    if (fs::is_regular_file(path, ignored) || is_kept_open(path)) return false;
    const auto store = store::open_store(source.place);
    if (!store) return true;
    const auto listed = backup::list_snapshots(**store);
    return !listed || !listed->snapshots.empty();
}

Result<std::string> only_kube_root(const KubeRoots& roots) {
    constexpr std::size_t listed_max = 20;
    const auto& found = roots.found();
    if (found.size() <= 1) return found.empty() ? std::string(default_kube_root) : *found.begin();
    std::string list;
    std::size_t listed = 0;
    for (auto root = found.begin(); root != found.end() && listed < listed_max; ++root)
        list += (listed++ == 0 ? "" : ", ") + escaped_key(root->substr(0, 200));
    if (listed < found.size()) list += " and " + std::to_string(found.size() - listed) + " more";
    return bad_input(
        "the backup has several control planes: " + list + "; choose one with --kube-prefix",
        "--kube-namespace");
}

// The root of a namespace whose deletion is still to be found, by the newest state of the backup.
Result<std::string> newest_kube_root(const PartialRestoreArguments& arguments, const Source& source,
                                     const fs::path& folder) {
    if (arguments.kube_prefix) return kube_root_of_prefix(*arguments.kube_prefix);
    QUORATE_TRY(as_input(check_source(source, warn)));
    const Scratch newest(folder / "newest.db");
    // Its warnings are about a state that is not restored.
    if (const auto fetched = fetch_source(source, newest.path(), [](const std::string&) {});
        !fetched)
        return unusable(fetched.error());
    return only_kube_root(
        QUORATE_TRY(with_cause(FailureCause::snapshot, revisions::read_kube_roots(newest.path()))));
}

struct FetchedKeys {
    RestorePreview preview;
    SavedKeys saved;
    std::optional<RevisionUndo> undo;
};

// The state before the revision that is taken back. The plan's own command repeats that moment.
Result<backup::Moment> moment_before(Revision undone, const Source& source,
                                     const ServingMember& member) {
    const backup::Moment before{.revision = Revision{undone.value - 1}};
    if (source.moment != backup::Moment{} && source.moment != before)
        return bad_input(
            "chooses the moment itself; leave out --at, --revision and --before-delete", "--undo");
    if (!has_history(source))
        return bad_input("needs a continuous backup, and " + source.place +
                             " has single states; give --key or --prefix instead",
                         "--undo");
    const MemberStatus status = member.client->status(ask_deadline);
    if (status.answers && status.revision < undone)
        return bad_input(
            "is later than the cluster's newest revision, " + std::to_string(status.revision.value),
            "--undo " + std::to_string(undone.value));
    return before;
}

Result<FetchedKeys> fetch_keys(const PartialRestoreArguments& arguments, const Source& source,
                               const ServingMember& member, const fs::path& folder) {
    auto preview = QUORATE_TRY(preview_restore(source, nullptr, folder));
    std::optional<RevisionUndo> undo;
    if (arguments.undone)
        undo = QUORATE_TRY(read_undo(Revision{*arguments.undone}, source, member, folder));
    const fs::path db = folder / "snapshot.db";
    KubeRoots roots;
    if (arguments.kube_prefix)  // also one that lies within another, and would not be found
        roots.note(
            key_of_kube_namespace(kube_root_of_prefix(*arguments.kube_prefix), "kube-system"));
    else
        roots = preview.kube_roots;
    KeySelection selection = arguments.selection.value_or(KeySelection{});
    if (selection.kind == KeySelection::Kind::kube_namespace)
        selection.kube_root = QUORATE_TRY(only_kube_root(roots));
    const auto is_selected = [&](std::string_view key) {
        if (undo && !undo->replaced().contains(key)) return false;
        return !arguments.selection || selects(selection, key) ||
               arguments.further_keys.contains(key);
    };
    auto saved =
        QUORATE_TRY(as_input(revisions::read_saved_keys(db, is_selected, std::move(roots))));
    return FetchedKeys{std::move(preview), std::move(saved), std::move(undo)};
}

PartialRestoreOptions options_of(const PartialRestoreArguments& arguments,
                                 const FetchedKeys& fetched, Revision planned_at) {
    PartialRestoreOptions options{arguments.overwrite, planned_at,
                                  arguments.exact ? arguments.selection->name : ""};
    if (fetched.undo) options.undone = {Revision{*arguments.undone}, fetched.undo->still_deleted()};
    return options;
}

// An exact restore deletes what the saved state lacks, so a state that may be incomplete needs
// consent. It restores no users, and a lease that lasts keeps its time.
Result<void> check_consent_to_deletions(const PartialRestoreArguments& arguments,
                                        const FetchedKeys& fetched) {
    if (!arguments.exact) return {};
    std::vector<Loss> losses = fetched.preview.losses;
    std::erase_if(losses, [](const Loss& loss) {
        return loss.kind != LossKind::later_changes && loss.kind != LossKind::log;
    });
    const RestorePlan& plan = fetched.preview.plan;
    if (fetched.saved.selected.empty())
        losses.push_back(
            {LossKind::all_keys, "has no key for " + selection_text(arguments) +
                                     ", so --exact would delete all that are there now"});
    return check_consent(losses, plan.source.accepted_losses, plan.name);
}

std::vector<std::string> changed_kube_roots(const PartialRestorePlan& plan, KubeRoots roots) {
    for (const auto& entry : plan.steps)
        roots.note(entry.first);
    std::set<std::string_view> changed;
    for (const auto& [key, step] : plan.steps)
        if (step.writes() || step.erases()) changed.insert(roots.split(key).root);
    changed.erase("");
    return {changed.begin(), changed.end()};
}

std::vector<ReplacedValue> replaced_values(const PartialRestorePlan& plan, const SavedKeys& saved,
                                           const CurrentKeys& current) {
    std::vector<ReplacedValue> values;
    for (const auto& [key, step] : plan.steps)
        if (step.action == KeyAction::overwrite || step.action == KeyAction::keep) {
            const KeyContent& now = current.keys.at(key);
            values.push_back(
                {key, now.modified, now.value.size(), saved.selected.at(key).value.size()});
        }
    return values;
}

std::unexpected<Failure> fail_in_cluster(const Failure& failure, const std::string& next_step) {
    return from_cluster(Failure{failure.kind, text_of(failure) + "; " + next_step, ""});
}

std::unexpected<Failure> fail_while_terminating(const std::string& name) {
    return failure_of(
        FailureCause::refusal,
        "namespace " + escaped_key(name) +
            " is still terminating, and Kubernetes would delete its objects again; try "
            "again when it is gone (kubectl describe namespace shows what it waits for)");
}

}  // namespace

Result<PartialRestorePreview> preview_partial_restore(const PartialRestoreArguments& arguments,
                                                      Source source, const ServingMember& member,
                                                      const fs::path& folder) {
    const KeySelection selection = arguments.selection.value_or(KeySelection{});
    source.asker = backup_owner(member);
    source.workplace = folder;
    if (arguments.undone)
        source.moment = QUORATE_TRY(moment_before(Revision{*arguments.undone}, source, member));
    if (source.moment == backup::Moment{} && source.name.empty() && has_history(source)) {
        if (arguments.exact)
            return bad_input("needs a moment: add --at, --revision, --snapshot or --before-delete",
                             "--exact");
        if (!arguments.further_keys.empty())
            return bad_input(
                "several keys need a moment: add --at, --revision, --snapshot or --before-delete",
                "--key");
        backup::Moment deletion{.deleted_key = selection.name, .deleted_kind = selection.kind};
        if (selection.kind == KeySelection::Kind::kube_namespace)
            deletion.kube_root = QUORATE_TRY(newest_kube_root(arguments, source, folder));
        deletion.or_last_change = true;
        source.moment = deletion;
    }
    await_moment_in_backup(source, member);
    // An older state would also delete the keys that were made between it and that time.
    if (arguments.exact) QUORATE_TRY(await_time_in_backup(source, member));
    QUORATE_TRY(check_before_fetch(source));
    const auto fetched = QUORATE_TRY(fetch_keys(arguments, source, member, folder));
    const auto& [whole, saved, undo] = fetched;
    QUORATE_TRY(check_consent_to_deletions(arguments, fetched));
    if (saved.selected.empty() && undo)
        return bad_input(
            std::string("that revision has changed or deleted ") +
                (arguments.selection ? "none of these keys" : "no key") +
                ", and a restore does not delete keys; the command history lists the writes",
            selection_text(arguments));
    if (saved.selected.empty() && !arguments.exact)
        return bad_input(whole.plan.name + ": has no key for " + selection_text(arguments) +
                         "; check the name, or choose another moment");
    if (!arguments.further_keys.empty() && !undo) {
        auto named = arguments.further_keys;
        named.insert(selection.name);
        for (const std::string& key : named)
            if (!saved.selected.contains(key))
                return bad_input(whole.plan.name + ": has no key " + escaped_key(key) +
                                 "; check the name, or choose another moment");
    }
    // Consent covers the values that are read next, and no later write.
    const Revision planned_at = member.client->status(ask_deadline).revision;
    if (planned_at == Revision{})
        return failure_of(FailureCause::unreachable,
                          member.origin.member + " does not answer; try again");
    const PartialRestoreOptions options = options_of(arguments, fetched, planned_at);
    const auto current = revisions::read_current_keys(*member.client, saved, options.exact_prefix);
    if (!current) return fail_in_cluster(current.error(), "nothing was changed");
    PartialRestorePreview preview{arguments, whole.plan, whole.at, whole.other, {}, planned_at};
    preview.keys = plan_partial_restore(saved, *current, options);
    preview.kube_roots = changed_kube_roots(preview.keys, saved.roots);
    if (undo) preview.on_created_keys = undo->on_created_keys();
    preview.replaced = replaced_values(preview.keys, saved, *current);
    if (!preview.keys.blocking_namespace.empty())
        return fail_while_terminating(preview.keys.blocking_namespace);
    if (!preview.keys.transactions.empty())
        preview.plan.token = partial_token(arguments, saved, member.origin, planned_at);
    for (const auto& [key, content] : saved.selected)
        if (revisions::is_opaque_kube_value(content.value)) ++preview.opaque_values;
    return preview;
}

Result<PartialRestoreOutcome> apply_partial_restore(const PartialRestoreArguments& arguments,
                                                    const Source& source, const std::string& token,
                                                    const ServingMember& member,
                                                    const fs::path& folder) {
    const auto fetched = QUORATE_TRY(fetch_keys(arguments, source, member, folder));
    const Revision planned_at = revision_in_token(token);
    if (token != partial_token(arguments, fetched.saved, member.origin, planned_at))
        return failure_of(
            FailureCause::refusal,
            "the plan id does not match these options, the saved keys and the current "
            "cluster; plan the restore again");
    QUORATE_TRY(check_consent_to_deletions(arguments, fetched));
    const auto done = revisions::restore_keys(*member.client, fetched.saved,
                                              options_of(arguments, fetched, planned_at));
    if (!done)
        return fail_in_cluster(done.error(),
                               "some keys may have been changed; repeat this command to finish");
    if (!done->blocking_namespace.empty()) return fail_while_terminating(done->blocking_namespace);
    std::cout << render_restored_keys(*done, fetched.preview.plan.name);
    if (!arguments.exact && count_of(*done, KeyAction::overwrite) > 0)
        std::cout << "the overwritten values are those of revision " << planned_at.value << "\n";
    std::cout << std::flush;
    const auto writes = [](const auto& one) { return one.second.writes() || one.second.erases(); };
    return PartialRestoreOutcome{planned_at, count_of(*done, KeyAction::keep_newer),
                                 std::ranges::any_of(done->steps, writes)};
}

Result<void> check_is_complete(const PartialRestoreArguments& arguments,
                               const PartialRestoreOutcome& outcome) {
    if (outcome.kept_keys == 0) return {};
    return failure_of(
        FailureCause::refusal,
        "kept " + render_keys(outcome.kept_keys) +
            " that a client wrote after the plan was made; to replace what it wrote, " +
            (arguments.exact    ? "stop it and plan again"
             : arguments.undone ? "plan again with --key, --overwrite and --revision " +
                                      std::to_string(*arguments.undone - 1)
                                : "plan again with --overwrite"));
}

bool is_partial_restore(const RestorePlan& plan) {
    return revision_in_token(plan.token) != Revision{};
}

}  // namespace quorate::cli

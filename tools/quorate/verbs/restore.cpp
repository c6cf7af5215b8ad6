// quorate restore: a running cluster goes back to a snapshot, or gets some keys back from one.
// `plan` shows what that changes; `apply` needs the token of exactly that plan.
#include <unistd.h>

#include <cerrno>
#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/revisions/kube_object.hpp"
#include "tools/cli/duration.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/accept_loss.hpp"
#include "tools/quorate/history/value_text.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/migration/report.hpp"
#include "tools/quorate/print/key_text.hpp"
#include "tools/quorate/remote/last_words.hpp"
#include "tools/quorate/remote/local_backup.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/restore/apply.hpp"
#include "tools/quorate/restore/await_backup.hpp"
#include "tools/quorate/restore/restores.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

constexpr const char* source_help =
    "snapshot store or snapshot file; default: the cluster's remote backup, or else its local one";

constexpr const char* restored_already =
    "this plan was carried out already; to restore again, make a new plan";

struct RestoreArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    Source source;
    MomentArguments moment;
    PartialRestoreArguments partial;
    std::string token;
    Duration timeout = "15m";
};

// `apply` takes its files from the plan. They are named again only for root to open them.
Result<void> check_are_planned_files(const Source& given, const Source& planned) {
    for (const auto file : {&Source::place, &Source::private_key}) {
        const std::string& named = given.*file;
        if (!named.empty() && normal_path(named) != normal_path(planned.*file))
            return bad_input("is not the file of the plan; run quorate restore plan again", named);
        if (named.empty() && (planned.*file).starts_with('/') &&
            ::access((planned.*file).c_str(), R_OK) != 0 && errno == EACCES)
            return bad_input(
                "is closed to the owner of the cluster's directory; run the whole command that the "
                "plan has printed, with sudo",
                planned.*file);
    }
    return {};
}

// One run of `plan` or `apply`.
class RestoreCommand {
  public:
    using Action = Result<Outcome> (RestoreCommand::*)();

    static Result<Outcome> run(RestoreArguments arguments, Action action) {
        arguments.source.moment = QUORATE_TRY(moment_of(arguments.moment));
        QUORATE_TRY(as_input(check_partial_restore_options(arguments.partial)));
        std::optional<LastWords> words;
        if (action != &RestoreCommand::plan) words.emplace(not_requested_yet);
        const auto target = QUORATE_TRY(find_remote(arguments, Needs::files));
        const auto restores = QUORATE_TRY(as_input(target->restores("restore")));
        QUORATE_TRY(target->check_running());
        if (const auto status = target->status(); status && is_closed_by_migration(*status))
            return failure_of(
                FailureCause::refusal,
                "a migration has closed this cluster, and after a restore both would take "
                "writes; restore the new cluster, or first reopen this one: see " +
                    target->command("status"));
        if (action != &RestoreCommand::plan)
            if (const auto migration = target->unfinished_migration(); migration && migration->runs)
                return failure_of(
                    FailureCause::refusal,
                    "a migration into this cluster is running; see " + target->command("status"));
        RestoreCommand command(arguments, *target, *restores, arguments.timeout);
        return (command.*action)();
    }

    Result<Outcome> plan() {
        Source named = arguments_.source;
        if (named.place.empty()) named.place = QUORATE_TRY(store_for_plan());
        const auto source = QUORATE_TRY(from_cluster(restores_.reach(named)));
        const auto member = target_.member(MemberChoice::any);
        if (arguments_.partial.is_partial() && !member) return from_cluster(member.error());
        QUORATE_TRY(arguments_.partial.is_partial() ? plan_keys(source, *member)
                                                    : plan_whole(source, member));
        return listing();
    }

    Result<Outcome> apply_kept_plan() {
        if (was_carried_out(target_, arguments_.token)) return unchanged(restored_already);
        auto planned = QUORATE_TRY(restores_.kept_plan());
        RestorePlan& plan = planned.plan;
        if (plan.token != arguments_.token)
            return failure_of(
                FailureCause::refusal,
                "the plan id does not match the latest plan, and only that is kept; run "
                "quorate restore plan again");
        QUORATE_TRY(check_are_planned_files(arguments_.source, plan.source));
        if (planned.partial.is_partial()) return apply_keys(planned.partial, plan.source);
        if (QUORATE_TRY(watch_or_refuse(target_, plan.token, timeout_))) return changed();
        const auto record = QUORATE_TRY(from_cluster(restores_.record()));
        if (token_of(plan, record) != plan.token)
            return failure_of(
                FailureCause::refusal,
                "the cluster was restored or rebuilt after the plan was made; run quorate "
                "restore plan");
        const Consent& more = arguments_.source.accepted_losses;
        plan.source.accepted_losses.insert(plan.source.accepted_losses.end(), more.begin(),
                                           more.end());
        QUORATE_TRY(apply_restore(target_, restores_, plan, timeout_));
        return changed();
    }

    // Makes the plan again, and compares the tokens.
    Result<Outcome> apply_repeated_plan() {
        if (was_carried_out(target_, arguments_.token)) return unchanged(restored_already);
        if (!arguments_.partial.is_partial() &&
            QUORATE_TRY(watch_or_refuse(target_, arguments_.token, timeout_)))
            return changed();
        const auto source = QUORATE_TRY(from_cluster(restores_.reach(arguments_.source)));
        if (arguments_.partial.is_partial()) return apply_keys(arguments_.partial, source);
        auto preview = QUORATE_TRY(preview_whole(source, nullptr));
        RestorePlan& plan = preview.plan;
        // Only the token shows whether the plan had found a quorum.
        plan.without_quorum = token_of(plan, record_) != arguments_.token;
        bind_plan(plan, record_);
        if (plan.token != arguments_.token)
            return failure_of(
                FailureCause::refusal,
                "the plan id does not match this snapshot and the current cluster; run "
                "kubectl quorate restore plan");
        QUORATE_TRY(check_consent(preview.losses, plan.source.accepted_losses, plan.source.place));
        plan.source.place = *scratch_ / "snapshot.db";
        QUORATE_TRY(apply_restore(target_, restores_, plan, timeout_));
        return changed();
    }

  private:
    RestoreCommand(const RestoreArguments& arguments, Remote& target, const Restores& restores,
                   Span timeout)
        : arguments_(arguments), target_(target), restores_(restores), timeout_(timeout) {}

    Result<std::string> store_for_plan() {
        const Locator& locator = *arguments_.locator;
        if (!arguments_.partial.is_partial()) return default_store(locator);
        return store_for_keys(locator, target_, arguments_.source.private_key);
    }

    // Only where it is needed: a restore can be watched although the disk is full.
    Result<void> make_scratch() {
        scratch_.emplace(scratch_path(workplace_of(target_), "restore"));
        return make_directory(scratch_->path());
    }

    // Also reads the record. `member`: null if none serves.
    Result<RestorePreview> preview_whole(Source source, const ServingMember* member) {
        if (member != nullptr) {
            source.asker = backup_owner(*member);
            await_moment_in_backup(source, *member);
        }
        QUORATE_TRY(check_before_fetch(source));
        record_ = QUORATE_TRY(from_cluster(restores_.record()));
        QUORATE_TRY(make_scratch());
        return preview_restore(source, member, scratch_->path());
    }

    Result<void> plan_whole(const Source& source, const Result<ServingMember>& member) {
        auto preview = QUORATE_TRY(preview_whole(source, member ? &*member : nullptr));
        if (auto fits = restores_.check_size(*scratch_ / "snapshot.db"); !fits)
            return unusable(fits.error());
        preview.restarts_control_plane = restores_.restarts_control_plane();
        RestorePlan& plan = preview.plan;
        if (member)
            preview.takes = restores_.expected_time(preview);
        else if (has_quorum(target_) == false)
            plan.without_quorum = true;
        else  // the cluster may serve, so the plan alone would not explain the missing comparison
            warn(text_of(member.error()));
        if (!member) warn_if_no_agent_answers();
        const auto agreed =
            check_consent(preview.losses, plan.source.accepted_losses, plan.source.place);
        if (agreed) bind_plan(plan, record_);
        QUORATE_TRY(keep_and_print(preview));
        return agreed;
    }

    void warn_if_no_agent_answers() {
        const auto status = target_.status();
        const auto answers = [](const MemberReport& one) { return one.agent.has_value(); };
        if (status && std::ranges::none_of(status->members, answers))
            warn("no agent answers, so this plan cannot be applied yet; first see " +
                 target_.command("status"));
    }

    Result<void> plan_keys(const Source& source, const ServingMember& member) {
        QUORATE_TRY(make_scratch());
        auto preview = QUORATE_TRY(
            preview_partial_restore(arguments_.partial, source, member, scratch_->path()));
        preview.compare = command_to_compare(preview);
        return keep_and_print(preview);
    }

    // Empty: the saved state is no revision of this cluster.
    std::string command_to_compare(const PartialRestorePreview& preview) const {
        const Revision saved = preview.plan.source.moment.revision;
        if (preview.replaced.empty() || saved == Revision{} || !preview.other.value.empty())
            return "";
        const ReplacedValue& first = preview.replaced.front();
        if (first.key.starts_with('-')) return "";  // it would be taken for an option
        const std::string& named = arguments_.source.place;
        std::string options =
            " " + key_as_word(first.key) + " --diff " + std::to_string(first.written.value) + ".." +
            std::to_string(saved.value) + (named.empty() ? "" : " --from " + as_word(named));
        for (const std::string& word : choice_words(arguments_.source))
            options += " " + as_word(word);
        if (revisions::is_kube_secret(first.key, "")) options += " --show-secrets";
        return target_.command("history", options);
    }

    // A plan without a token cannot be applied.
    template <class Preview>
    Result<void> keep_and_print(const Preview& preview) const {
        Result<std::string> apply;
        if (!preview.plan.token.empty())
            apply = restores_.keep_plan({preview.plan, arguments_.partial});
        if (!apply) return std::unexpected(apply.error());
        if (!printed(arguments_.format, json_of(preview)))
            std::cout << render(preview, *apply) << std::flush;
        return {};
    }

    Result<Outcome> apply_keys(const PartialRestoreArguments& partial, const Source& source) {
        const LastWords words("interrupted; some keys may be restored, so run the command again");
        const auto member = QUORATE_TRY(from_cluster(target_.member(MemberChoice::leader)));
        QUORATE_TRY(make_scratch());
        const auto outcome = QUORATE_TRY(
            apply_partial_restore(partial, source, arguments_.token, member, scratch_->path()));
        if (partial.exact) print_undo(partial, source, member, outcome.planned_at);
        QUORATE_TRY(check_is_complete(partial, outcome));
        return Outcome{outcome.has_written};
    }

    // Names a store only after it has seen the revision there.
    void print_undo(const PartialRestoreArguments& partial, const Source& source,
                    const ServingMember& member, Revision before) const {
        const std::string revision = std::to_string(before.value);
        const auto print_for = [&](const std::string& place) {
            if (!await_revision_in_backup(place, member, before)) return false;
            const std::string& key = source.private_key;
            std::cout << "To undo it: "
                      << target_.command("restore plan " + as_word(place),
                                         partial_restore_options(partial) + " --revision " +
                                             revision +
                                             (key.empty() || place != source.place
                                                  ? ""
                                                  : " --identity " + as_word(key)))
                      << std::endl;
            return true;
        };
        if (print_for(source.place)) return;
        const auto own = default_store(*arguments_.locator);
        const auto reached = own ? restores_.reach({*own, {}}) : std::unexpected(own.error());
        if (reached && reached->place != source.place && print_for(reached->place)) return;
        warn("the state before this restore is that of revision " + revision +
             ", which was not found in a backup; to undo it, use --exact with a snapshot from "
             "before");
    }

    const RestoreArguments& arguments_;
    Remote& target_;
    const Restores& restores_;
    const Span timeout_;
    std::optional<Scratch> scratch_;
    std::optional<ClusterRecord> record_;  // as preview_whole() has read it
};

void add_source_content(const Verb& verb, RestoreArguments& arguments) {
    verb.add_option("--snapshot", arguments.source.name,
                    "snapshot in the store; default: the newest");
    add_accept_loss(verb, arguments.source.accepted_losses);
    add_source_options(verb, arguments.source, arguments.moment);
    add_partial_restore_options(verb, arguments.partial);
}

void add_watch_time(const Verb& verb, RestoreArguments& arguments) {
    verb.add_option("--timeout", arguments.timeout,
                    "how long to watch; the agents go on after that")
        .show_default();
}

struct RestoreVerbs {
    Verb plan, apply;
};

RestoreVerbs add_plan_and_apply(const Verb& restore,
                                const std::shared_ptr<RestoreArguments>& arguments,
                                RestoreCommand::Action apply) {
    const RestoreVerbs verbs{restore.add_verb("plan", "shows what a restore would change"),
                             restore.add_verb("apply", "carries out the plan")};
    verbs.plan.runs([arguments]() -> Result<void> {
        QUORATE_TRY(RestoreCommand::run(*arguments, &RestoreCommand::plan));
        return {};
    });
    runs_change(verbs.apply, [arguments, apply] { return RestoreCommand::run(*arguments, apply); });
    return verbs;
}

}  // namespace

void add_restore(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<RestoreArguments>(new_locator);
    const Verb verb =
        program.add_verb("restore", "restores a cluster, or some of its keys, from a backup");
    const auto [plan, apply] =
        add_plan_and_apply(verb, arguments, &RestoreCommand::apply_repeated_plan);
    plan.add_option("source", arguments->source.place, source_help);
    apply.add_option("source", arguments->source.place, "as printed by plan").required();
    for (const Verb& one : {plan, apply}) {
        arguments->locator->add_options(one);
        add_source_content(one, *arguments);
    }
    arguments->add_format(plan);
    apply.add_option("--approve", arguments->token, "id of the plan to carry out").required();
    add_watch_time(apply, *arguments);
}

Verb add_restore_with_kept_plan(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<RestoreArguments>(new_locator);
    arguments->timeout = "10m";
    const Verb verb = program.add_verb(
        "restore", "restores a running cluster, or some of its keys, from a backup");
    const auto [plan, apply] =
        add_plan_and_apply(verb, arguments, &RestoreCommand::apply_kept_plan);
    plan.add_option("source", arguments->source.place, source_help);
    add_source_content(plan, *arguments);
    arguments->locator->add_options(plan);
    arguments->add_format(plan);
    apply.add_option("--approve", arguments->token, "id of the plan to carry out").required();
    apply.add_option("source", arguments->source.place, "snapshot file, if plan prints it");
    apply.add_option("--identity", arguments->source.private_key,
                     "private key file, if plan prints it");
    add_accept_loss(apply, arguments->source.accepted_losses);
    add_watch_time(apply, *arguments);
    arguments->locator->add_options(apply);
    return verb;
}

}  // namespace quorate::cli

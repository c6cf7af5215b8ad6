#include "adapters/migration/run.hpp"

#include <utility>

#include "adapters/base/warn.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/migration/open_source.hpp"
#include "core/explain.hpp"

namespace quorate::migration {
namespace {

class RealMigration final : public MigrationPorts {
  public:
    RealMigration(const MigrationFiles& files, MigrationState& state, const OpenSource& source,
                  MigrationTarget& target)
        : files_(files), state_(state), source_(source), target_(target) {}

    Result<void> run_to_its_end(const MigrationRun& own) {
        const MigrationPhase goal = own.aborts ? MigrationPhase::aborted : MigrationPhase::done;
        if (state_.runs.size() >= runs_kept) state_.runs.erase(state_.runs.begin());
        state_.runs.push_back(own);
        const MigrationPhase reached =
            run_migration(state_.phase, own.aborts, *this, with_circumstances({}));
        // Only the journal is new in it, which no later run depends on.
        static_cast<void>(files_.write_state(state_));
        if (reached == goal) return {};
        if (failure_) return std::unexpected(*failure_);
        return was_stopped_ ? unavailable("the migration was interrupted", "") : Result<void>();
    }

  private:
    using Ended = MigrationTarget::Ended;
    static constexpr std::size_t runs_kept = 12;
    static constexpr std::size_t entries_kept = 1000;  // of each run

    // These rules end a run although no task has failed.
    static bool gives_up(RuleId rule) {
        return rule == RuleId::G08 || rule == RuleId::G10 || rule == RuleId::G16 ||
               rule == RuleId::G25;
    }

    void note(const Failure& failure) {
        if (!failure_)
            failure_ = failure;
        else if (!text_of(*failure_).ends_with(text_of(failure)))
            failure_->what += "; and " + text_of(failure);
    }

    Saved save(MigrationPhase phase) override {
        if (const auto shared = target_.share(phase); !shared) {
            note(shared.error());
            return Saved::no;
        }
        const MigrationPhase before = std::exchange(state_.phase, phase);
        const auto written = files_.write_state(state_);
        if (written) return Saved::yes;
        state_.phase = before;
        note(written.error());
        return written.error().kind == FailureKind::unknown ? Saved::unknown : Saved::no;
    }

    void journal(const MigrationRecord& record) override {
        for (const RuleId rule : record.rules)
            if (gives_up(rule)) note({FailureKind::unavailable, std::string(because_of(rule)), ""});
        auto& entries = state_.runs.back().entries;
        if (entries.size() >= entries_kept) return;
        const bool is_new = entries.empty() || entries.back().record.rules != record.rules;
        entries.push_back({record, clock::wall(), std::exchange(detail_, {})});
        // For the commands that watch; but no client should wait for it.
        if (is_new && !may_be_closed(state_)) static_cast<void>(files_.write_state(state_));
    }

    TaskEnded run(MigrationTask task) override {
        const auto ended = carry_out(task);
        detail_ = ended ? ended->warning : text_of(ended.error());
        if (!ended) note(ended.error());
        return with_circumstances(ended ? ended->task : TaskEnded{TaskOutcome::failed});
    }

    TaskEnded with_circumstances(TaskEnded ended) {
        was_stopped_ |= ended.stop_requested = target_.stop_requested();
        ended.is_unattended = target_.is_unattended();
        ended.target_runs = target_.runs();
        return ended;
    }

    Result<Ended> carry_out(MigrationTask task) {
        switch (task) {
            case MigrationTask::check_target:
                return target_.check_empty();
            case MigrationTask::copy:
                return target_.copy(*QUORATE_TRY(source_()));
            case MigrationTask::follow:
                return target_.follow(*QUORATE_TRY(source_()));
            case MigrationTask::compare:
                return target_.compare(*QUORATE_TRY(source_()));
            case MigrationTask::close:
                return revision_by([](Source& source) { return source.close(); });
            case MigrationTask::check_fence:
                return revision_by([&](Source& source) -> Result<Revision> {
                    QUORATE_TRY(agreed_losses(source, state_.source.accepted_losses));
                    return source.closed_at();
                });
            case MigrationTask::reopen:
                QUORATE_TRY(reopen());
                return Ended{};
            case MigrationTask::empty_target:
                return target_.make_empty();
            case MigrationTask::hand_over:
                return target_.hand_over();
            case MigrationTask::close_target:
                return target_.close();
            case MigrationTask::open_target:
                return target_.open(source_);
        }
        return refused("is not a task", "migration");
    }

    Result<Ended> revision_by(const std::function<Result<Revision>(Source&)>& call) {
        Source& source = *QUORATE_TRY(source_());
        Result<Revision> revision;
        target_.during([&] { revision = call(source); });
        return Ended{{TaskOutcome::done, QUORATE_TRY(revision)}};
    }

    Result<void> reopen() {
        const auto source = source_();
        auto reopened = source ? (*source)->reopen() : std::unexpected(source.error());
        if (!reopened) reopened.error().what += "; it may still refuse writes";
        return reopened;
    }

    const MigrationFiles& files_;
    MigrationState& state_;
    const OpenSource& source_;
    MigrationTarget& target_;
    std::string detail_;  // of the last task
    std::optional<Failure> failure_;
    bool was_stopped_ = false;
};

}  // namespace

Result<void> run_migration_tasks(const MigrationFiles& files, MigrationState& state,
                                 const MigrationRun& run, const OpenSource& source,
                                 MigrationTarget& target) {
    return RealMigration(files, state, source, target).run_to_its_end(run);
}

}  // namespace quorate::migration

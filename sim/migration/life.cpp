#include "sim/migration/life.hpp"

#include <array>
#include <string_view>

#include "core/base/names.hpp"
#include "core/engine/migration.hpp"
#include "core/explain.hpp"
#include "sim/kernel/streams.hpp"
#include "sim/migration/kine_table.hpp"

namespace quorate::sim {
namespace {

enum class Mishap : std::uint8_t {
    kill,
    signal,
    full_disk,
    lost_connection,
    compaction,
    slow_target,
    unfenced_writer,
    client_of_target,
    lost_command,   // the one that is to run --then
    slow_agents,    // of a pod, whose restore is the switch
    failed_switch,  // --then fails, and may have sent clients to the target
    late_client,    // one of those writes to the target, at any later moment
};

class MigrationWorld final : MigrationPorts {
  public:
    MigrationWorld(std::uint64_t seed, TaskFlaw flaw) : random_(seed), flaw_(flaw) {
        // Each life has some kinds of faults only, so that one kind can happen many times in a row.
        for (std::uint64_t& percent : odds_)
            percent = below(3) != 0 ? 0 : below(4) != 0 ? 8 : 70;
        has_one_writer_ = below(3) == 0;
        target_runs_ = below(4) != 0;
    }

    MigrationLife live() {
        pass(seconds(5));
        for (std::uint64_t left = below(5); left > 0; --left)
            command(below(3) == 0);
        odds_ = {};
        const bool aborts = target_is_used_ || below(3) == 0;
        if (aborts && phase_ == switching) command(aborts);  // may find that clients have switched
        command(aborts);
        expect(phase_ == (aborts ? aborted : done), "a command failed without a fault");
        return life_;
    }

  private:
    using enum MigrationPhase;
    static constexpr std::uint64_t keys = 40;
    static constexpr std::size_t tasks_max = 2000;  // of one command
    static constexpr Span between_writes = milliseconds(50);

    std::uint64_t below(std::uint64_t bound) {
        return random_.below(Streams::world, Purpose::fault, bound);
    }
    void print(std::string_view kind, std::string_view what) {
        life_.story.append(kind).append(": ").append(what).append("\n");
    }
    bool happens(Mishap mishap) {
        if (below(100) >= odds_[static_cast<std::size_t>(mishap)]) return false;
        print("fault", name_of_enumerator(mishap));
        return true;
    }
    void expect(bool holds, const char* otherwise) {
        if (holds || !life_.broken.empty()) return;
        life_.broken = otherwise;
        print("broken", otherwise);
    }

    // Clients write to the source for this long.
    void pass(Span time) {
        for (std::int64_t left = time.us / between_writes.us; left > 0 && !is_closed_; --left) {
            const bool deletes = below(3) == 0;
            source_.begin(below(keys), deletes);
            while (source_.has_writers() && (has_one_writer_ || below(3) != 0)) {
                const bool commits = below(20) != 0;
                source_.end(below(keys), commits);
            }
        }
    }

    void command(bool aborts) {
        print("command", aborts ? "abort" : "apply");
        const MigrationPhase before = phase_;
        is_killed_ = reopening_failed_ = is_unattended_ = has_copied_ = closing_failed_ = false;
        journal_.clear();
        time_of_write_ = milliseconds(happens(Mishap::slow_target) ? 120 : 10);
        if (phase_ == planned && happens(Mishap::client_of_target)) use_target();
        run_migration(phase_, aborts, *this, {.target_runs = may_hold_copy()});

        expect(migration_replays(before, aborts, journal_), "the journal does not replay");
        if (phase_ != closing && phase_ != switching && phase_ != reverting)
            expect(is_closed_ == (phase_ == done),
                   "the phase does not match whether the source accepts writes");
        else if (!is_killed_ && !reopening_failed_ && !(closing_failed_ && phase_ != closing) &&
                 !(phase_ == switching && is_handed_over_))
            expect(!is_closed_, "the command left the source closed to writes");
        if (!is_killed_ && !closing_failed_ && (phase_ == copying || phase_ == following))
            expect(!may_hold_copy() || target_is_closed_,
                   "the command left its copy open to writes");
        if (phase_ == done) expect(!target_is_closed_, "clients were switched to a closed target");
        if (phase_ == aborted && !target_is_used_)
            expect(target_.empty(), "abort left a copy in the target");
        pass(seconds(1));
    }

    void use_target() {
        target_[keys] = 1;
        target_is_used_ = true;
    }

    bool may_hold_copy() const { return target_runs_ && has_held_copy_; }

    // At every moment: clients that were sent to the target never find both stores open.
    void check_one_store_takes_writes() {
        if (!clients_know_target_ || !target_runs_ || target_is_closed_) return;
        expect(is_closed_, "both stores take writes");
        if (!is_handed_over_ && happens(Mishap::late_client)) {
            use_target();
            is_handed_over_ = true;
        }
    }

    // A killed command changes nothing more: its tasks fail, and it cannot save a phase.
    bool dies() { return is_killed_ = is_killed_ || happens(Mishap::kill); }

    Saved save(MigrationPhase phase) override {
        if (dies()) return Saved::unknown;
        if (happens(Mishap::full_disk)) return Saved::no;
        phase_ = phase;
        expect(phase != done || is_handed_over_, "the migration is done, and no client switched");
        return dies() ? Saved::unknown : Saved::yes;
    }

    void journal(const MigrationRecord& record) override {
        journal_.push_back(record);
        if (is_killed_) return;
        for (const RuleId rule : record.rules) {
            life_.rules.insert(rule);
            print(rule_name(rule), because_of(rule));
        }
        is_killed_ = journal_.size() > tasks_max || record.ended.took > hours(1);
        expect(!is_killed_, "the command does not end");
    }

    TaskEnded run(MigrationTask task) override {
        check_one_store_takes_writes();
        TaskEnded ended = run_with_faults(task);
        check_one_store_takes_writes();
        ended.target_runs = may_hold_copy();
        return ended;
    }

    TaskEnded run_with_faults(MigrationTask task) {
        TaskEnded ended{TaskOutcome::failed};
        if (dies()) return ended;
        // It uses only files of its own, and finds out what has happened.
        if (task == MigrationTask::hand_over) return carry_out(task);
        disturb(task);
        // A call may fail before or after it has taken effect.
        if (!happens(Mishap::lost_connection)) ended = carry_out(task);
        if (happens(Mishap::lost_connection)) ended.outcome = TaskOutcome::failed;
        if (task == MigrationTask::reopen) reopening_failed_ = ended.outcome != TaskOutcome::done;
        if (task == MigrationTask::close_target) {
            closing_failed_ = ended.outcome != TaskOutcome::done;
            has_copied_ = false;
        }
        ended.stop_requested = happens(Mishap::signal);
        ended.is_unattended = is_unattended_ = is_unattended_ || happens(Mishap::lost_command);
        return ended;
    }

    TaskOutcome hand_over() {
        if (is_handed_over_) return TaskOutcome::done;
        if (!has_copied_) return TaskOutcome::needs_copy;
        if (is_unattended_ || happens(Mishap::lost_command)) return TaskOutcome::failed;
        source_.await_writers();
        expect(target_ == source_.acknowledged(), "a key was lost, or a deleted key came back");
        expect(reached_ == source_.newest(), "the revisions of source and target differ");
        clients_know_target_ = true;
        if (target_runs_ && happens(Mishap::failed_switch)) return TaskOutcome::failed;
        is_handed_over_ = true;
        use_target();
        return happens(Mishap::slow_agents) ? TaskOutcome::pending : TaskOutcome::done;
    }

    void disturb(MigrationTask task) {
        pass(between_writes * static_cast<std::int64_t>(below(4)));
        if (!is_closed_ && happens(Mishap::compaction)) source_.compact();
        if (is_closed_ && happens(Mishap::unfenced_writer)) {
            source_.begin(below(keys), false);
            source_.await_writers();
        }
        const bool follows = task == MigrationTask::follow || task == MigrationTask::compare;
        if (follows && !target_is_closed_ && happens(Mishap::client_of_target)) target_[keys] = 1;
    }

    static TaskEnded done_if(bool holds) {
        return {holds ? TaskOutcome::done : TaskOutcome::failed};
    }

    TaskEnded carry_out(MigrationTask task) {
        switch (task) {
            case MigrationTask::check_target:
                is_handed_over_ = false;
                return done_if(target_.empty() || flaw_ == TaskFlaw::takes_any_target);
            case MigrationTask::copy:
                empty_target();
                read_source();
                has_copied_ = has_held_copy_ = true;
                pass(seconds(3));
                return {TaskOutcome::done, Revision{reached_}};
            case MigrationTask::follow: {
                if (source_.compacted() > reached_ && flaw_ != TaskFlaw::ignores_compaction)
                    return {TaskOutcome::needs_copy};
                const Span took = time_of_write_ * read_source();
                pass(took);
                return {TaskOutcome::done, Revision{reached_}, took};
            }
            case MigrationTask::compare:
                return done_if(target_ == read_ || flaw_ == TaskFlaw::skips_comparison);
            case MigrationTask::close:
                expect(!is_unattended_, "the source was closed, and no command waits to switch");
                source_.await_writers();
                is_closed_ = true;
                return {TaskOutcome::done, Revision{source_.newest()}};
            case MigrationTask::check_fence:
                return {
                    TaskOutcome::done,
                    Revision{flaw_ == TaskFlaw::trusts_the_fence ? reached_ : source_.newest()}};
            case MigrationTask::reopen:
                expect(!is_handed_over_ || phase_ == reverting,
                       "the source was reopened unasked after clients had switched");
                is_closed_ = false;
                return {};
            case MigrationTask::hand_over:
                return {hand_over()};
            case MigrationTask::empty_target:
                empty_target();
                has_held_copy_ = false;
                return {};
            case MigrationTask::close_target:
                target_is_closed_ = flaw_ != TaskFlaw::leaves_the_copy_open;
                return {};
            case MigrationTask::open_target:
                target_is_closed_ = target_is_closed_ && !is_closed_;
                return {};
        }
        return {};
    }

    void empty_target() {
        expect(!target_is_used_, "data that clients wrote to the target was replaced");
        // The replay needs an open target. By now a person has undone the switch that failed.
        target_is_closed_ = clients_know_target_ = false;
        target_ = read_ = {};
        reached_ = 0;
    }

    std::int64_t read_source() {
        if (flaw_ != TaskFlaw::ignores_open_transactions) source_.await_writers();
        source_.read(reached_, read_);
        return source_.read(std::exchange(reached_, source_.newest()), target_);
    }

    Streams random_;
    const TaskFlaw flaw_;
    std::array<std::uint64_t, enumerators_of<Mishap>()> odds_{};  // in percent
    MigrationLife life_;

    KineTable source_;
    bool has_one_writer_ = false;  // as SQLite: rows appear in the order of their ids
    bool is_closed_ = false;
    LiveKeys target_;
    bool target_is_used_ = false;
    bool is_handed_over_ = false;
    bool target_runs_ = false;  // false: it is a staged snapshot until the switch, as in a pod
    bool has_held_copy_ = false;
    bool target_is_closed_ = false;
    bool clients_know_target_ = false;
    Span time_of_write_;              // in the target
    MigrationPhase phase_ = planned;  // as saved

    // Of the command that runs.
    LiveKeys read_;  // from the source; the real command keeps a hash of it
    std::int64_t reached_ = 0;
    std::vector<MigrationRecord> journal_;
    bool has_copied_ = false;
    bool is_unattended_ = false;
    bool is_killed_ = false;
    bool reopening_failed_ = false;
    bool closing_failed_ = false;  // of the target
};

}  // namespace

MigrationLife live_migration(std::uint64_t seed, TaskFlaw flaw) {
    return MigrationWorld(seed, flaw).live();
}

}  // namespace quorate::sim

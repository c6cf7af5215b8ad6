#include "sim/backup/life.hpp"

#include <array>
#include <string_view>
#include <utility>

#include "core/base/names.hpp"
#include "core/engine/backup_run.hpp"
#include "core/explain.hpp"
#include "core/lifecycles/backup_run.hpp"
#include "core/rules/backup/reading.hpp"
#include "sim/backup/stores.hpp"
#include "sim/kernel/streams.hpp"

namespace quorate::sim {
namespace {

// Those up to `no_quorum` last for a while; the others happen in an instant.
enum class BackupFault : std::uint8_t {
    store_slow,
    store_hangs,
    store_full,  // it can be read and pruned
    store_away,
    store_refuses,  // every write and deletion
    spool_full,
    member_away,
    member_lags,
    watch_is_late,  // as after a large revision: a read brings one revision, after a long time
    no_quorum,
    snapshot_deleted,
    piece_lost,
    bytes_changed,
    users_change,
    compaction,
    restore,
    restore_in_place,  // by hand: the cluster keeps its id
    stop,
    kill,
    spool_lost,  // the next run is on another machine
};

class BackupWorld final : BackupPorts {
  public:
    BackupWorld(std::uint64_t seed, BackupFlaw flaw) : random_(seed), flaw_(flaw) {
        // Each life has some kinds of faults only, so that one kind can happen many times in a row.
        for (std::uint64_t& odds : odds_)
            odds = below(4) != 0 ? 0 : below(4) != 0 ? 2 : 25;
        calm_at_ = now_ + minutes(5 + static_cast<std::int64_t>(below(55)));
        schedule_ = below(2) == 0 ? minutes(10) : hours(24);
        writes_percent_ = std::array<std::uint64_t, 3>{2, 30, 100}[below(3)];
        settings_.snapshots_only = below(12) == 0;
        settings_.can_continue = settings_.snapshots_only || below(4) != 0;
        settings_.drills = settings_.can_continue && below(3) == 0;
        if (settings_.snapshots_only) schedule_ = minutes(10);
    }

    BackupLife live() {
        while (life_.broken.empty() && !is_judged_) {
            print("start", "");
            program_ = {};
            program_.read_at = program_.stored_at = now_;
            BackupRunSettings settings = settings_;
            if (position_ && !settings.snapshots_only) settings.spool_stored_until = Instant{};
            run_backup(settings, *this);
            if (!is_judged_) pass(seconds(1 + static_cast<std::int64_t>(below(20))));
            if (happens(BackupFault::spool_lost)) {
                spool_.clear();
                position_.reset();
            }
        }
        if (!settings_.snapshots_only)
            expect(store_.holds(content_at(program_.stop_at), false),
                   "a stop left changes out of the store");
        return life_;
    }

  private:
    using enum BackupOutcome;
    static constexpr Span recovery = minutes(25);    // the longest pauses, and a schedule
    static constexpr std::int64_t memory_max = 100;  // changes

    struct Chain {
        std::size_t id = 0;
        std::int64_t began = 0, written = 0, reached = 0;
        Instant read_until{}, written_until{};
        bool must_note_users = false, has_noted_users = false, has_stale_users = false;
    };
    struct Running {
        BackupTask task = BackupTask::pause;
        Instant ends_at{};
        std::optional<std::size_t> chain{};
        std::size_t pieces = 0;    // of the spool, when it began
        ClusterContent content{};  // of the cluster, when it began
        Instant began_at{};
    };
    // What a kill ends.
    struct Program {
        std::optional<Chain> chain{}, next_chain{};
        std::optional<Running> store_task{}, drill{};
        std::uint32_t timeline = 0;  // of the member, when it was found
        Instant stop_at{}, drilled_at{};
        bool is_killed = false;
        std::vector<Instant> failed_snapshots{}, snapshots{};
        Instant read_at{}, stored_at{}, reported_until{};
        bool owes_prune = false;
        std::size_t events_at_once = 0;
    };

    std::uint64_t below(std::uint64_t bound) {
        return random_.below(Streams::world, Purpose::fault, bound);
    }
    void print(std::string_view kind, std::string_view what) {
        life_.story.append(std::to_string(now_.us / 1'000'000)).append(" s ");
        life_.story.append(kind).append(": ").append(what).append("\n");
    }
    void expect(bool holds, const char* otherwise) {
        if (holds || !life_.broken.empty()) return;
        life_.broken = otherwise;
        print("broken", otherwise);
    }

    // --- faults and time -------------------------------------------------------------------------

    bool happens(BackupFault fault) {
        const std::uint64_t odds = odds_[static_cast<std::size_t>(fault)];  // in a thousand
        if (odds == 0 || now_ >= calm_at_ || below(1000) >= odds) return false;
        print("fault", name_of_enumerator(fault));
        printed_.clear();
        return true;
    }
    bool lasts(BackupFault fault) const { return now_ < ends_[static_cast<std::size_t>(fault)]; }

    void pass(Span time) {
        for (now_ = now_ + time; tick_at_ <= now_; tick_at_ = tick_at_ + seconds(1)) {
            if (below(100) < writes_percent_) ++cluster_.keys;
            if (tick_at_ < calm_at_ && tick_at_.us % seconds(3).us == 0) disturb();
            history_.push_back(cluster_);
        }
    }

    void disturb() {
        using enum BackupFault;
        for (std::size_t i = 0; i < ends_.size(); ++i)
            if (now_ >= ends_[i] && happens(static_cast<BackupFault>(i))) {
                const auto length = static_cast<std::int64_t>(below(below(2) == 0 ? 20 : 900));
                ends_[i] = std::min(now_ + seconds(2 + length), calm_at_);
            }
        if (!store_.chains.empty()) {
            StoredChain& chain = store_.chains.back();
            chain.is_deleted |= happens(snapshot_deleted);
            if (chain.reached > chain.snapshot.keys) chain.lacks_piece |= happens(piece_lost);
            if (!settings_.snapshots_only) chain.has_wrong_bytes |= happens(bytes_changed);
        }
        if (happens(users_change)) ++cluster_.users;
        if (happens(compaction)) compacted_ = std::max(compacted_, cluster_.keys - 5);
        const bool keeps_id = happens(restore_in_place);
        if (keeps_id || happens(restore)) {
            ++cluster_.timeline;
            restore_keeps_id_ = keeps_id;
            cluster_.keys = 1 + cluster_.keys / 2;
            compacted_ = 0;
        }
        if (program_.stop_at == Instant{} && happens(stop)) program_.stop_at = now_;
        program_.is_killed |= happens(kill);
    }

    const ClusterContent& content_at(Instant time) const {
        return history_[static_cast<std::size_t>(time.us / 1'000'000)];
    }
    bool store_answers() const { return !lasts(BackupFault::store_away); }
    bool store_deletes() const { return store_answers() && !lasts(BackupFault::store_refuses); }
    bool store_takes() const { return store_deletes() && !lasts(BackupFault::store_full); }

    // --- the checks ------------------------------------------------------------------------------

    void decided(const BackupRun& run, std::span<const RuleId> rules) override {
        if (program_.is_killed) return;
        for (const RuleId rule : rules) {
            life_.rules.insert(rule);
            if (printed_.insert(rule).second) print(rule_name(rule), because_of(rule));
        }
        check_report(run);
        // Without a spool or a member the store's faults do stop the reading.
        if (!program_.chain || run.phase != BackupRunPhase::following || settings_.snapshots_only ||
            run.retry.spool.failures > 0 || run.retry.member.failures > 0)
            program_.read_at = now_;
        expect(now_ < program_.read_at + seconds(10), "the backup did not read for ten seconds");
        expect(++program_.events_at_once < 100, "the rules go round without any time passing");
        if (!is_judged_ && now_ >= calm_at_ + recovery && is_at_rest(run)) {
            is_judged_ = true;
            program_.stop_at = now_;
        }
        expect(now_ < calm_at_ + recovery + minutes(is_judged_ ? 200 : 180),
               "the backup did not recover after the faults");
    }

    void check_report(const BackupRun& run) {
        const bool is_new =
            std::exchange(program_.reported_until, run.stored_until) != run.stored_until;
        if (is_new && run.stored_until != Instant{})
            expect(store_.holds(content_at(run.stored_until), true),
                   "the store lacks a change that the backup reports as stored");
        const bool is_silent = backup_delay(run).trouble == BackupTrouble::none;
        const bool fails_at_once =
            lasts(BackupFault::store_away) && !lasts(BackupFault::store_hangs);
        const bool is_long_task = program_.store_task && !fails_at_once &&
                                  (program_.store_task->task == BackupTask::take_snapshot ||
                                   program_.store_task->task == BackupTask::read_back);
        if (is_new || !is_silent || is_long_task || settings_.snapshots_only)
            program_.stored_at = now_;
        expect(now_ < program_.stored_at + minutes(2),
               "the backup is behind and reports no trouble");
    }

    bool is_at_rest(const BackupRun& run) const {
        const Span lag_max = settings_.snapshots_only ? schedule_ + minutes(1) : seconds(5);
        const bool is_verified =
            settings_.snapshots_only ||
            (proven_at_ > calm_at_ && store_.holds(content_at(run.stored_until), false));
        return backup_delay(run).trouble == BackupTrouble::none &&
               now_ <= run.stored_until + lag_max && is_verified && !program_.owes_prune &&
               (!settings_.drills || noted_drill_at_ > calm_at_);
    }

    void count_snapshot(std::vector<Instant>& all, std::size_t most, Span within, const char* why) {
        all.push_back(now_);
        expect(all.size() <= most || now_ >= all[all.size() - 1 - most] + within, why);
    }

    // --- the program's tasks ---------------------------------------------------------------------

    BackupEvent observe() override { return {facts()}; }

    BackupRunFacts facts() const {
        BackupRunFacts known{.now = now_};
        known.stop_requested =
            program_.stop_at != Instant{} || program_.is_killed || !life_.broken.empty();
        known.drill_is_scheduled = now_ >= program_.drilled_at + minutes(15);
        if (!program_.chain || program_.is_killed) return known;
        const Chain& chain = *program_.chain;
        known.snapshot_is_scheduled = now_ >= store_.chains[chain.id].taken_at + schedule_;
        known.has_unwritten = known.write_is_due =
            chain.reached > chain.written || chain.must_note_users;
        known.memory_is_full = chain.reached > chain.written + memory_max;
        known.lags_next_chain = program_.next_chain && chain.reached < program_.next_chain->began;
        known.read_until = chain.read_until;
        known.written_until = chain.written_until;
        return known;
    }

    BackupEvent run(BackupTask task) override {
        std::vector<BackupResult> results;
        // A killed program changes nothing more: its tasks fail, and it is asked to stop.
        if (program_.is_killed || !life_.broken.empty()) {
            program_.is_killed = true;
            if (const auto slow = std::exchange(program_.store_task, {}))
                results.push_back({slow->task, failed});
            results.push_back({task, failed});
            return {facts(), results};
        }
        const Instant began_at = now_;
        if (is_store_task(task) || task == BackupTask::drill)
            begin(task);
        else
            results.push_back({task, carry_out(task), now_ - began_at});
        // The program gives the store ten seconds to end a task when it is asked to stop.
        program_.is_killed |=
            program_.stop_at != Instant{} && now_ > program_.stop_at + seconds(10);
        for (std::optional<Running>* slow : {&program_.store_task, &program_.drill})
            if (*slow && now_ >= (*slow)->ends_at && !program_.is_killed) {
                const Running ended = *std::exchange(*slow, {});
                results.push_back({ended.task, finish(ended)});
            }
        if (now_ > began_at) program_.events_at_once = 0;
        return {facts(), results};
    }

    // When the store will have answered a request that begins now.
    Instant answer_at() {
        const Instant from =
            std::max(now_, ends_[static_cast<std::size_t>(BackupFault::store_hangs)]);
        const auto slowness = static_cast<std::int64_t>(below(20'000));
        return from + milliseconds(lasts(BackupFault::store_slow) ? slowness : 100);
    }

    void begin(BackupTask task) {
        Running running{task, answer_at(), {}, spool_.size(), cluster_, now_};
        if (program_.chain) running.chain = program_.chain->id;
        if (task == BackupTask::drill) {
            running.ends_at = running.ends_at + seconds(20);
            program_.drill = running;
            return;
        }
        expect(!program_.store_task, "two tasks use the store at once");
        expect(task != BackupTask::prune || !program_.drill, "the store is pruned during a drill");
        if (task == BackupTask::take_snapshot)
            running.ends_at =
                running.ends_at + milliseconds(static_cast<std::int64_t>(below(3000)));
        program_.store_task = running;
        const Span wait = running.ends_at - now_;
        pass(flaw_ == BackupFlaw::waits_for_the_store ? wait : std::min(wait, seconds(1)));
    }

    static BackupOutcome done_if(bool holds) { return holds ? done : failed; }

    BackupOutcome carry_out(BackupTask task) {
        std::optional<Chain>& chain = program_.chain;
        if (task == BackupTask::pause) pass(milliseconds(1000));
        if (task == BackupTask::read_member) return read_member(*chain);
        if (task == BackupTask::leave) chain.reset();
        if (task == BackupTask::connect) {
            program_.timeline = cluster_.timeline;
            return done_if(!lasts(BackupFault::member_away));
        }
        if (task == BackupTask::write_spool) {
            if (lasts(BackupFault::spool_full)) return failed;
            spool_.push_back(take_piece(*chain));
        }
        if (task == BackupTask::write_store) {
            expect(!program_.store_task, "two tasks use the store at once");
            pass(answer_at() - now_);
            program_.stored_at = now_;  // it cannot report meanwhile
            if (!store_takes()) return failed;
            store_piece(take_piece(*chain));
        }
        if (task == BackupTask::compare) {
            if (lasts(BackupFault::member_away)) return unfinished;
            if (store_.chains[chain->id].has_wrong_bytes) return hash_differs;
            proven_at_ = now_;
        }
        if (task == BackupTask::resume) {
            chain =
                Chain{position_->id, position_->written, position_->written, position_->written};
        }
        if (task == BackupTask::switch_chain)
            position_ = chain = std::exchange(program_.next_chain, {});
        return done;
    }

    BackupOutcome read_member(Chain& chain) {
        program_.read_at = now_;
        if (lasts(BackupFault::member_away)) return failed;
        const bool is_late = lasts(BackupFault::watch_is_late) && cluster_.keys > chain.reached;
        ChangeRead read{seconds(3), seconds(3), {}, Revision{cluster_.keys}, {}};
        if (is_late) read.took = seconds(4 + static_cast<std::int64_t>(below(60)));
        pass(read.took);
        program_.read_at = program_.read_at + Span{read.took.us - read.planned.us};
        const ClusterContent& snapshot = store_.chains[chain.id].snapshot;
        if (cluster_.timeline != snapshot.timeline && flaw_ != BackupFlaw::ignores_restore)
            return !restore_keeps_id_              ? other_cluster
                   : cluster_.keys < chain.reached ? member_behind
                                                   : rolled_back;
        if (lasts(BackupFault::member_lags)) return member_behind;
        if (compacted_ > chain.reached) {
            if (flaw_ != BackupFlaw::ignores_compaction) return compacted;
            chain.written = compacted_;
        }
        chain.reached = is_late ? chain.reached + 1 : std::max(chain.reached, cluster_.keys);
        read.reached = Revision{chain.reached};
        read.member_after = Revision{cluster_.keys};
        chain.read_until = now_;
        if (chain.reached == chain.written) chain.written_until = now_;
        if (lasts(BackupFault::no_quorum)) return unconfirmed;
        chain.has_stale_users = cluster_.users != snapshot.users;
        if (!chain.has_stale_users || flaw_ == BackupFlaw::ignores_users)
            return was_cut_short(read) && flaw_ != BackupFlaw::trusts_every_read ? unconfirmed
                                                                                 : done;
        if (flaw_ != BackupFlaw::omits_note_of_users)
            chain.must_note_users |= !std::exchange(chain.has_noted_users, true);
        return users_changed;
    }

    SpooledPiece take_piece(Chain& chain) {
        const SpooledPiece piece{chain.id, chain.written, chain.reached, chain.must_note_users,
                                 chain.has_stale_users};
        chain.written = chain.reached;
        chain.written_until = chain.read_until;
        chain.must_note_users = false;
        position_ = chain;
        return piece;
    }

    void store_piece(const SpooledPiece& piece) {
        store_.add(piece);
        expect(!piece.has_stale_users || store_.chains[piece.chain].has_note_of_users,
               "changes were stored after a change of users without a note of it");
    }

    BackupOutcome finish(const Running& ended) {
        const BackupTask task = ended.task;
        if (task == BackupTask::send_spool) return send_spool(ended);
        if (task == BackupTask::take_snapshot) return take_snapshot(ended);
        if (task == BackupTask::drill) program_.drilled_at = now_;
        if (!store_answers()) return failed;
        if (task == BackupTask::look_up) return look_up();
        if (task == BackupTask::find_drill) {
            program_.drilled_at = noted_drill_at_;
            return done;
        }
        if (task == BackupTask::note_drill) {
            if (store_takes()) noted_drill_at_ = now_;
            return done_if(store_takes());
        }
        if (task == BackupTask::prune) {
            program_.owes_prune = !store_deletes();
            return done_if(store_deletes());
        }
        const StoredChain& chain = store_.chains[*ended.chain];
        if (flaw_ == BackupFlaw::trusts_the_store) return done;
        if (task == BackupTask::drill) return chain.is_usable() ? done : unrestorable;
        if (task == BackupTask::read_back && below(2) == 0) return unfinished;
        return chain.is_deleted || chain.lacks_piece ? damaged : done;
    }

    BackupOutcome send_spool(const Running& ended) {
        if (ended.pieces == 0 && !ended.chain) return done;
        const bool works = ended.pieces == 0 ? store_answers() : store_takes();
        if (!works) return done_if(flaw_ == BackupFlaw::hides_failed_send);
        for (std::size_t i = 0; i < ended.pieces; ++i)
            store_piece(spool_[i]);
        spool_.erase(spool_.begin(), spool_.begin() + static_cast<std::ptrdiff_t>(ended.pieces));
        return ended.chain && store_.chains[*ended.chain].is_deleted ? snapshot_gone : done;
    }

    BackupOutcome look_up() {
        const auto id = store_.newest_of(program_.timeline);
        if (!id || store_.chains[*id].lacks_piece) return no_chain;
        const StoredChain& found = store_.chains[*id];
        if (auto& own = program_.chain;
            own && own->id == *id && own->began <= found.reached && found.reached <= own->written)
            return same_chain;
        program_.next_chain = Chain{*id, 0, found.reached, found.reached, {}, found.taken_at};
        return done;
    }

    BackupOutcome take_snapshot(const Running& ended) {
        if (!store_takes() || lasts(BackupFault::member_away)) {
            count_snapshot(program_.failed_snapshots, 10, minutes(5),
                           "failed snapshots are too frequent");
            return failed;
        }
        program_.failed_snapshots.clear();
        count_snapshot(program_.snapshots, 24, minutes(20), "snapshots are too frequent");
        const std::int64_t keys = ended.content.keys;
        program_.next_chain = Chain{store_.chains.size(), keys, keys, keys, {}, ended.began_at};
        store_.chains.push_back({ended.content, ended.began_at, keys});
        program_.owes_prune = true;
        return done;
    }

    Streams random_;
    const BackupFlaw flaw_;
    BackupLife life_;
    std::set<RuleId> printed_;  // since the last fault
    std::array<std::uint64_t, enumerators_of<BackupFault>()> odds_{};
    std::array<Instant, static_cast<std::size_t>(BackupFault::no_quorum) + 1> ends_{};
    BackupRunSettings settings_;
    Span schedule_;
    std::uint64_t writes_percent_ = 0;  // of the seconds

    Instant now_{seconds(1).us};
    Instant tick_at_{seconds(2).us};
    Instant calm_at_;  // no fault lasts beyond it
    bool is_judged_ = false;

    ClusterContent cluster_;
    std::vector<ClusterContent> history_{2, ClusterContent{}};  // one for each second
    std::int64_t compacted_ = 0;
    bool restore_keeps_id_ = false;

    ModelledStore store_;
    Instant noted_drill_at_, proven_at_;
    std::vector<SpooledPiece> spool_;
    std::optional<Chain> position_;  // that the spool has noted
    Program program_;
};

}  // namespace

BackupLife live_backup(std::uint64_t seed, BackupFlaw flaw) {
    return BackupWorld(seed, flaw).live();
}

}  // namespace quorate::sim

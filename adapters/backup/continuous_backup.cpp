#include "adapters/backup/continuous_backup.hpp"

#include <algorithm>
#include <thread>
#include <utility>

#include "adapters/backup/default_retention.hpp"
#include "adapters/backup/prune.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/memory.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/clock/clock.hpp"
#include "core/rules/backup/reading.hpp"

namespace quorate::backup {
namespace {

constexpr Span one_read = seconds(3);  // with the time to write, a change is stored within 5 s
// A watch that begins in the past gets its first changes within 100 ms.
constexpr Span last_read = milliseconds(500);
constexpr Span member_deadline = seconds(2);
constexpr Span one_read_back = milliseconds(700);
constexpr std::chrono::seconds usual_store_answer(1);  // a later one is not awaited
constexpr std::chrono::milliseconds one_pause(500);
constexpr std::uint64_t room_for_wal = 128 << 20;  // etcd allocates two files of 64 MB at a time

// Takes the changes that the local backup has no room for.
class Nowhere final : public store::ObjectStore {
  public:
    Result<std::vector<store::Object>> objects() override { return {}; }
    Result<void> read(const std::string& name, const store::Sink&) override {
        return refused("the object does not exist", name);
    }
    Result<std::unique_ptr<store::Upload>> create(const std::string&) override {
        return std::make_unique<Discarded>();
    }
    Result<void> remove(const std::string&) override { return {}; }

  private:
    struct Discarded final : store::Upload {
        Result<void> write(std::string_view) override { return {}; }
        Result<void> finish() override { return {}; }
    };
};

bool is_other_cluster(const Origin& before, const Origin& now) {
    return now.lineage != before.lineage || now.epoch != before.epoch ||
           (before.etcd_cluster != ClusterId{} && now.etcd_cluster != before.etcd_cluster);
}

std::string chain_text(const TailWriter& tail, const char* before_revision) {
    return tail.snapshot().name + before_revision + std::to_string(tail.reached().value) +
           "; backing up all later changes";
}

}  // namespace

ContinuousBackup::ContinuousBackup(ContinuousBackupOptions options, const Spool& spool,
                                   Drill& drill, RunReporter& report,
                                   const volatile std::sig_atomic_t& stop_requested)
    : options_(std::move(options)),
      spool_(spool),
      drill_(drill),
      report_(report),
      stop_requested_(stop_requested),
      former_(spool.noted_for(options_.store)),
      store_(options_.local) {
    if (former_) last_signer_ = former_->snapshot.signer;
}

void ContinuousBackup::back_up() {
    BackupRunSettings settings = options_.rules;
    if (former_ && !settings.snapshots_only) settings.spool_stored_until = former_->stored_until;
    if (needs_drill_keys()) settings.can_continue = false;  // an earlier run's key is gone
    if (const auto member = options_.find_member()) start_ = start_of(*member);
    run_backup(settings, *this);
}

BackupEvent ContinuousBackup::observe() {
    BackupRunFacts facts{.now = clock::since_boot(), .stop_requested = stop_requested_ != 0};
    facts.drill_is_scheduled = drill_.is_scheduled();
    if (!tail_) return {facts};
    facts.snapshot_is_scheduled =
        clock::wall() >= report_.progress.next_snapshot || needs_local_snapshot();
    facts.has_unwritten = tail_->has_unwritten();
    facts.write_is_due = tail_->is_due();
    facts.memory_is_full = tail_->is_full();
    facts.lags_next_chain =
        next_tail_ && tail_->reached() < next_tail_->snapshot().content.revision;
    facts.read_until = tail_->read_until();
    facts.written_until = tail_->written_until();
    return {facts};
}

bool ContinuousBackup::needs_drill_keys() const {
    return options_.rules.drills &&
           std::ranges::any_of(options_.recipients, [](const auto& key) { return key != "none"; });
}

// Whatever is written for the present chain must open with its key.
void ContinuousBackup::use_drill_key(Result<DrillKey> key) {
    if (drill_key_) std::erase(source_.protection.recipients, drill_key_->recipient);
    drill_key_ = std::move(key);
    if (drill_key_) source_.protection.recipients.push_back(drill_key_->recipient);
}

bool ContinuousBackup::needs_local_snapshot() const {
    if (!options_.local) return false;
    const auto chain = options_.local->chain(tail_->snapshot().name);
    const auto disk = options_.local->disk();
    return lacks_room_for_changes_ || !chain || !chain->is_whole ||
           (disk && is_outgrown(*chain, local_room(*disk)));
}

void ContinuousBackup::decided(const BackupRun& state, std::span<const RuleId> rules) {
    is_resumed_ = state.chain.is_resumed;
    spool_is_unchecked_ |= is_resumed_;
    report_.progress.drilled_at = drill_.succeeded_at();
    report_.progress.drill_trouble = drill_.trouble();
    const bool is_away = state.retry.store.failures > 0 ||
                         (state.has_unsent && state.store_task && store_task_.is_open());
    if (start_ && (is_away || is_resumed_))
        note_unchecked_start(spool_.directory(), *std::exchange(start_, std::nullopt));
    report_.progress.waiting_bytes = is_away ? spool_.size() : 0;
    report_.progress.written_revision = tail_ ? tail_->written() : Revision{};
    report_.publish(state, rules);
}

BackupEvent ContinuousBackup::run(BackupTask task) {
    std::vector<BackupResult> results;
    const Instant began = clock::since_boot();
    if (const auto outcome = carry_out(task))
        results.push_back({task, *outcome, clock::since_boot() - began});
    if (const auto result = store_task_.conclude()) results.push_back(*result);
    if (const auto outcome = drill_.ended()) results.push_back({BackupTask::drill, *outcome});
    return {observe().facts, std::move(results)};
}

std::optional<BackupOutcome> ContinuousBackup::carry_out(BackupTask task) {
    switch (task) {
        case BackupTask::pause:
            release_free_memory();
            if (store_task_.is_open())
                store_task_.await(one_pause);
            else
                std::this_thread::sleep_for(one_pause);  // no event announces a recovery
            return BackupOutcome::done;
        case BackupTask::connect:
            return connect();
        case BackupTask::read_member:
            return read_member();
        case BackupTask::write_spool:
            return write_spool();
        case BackupTask::write_store:
            return write_store();
        case BackupTask::compare:
            return compare();
        case BackupTask::resume:
            return resume();
        case BackupTask::switch_chain:
            start_.reset();
            forget_unchecked_starts(spool_.directory());
            use_drill_key(std::exchange(next_drill_key_, no_drill_key()));
            follow(std::exchange(next_tail_, nullptr));
            if (!options_.rules.snapshots_only) note_position();
            return BackupOutcome::done;
        case BackupTask::leave:
            tail_.reset();
            use_drill_key(no_drill_key());
            return BackupOutcome::done;
        case BackupTask::send_spool:
            return start(task, send_spool());
        case BackupTask::look_up:
            return start(task, look_up());
        case BackupTask::take_snapshot:
            return start(task, take_snapshot());
        case BackupTask::read_back:
            return start(task, read_back());
        case BackupTask::check_chain:
            return start(task, check_chain());
        case BackupTask::prune:
            return start(task, prune());
        case BackupTask::find_drill:
            return start(task, find_drill());
        case BackupTask::note_drill:
            return start(task, note_drill());
        case BackupTask::drill:
            drill_.begin(tail_->snapshot(), room_for(2 * tail_->snapshot().db_size + room_for_wal),
                         drill_key_);
            return std::nullopt;
    }
    return BackupOutcome::failed;
}

std::nullopt_t ContinuousBackup::start(BackupTask task, Work work) {
    store_task_.start(task, std::move(work));
    store_task_.await(usual_store_answer);
    return std::nullopt;
}

ContinuousBackup::Conclusion ContinuousBackup::failing(BackupTask task, Failure failure) {
    return [this, task, cause = std::move(failure)] { return report_.failed(task, cause); };
}

// The workplace may be on etcd's disk, which a backup must never fill.
Result<std::filesystem::path> ContinuousBackup::room_for(std::uint64_t bytes) const {
    std::error_code error;
    const std::filesystem::path temporary = std::filesystem::temp_directory_path(error);
    const std::filesystem::path& own = options_.workplace;
    const auto room = check_room(own, own == temporary ? bytes : bytes + room_for_wal);
    if (room) return own;
    if (!error && !options_.local && !on_one_mount(own, temporary) && check_room(temporary, bytes))
        return temporary;
    return std::unexpected(room.error());
}

BackupOutcome ContinuousBackup::connect() {
    auto member = options_.find_member();
    if (member && member->origin.etcd_cluster == ClusterId{})
        member = unavailable("does not answer", member->origin.member);
    if (!member) return report_.failed(BackupTask::connect, member.error());
    if (options_.local) member->signing_key.clear();  // see is_local_backup()
    auto protection = protection_of(*member, options_.recipients);
    if (!protection) return report_.failed(BackupTask::connect, protection.error());
    protection->identity = options_.identity;
    if (drill_key_) protection->recipients.push_back(drill_key_->recipient);
    source_ = {std::move(*member), std::move(*protection)};
    // Replicas copy the files of the local backup by their names, and its share bounds their
    // number. The merger gets a new key at once, before that key endorses the pieces of the former
    // one.
    if (!options_.local && !options_.rules.snapshots_only)
        merger_.run(options_.store, source_.member.origin, source_.protection);
    return BackupOutcome::done;
}

BackupOutcome ContinuousBackup::read_member() {
    etcd::Client& client = *source_.member.client;
    Origin origin = source_.member.origin;
    const auto fail_with = [&](const std::string& what) {
        return report_.failed(BackupTask::read_member,
                              {FailureKind::unavailable, what, origin.member});
    };
    if (is_other_cluster(tail_->snapshot().origin, origin)) return BackupOutcome::other_cluster;
    release_free_memory();  // of the last read, which may have been many megabytes
    const Span during = stop_requested_ != 0 ? last_read : one_read;
    const Instant began = clock::since_boot();
    const Instant read_from = clock::wall();
    auto answer = client.changes_after(
        tail_->reached(), during, stop_requested_ != 0 ? Span{} : std::exchange(read_pause_, {}));
    const Instant read_until = clock::wall();
    const Span took = clock::since_boot() - began;

    // Revisions alone prove nothing: a restored cluster may be at any.
    const MemberStatus status = client.status(member_deadline);
    if (status.answers) origin.etcd_cluster = status.cluster_id;
    if (is_other_cluster(tail_->snapshot().origin, origin)) return BackupOutcome::other_cluster;
    if (status.refuses_agents)
        return fail_with(
            "etcd's authentication refuses the backup; give the role root to the user that is "
            "named "
            "after the backup's certificate (docs/servers/clients.md#authentication)");
    auto* next = std::get_if<etcd::NextChanges>(&answer);
    if (const auto* no = std::get_if<Refused>(&answer); no && no->refusal == Refusal::compacted) {
        was_overtaken_ = true;
        return BackupOutcome::compacted;
    }
    if (next == nullptr) return fail_with("did not return the latest changes");
    // Unlike the member's own revision, this one covers all that a client was acknowledged.
    const auto read = status.serves ? client.committed_revision(member_deadline) : Unknown{};
    const auto* committed = std::get_if<Revision>(&read);
    if (committed != nullptr && *committed < tail_->reached()) {
        differs_at_ = {origin.epoch, Revision{committed->value + 1}};
        return BackupOutcome::rolled_back;
    }
    // A chain that waits for the switch may have writes that the cluster has lost.
    const Revision backed_up =
        std::max(tail_->reached(), (next_tail_ ? next_tail_ : tail_)->reached());
    if (status.answers && status.revision < backed_up) {
        fail_with("is at an older revision than the backup");
        return BackupOutcome::member_behind;
    }
    if (!is_resumed_ && !tail_->is_continued_by(next->changes))
        differs_at_ = {origin.epoch, tail_->reached()};
    // A change that the watch has just missed may have been acknowledged before its end.
    const Revision last = next->changes.empty() ? tail_->reached() : next->changes.back().revision;
    const Instant complete_until =
        committed != nullptr && last >= *committed ? read_until : std::min(read_from, read_until);
    if (!was_overtaken_)
        read_pause_ = pause_between_batches(last.value - tail_->reached().value, took);
    if (!tail_->take(client, std::move(next->changes), read_until, complete_until))
        return BackupOutcome::rolled_back;
    return confirm(status, was_cut_short({.planned = during,
                                          .took = took,
                                          .reached = tail_->reached(),
                                          .member_before = next->newest,
                                          .member_after = status.revision}));
}

// Whether the chain holds all that the cluster held at the end of the last read.
BackupOutcome ContinuousBackup::confirm(const MemberStatus& status, bool was_cut_short) {
    const std::string& name = source_.member.origin.member;
    Result<bool> same = unavailable("has no quorum, so it may lack changes", name);
    if (status.serves) same = tail_->has_users_of(*source_.member.client);
    if (same && !*same) return BackupOutcome::users_changed;
    if (same && was_cut_short) same = unavailable("has more changes than were read so far", name);
    if (same) return BackupOutcome::done;
    report_.failed(BackupTask::read_member, same.error());
    return BackupOutcome::unconfirmed;
}

void ContinuousBackup::note_position() const {
    if (options_.local) return;  // it has no spool
    Position position = tail_->position(report_.stored_until());
    position.store = options_.store;
    spool_.note(position);
}

BackupOutcome ContinuousBackup::write_spool() {
    const auto files = spool_.open();
    if (!files || !tail_->write(**files)) return BackupOutcome::failed;  // the store is tried next
    note_position();
    return BackupOutcome::done;
}

BackupOutcome ContinuousBackup::write_store() {
    Nowhere nowhere;
    auto size = tail_->write(lacks_room_for_changes_ ? nowhere : *store_);
    // No snapshot is taken while changes wait, and only a snapshot lets this chain be dropped.
    if (!size && options_.local && size.error().cause == FailureCause::full_disk) {
        report_.warn(text_of(size.error()) + "; goes on with a new snapshot");
        lacks_room_for_changes_ = true;
        size = tail_->write(nowhere);
    }
    if (!size) return report_.failed(BackupTask::write_store, size.error());
    report_.progress.stored_bytes += *size;
    stored_ = tail_->written();
    note_position();
    return BackupOutcome::done;
}

BackupOutcome ContinuousBackup::compare() {
    const auto equal = tail_->prove(*source_.member.client, source_.member.data);
    if (!equal) {
        report_.warn(text_of(equal.error()));
        report_.progress.differing_snapshot = tail_->snapshot().name;
        report_.progress.differed_at = tail_->reached();
        return BackupOutcome::hash_differs;
    }
    if (!*equal) return BackupOutcome::unfinished;
    report_.progress.proven_until = report_.stored_until();
    return BackupOutcome::done;
}

BackupOutcome ContinuousBackup::resume() {
    if (!can_continue(former_->snapshot, source_.member.origin, source_.protection))
        return BackupOutcome::other_cluster;
    return follow(std::make_shared<TailWriter>(TailWriter::go_on(*former_, source_.protection)));
}

BackupOutcome ContinuousBackup::follow(Tail tail) {
    tail_ = std::move(tail);
    stored_ = tail_->written();
    lacks_room_for_changes_ = false;
    const Manifest& snapshot = tail_->snapshot();
    last_signer_ = snapshot.signer;
    tail_->show_pieces([this](WrittenPiece piece) { merger_.keep_copy(std::move(piece)); });
    RunProgress& progress = report_.progress;
    progress.snapshot = snapshot.name;
    progress.snapshot_at = snapshot.taken_at;
    progress.snapshot_bytes = snapshot.size;
    if (snapshot.proof) progress.proven_until = snapshot.taken_at;
    // A time that was missed is due at once, and a wrong date does not put the next one off.
    progress.next_snapshot =
        next_time(options_.schedule, std::min(snapshot.taken_at, clock::wall())) +
        delay_of(options_.schedule, snapshot.origin.lineage);
    return BackupOutcome::done;
}

Result<HistoryPosition> ContinuousBackup::difference_of(const Source& source,
                                                        HistoryPosition known) const {
    if (known != HistoryPosition{}) return known;
    return difference_at_start(
        spool_.directory(), *store_,
        owner_of(source.member.origin, source.protection.signing_key.public_key));
}

ContinuousBackup::Work ContinuousBackup::send_spool() {
    const Revision written = tail_ ? tail_->written() : Revision{};
    return [this, tail = tail_, written,
            compares = std::exchange(spool_is_unchecked_, is_resumed_)]() -> Conclusion {
        const auto sent = [&]() -> Result<Spool::Sent> {
            if (!store_) store_ = QUORATE_TRY(store::open_store(options_.store));
            return spool_.send(*store_, tail ? tail->snapshot().name : "", compares);
        }();
        return [this, tail, written, compares, sent] {
            if (!sent) spool_is_unchecked_ |= compares;
            if (!sent) return report_.failed(BackupTask::send_spool, sent.error());
            for (const Failure& left : sent->left)
                report_.warn_once(left);
            report_.progress.stored_bytes += sent->size;
            if (tail == tail_) stored_ = written;
            if (sent->differs_at != Revision{})
                differs_at_ = {tail->snapshot().origin.epoch, sent->differs_at};
            return sent->lacks_snapshot ? BackupOutcome::snapshot_gone
                   : sent->contradicts  ? BackupOutcome::rolled_back
                   : sent->has_hole     ? BackupOutcome::damaged
                                        : BackupOutcome::done;
        };
    };
}

// A snapshot of a large database takes long, so a restart or a new leader goes on without one.
ContinuousBackup::Work ContinuousBackup::look_up() {
    return [this, source = source_, known = differs_at_]() -> Conclusion {
        const Conclusion none = [] { return BackupOutcome::no_chain; };
        const auto differs_at = difference_of(source, known);
        if (!differs_at) return failing(BackupTask::look_up, differs_at.error());
        if (*differs_at != HistoryPosition{}) return none;
        auto listed = list_snapshots(*store_);
        // If the store refuses everything, the snapshot says so.
        if (!listed && listed.error().kind == FailureKind::refused) return none;
        if (!listed) return failing(BackupTask::look_up, listed.error());
        std::erase_if(listed->snapshots, [&](const Manifest& one) {
            return !can_continue(one, source.member.origin, source.protection);
        });
        const auto newest = find_point(*store_, *listed, {}, {});
        if (!newest || !newest->note.empty()) return none;
        auto found = options_.rules.snapshots_only
                         ? TailWriter({newest->snapshot, {}}, source.protection)
                         : TailWriter::go_on(*store_, *newest, source.protection);
        if (!found) {
            report_.warn(text_of(found.error()));
            return found.error().kind == FailureKind::refused
                       ? none
                       : failing(BackupTask::look_up, found.error());
        }
        return [this, newest, tail = std::make_shared<TailWriter>(std::move(*found))] {
            if (!options_.rules.snapshots_only)
                report_.print(chain_text(*tail, ": continuing from revision "));
            forget_unchecked_starts(spool_.directory());
            // What the store has beyond this run's own changes was not compared with the member.
            if (tail_ && newest->revision <= stored_ && tail_->join(*newest))
                return BackupOutcome::same_chain;
            next_tail_ = tail;
            return BackupOutcome::done;
        };
    };
}

// Each attempt makes the member send its whole database, so a snapshot that was too large for the
// local backup is tried again only when the database has shrunk or the room has grown.
Result<NewSnapshot> ContinuousBackup::snapshot_of_member(const Source& source,
                                                         HistoryPosition differs_at) {
    etcd::Client& client = *source.member.client;
    const MemberStatus status = client.status(member_deadline);
    const Bytes room = options_.local ? local_room(QUORATE_TRY(options_.local->disk())) : Bytes{};
    if (unfit_ && status.db_size_in_use.value >= unfit_->database.value / 10 * 9 &&
        room.value <= unfit_->room.value / 10 * 11)
        return std::unexpected(unfit_->why);
    const auto workplace = QUORATE_TRY(room_for(status.db_size.value));
    auto taken = backup::take_snapshot(client, source.member.origin, *store_, workplace,
                                       source.protection, differs_at, source.member.data);
    unfit_.reset();
    if (!taken && options_.local && taken.error().cause == FailureCause::full_disk)
        unfit_ = Unfit{status.db_size_in_use, room, taken.error()};
    return taken;
}

ContinuousBackup::Work ContinuousBackup::take_snapshot() {
    source_.protection.has_endorsed = last_signer_ == source_.protection.signing_key.public_key;
    Source next = source_;
    if (drill_key_) std::erase(next.protection.recipients, drill_key_->recipient);
    return [this, source = std::move(next), known = differs_at_]() mutable -> Conclusion {
        const auto differs_at = difference_of(source, known);
        if (!differs_at) return failing(BackupTask::take_snapshot, differs_at.error());
        // Without this key only the drills fail, and the backup goes on.
        std::vector<std::string>& recipients = source.protection.recipients;
        const auto drill_key = needs_drill_keys() ? make_drill_key(recipients) : no_drill_key();
        if (drill_key) recipients.push_back(drill_key->recipient);
        auto taken = snapshot_of_member(source, *differs_at);
        if (!taken) return failing(BackupTask::take_snapshot, taken.error());
        auto tail = std::make_shared<TailWriter>(std::move(*taken), source.protection);
        return [this, tail, drill_key] {
            next_drill_key_ = drill_key;
            if (options_.rules.snapshots_only)
                report_.print(tail->snapshot().name + ": revision " +
                              std::to_string(tail->reached().value));
            else
                report_.print(chain_text(*tail, ": revision "));
            report_.progress.stored_bytes += tail->snapshot().size;
            differs_at_ = {};
            next_tail_ = tail;
            return BackupOutcome::done;
        };
    };
}

ContinuousBackup::Work ContinuousBackup::read_back() {
    return [this, tail = tail_]() -> Conclusion {
        const auto workplace = room_for(tail->snapshot().db_size);
        if (!workplace) return failing(BackupTask::read_back, workplace.error());
        const auto ended = tail->read_back(*store_, *workplace, one_read_back);
        if (!ended && ended.error().kind != FailureKind::refused)
            return failing(BackupTask::read_back, ended.error());
        return [this, ended] {
            if (ended) return *ended ? BackupOutcome::done : BackupOutcome::unfinished;
            report_.warn(text_of(ended.error()));
            return BackupOutcome::damaged;
        };
    };
}

ContinuousBackup::Work ContinuousBackup::check_chain() {
    return [this, tail = tail_, until = stored_]() -> Conclusion {
        const auto whole = tail->is_whole(*store_, until);
        if (!whole) return failing(BackupTask::check_chain, whole.error());
        return [whole] { return *whole ? BackupOutcome::done : BackupOutcome::damaged; };
    };
}

ContinuousBackup::Work ContinuousBackup::prune() {
    return [this, tail = tail_]() -> Conclusion {
        if (options_.keep_is_default) {
            const auto applies = default_retention_applies(*store_, tail->snapshot());
            if (!applies) return failing(BackupTask::prune, applies.error());
            if (!*applies)
                return [this] {
                    report_.note_unpruned_store();
                    return BackupOutcome::done;
                };
        }
        const auto pruned = tidy_after(tail->snapshot(), *store_, options_.keep,
                                       [this](const std::string& line) { report_.warn(line); });
        if (!pruned) return failing(BackupTask::prune, pruned.error());
        return [] { return BackupOutcome::done; };
    };
}

ContinuousBackup::Work ContinuousBackup::find_drill() {
    return [this, tail = tail_]() -> Conclusion {
        const auto last = last_drill_in(*store_, tail->snapshot().origin.lineage);
        if (!last) return failing(BackupTask::find_drill, last.error());
        return [this, last] {
            drill_.succeeded_earlier(*last);
            return BackupOutcome::done;
        };
    };
}

ContinuousBackup::Work ContinuousBackup::note_drill() {
    return [this, snapshot = drill_.snapshot(), at = drill_.succeeded_at(),
            how = drill_.summary()]() -> Conclusion {
        const auto noted = backup::note_drill(*store_, snapshot, at, how);
        return [this, noted] {
            if (noted) return BackupOutcome::done;
            report_.warn("the drill restored the backup, but the result cannot be saved: " +
                         text_of(noted.error()));
            return BackupOutcome::failed;
        };
    };
}

}  // namespace quorate::backup

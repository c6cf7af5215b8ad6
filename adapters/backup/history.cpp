#include "adapters/backup/history.hpp"

#include <algorithm>
#include <ranges>
#include <variant>

#include "adapters/backup/chain_reader.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/revisions/merge.hpp"

namespace quorate::backup {
namespace {

constexpr Span history_status_deadline = seconds(5);
constexpr Span history_copy_deadline = hours(1);
// A watch that begins in the past gets its first changes within 100 ms. A member that is far away
// or busy needs longer to begin one.
constexpr Span history_watch_time = milliseconds(150);
constexpr Span history_watch_time_max = seconds(5);

bool is_damage(const Failure& failure) {
    return failure.kind == FailureKind::refused && failure.cause != FailureCause::needs_key;
}

// A member that was named by its address knows only etcd's own id of its cluster.
bool goes_on_from(const ServingMember& member, const Point& stretch) {
    return member.origin.etcd_cluster == stretch.snapshot.origin.etcd_cluster;
}

const ServingMember* member_of(const HistorySources& sources) {
    const ServingMember* member = sources.member;
    if (member == nullptr || member->client == nullptr) return nullptr;
    if (sources.past.empty()) return member;
    const Point& newest = sources.past.front();
    const Origin& saved = newest.snapshot.origin;
    const bool is_later =
        member->origin.lineage == saved.lineage && member->origin.epoch > saved.epoch;
    return goes_on_from(*member, newest) || is_later ? member : nullptr;
}

Result<void> copy_database(const ServingMember& member, const std::filesystem::path& to) {
    // Running members may use this disk too.
    QUORATE_TRY(check_room(to, member.client->status(history_status_deadline).db_size.value));
    const auto copied = member.client->snapshot(to, history_copy_deadline);
    if (const auto* no = std::get_if<Refused>(&copied))
        return unavailable("sent no snapshot: " + no->text, member.origin.member);
    if (const auto* lost = std::get_if<Unknown>(&copied))
        return unavailable("sent no snapshot: " + lost->text, member.origin.member);
    return {};
}

KeyWrite write_of(const revisions::RecordKey& key, std::string_view record, Instant at) {
    return {revisions::user_key(record),
            revisions::user_value(record),
            Revision{key.place.main},
            key.deletes,
            !key.deletes && revisions::version_of(record) == 1,
            at};
}

class HistoryReader {
  public:
    HistoryReader(const HistorySources& sources, Instant since, const SeeHistory& see,
                  Revision first)
        : sources_(sources), since_(since), first_(first), see_(see) {}

    Result<HistoryEnd> read() {
        if (!sources_.file.empty()) QUORATE_TRY(read_database(sources_.file, {}, false));
        const Point* older = nullptr;
        for (const Point& stretch : sources_.past | std::views::reverse) {
            QUORATE_TRY(read_snapshot(stretch, older));
            QUORATE_TRY(read_pieces(stretch));
            end_ = {stretch.revision, stretch.complete_at};
            older = &stretch;
        }
        if (const ServingMember* member = member_of(sources_)) {
            const auto read = read_member(*member, older);
            if (!read && older == nullptr) return std::unexpected(read.error());
            if (!read) unreadable(end_.revision, {}, read.error());
        } else if (older != nullptr && !older->note.empty()) {
            see_.gap({HistoryGap::Why::unreadable, end_.revision, {}, older->note});
        }
        return end_;
    }

  private:
    void unreadable(Revision after, Revision until, const Failure& why) const {
        see_.gap({HistoryGap::Why::unreadable, after, until, text_of(why)});
    }

    Result<void> read_snapshot(const Point& stretch, const Point* older) {
        const Manifest& snapshot = stretch.snapshot;
        const bool is_restored =
            older != nullptr && !is_same_timeline(older->snapshot.origin, snapshot.origin);
        if (snapshot.taken_at < since_ ||
            (snapshot.content.revision < first_ && end_.revision < first_) ||
            (older != nullptr && !is_restored && end_.revision >= snapshot.content.revision))
            return {};
        const Scratch db(scratch_path(sources_.workplace, "history"));
        QUORATE_TRY(check_room(db.path(), snapshot.db_size));
        auto read = fetch_snapshot(*sources_.store, snapshot, db.path(), sources_.private_key);
        if (read) read = read_database(db.path(), snapshot.taken_at, is_restored);
        if (read || !is_damage(read.error())) return read;
        unreadable(end_.revision, snapshot.content.revision, read.error());
        return {};
    }

    // Gives what the database has beyond `end_`. `taken_at`: the time of the copy.
    Result<void> read_database(const std::filesystem::path& db, Instant taken_at,
                               bool is_restored) {
        const Revision known = end_.revision;
        const Revision compacted = QUORATE_TRY(revisions::compacted_revision(db));
        if (is_restored || compacted > known)
            see_.gap({is_restored ? HistoryGap::Why::restored : HistoryGap::Why::compacted, known,
                      compacted});
        Revision newest = std::max(compacted, Revision{1});
        QUORATE_TRY(disk::walk_db(db, [&](const disk::DbRecord& record) {
            if (record.bucket != "key") return;
            KeyWrite write = write_of(revisions::RecordKey(record.key), record.value, taken_at);
            write.is_in_gap = write.revision <= compacted;
            write.may_be_older = end_.at < since_;
            newest = std::max(newest, write.revision);
            if (write.revision > known) see_.write(write);
        }));
        end_ = {newest, taken_at};
        return {};
    }

    // The pieces after a damaged one are still read, since each change in them stands alone.
    Result<void> read_pieces(const Point& stretch) const {
        Revision reached = stretch.snapshot.content.revision;
        for (const Piece& piece : stretch.pieces) {
            if (piece.complete_at >= since_ && piece.last >= first_) break;
            reached = piece.last;
        }
        const auto see = [&](const etcd::Change& change, Instant saved_at) {
            KeyWrite write = write_of(revisions::key_of(change), change.record, saved_at);
            write.is_timed = true;
            reached = change.revision;
            if (saved_at >= since_) see_.write(write);
            return Result<void>();
        };
        for (;;) {
            auto read =
                read_changes(*sources_.store, stretch, reached, sources_.private_key, {see});
            if (read || !is_damage(read.error())) return read;
            const auto damaged =
                std::ranges::upper_bound(stretch.pieces, reached, {}, &Piece::last);
            const Revision until = damaged == stretch.pieces.end()
                                       ? stretch.revision
                                       : std::min(damaged->last, stretch.revision);
            unreadable(std::exchange(reached, until), until, read.error());
        }
    }

    Result<void> read_member(const ServingMember& member, const Point* newest) {
        const bool goes_on = newest != nullptr && goes_on_from(member, *newest);
        if (!goes_on || !QUORATE_TRY(watch(member))) {
            const Scratch db(scratch_path(sources_.workplace, "history"));
            QUORATE_TRY(copy_database(member, db.path()));
            QUORATE_TRY(read_database(db.path(), clock::wall(), newest != nullptr && !goes_on));
        }
        end_.is_current = true;
        return {};
    }

    // False: etcd has compacted some of the changes after `end_`.
    Result<bool> watch(const ServingMember& member) {
        const MemberStatus status = member.client->status(history_status_deadline);
        if (!status.answers) return unavailable("does not answer", member.origin.member);
        const Instant asked_at = clock::wall();
        return watch_member(
            member, end_.revision, status.revision, [&](const etcd::Change& change) {
                if (change.revision > status.revision) return;
                end_ = {change.revision, asked_at};
                see_.write(write_of(revisions::key_of(change), change.record, asked_at));
            });
    }

    const HistorySources& sources_;
    const Instant since_;
    const Revision first_;
    const SeeHistory& see_;
    HistoryEnd end_;  // of what was read
};

// The last write of one key up to a revision.
struct LastWrite {
    const std::string& key;
    Revision until;
    Revision written = {};  // 0: none was seen
    std::optional<KeyValueAt> value = {};

    void see(const revisions::RecordKey& place, std::string_view record) {
        if (place.place.main > until.value || revisions::user_key(record) != key) return;
        written = Revision{place.place.main};
        value.reset();
        if (!place.deletes) value = {std::string(revisions::user_value(record)), written};
    }

    Result<void> read_database(const std::filesystem::path& db) {
        const Revision compacted = QUORATE_TRY(revisions::compacted_revision(db));
        Revision newest = std::max(compacted, Revision{1});
        QUORATE_TRY(disk::walk_db(db, [&](const disk::DbRecord& record) {
            if (record.bucket != "key") return;
            const revisions::RecordKey place(record.key);
            newest.value = std::max(newest.value, place.place.main);
            see(place, record.value);
        }));
        read_until = newest;
        // A record that has outlasted a compaction was the key's value until then.
        if (until >= compacted || value) return {};
        return failure_of(FailureCause::input,
                          "was compacted before any backup had it; the history is whole from "
                          "revision " +
                              std::to_string(compacted.value) + " on",
                          "revision " + std::to_string(until.value));
    }

    Result<void> read_snapshot(const HistorySources& sources, const Manifest& snapshot) {
        const Scratch db(scratch_path(sources.workplace, "history"));
        QUORATE_TRY(check_room(db.path(), snapshot.db_size));
        QUORATE_TRY(fetch_snapshot(*sources.store, snapshot, db.path(), sources.private_key));
        return read_database(db.path());
    }

    // The revision is usually that of a write to the key, so its own piece is read first.
    Result<void> read_stretch(const HistorySources& sources, const Point& stretch) {
        const auto see_change = [&](const etcd::Change& change, Instant) {
            see(revisions::key_of(change), change.record);
            return Result<void>();
        };
        const Revision first = stretch.snapshot.content.revision;
        const Point whole = point_at(stretch, until);
        const Revision split{whole.pieces.empty()
                                 ? first.value
                                 : std::max(first.value, whole.pieces.back().first.value - 1)};
        QUORATE_TRY(read_changes(*sources.store, whole, split, sources.private_key, {see_change}));
        if (written == Revision{})
            QUORATE_TRY(read_changes(*sources.store, point_at(stretch, split), first,
                                     sources.private_key, {see_change}));
        return written == Revision{} ? read_snapshot(sources, stretch.snapshot) : Result<void>();
    }

    // For a revision that the backup does not have yet. False: only a copy of the member's database
    // can show it.
    Result<bool> read_unsaved(const HistorySources& sources) {
        const ServingMember* member = member_of(sources);
        if (member == nullptr || sources.past.empty()) return false;
        const Point& newest = sources.past.front();
        if (!goes_on_from(*member, newest)) return false;
        const MemberStatus status = member->client->status(history_status_deadline);
        if (status.answers && status.revision < until) return later_than(status.revision);
        const auto see_change = [&](const etcd::Change& change) {
            see(revisions::key_of(change), change.record);
        };
        if (!QUORATE_TRY(watch_member(*member, newest.revision, until, see_change))) return false;
        if (written != Revision{}) return true;
        until = newest.revision;
        QUORATE_TRY(read_stretch(sources, newest));
        return true;
    }

    std::unexpected<Failure> later_than(Revision newest) const {
        return failure_of(FailureCause::input,
                          "is later than the newest one, " + std::to_string(newest.value),
                          "revision " + std::to_string(until.value));
    }

    Revision read_until = {};  // the newest revision of the last database that was read
};

}  // namespace

Result<bool> watch_member(const ServingMember& member, Revision known, Revision until,
                          const std::function<void(const etcd::Change&)>& see) {
    for (Span during = history_watch_time; known < until;) {
        const auto answer = member.client->changes_after(known, during);
        const auto* no = std::get_if<Refused>(&answer);
        if (no != nullptr && no->refusal == Refusal::compacted) return false;
        const auto* next = std::get_if<etcd::NextChanges>(&answer);
        if (next == nullptr || next->changes.empty() || next->changes.back().revision <= known) {
            during = during * 2;
            if (no == nullptr && during <= history_watch_time_max) continue;
            return unavailable(
                "did not return its latest changes" + (no != nullptr ? ": " + no->text : ""),
                member.origin.member);
        }
        for (const etcd::Change& change : next->changes)
            if (change.revision > known) see(change);
        known = next->changes.back().revision;
    }
    return true;
}

Result<HistoryEnd> read_history(const HistorySources& sources, Instant since, const SeeHistory& see,
                                Revision first) {
    return HistoryReader(sources, since, see, first).read();
}

Result<std::optional<KeyValueAt>> value_at(const HistorySources& sources, const std::string& key,
                                           Revision revision) {
    LastWrite last{key, revision};
    std::optional<Failure> damage;
    for (const Point& stretch : sources.past | std::views::reverse) {
        if (stretch.revision < revision) continue;
        LastWrite saved{key, revision};
        const auto read = stretch.snapshot.content.revision <= revision
                              ? saved.read_stretch(sources, stretch)
                              : saved.read_snapshot(sources, stretch.snapshot);
        if (read) return saved.value;
        // The history in the next snapshot may have what a damaged object had.
        const bool is_compacted = read.error().cause == FailureCause::input;
        if (is_compacted || !is_damage(read.error()))
            return std::unexpected(damage.value_or(read.error()));
        damage = damage.value_or(read.error());
    }
    if (damage) return std::unexpected(*damage);
    if (!sources.past.empty()) last.read_until = sources.past.front().revision;
    if (QUORATE_TRY(last.read_unsaved(sources))) return last.value;
    if (!sources.file.empty()) {
        QUORATE_TRY(last.read_database(sources.file));
    } else if (const ServingMember* member = member_of(sources)) {
        const Scratch db(scratch_path(sources.workplace, "history"));
        QUORATE_TRY(copy_database(*member, db.path()));
        QUORATE_TRY(last.read_database(db.path()));
    }
    if (revision <= last.read_until) return last.value;
    return last.later_than(last.read_until);
}

}  // namespace quorate::backup

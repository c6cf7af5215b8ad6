#include "adapters/backup/tail_writer.hpp"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>
#include <variant>

#include "adapters/backup/chain_reader.hpp"
#include "adapters/backup/manifest.hpp"
#include "adapters/backup/parallel.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/revisions/kube_roots.hpp"

namespace quorate::backup {
namespace {

constexpr Span quiet_time = seconds(60);
constexpr Span member_deadline = seconds(5);
// For a lease that ended before it could be asked for. No lease is granted for less, so none comes
// back with more than it had; etcd raises this to its own minimum.
constexpr Span shortest_lease = seconds(1);
constexpr Span root_lookup_time = seconds(1);
constexpr std::string_view renewed_resources[] = {"/leases/", "/masterleases/", "/events/"};

}  // namespace

TailWriter::TailWriter(NewSnapshot snapshot, Protection protection)
    : snapshot_(std::move(snapshot.manifest)),
      protection_(std::move(protection)),
      log_(std::move(snapshot.log)),
      began_(snapshot_.content.revision),
      reached_(began_),
      users_{snapshot_.content.auth.revision, snapshot_.content.auth.enabled},
      users_same_at_(began_),
      written_until_(snapshot_.taken_at),
      written_at_(clock::since_boot()) {}

TailWriter TailWriter::go_on(const Position& position, Protection protection) {
    TailWriter writer({position.snapshot, {}}, std::move(protection));
    writer.began_ = writer.reached_ = writer.users_same_at_ = position.reached;
    writer.last_ = revisions::LastRevision(position.last);
    return writer;
}

Result<TailWriter> TailWriter::go_on(store::ObjectStore& store, const Point& newest,
                                     Protection protection) {
    TailWriter writer({newest.snapshot, {}}, std::move(protection));
    writer.began_ = writer.reached_ = writer.users_same_at_ = newest.revision;
    writer.join(newest);
    writer.is_urgent_ = true;  // until its next piece, the chain seems as old as its last one
    writer.written_until_ = newest.complete_at;
    if (newest.pieces.empty()) return writer;
    revisions::LeaseTimes ignored;
    const auto see = [&](const etcd::Change& change) {
        if (change.revision == newest.revision) writer.last_.add(change);
    };
    QUORATE_TRY(read_piece(store, newest.pieces.back(), {}, see, ignored));
    return writer;
}

bool TailWriter::join(const Point& newest) {
    if (newest.snapshot.name != snapshot_.name || newest.revision < began_) return false;
    unread_ = Unread{{}, {}, {newest.pieces.begin(), newest.pieces.end()}, began_};
    std::erase_if(unread_->pieces, [&](const Piece& piece) { return piece.first > began_; });
    return true;
}

Revision TailWriter::written() const {
    return pending_.empty() ? reached_ : Revision{pending_.front().revision.value - 1};
}

bool TailWriter::is_continued_by(const std::vector<etcd::Change>& changes) const {
    return last_.is_still(std::span(
        changes.begin(), std::ranges::upper_bound(changes, reached_, {}, &etcd::Change::revision)));
}

bool TailWriter::take(etcd::Client& member, std::vector<etcd::Change> changes, Instant until,
                      std::optional<Instant> complete_until) {
    if (!is_continued_by(changes)) return false;
    const auto fresh = std::ranges::upper_bound(changes, reached_, {}, &etcd::Change::revision);
    piece_time_ = until;
    pending_until_ = complete_until.value_or(until);
    std::set<std::int64_t> leases = std::exchange(unanswered_leases_, {});
    for (auto change = fresh; change != changes.end(); ++change) {
        if (change->revision.value > reached_.value + 1) return false;
        reached_ = change->revision;
        last_.add(*change);
        log_.add(revisions::key_of(*change), change->record);
        if (change->lease != 0 && !leases_.contains(change->lease)) leases.insert(change->lease);
        is_urgent_ = is_urgent_ || !is_renewed_all_the_time(member, change->key);
        pending_size_ += change->record.size();
        pending_.push_back(std::move(*change));
    }
    ask_for_leases(member, leases);
    if (pending_.empty()) written_until_ = pending_until_;
    return true;
}

Result<bool> TailWriter::has_users_of(etcd::Client& member) {
    if (users_changed_) return false;
    const auto answer = member.auth_status(users_, member_deadline);
    const auto* now = std::get_if<etcd::AuthStatus>(&answer);
    if (now == nullptr) {
        const auto* no = std::get_if<Refused>(&answer);
        return unavailable("does not report whether its users have changed: " +
                               (no != nullptr ? no->text : std::get<Unknown>(answer).text),
                           "etcd");
    }
    if (now->revision != users_.revision || now->enabled != users_.enabled) {
        users_changed_ = must_note_users_ = true;
        return false;
    }
    users_ = *now;
    users_same_at_ = reached_;
    return true;
}

bool TailWriter::is_due() const {
    return must_note_users_ ||
           (!pending_.empty() && (is_urgent_ || clock::since_boot() >= written_at_ + quiet_time));
}

Result<void> TailWriter::note_users(store::ObjectStore& to) const {
    auto noted = note_users_changed(to, snapshot_.name, users_same_at_);
    if (noted) return noted;
    const auto objects = to.objects();  // an earlier attempt or writer may have left the same
    const auto earlier = objects ? users_changed_at(*objects, snapshot_.name) : std::nullopt;
    return earlier && *earlier <= users_same_at_ ? Result<void>() : noted;
}

Result<std::uint64_t> TailWriter::write(store::ObjectStore& to) {
    // The note goes first, so that no restore has these changes without it.
    if (must_note_users_) QUORATE_TRY(note_users(to));
    if (pending_.empty()) {
        must_note_users_ = false;
        return 0;
    }
    const auto size =
        write_piece(to, snapshot_, pending_, leases_, piece_time_, protection_, see_piece_);
    if (!size) {
        // Perhaps only the answer was lost: then there is an object of this name, for ever.
        piece_time_ = piece_time_ + milliseconds(1);
        return size;
    }
    written_until_ = pending_until_;
    leases_.clear();
    pending_.clear();
    pending_size_ = 0;
    is_urgent_ = must_note_users_ = false;
    written_at_ = clock::since_boot();
    return size;
}

Result<bool> TailWriter::is_whole(store::ObjectStore& store, Revision until) const {
    const auto objects = QUORATE_TRY(store.objects());
    if (!is_stored(objects, snapshot_)) return false;
    const std::vector<Piece> pieces = pieces_of(objects, snapshot_);
    const Revision stored = pieces.empty() ? snapshot_.content.revision : pieces.back().last;
    return stored >= until;
}

Result<bool> TailWriter::read_back(store::ObjectStore& store,
                                   const std::filesystem::path& workplace, Span during) {
    if (!unread_) return true;
    const Instant end = clock::since_boot() + during;
    if (unread_->reached == Revision{}) {
        const Scratch db(scratch_path(workplace, "base"));
        QUORATE_TRY(fetch_snapshot(store, snapshot_, db.path()));
        auto log = QUORATE_TRY(revisions::read_log_hash(db.path()));
        empty_gradually(db.path());
        unread_->log = std::move(log);
        unread_->reached = snapshot_.content.revision;
    }
    while (!unread_->pieces.empty()) {
        std::deque<Piece>& pieces = unread_->pieces;
        const auto after =
            pieces.begin() + std::min<std::ptrdiff_t>(std::ssize(pieces), requests_at_once);
        Point part{
            snapshot_, std::min((after - 1)->last, unread_->last), {}, {}, {pieces.begin(), after}};
        revisions::LogHash log;
        const auto add = [&](const etcd::Change& change, Instant) {
            log.add(revisions::key_of(change), change.record);
            return Result<void>();
        };
        QUORATE_TRY(read_changes(store, part, unread_->reached, {}, {add}));
        unread_->log.append(log);
        unread_->reached = part.revision;
        pieces.erase(pieces.begin(), after);
        if (clock::since_boot() >= end) return false;
    }
    return true;
}

Result<bool> TailWriter::prove(etcd::Client& member, const std::filesystem::path& data) {
    if (unread_) {
        unread_->log.append(log_);
        log_ = std::move(unread_->log);
        unread_.reset();
    }
    const auto proof = backup::prove(member, data, log_, reached_);
    if (!proof)
        return refused("the backup's hash does not match the member's at revision " +
                           std::to_string(reached_.value),
                       snapshot_.name);
    if (*proof) log_.forget(reached_, (*proof)->compacted);
    return proof->has_value();
}

// A lookup that finds no root makes the piece urgent, so there is at most one of those for a piece.
bool TailWriter::is_renewed_all_the_time(etcd::Client& member, std::string_view key) {
    const auto is_its_resource = [&](std::string_view resource) {
        return roots_.split(key).path.starts_with(resource.substr(1));
    };
    const auto is_in_key = [&](std::string_view part) { return key.find(part) != key.npos; };
    if (std::ranges::any_of(renewed_resources, is_its_resource)) return true;
    if (std::ranges::none_of(renewed_resources, is_in_key)) return false;
    roots_ = revisions::look_up_kube_roots(member, {key}, root_lookup_time, std::move(roots_));
    return std::ranges::any_of(renewed_resources, is_its_resource);
}

// Once for each piece, because a client may grant the same id again with another time.
void TailWriter::ask_for_leases(etcd::Client& member, const std::set<std::int64_t>& ids) {
    for (const std::int64_t id : ids) {
        // A member that does not answer would cost the deadline for each of them.
        const auto answer = unanswered_leases_.empty() ? member.lease_granted(id, member_deadline)
                                                       : etcd::Answer<Span>(Unknown{});
        const auto* granted = std::get_if<Span>(&answer);
        if (granted == nullptr) unanswered_leases_.insert(id);
        if (granted != nullptr && granted->us > 0) {
            leases_[id] = *granted;
            known_leases_.insert(id);
        } else if (!known_leases_.contains(id)) {
            leases_[id] = shortest_lease;
        }
    }
}

}  // namespace quorate::backup

#include "adapters/migration/repeater.hpp"

#include <algorithm>
#include <future>

#include "adapters/clock/clock.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/migration/survey.hpp"

namespace quorate::migration {
namespace {

constexpr const char* new_etcd = "the new etcd";
constexpr Span call_deadline = seconds(10);
constexpr Span hash_deadline = minutes(5);  // reads the whole store, half a second for each GB

bool may_pass(Refusal refusal) {
    return refusal == Refusal::not_reachable || refusal == Refusal::no_leader ||
           refusal == Refusal::too_many_requests;
}

template <class T>
std::unexpected<Failure> failure_of(const etcd::Answer<T>& answer) {
    if (const auto* no = std::get_if<Refused>(&answer))
        return may_pass(no->refusal) ? unavailable(no->text, new_etcd)
                                     : refused("rejected a change: " + no->text, new_etcd);
    const auto* unclear = std::get_if<Unknown>(&answer);
    return unavailable(unclear != nullptr ? unclear->text : "does not answer", new_etcd);
}

std::unexpected<Failure> changed_by_another(Revision now, Revision expected) {
    return refused(
        "is at revision " + std::to_string(now.value) + " instead of " +
            std::to_string(expected.value) +
            "; another client is writing to it, or a lease of only a few seconds expired there; "
            "stop any such client, then repeat this command",
        new_etcd);
}

// Of the whole cluster. A status is taken before its linearizable read, so the first may be stale.
Result<Revision> current_revision(etcd::Client& target) {
    if (target.status(call_deadline).serves)
        if (const MemberStatus status = target.status(call_deadline); status.answers)
            return status.revision;
    return unavailable("is not serving requests", new_etcd);
}

bool is_read_back(etcd::Client& target, const etcd::Change& change) {
    const auto answer = target.holds(change, call_deadline);
    return std::holds_alternative<bool>(answer) && std::get<bool>(answer);
}

}  // namespace

Result<Repeater> Repeater::begin(Source& source, const std::filesystem::path& base) {
    Repeater repeater;
    const Instant now = clock::since_boot();
    const auto newest = source.copy_and_show(base, [&](const disk::DbRecord& record) {
        if (record.bucket == "key") repeater.see(revisions::RecordKey(record.key), record.value);
        if (record.bucket != "lease") return;
        const auto [id, time] = revisions::granted_lease(record.value);
        Lease& lease = repeater.leases_[id];
        lease.time = time;
        lease.renewed = now;
    });
    if (!newest) return std::unexpected(newest.error());
    repeater.reached_ = *newest;
    return repeater;
}

// A record of the log: which key has which lease from now on.
void Repeater::see(const revisions::RecordKey& key, std::string_view record) {
    log_.add(key, record);
    const std::int64_t lease = key.deletes ? 0 : revisions::lease_of(record);
    if (lease == 0 && leased_.empty()) return;
    const std::string name(revisions::user_key(record));
    if (const auto before = leased_.find(name); before != leased_.end()) {
        --leases_[before->second].keys;
        leased_.erase(before);
    }
    if (lease == 0) return;
    ++leases_[lease].keys;
    leased_[name] = lease;
}

Result<void> Repeater::grant(etcd::Client& target, std::int64_t lease, Span time) {
    const auto granted = target.grant(lease, time, call_deadline);
    const auto* refused = std::get_if<Refused>(&granted);
    // An earlier call may have succeeded without an answer.
    const bool is_there =
        refused != nullptr && refused->text.find("already exists") != std::string::npos;
    if (!std::holds_alternative<Done>(granted) && !is_there) return failure_of(granted);
    Lease& known = leases_[lease];
    known.time = time;
    known.renewed = clock::since_boot();
    return {};
}

Result<bool> Repeater::write(etcd::Client& target, const std::vector<etcd::Change>& revision) {
    const Revision expected = revision.front().revision;
    if (is_in_doubt_) {
        const auto now = current_revision(target);
        if (!now) return std::unexpected(now.error());
        is_in_doubt_ = false;
        if (*now == expected) return true;
    }
    // A lease without keys is not renewed, so it could end right after it gets one.
    for (const etcd::Change& change : revision)
        if (change.lease != 0) renew_if_due(target, change.lease, leases_[change.lease]);
    auto answer = target.repeat(revision, call_deadline);
    if (const auto* no = std::get_if<Refused>(&answer);
        no != nullptr && no->text.find("lease not found") != std::string::npos) {
        // It had no keys for a while, and so was not renewed.
        for (const etcd::Change& change : revision)
            if (change.lease != 0)
                if (auto again = grant(target, change.lease, leases_[change.lease].time); !again)
                    return std::unexpected(again.error());
        answer = target.repeat(revision, call_deadline);
    }
    if (const auto* made = std::get_if<Revision>(&answer))
        return *made == expected ? Result<bool>(true) : changed_by_another(*made, expected);
    const auto* no = std::get_if<Refused>(&answer);
    if (no != nullptr && no->refusal == Refusal::not_possible && !etcd::is_about_users(*no))
        return false;
    is_in_doubt_ = true;
    return failure_of(answer);
}

Result<bool> Repeater::repeat(etcd::Client& target, const News& news) {
    for (const auto& [lease, time] : news.leases) {
        const Span known = leases_[lease].time;
        if (known == Span{}) QUORATE_TRY(grant(target, lease, time));
        // A client has granted the id again. A source gives `short_lease` for one that has ended.
        if (known != Span{} && known != time && time != short_lease) return false;
    }
    std::vector<etcd::Change> revision;
    auto change = std::find_if(news.changes.begin(), news.changes.end(),
                               [&](const auto& one) { return one.revision > reached_; });
    while (change != news.changes.end()) {
        const auto end = std::find_if(change, news.changes.end(), [&](const auto& next) {
            return next.revision != change->revision;
        });
        revision.assign(change, end);
        if (const auto written = write(target, revision); !written || !*written) return written;
        reached_ = change->revision;
        for (; change != end; ++change) {
            see(revisions::key_of(*change), change->record);
            is_verified_ = is_verified_ && is_read_back(target, *change);
            // Also within a revision, which may have thousands of changes to read back.
            if (clock::since_boot() >= leases_checked_ + milliseconds(250)) renew_leases(target);
        }
    }
    return true;
}

void Repeater::renew_if_due(etcd::Client& target, std::int64_t id, Lease& lease) {
    constexpr std::int64_t part = 3;  // of its time, after which a lease is renewed
    const Instant now = clock::since_boot();
    if ((now - lease.renewed) * part < lease.time) return;
    // During an election it fails, and there is time for another try.
    if (std::holds_alternative<Done>(target.renew(id, call_deadline))) lease.renewed = now;
}

void Repeater::renew_leases(etcd::Client& target) {
    leases_checked_ = clock::since_boot();
    for (auto& [id, lease] : leases_)
        if (lease.keys != 0) renew_if_due(target, id, lease);
}

std::set<std::int64_t> Repeater::leases_with_keys() const {
    std::set<std::int64_t> ids;
    for (const auto& [id, lease] : leases_)
        if (lease.keys != 0) ids.insert(id);
    return ids;
}

Result<void> Repeater::add_leases(etcd::Client& target, const revisions::LeaseTimes& leases) {
    for (const auto& [id, time] : leases) {
        if (!std::holds_alternative<Done>(target.renew(id, call_deadline)))
            QUORATE_TRY(grant(target, id, time));
        if (clock::since_boot() >= leases_checked_ + milliseconds(250)) renew_leases(target);
    }
    return {};
}

Result<void> Repeater::compare(etcd::Client& target) {
    if (is_verified_) {
        const auto now = current_revision(target);
        if (!now) return std::unexpected(now.error());
        if (*now == reached_) return {};
    }
    auto equal = compare_hashes(target);
    is_verified_ = equal.has_value();
    return equal;
}

Result<void> Repeater::compare_hashes(etcd::Client& target) {
    // Writes may be stopped, so both sides hash at the same time.
    const Revision assumed = compacted_;
    const auto own =
        std::async(std::launch::async, [&] { return log_.hash(reached_, assumed); }).share();
    // After its linearizable read, also a follower has applied every write.
    if (!target.status(call_deadline).serves)
        return unavailable("is not serving requests", new_etcd);
    // Of "now": for the newest revision by its number, Client::hash reads the whole store twice.
    const auto answer = target.hash(Revision{}, hash_deadline);
    const auto* reported = std::get_if<ContentHash>(&answer);
    if (reported == nullptr) return failure_of(answer);
    if (reported->revision > reached_) return changed_by_another(reported->revision, reached_);
    if (reported->revision < reached_)
        return refused(
            "is missing the changes after revision " + std::to_string(reported->revision.value),
            new_etcd);
    const auto is_equal = [&](const ContentHash& theirs) {
        compacted_ = theirs.compact_revision;
        const auto expected = compacted_ == assumed ? own.get() : log_.hash(reached_, compacted_);
        return expected.value_or(theirs.hash) == theirs.hash;
    };
    if (is_equal(*reported)) return {};
    // Any client may have compacted the store to revision 0. From then on etcd answers
    // "now" with the hash of that compaction [etcd v3.6.16 server/storage/mvcc/hash.go HashByRev].
    const auto by_number = target.hash(reached_, hash_deadline);
    reported = std::get_if<ContentHash>(&by_number);
    if (reported == nullptr) return failure_of(by_number);
    if (is_equal(*reported)) return {};
    return refused("differs from the source at revision " + std::to_string(reached_.value),
                   new_etcd);
}

}  // namespace quorate::migration

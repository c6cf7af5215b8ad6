#include "adapters/migration/etcd_source.hpp"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/migration/survey.hpp"
#include "adapters/revisions/compact.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/revisions/last_revision.hpp"
#include "adapters/revisions/users.hpp"
#include "core/rules/migration_mark.hpp"

namespace quorate::migration {
namespace {

constexpr Span source_deadline = seconds(10);
// etcd serves a watch that begins in the past only every 100 ms [etcd v3.6.11
// server/storage/mvcc/watchable_store.go syncWatchersLoop].
constexpr Span shortest_watch = milliseconds(200);
constexpr Span transfer_deadline = hours(1);

template <class T>
std::unexpected<Failure> failure_of(const etcd::Answer<T>& answer, const std::string& where) {
    if (const auto* no = std::get_if<Refused>(&answer)) return refused(no->text, where);
    const auto* unclear = std::get_if<Unknown>(&answer);
    return unavailable(unclear != nullptr ? unclear->text : "does not answer", where);
}

class EtcdSource final : public Source {
  public:
    EtcdSource(std::shared_ptr<etcd::Client> client, std::string name,
               std::optional<EtcdInUse> in_use)
        : client_(std::move(client)), name_(std::move(name)), in_use_(std::move(in_use)) {}

    std::string name() const override { return name_; }

    Result<Revision> copy(const std::filesystem::path& to) override {
        const auto saved = client_->snapshot(to, transfer_deadline);
        if (!std::holds_alternative<Bytes>(saved)) return failure_of(saved, name_);
        if (auto cleaned = revisions::leave_former_cluster(to); !cleaned)
            return std::unexpected(cleaned.error());
        const auto content = revisions::read_content(to);
        if (!content) return std::unexpected(content.error());
        auto users = revisions::read_users(to);
        if (!users) return std::unexpected(users.error());
        users_ = std::move(*users);
        last_ = {};
        return reached_ = content->revision;
    }

    Result<News> news(Span patience) override {
        Span watched = std::max(patience, shortest_watch);
        auto answer = client_->changes_after(reached_, watched);
        // A source that is busy, or far away, may not even begin so short a watch.
        while (std::holds_alternative<Unknown>(answer) &&
               (watched = watched * 2) <= source_deadline)
            answer = client_->changes_after(reached_, watched);
        auto* next = std::get_if<etcd::NextChanges>(&answer);
        if (next == nullptr) return failure_of(answer, name_);
        auto* const changes = &next->changes;
        const auto fresh = std::find_if(changes->begin(), changes->end(), [&](const auto& change) {
            return change.revision > reached_;
        });
        if (!last_.is_still(std::span(changes->begin(), fresh)))
            return refused("was rolled back to an older state", name_);
        News news;
        for (auto change = fresh; change != changes->end(); ++change) {
            if (change->revision.value > reached_.value + 1)
                return refused(
                    "returned no changes for revision " + std::to_string(reached_.value + 1),
                    name_);
            reached_ = change->revision;
            last_.add(*change);
            if (change->lease != 0 && !news.leases.contains(change->lease)) {
                const auto granted = client_->lease_granted(change->lease, source_deadline);
                const auto* time = std::get_if<Span>(&granted);
                // The copy is begun again, since this call has passed some changes.
                if (time == nullptr)
                    return refused("did not return the TTL of a lease: " +
                                       failure_of(granted, name_).error().what,
                                   name_);
                // One that has ended loses its keys by later changes, and only has to last until
                // they are repeated.
                news.leases[change->lease] = time->us > 0 ? *time : short_lease;
            }
            news.changes.push_back(std::move(*change));
        }
        return news;
    }

    Result<Revision> close() override {
        const auto armed = client_->arm(migration_mark, etcd::AlarmKind::corrupt, source_deadline);
        if (!std::holds_alternative<Done>(armed)) return failure_of(armed, name_);
        return revision_while_closed();
    }

    Result<Revision> closed_at() override {
        if (in_use_ && !users_are_surely_the_same())
            if (auto same = compare_users(); !same) return std::unexpected(same.error());
        return revision_while_closed();
    }

    Result<revisions::LeaseTimes> leases_except(const std::set<std::int64_t>& known) override {
        const auto listed = client_->leases(source_deadline);
        const auto* ids = std::get_if<std::vector<std::int64_t>>(&listed);
        if (ids == nullptr) return failure_of(listed, name_);
        revisions::LeaseTimes others;
        for (const std::int64_t id : *ids) {
            if (known.contains(id)) continue;
            const auto granted = client_->lease_granted(id, source_deadline);
            const auto* time = std::get_if<Span>(&granted);
            if (time == nullptr) return failure_of(granted, name_);
            if (time->us > 0) others[id] = *time;
        }
        return others;
    }

    Result<std::vector<Loss>> losses() override {
        return loss_of_v2_keys(in_use_ ? etcd::count_v2_keys(in_use_->port, source_deadline) : 0);
    }

    Result<void> reopen() override {
        const auto alarms = client_->alarms(source_deadline);
        const auto* all = std::get_if<std::vector<etcd::Alarm>>(&alarms);
        if (all == nullptr) return failure_of(alarms, name_);
        bool is_damaged = false;
        for (const etcd::Alarm& alarm : *all) {
            if (alarm.kind != etcd::AlarmKind::corrupt) continue;
            if (!is_mark_of_migration(alarm.member)) {
                is_damaged = true;
                continue;
            }
            const auto disarmed = client_->disarm(alarm.member, alarm.kind, source_deadline);
            if (!std::holds_alternative<Done>(disarmed)) return failure_of(disarmed, name_);
        }
        if (is_damaged)
            return refused(
                "has a CORRUPT alarm that no migration has raised, and refuses writes; "
                "repair the member that differs, then run etcdctl alarm disarm",
                name_);
        return {};
    }

    Result<bool> is_closed() override {
        const MemberStatus now = client_->status(source_deadline);
        if (!now.answers) return unavailable("does not answer", name_);
        return now.alarm_corrupt;
    }

    Result<Revision> last_write() override {
        const auto answer = client_->committed_revision(source_deadline);
        if (const auto* revision = std::get_if<Revision>(&answer)) return *revision;
        return failure_of(answer, name_);
    }

    Result<bool> is_cluster(ClusterId id) override {
        const MemberStatus now = client_->status(source_deadline);
        if (!now.answers) return unavailable("does not answer", name_);
        return now.cluster_id == id;
    }

  private:
    Result<Revision> revision_while_closed() const {
        const MemberStatus now = client_->status(source_deadline);
        if (!now.serves || !has_migration_mark(now.accused))
            return unavailable("did not confirm that it refuses writes", name_);
        return now.revision;
    }

    // Without a snapshot, which would lengthen the stop of writes.
    bool users_are_surely_the_same() const {
        const auto answer = client_->auth_status({}, source_deadline);
        const auto* now = std::get_if<etcd::AuthStatus>(&answer);
        return now != nullptr && now->revision == users_.revision && now->enabled == users_.enabled;
    }

    Result<void> compare_users() const {
        if (auto made = make_directory(in_use_->scratch); !made) return made;
        const Scratch file(in_use_->scratch / "users.db");
        const auto saved = client_->snapshot(file.path(), transfer_deadline);
        if (!std::holds_alternative<Bytes>(saved)) return failure_of(saved, name_);
        const auto now = revisions::read_users(file.path());
        if (!now) return std::unexpected(now.error());
        if (now->enabled == users_.enabled && revisions::compare_users(users_, *now).empty())
            return {};
        return refused(
            "its users, roles or authentication have changed since it was copied; migrate it again "
            "while they stay as they are",
            name_);
    }

    std::shared_ptr<etcd::Client> client_;
    std::string name_;
    std::optional<EtcdInUse> in_use_;
    Revision reached_;
    revisions::Users users_;  // of the copy
    revisions::LastRevision last_;
};

}  // namespace

std::unique_ptr<Source> etcd_source(std::shared_ptr<etcd::Client> client, std::string name,
                                    std::optional<EtcdInUse> in_use) {
    return std::make_unique<EtcdSource>(std::move(client), std::move(name), std::move(in_use));
}

// The mark comes first, because agents disarm an alarm for any other id that no member has.
Result<void> close_own_cluster(etcd::Client& member, MemberId reason) {
    for (const MemberId mark : {migration_mark, reason}) {
        const auto armed = member.arm(mark, etcd::AlarmKind::corrupt, source_deadline);
        if (!std::holds_alternative<Done>(armed)) return failure_of(armed, "this cluster");
    }
    return {};
}

}  // namespace quorate::migration

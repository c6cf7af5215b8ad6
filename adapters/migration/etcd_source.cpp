#include "adapters/migration/etcd_source.hpp"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "adapters/revisions/compact.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/revisions/last_revision.hpp"

namespace quorate::migration {
namespace {

constexpr Span source_deadline = seconds(10);
// etcd serves a watch that begins in the past only every 100 ms [etcd v3.6.11
// server/storage/mvcc/watchable_store.go syncWatchersLoop].
constexpr Span shortest_watch = milliseconds(200);
constexpr Span transfer_deadline = hours(1);
constexpr Span lease_default = hours(1);  // of one that ended before it could be asked for

template <class T>
tl::unexpected<Failure> failure_of(const etcd::Answer<T>& answer, const std::string& where) {
    if (const auto* no = std::get_if<Refused>(&answer)) return refused(no->text, where);
    const auto* unclear = std::get_if<Unknown>(&answer);
    return unavailable(unclear != nullptr ? unclear->text : "does not answer", where);
}

class EtcdSource final : public Source {
  public:
    EtcdSource(std::shared_ptr<etcd::Client> client, std::string name)
        : client_(std::move(client)), name_(std::move(name)) {}

    std::string name() const override { return name_; }

    Result<Revision> copy(const std::filesystem::path& to) override {
        const auto saved = client_->snapshot(to, transfer_deadline);
        if (!std::holds_alternative<Bytes>(saved)) return failure_of(saved, name_);
        if (auto cleaned = revisions::leave_former_cluster(to); !cleaned)
            return tl::unexpected(cleaned.error());
        const auto content = revisions::read_content(to);
        if (!content) return tl::unexpected(content.error());
        last_ = {};
        return reached_ = content->revision;
    }

    Result<News> news(Span patience) override {
        auto answer = client_->changes(reached_, std::max(patience, shortest_watch));
        auto* changes = std::get_if<std::vector<etcd::Change>>(&answer);
        if (changes == nullptr) return failure_of(answer, name_);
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
            if (change->lease != 0 && leases_.insert(change->lease).second)
                news.leases[change->lease] = granted(change->lease);
            news.changes.push_back(std::move(*change));
        }
        return news;
    }

    // A member reports an alarm of its own, so the one that was asked does.
    Result<Revision> close() override {
        const MemberStatus before = client_->status(source_deadline);
        const auto armed =
            client_->arm(before.member_id, etcd::AlarmKind::corrupt, source_deadline);
        if (!std::holds_alternative<Done>(armed)) return failure_of(armed, name_);
        return closed_at();
    }

    Result<Revision> closed_at() override {
        const MemberStatus now = client_->status(source_deadline);
        if (!now.serves || !now.alarm_corrupt)
            return unavailable("did not confirm that it refuses writes", name_);
        return now.revision;
    }

    Result<void> reopen() override {
        const auto alarms = client_->alarms(source_deadline);
        const auto* all = std::get_if<std::vector<etcd::Alarm>>(&alarms);
        if (all == nullptr) return failure_of(alarms, name_);
        for (const etcd::Alarm& alarm : *all) {
            if (alarm.kind != etcd::AlarmKind::corrupt) continue;
            const auto disarmed = client_->disarm(alarm.member, alarm.kind, source_deadline);
            if (!std::holds_alternative<Done>(disarmed)) return failure_of(disarmed, name_);
        }
        return {};
    }

    Result<bool> is_closed() override {
        const MemberStatus now = client_->status(source_deadline);
        if (!now.answers) return unavailable("does not answer", name_);
        return now.alarm_corrupt;
    }

  private:
    Span granted(std::int64_t lease) const {
        const auto answer = client_->lease_granted(lease, source_deadline);
        const auto* time = std::get_if<Span>(&answer);
        return time != nullptr && time->us > 0 ? *time : lease_default;
    }

    std::shared_ptr<etcd::Client> client_;
    std::string name_;
    Revision reached_;
    revisions::LastRevision last_;
    std::set<std::int64_t> leases_;
};

}  // namespace

std::unique_ptr<Source> etcd_source(std::shared_ptr<etcd::Client> client, std::string name) {
    return std::make_unique<EtcdSource>(std::move(client), std::move(name));
}

}  // namespace quorate::migration

#include "adapters/seed/former_data.hpp"

#include <utility>

#include "adapters/clock/clock.hpp"

namespace quorate::agent {
namespace {

// Two weeks are enough to notice a loss. No more than the quota of two etcds is kept. The two
// newest are kept longer.
constexpr disk::Retention retention{hours(24 * 14), Bytes{std::uint64_t{4} << 30}, 2};
// Two segments of etcd's log, which etcd creates in advance, and some space for the journal and the
// logs. With less, etcd may end at any moment.
constexpr Bytes room_wanted{std::uint64_t{160} << 20};
constexpr Span look_period = seconds(10);
constexpr std::size_t deleted_max = 5;

}  // namespace

struct FormerDataKeeper::Look {
    std::vector<Deleted> deleted;
    Result<std::vector<Kept>> kept;
    std::string problem;  // empty: none
};

FormerDataKeeper::FormerDataKeeper(Loop& loop, Tasks& tasks, disk::Volume volume, Log log)
    : tasks_(tasks), volume_(std::move(volume)), log_(std::move(log)), again_(loop) {}

void FormerDataKeeper::look() {
    again_.cancel();
    tasks_.run(
        [this] { return std::function<void()>([this, look = take_a_look()] { take(look); }); });
}

FormerDataKeeper::Look FormerDataKeeper::take_a_look() const {
    Look look;
    const auto note = [&](const Result<std::vector<Kept>>& deleted, const char* because) {
        if (!deleted) look.problem = deleted.error().what + " (" + deleted.error().where + ")";
        if (deleted)
            for (const Kept& one : *deleted)
                look.deleted.push_back({one, because});
    };
    const disk::May may = [this] { return others_serve_.load(); };
    note(disk::prune_set_aside(volume_, retention, clock::wall(), may),
         "its retention period expired");
    note(disk::make_room(volume_, room_wanted, may), "the volume was full");
    look.kept = disk::kept_data(volume_);
    return look;
}

void FormerDataKeeper::take(Look seen) {
    for (Deleted& one : seen.deleted) {
        log_("deleted the set-aside data " + one.what.path.string() + ": " + one.because);
        found_.deleted.push_back(std::move(one));
        if (found_.deleted.size() > deleted_max) found_.deleted.pop_front();
    }
    if (seen.kept) found_.kept = std::move(*seen.kept);
    if (!seen.problem.empty() && seen.problem != complained_)
        log_("cannot delete set-aside data: " + seen.problem);
    complained_ = std::move(seen.problem);
    again_.set(look_period, [this] { look(); });
}

}  // namespace quorate::agent

#include "adapters/kube/watch.hpp"

#include <utility>

#include "adapters/json/field.hpp"

namespace quorate::kube {
namespace {

// A joining replica waits for the record, and a person for the effect of `kubectl scale`.
constexpr FollowPace store_pace{.watch_length = minutes(5),
                                .pause_min = milliseconds(200),
                                .pause_max = seconds(10),
                                .read_period = seconds(3)};

}  // namespace

ObjectWatch::ObjectWatch(Loop& loop, std::shared_ptr<const Client> client, Names names,
                         std::shared_ptr<ApiStore> store)
    : loop_(loop), client_(std::move(client)), names_(std::move(names)), store_(std::move(store)) {}

Result<void> ObjectWatch::start(StoreNews news) {
    news_ = std::make_shared<StoreNews>(std::move(news));
    record_.emplace(
        client_, record_of(names_), store_pace,
        Follower::Hooks{[this](const Json& object) { deliver_record(store_->saw(object)); },
                        [this](const Failure& why) { deliver_record(std::unexpected(why)); }});
    statefulset_.emplace(
        client_, statefulset_of(names_), store_pace,
        Follower::Hooks{[this](const Json& object) { saw_statefulset(object); },
                        [this](const Failure& why) { deliver_desired(std::unexpected(why)); }});
    return {};
}

// The last number stays while there is no StatefulSet: `resize` and `policy` delete it for a
// moment.
void ObjectWatch::saw_statefulset(const Json& object) {
    if (object.is_null()) return;
    const auto desired = desired_in(object, names_);
    // Most changes are of its status. One that arrives late must not bring back a number that the
    // agent has since read a successor of.
    const Json spec = {field(object, "/metadata/uid"), field(object, "/metadata/generation"),
                       field(object, "/spec/replicas")};
    if (std::exchange(delivered_, spec) == spec) return;
    if (desired)
        deliver_desired(std::optional(*desired));
    else
        deliver_desired(std::unexpected(desired.error()));
}

void ObjectWatch::deliver_desired(Result<std::optional<Desired>> desired) {
    loop_.post([alive = std::weak_ptr(news_), desired = std::move(desired)] {
        if (const auto news = alive.lock()) news->desired(desired);
    });
}

void ObjectWatch::deliver_record(Result<std::optional<ClusterRecord>> record) {
    loop_.post([alive = std::weak_ptr(news_), record = std::move(record)] {
        if (const auto news = alive.lock()) news->record(record);
    });
}

}  // namespace quorate::kube

#include "tools/quorate/begin_in_pod.hpp"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <thread>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/host/quota.hpp"
#include "tools/cli/exit.hpp"

namespace quorate::cli {
namespace {

constexpr std::chrono::seconds look_again{1};

std::string variable(const char* name) {
    const char* value = std::getenv(name);
    return value == nullptr ? "" : value;
}

bool is_founded(const std::optional<ClusterRecord>& record) {
    return record && quorate::is_founded(*record);
}

// An empty cluster must not form while replica 0 restores the snapshot.
void await_cluster(Store& store) {
    while (!is_founded(await_record(store)))
        std::this_thread::sleep_for(look_again);  // no agent watches it yet
}

bool others_hold_data(const std::optional<ClusterRecord>& record) {
    return is_founded(record) &&
           std::any_of(record->replicas.begin(), record->replicas.end(), [](const auto& entry) {
               return entry.first != Ordinal{0} && entry.second.claim == VolumeClaim::holding;
           });
}

// A replica that starts with an empty volume writes that to the record within seconds.
bool others_keep_their_data(Store& store) {
    for (int seconds_left = 30; seconds_left > 0; --seconds_left) {
        if (!others_hold_data(await_record(store))) return false;
        std::this_thread::sleep_for(look_again);  // no agent watches it yet
    }
    return true;
}

}  // namespace

std::optional<ClusterRecord> await_record(Store& store) {
    for (std::string last_printed;;) {
        auto record = store.record();
        if (record) return *record;
        const std::string line = text_of(record.error());
        if (line != last_printed) warn(line + "; retrying");
        last_printed = line;
        std::this_thread::sleep_for(look_again);  // no event says that the API server is back
    }
}

RestorePlace place_in_pod(const host::AgentConfig& agent, const std::shared_ptr<Store>& store) {
    RestorePlace place;
    place.store = store;
    place.volume = {agent.places.volume};
    place.mark = agent.places.volume / "restoring";
    place.log = agent.places.etcd_log.parent_path() / "restore.log";
    place.etcd = agent.etcd;
    place.etcd_version = agent.etcd_version;
    place.pki = agent.places.pki;
    place.own = agent.network.members.front();
    place.home = agent.home;
    place.quota = host::quota_in_force(agent.extra_arguments);
    return place;
}

Result<void> begin_in_pod(const host::AgentConfig& agent, const std::shared_ptr<Store>& store) {
    const Source source{variable("QUORATE_BEGIN_FROM"), variable("QUORATE_BEGIN_SNAPSHOT"),
                        variable("QUORATE_BEGIN_IDENTITY")};
    if (source.place.empty()) return {};
    if (agent.self != Ordinal{0}) {
        await_cluster(*store);
        return {};
    }
    RestorePlace place = place_in_pod(agent, store);
    const auto report = disk::examine(place.volume);
    if (!report) return tl::unexpected(report.error());
    const bool interrupted = present(place.mark);
    if (!interrupted && (report->shape != DiskShape::empty || others_keep_their_data(*store)))
        return {};
    RestoredVolume volume(std::move(place));
    const auto name = volume.prepare(source, Revision{});
    if (!name) return tl::unexpected(name.error());
    if (auto put = volume.put_in_place("interrupted-restore"); !put) return put;
    warn("no volume has data; starting from snapshot " + *name);
    return {};
}

}  // namespace quorate::cli

#include "tools/quorate/begin_in_pod.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdlib>
#include <sstream>
#include <thread>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/config/quota.hpp"
#include "tools/cli/exit.hpp"
#include "tools/quorate/from_snapshot.hpp"
#include "tools/quorate/give_up.hpp"

namespace quorate::cli {
namespace {

constexpr std::chrono::seconds look_again{1};

std::string variable(const char* name) {
    const char* value = std::getenv(name);
    return value == nullptr ? "" : value;
}

Result<Source> source_in_variables() {
    Source source{variable("QUORATE_BEGIN_FROM"), variable("QUORATE_BEGIN_SNAPSHOT"),
                  variable("QUORATE_BEGIN_IDENTITY")};
    source.cluster = variable("QUORATE_BEGIN_CLUSTER");
    source.timeline = variable("QUORATE_BEGIN_TIMELINE");
    std::istringstream keys(variable("QUORATE_BEGIN_SIGNED_BY"));
    for (std::string key; keys >> key;)
        source.signers.push_back(key);
    const auto consent = consent_of(variable("QUORATE_BEGIN_GIVE_UP"));
    if (!consent)
        return refused(variable("QUORATE_BEGIN_GIVE_UP") + " names no kind of loss",
                       "quorate.beginFrom.giveUp");
    source.give_up = *consent;
    MomentArguments arguments;
    if (const std::string time = variable("QUORATE_BEGIN_TO"); !time.empty()) arguments.time = time;
    if (const std::string key = variable("QUORATE_BEGIN_BEFORE_DELETE"); !key.empty())
        arguments.deleted_key = key;
    if (const std::string text = variable("QUORATE_BEGIN_REVISION"); !text.empty()) {
        const char* const end = text.data() + text.size();
        if (std::from_chars(text.data(), end, arguments.revision.emplace()).ptr != end)
            return refused(text + " is not a number", "quorate.beginFrom.revision");
    }
    if (arguments.time.has_value() + arguments.deleted_key.has_value() +
            arguments.revision.has_value() >
        1)
        return refused("set only one of to, revision and beforeDelete", "quorate.beginFrom");
    const auto moment = moment_of(arguments);
    if (!moment) return refused(text_of(moment.error()), "quorate.beginFrom");
    source.moment = *moment;
    return source;
}

bool is_founded(const std::optional<ClusterRecord>& record) {
    return record && quorate::is_founded(*record);
}

// An empty cluster must not form while replica 0 restores the snapshot.
void await_cluster(RecordStore& store) {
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
bool others_keep_their_data(RecordStore& store) {
    for (int seconds_left = 30; seconds_left > 0; --seconds_left) {
        if (!others_hold_data(await_record(store))) return false;
        std::this_thread::sleep_for(look_again);  // no agent watches it yet
    }
    return true;
}

// A namespace that was deleted is installed again with the same values. A replica with data must
// start without the API server and the store.
Result<void> check_empty_beginning(const agent::AgentConfig& agent, RecordStore& store) {
    const std::string backups = variable("QUORATE_BACKUP_STORE");
    if (backups.empty() || variable("QUORATE_BEGIN_EMPTY") == "true") return {};
    const auto report = disk::examine({agent.paths.volume});
    if (!report || report->shape != DiskShape::empty || is_founded(await_record(store))) return {};
    const std::string upgrade = "helm upgrade with --reuse-values --set quorate.beginFrom.";
    return check_new_cluster_beside(backups, "to restore it, run " + upgrade + "store=" + backups +
                                                 "; to begin empty beside it, " + upgrade +
                                                 "empty=true");
}

}  // namespace

std::optional<ClusterRecord> await_record(RecordStore& store) {
    for (std::string last_printed;;) {
        auto record = store.record();
        if (record) return *record;
        const std::string line = text_of(record.error());
        if (line != last_printed) warn(line + "; retrying");
        last_printed = line;
        std::this_thread::sleep_for(look_again);  // no event says that the API server is back
    }
}

RestorePlace place_in_pod(const agent::AgentConfig& agent,
                          const std::shared_ptr<RecordStore>& store) {
    RestorePlace place;
    place.store = store;
    place.volume = {agent.paths.volume};
    place.mark = agent.paths.volume / "restoring";
    place.log = agent.paths.etcd_log.parent_path() / "restore.log";
    place.etcd = agent.etcd;
    place.etcd_version = agent.etcd_version;
    place.pki = agent.paths.pki;
    place.own = agent.network.members.front();
    place.home = agent.home;
    place.quota = agent::quota_in_force(agent.extra_arguments);
    return place;
}

Result<void> begin_in_pod(const agent::AgentConfig& agent,
                          const std::shared_ptr<RecordStore>& store) {
    if (variable("QUORATE_BEGIN_FROM").empty()) return check_empty_beginning(agent, *store);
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
    auto source = source_in_variables();
    if (!source) return tl::unexpected(source.error());
    if (const auto record = await_record(*store); is_founded(record))
        source->asker = {record->lineage, record->epoch, record->cluster_id, agent.home};
    RestoredVolume volume(std::move(place));
    const auto name = volume.prepare(*source, Revision{});
    if (!name) return tl::unexpected(with_chart_value(name.error(), "quorate.beginFrom.giveUp"));
    if (auto put = volume.put_in_place("interrupted-restore"); !put) return put;
    warn("no volume has data; starting from snapshot " + *name);
    return {};
}

}  // namespace quorate::cli

#include "tools/quorate/kubernetes/restore_order.hpp"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <thread>

#include "adapters/base/json_field.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/places/pod/store.hpp"
#include "tools/quorate/kubernetes/pause.hpp"
#include "tools/quorate/kubernetes/picture.hpp"
#include "tools/quorate/ordered_restore.hpp"

namespace quorate::cli::kubectl {
namespace {

// Each look starts kubectl several times, and kubectl gives no events.
constexpr auto restore_poll_period = std::chrono::seconds(1);
// The controller writes the StatefulSet's status at any time, which makes a change conflict.
constexpr int statefulset_writes_max = 5;
// Replica 0 reads the order for the last time this long at most before it writes the record.
constexpr Span installation_time = seconds(10);

struct RestoreFailure {
    Exit exit;
    std::string why;
};
using RestoreStep = tl::expected<void, RestoreFailure>;

tl::unexpected<RestoreFailure> step_failed(const Failure& failure) {
    return tl::unexpected(
        RestoreFailure{failure.kind == FailureKind::refused ? Exit::refused : Exit::unreachable,
                       text_of(failure)});
}

Result<ClusterRecord> current_record(const Cluster& cluster) {
    const kube::Names names{cluster.name(), cluster.space()};
    const auto object = cluster.get({"configmap", kube::record_of(names).name});
    if (!object) return tl::unexpected(object.error());
    const auto record = kube::record_in(*object, names);
    if (!record) return tl::unexpected(record.error());
    return record->value_or(ClusterRecord{});
}

std::int64_t generation_of(const Json& statefulset) {
    return number_field(statefulset, "/metadata/generation");
}

// Refused: the StatefulSet's spec or its order is no longer as in `known`.
Result<Json> read_unchanged(const Cluster& cluster, const Json& known) {
    auto now = cluster.statefulset_now();
    if (!now) return now;
    if (restore_order_in(*now) != restore_order_in(known))
        return refused("another command has cancelled or replaced this restore", cluster.name());
    if (generation_of(*now) != generation_of(known))
        return refused(
            "another program has changed the StatefulSet; suspend what manages it, such as the "
            "self-heal of Argo CD, during a restore",
            cluster.name());
    return now;
}

Result<Json> scale_if_unchanged(const Cluster& cluster, const Json& known, std::uint32_t replicas,
                                const Json& annotations) {
    for (int writes = 1;; ++writes) {
        const auto now = read_unchanged(cluster, known);
        if (!now) return now;
        auto scaled = cluster.scale(*now, replicas, annotations);
        if (scaled || scaled.error().kind != FailureKind::refused ||
            writes == statefulset_writes_max)
            return scaled;
    }
}

RestoreStep await_no_pods(const Cluster& cluster, const Json& stopped, Instant until) {
    for (;; std::this_thread::sleep_for(restore_poll_period)) {  // kubectl gives no events
        const auto now = read_unchanged(cluster, stopped);
        if (!now && now.error().kind == FailureKind::refused) return step_failed(now.error());
        const auto pods = cluster.pods_now();
        if (pods &&
            std::ranges::none_of(*pods, [](const Pod& pod) { return pod.object.is_object(); }))
            return {};
        if (clock::wall() >= until)
            return tl::unexpected(RestoreFailure{
                Exit::timed_out, "some pods have not terminated within the time of --wait"});
    }
}

RestoreStep await_restored(Cluster cluster, const RestoreOrder& order) {
    for (;; std::this_thread::sleep_for(restore_poll_period)) {
        if (cluster.refresh()) {
            const Json picture = picture_of(cluster.statefulset(),
                                            cluster.exec_everywhere({"quorate", "status", "--own"}),
                                            cluster.spoken());
            const auto record = current_record(cluster);
            const bool is_restored = record && record->epoch > order.epoch;
            if (is_restored && picture["status"]["phase"] == "steady" &&
                picture["status"]["epoch"] == record->epoch.value)
                return {};
            // An agent answers only after its pod has carried out the order or found it void.
            const bool any_answers = std::ranges::any_of(
                picture["pods"], [](const Json& pod) { return pod["answers"] == true; });
            if (record && !is_restored && (any_answers || record->revision != order.stopped_at))
                return tl::unexpected(RestoreFailure{Exit::failed,
                                                     "the replicas have started without the "
                                                     "snapshot; the reason is in kubectl logs " +
                                                         cluster.name() + "-0 --container quorate" +
                                                         cluster.spoken().flags});
        }
        if (clock::wall() >= order.expires_at)
            return tl::unexpected(RestoreFailure{
                Exit::timed_out, cluster.name() + " is not steady within the time of --wait; see " +
                                     cluster.command("status")});
    }
}

// Sets `order.stopped_at` when the order may have come into force.
RestoreStep stop_and_restore(const Cluster& cluster, RestoreOrder& order) {
    std::cout << "stopping all replicas" << std::endl;
    const auto stopped =
        scale_if_unchanged(cluster, cluster.statefulset(), 0,
                           {{restore_annotation, to_text(order)},
                            {replicas_before_pause, std::to_string(cluster.replicas())}});
    if (!stopped) return step_failed(stopped.error());
    if (auto gone = await_no_pods(cluster, *stopped, order.expires_at); !gone) return gone;
    const auto record = current_record(cluster);
    if (!record) return step_failed(record.error());
    if (record->epoch != order.epoch)
        return step_failed({FailureKind::refused, "was rebuilt after the plan", cluster.name()});
    order.stopped_at = record->revision;
    const auto started = scale_if_unchanged(
        cluster, *stopped, cluster.replicas(),
        {{restore_annotation, to_text(order)}, {replicas_before_pause, nullptr}});
    if (!started) return step_failed(started.error());
    std::cout << "restoring the snapshot and starting all replicas" << std::endl;
    return await_restored(cluster, order);
}

// Removes this order, and starts the replicas that were stopped for it. Leaves any other order.
Result<void> withdraw(const Cluster& cluster, const RestoreOrder& order) {
    for (int writes = 1;; ++writes) {
        const auto now = cluster.statefulset_now();
        if (!now) return tl::unexpected(now.error());
        const auto there = restore_order_in(*now);
        if (!there || there->token != order.token || there->expires_at != order.expires_at)
            return {};
        auto replicas = static_cast<std::uint32_t>(number_field(*now, "/spec/replicas"));
        Json annotations = {{restore_annotation, nullptr}};
        if (!there->stopped_at) {
            if (replicas == 0) replicas = remembered_in(*now).value_or(0);
            annotations[replicas_before_pause] = nullptr;
        }
        const auto scaled = cluster.scale(*now, replicas, annotations);
        if (scaled) return {};
        if (writes == statefulset_writes_max) return tl::unexpected(scaled.error());
    }
}

// After the order was withdrawn.
Result<bool> was_restored(const Cluster& cluster, const RestoreOrder& order) {
    if (!order.stopped_at) return false;
    const Instant until = clock::since_boot() + installation_time;
    for (;; std::this_thread::sleep_for(restore_poll_period)) {
        const auto record = current_record(cluster);
        if (!record) return tl::unexpected(record.error());
        if (record->revision != order.stopped_at || clock::since_boot() >= until)
            return record->epoch > order.epoch;
    }
}

// Withdraws the order, and says what became of the data.
std::string withdraw_and_describe(const Cluster& cluster, const RestoreOrder& order) {
    const auto withdrawn = withdraw(cluster, order);
    if (!withdrawn && !order.stopped_at)
        return "no data was changed, but the replicas may still be stopped: run " +
               cluster.command("restore abort");
    if (!withdrawn)
        return "the restore could not be cancelled and may still take place until " +
               utc_text(order.expires_at) + ": run " + cluster.command("restore abort");
    const auto restored = was_restored(cluster, order);
    if (!restored)
        return "the order is withdrawn; the snapshot was restored only if the epoch is above " +
               std::to_string(order.epoch.value) + " in " + cluster.command("status");
    return *restored ? "the snapshot has been restored"
                     : "the restore is cancelled, and the cluster keeps its current data";
}

}  // namespace

Exit restore_by_order(const Cluster& cluster, RestoreOrder order) {
    if (const auto done = stop_and_restore(cluster, order); !done)
        return fail(done.error().exit,
                    done.error().why + "; " + withdraw_and_describe(cluster, order));
    static_cast<void>(withdraw(cluster, order).has_value());  // it is void; this only tidies up
    std::cout << "restored " << order.snapshot << std::endl;
    return Exit::ok;
}

Exit abort_restore(const Cluster& cluster) {
    const auto order = restore_order_in(cluster.statefulset());
    if (!order) {
        std::cout << cluster.name() << " has no unfinished restore" << std::endl;
        return Exit::ok;
    }
    if (auto withdrawn = withdraw(cluster, *order); !withdrawn)
        return print_failure(withdrawn.error(), cluster.spoken());
    const auto restored = was_restored(cluster, *order);
    if (!restored) return print_failure(restored.error(), cluster.spoken());
    if (*restored)
        return fail(Exit::refused, order->snapshot + " has already been restored; see " +
                                       cluster.command("status"));
    std::cout << "cancelled the restore of " << order->snapshot << "; " << cluster.name()
              << " keeps its current data" << std::endl;
    return Exit::ok;
}

std::optional<RestoreOrder> unfinished_order(const Cluster& cluster) {
    const auto order = restore_order_in(cluster.statefulset());
    if (!order || !order->stopped_at) return order;
    const auto record = current_record(cluster);
    return record && record->epoch > order->epoch ? std::nullopt : order;
}

Json unfinished_restore(const Cluster& cluster) {
    const auto order = unfinished_order(cluster);
    if (!order) return nullptr;
    RestoreOrderCase input{.self = Ordinal{0},
                           .now = clock::wall(),
                           .order_is_known = true,
                           .order = order,
                           .has_snapshot = true};
    if (const auto record = current_record(cluster)) input.record = record->revision;
    const char* state = restore_verdict(input).action == RestoreAction::start ? "void" : "ordered";
    if (!order->stopped_at && cluster.replicas() == 0) state = "stopping";
    return {{"snapshot", order->snapshot},
            {"state", state},
            {"expires_at", utc_text(order->expires_at)}};
}

std::string render_unfinished_restore(const Json& restore, const Spoken& spoken) {
    if (!restore.is_object()) return "";
    const std::string subject = "a restore of " + text_field(restore, "/snapshot");
    const std::string abort = "kubectl quorate restore abort " + spoken.name + spoken.flags + "\n";
    if (restore["state"] == "stopping")
        return subject +
               " has stopped the replicas and changed no data yet; if its command no longer runs, "
               "start them with their current data: " +
               abort;
    if (restore["state"] == "ordered")
        return subject + " is ordered, and replica 0 carries it out before " +
               text_field(restore, "/expires_at") + "; to cancel it: " + abort;
    return subject + " was not carried out and never will be; to clear it: " + abort;
}

}  // namespace quorate::cli::kubectl

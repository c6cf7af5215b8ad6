#include "tools/quorate/remote/local.hpp"

#include <algorithm>
#include <iostream>

#include "adapters/base/files.hpp"
#include "adapters/base/json_text.hpp"
#include "adapters/base/replica_name.hpp"
#include "adapters/machine/desired.hpp"
#include "adapters/status/status_json.hpp"
#include "tools/quorate/migration/report.hpp"
#include "tools/quorate/print/status_text.hpp"

namespace quorate::cli {

Result<ClusterStatus> LocalRemote::status() { return cluster_status(layout_); }

Exit LocalRemote::print_status(const kubectl::CommonArguments& output) const {
    const ClusterStatus status = cluster_status(layout_);
    const auto migration = unfinished_migration(layout_);
    if (output.output == "json") {
        nlohmann::json json = json_of(status);
        json["migration"] = json_of(migration);
        std::cout << json_lines(json) << std::endl;
        return Exit::ok;
    }
    std::cout << render_status(status, Colour::none) << render(migration);
    std::cout << std::flush;
    // The agents keep using the last value that they read.
    if (const auto desired = machine::read_desired(layout_.desired()); !desired)
        warn(text_of(desired.error()));
    return Exit::ok;
}

std::string LocalRemote::causes_outside() const { return {}; }

Result<std::string> LocalRemote::request(Ordinal agent, const std::string& operation) const {
    return api::Client(layout_.socket(agent)).request_operation(operation, request_deadline);
}

Result<std::string> LocalRemote::cancel(Ordinal agent, OperationId operation) const {
    return api::Client(layout_.socket(agent)).cancel_operation(operation, request_deadline);
}

// A short wait must not end a whole period late.
Span LocalRemote::polling_pause(Span waited) const {
    return std::clamp(Span{waited.us / 50}, milliseconds(20), milliseconds(200));
}

bool LocalRemote::has_stopped() const { return !running_up(layout_); }

std::string LocalRemote::name() const {
    return is_pod(layout_) ? "this pod" : layout_.root().string();
}

std::string LocalRemote::reworded(const std::string& text) const { return text; }

Exit LocalRemote::print_failure(const Failure& failure) const {
    return fail(failure.kind == FailureKind::refused ? Exit::refused : Exit::unreachable, failure);
}

// In a pod only its own replica is at hand.
std::vector<kubectl::Pod> LocalRemote::all_replicas() const {
    const std::string pod = read_file(layout_.pod()).value_or(std::nullopt).value_or("");
    const auto own = parse_replica_name(pod.substr(0, pod.find('\n')));
    std::vector<kubectl::Pod> found;
    for (Ordinal i{0}; i.value < limits::replicas_max; ++i.value)
        if (own ? own->ordinal == i : present(layout_.replica(i)) || present(layout_.socket(i)))
            found.push_back({i, "replica " + std::to_string(i.value), nullptr});
    return found;
}

Result<std::string> LocalRemote::ask_one(const kubectl::Pod& replica, const kubectl::Words&,
                                         const Here& here) const {
    return here(layout_, replica.ordinal);
}

std::string LocalRemote::spell(const std::string& verb, const std::string& flags) const {
    const bool is_default = layout_.root() == home_at(default_dir()).root();
    return "quorate " + verb + flags + (is_default ? "" : in_dir(layout_));
}

}  // namespace quorate::cli

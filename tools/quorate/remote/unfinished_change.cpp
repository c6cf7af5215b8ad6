#include "tools/quorate/remote/unfinished_change.hpp"

#include <iterator>
#include <sstream>

#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"

namespace quorate::cli::kubectl {
namespace {

const std::string change_annotation = "quorate/unfinished-change";

std::string headless_service_of(const Cluster& cluster) {
    return "service/" + text_field(cluster.statefulset(), "/spec/serviceName");
}

// A null `value` removes the annotation.
Result<void> annotate_service(const Cluster& cluster, const Json& value) {
    const Json patch = {{"metadata", {{"annotations", {{change_annotation, value}}}}}};
    QUORATE_TRY(cluster.kubectl(
        {"patch", headless_service_of(cluster), "--type", "merge", "--patch", json_line(patch)}));
    return {};
}

}  // namespace

std::optional<UnfinishedChange> unfinished_change_in(const Json& service) {
    const Json note =
        json_in(text_field(service, "/metadata/annotations/quorate~1unfinished-change"));
    UnfinishedChange change;
    for (const Json& word : field(note, "/command"))
        if (word.is_string()) change.command.push_back(word);
    if (change.command.empty() || (change.command[0] != "resize" && change.command[0] != "policy"))
        return std::nullopt;
    // A note cannot make a person create any other object than the StatefulSet of this Service.
    const Json& saved = field(note, "/statefulset");
    if (text_field(saved, "/kind") == "StatefulSet" &&
        field(saved, "/metadata/namespace") == field(service, "/metadata/namespace") &&
        text_field(saved, "/spec/serviceName") == text_field(service, "/metadata/name"))
        change.statefulset = saved;
    return change;
}

Result<std::optional<UnfinishedChange>> unfinished_change(const Cluster& cluster) {
    const std::string service = QUORATE_TRY(cluster.kubectl(
        {"get", headless_service_of(cluster), "--ignore-not-found", "--output", "json"}));
    return unfinished_change_in(json_in(service));
}

Result<void> note_change(const Cluster& cluster, const UnfinishedChange& change) {
    return annotate_service(
        cluster, json_line({{"command", change.command}, {"statefulset", change.statefulset}}));
}

Result<void> clear_change(const Cluster& cluster) { return annotate_service(cluster, nullptr); }

Words command_to_continue(const Cluster& cluster, const UnfinishedChange& change) {
    Words words{"kubectl", "quorate"};
    words.insert(words.end(), change.command.begin(), change.command.end());
    words.push_back(cluster.name());
    std::istringstream flags(cluster.spoken().flags);
    words.insert(words.end(), std::istream_iterator<std::string>(flags), {});
    return words;
}

std::string command_to_abandon(const Cluster& cluster) {
    return "kubectl annotate " + headless_service_of(cluster) + " " + change_annotation + "-" +
           cluster.spoken().flags;
}

}  // namespace quorate::cli::kubectl

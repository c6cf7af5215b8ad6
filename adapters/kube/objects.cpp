#include "adapters/kube/objects.hpp"

#include <utility>

#include "adapters/json/field.hpp"

namespace quorate::kube {
namespace {

constexpr Span object_write_deadline = seconds(10);

}  // namespace

Result<Json> read_object(const Client& client, const Resource& resource, Span deadline) {
    Answer answer = QUORATE_TRY(client.get(resource, Read::quorum, deadline));
    if (answer.status == 404) return Json();
    if (!answer.ok()) return std::unexpected(failure_of(answer, resource));
    return std::move(answer.body);
}

Result<void> remove_object(const Client& client, const Resource& resource) {
    const Answer answer = QUORATE_TRY(client.remove(resource, object_write_deadline));
    if (answer.ok() || answer.status == 404) return {};
    return std::unexpected(failure_of(answer, resource));
}

std::string annotation_of(const Json& object, const std::string& key) {
    const Json& all = field(object, "/metadata/annotations");
    const auto found = all.find(key);
    return found != all.end() && found->is_string() ? found->get<std::string>() : "";
}

Result<void> annotate(const Client& client, const Resource& resource, Json object,
                      const std::string& key, const std::string& value) {
    if (annotation_of(object, key) == value) return {};
    object["metadata"]["annotations"].merge_patch({{key, value.empty() ? Json() : Json(value)}});
    const Answer answer = QUORATE_TRY(client.replace(resource, object, object_write_deadline));
    if (answer.status == 409) return unavailable("was changed meanwhile", to_text(resource));
    if (!answer.ok()) return std::unexpected(failure_of(answer, resource));
    return {};
}

}  // namespace quorate::kube

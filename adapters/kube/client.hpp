// Calls the Kubernetes API: JSON over HTTPS, with libcurl. Every call may block until its deadline
// and may come from any thread. Connections are kept and used again.
//
// A response with any HTTP status is an answer; its meaning depends on the call. A Failure means
// that there was no answer: `unavailable` when the request had no effect, `unknown` when it may
// have had one. If an overloaded server asks for a pause (429, Retry-After), it has done nothing,
// so the call is repeated after the pause when the deadline allows it.
#pragma once

#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <stop_token>
#include <string>

#include "adapters/base/result.hpp"
#include "adapters/kube/access.hpp"
#include "core/base/instant.hpp"

namespace quorate::kube {

using Json = nlohmann::json;

// One object, or all objects of its kind in a namespace when the name is empty.
struct Resource {
    std::string group;  // "v1", "apps/v1", ...
    std::string kind;   // in the plural: "configmaps"
    std::string space;
    std::string name;
};
std::string to_text(const Resource& resource);  // for people: "configmaps a/b"

struct Answer {
    int status = 0;
    Json body;
    Span retry_after = {};  // zero: the server did not say
    bool ok() const { return status >= 200 && status < 300; }
};

// The API's own message for an unexpected status. A missing permission is named with its verb and
// resource.
Failure failure_of(const Answer& answer, const Resource& resource);

// quorum: the present state. cached: from the API server's cache, which may be old. That is enough
// to notice a change, but not for a destructive decision (S12).
enum class Read { quorum, cached };

enum class Event { added, modified, deleted, bookmark };

class Client {
  public:
    static Result<std::unique_ptr<Client>> create(Access access);
    ~Client();
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    const Access& access() const;

    Result<Answer> get(const Resource& resource, Read read, Span deadline) const;
    // A list that has the object, or is empty. A watch may start at the version of the list.
    // `stop` ends the call within a second, with a Failure.
    Result<Answer> list(const Resource& resource, Span deadline, std::stop_token stop = {}) const;
    // `resource` names the object, whose metadata name must be the same.
    Result<Answer> create(const Resource& resource, const Json& object, Span deadline) const;
    // Refused by the API (409) unless the object's metadata resourceVersion is still the newest.
    Result<Answer> replace(const Resource& resource, const Json& object, Span deadline) const;

    // A strategic merge patch of the object's status: fields that it does not name stay as they
    // are. If it has a metadata uid, the API refuses it (422) unless the object has the same uid.
    Result<Answer> patch_status(const Resource& resource, const Json& patch, Span deadline) const;

    // Null: there is no such pod. The agents' only right on pods is to patch their status; an empty
    // patch changes nothing and answers with the pod.
    Result<Json> read_pod(const std::string& space, const std::string& name, Span deadline) const;

    Result<Answer> remove(const Resource& resource, Span deadline) const;

    // Calls `on_change` for each change of one object after `resource_version`, until the server
    // ends the watch, the watch fails, or `stop` is requested. The answer's
    // status: 200 when the watch ended as asked, 410 when the version is too old.
    Result<Answer> watch(const Resource& resource, const std::string& resource_version, Span length,
                         const std::stop_token& stop,
                         const std::function<void(Event, const Json&)>& on_change) const;

  private:
    struct Connections;
    explicit Client(std::unique_ptr<Connections> connections);
    std::unique_ptr<Connections> connections_;
};

}  // namespace quorate::kube

// Single objects of the API, for code that may wait some seconds for each call.
#pragma once

#include <string>

#include "adapters/kube/client.hpp"

namespace quorate::kube {

// Null: there is no such object.
Result<Json> read_object(const Client& client, const Resource& resource,
                         Span deadline = seconds(10));

// The object may be missing.
Result<void> remove_object(const Client& client, const Resource& resource);

// Empty: the object has none with this key.
std::string annotation_of(const Json& object, const std::string& key);

// `object`: as it was read. An empty value removes the annotation. Unavailable: the object has
// changed since.
Result<void> annotate(const Client& client, const Resource& resource, Json object,
                      const std::string& key, const std::string& value);

}  // namespace quorate::kube

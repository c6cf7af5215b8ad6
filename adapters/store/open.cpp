#include "adapters/store/places.hpp"

namespace quorate::store {

Result<std::unique_ptr<ObjectStore>> open_store(const std::string& url) {
    const std::size_t end = url.find("://");
    const std::string scheme = end == std::string::npos ? "file" : url.substr(0, end);
    if (scheme == "file") return open_directory(url);
    if (url.starts_with(in_pod)) return open_in_pod(url);
    if (scheme == "s3") return open_s3(url);
    if (scheme == "oci") return open_registry(url);
    return refused(
        "is not a snapshot store; use file:///path, s3://bucket/prefix, oci://registry/repository "
        "or, in a pod, container:///path",
        url);
}

}  // namespace quorate::store

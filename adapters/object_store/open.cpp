#include <algorithm>

#include "adapters/base/url.hpp"
#include "adapters/object_store/places.hpp"
#include "adapters/object_store/remote.hpp"
#include "adapters/object_store/watchdog.hpp"

namespace quorate::store {

std::unexpected<Failure> endless_listing(const std::string& url) {
    return refused(
        "the list of objects does not end; check the server, and give backups a folder of their "
        "own",
        url);
}

std::vector<Object> sorted_by_name(std::vector<Object> objects) {
    std::sort(objects.begin(), objects.end(),
              [](const Object& a, const Object& b) { return a.name < b.name; });
    const auto same = [](const Object& a, const Object& b) { return a.name == b.name; };
    objects.erase(std::unique(objects.begin(), objects.end(), same), objects.end());
    return objects;
}

bool is_url(std::string_view place) {
    return place.find("://") != std::string_view::npos || place.starts_with(through_rclone);
}

namespace {

Result<std::unique_ptr<ObjectStore>> open_by_kind(const std::string& url) {
    if (auto remote = open_remote(url)) return remote;
    if (!is_url(url) || url.starts_with("file:///")) return open_directory(url);
    const std::string shown = without_secrets(url);
    if (shown != url)
        return refused(
            "contains a user name, a password or parameters, which other users could see; put "
            "credentials in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, in docker login or in "
            "rclone config, not in the URL",
            shown);
    if (url.starts_with("file://")) return open_directory(url);
    if (url.starts_with(in_pod)) return open_in_pod(url);
    if (url.starts_with("s3://")) return open_s3(url);
    if (url.starts_with("oci://")) return open_registry(url);
    if (url.starts_with(through_rclone)) return open_rclone(url);
    return refused(
        "is not a snapshot store; use file:///path, s3://bucket/prefix, oci://registry/repository, "
        "rclone:REMOTE:path or, in a pod, container:///path",
        url);
}

}  // namespace

Result<std::unique_ptr<ObjectStore>> open_store(const std::string& url) {
    return open_with_watchdog(without_secrets(url), [&] { return open_by_kind(url); });
}

}  // namespace quorate::store

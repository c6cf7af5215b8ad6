// The kinds of places that open_store() knows, one file each.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "adapters/object_store/object_store.hpp"

namespace quorate::store {

// `url`: file:///path or a path.
Result<std::unique_ptr<ObjectStore>> open_directory(const std::string& url);

// `url`: container:///path. Refused: this is no pod, or the path is on none of its volumes.
Result<std::unique_ptr<ObjectStore>> open_in_pod(const std::string& url);

// `url`: s3://bucket/prefix.
Result<std::unique_ptr<ObjectStore>> open_s3(const std::string& url);

// The parts of such a URL. Refused also: there are no credentials.
struct S3Place {
    std::string bucket;
    std::string prefix;  // empty, or with a slash at its end
};
Result<S3Place> s3_place_of(const std::string& url);

// `url`: oci://registry/repository. Each object is a tag.
Result<std::unique_ptr<ObjectStore>> open_registry(const std::string& url);

// `url`: rclone:REMOTE:path. Refused: the program rclone is not in PATH.
Result<std::unique_ptr<ObjectStore>> open_rclone(const std::string& url);

// Bounds of a server's listing. A busy backup that is never pruned writes 17,280 objects a day.
inline constexpr std::size_t objects_max = 5'000'000;
inline constexpr std::size_t listing_pages_max = 50'000;

// The failure for a listing that exceeds these bounds, or that repeats a page.
std::unexpected<Failure> endless_listing(const std::string& url);

// As objects() returns them: sorted, and each name once.
std::vector<Object> sorted_by_name(std::vector<Object> objects);

}  // namespace quorate::store

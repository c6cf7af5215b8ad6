// Where snapshots lie. An object appears under its name only when all of it is there.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "adapters/base/result.hpp"

namespace quorate::store {

// Takes bytes in order, on the thread of the call that gives them. A failure ends that call at
// once: the rest is not transferred, and the call returns this failure.
using Sink = std::function<Result<void>(std::string_view bytes)>;

// A larger object goes to a server in parts of this size, so that memory stays small. S3 takes at
// most 10,000 parts, and each but the last must have at least 5 MiB.
inline constexpr std::size_t upload_part_size = std::size_t{8} << 20;

// How many threads may use one store at once. It keeps as many connections open.
inline constexpr std::size_t parallel_calls_max = 16;

// Without finish() nothing is left in the store.
class Upload {
  public:
    virtual ~Upload() = default;
    virtual Result<void> write(std::string_view bytes) = 0;
    virtual Result<void> finish() = 0;
};

struct Object {
    std::string name;
    std::uint64_t size = 0;  // in bytes
};

// read(), read_from() and remove() may be called from up to `parallel_calls_max` threads at once.
// The calls run in parallel, and none waits for the sink of another, except in a store that is read
// through a pod (remote.hpp). The stores that open_store() returns allow the other calls meanwhile,
// too; each Upload belongs to one thread.
class ObjectStore {
  public:
    virtual ~ObjectStore() = default;

    // Sorted by name. What is left of an upload that was killed may be among them, as NAME.part.
    virtual Result<std::vector<Object>> objects() = 0;
    // Refused: a retry would not help, and other objects are not affected. There is no such object,
    // or it is archived, or its file cannot be read; the message says which, and objects() lists
    // those that exist. Unavailable: the store is away, or denies access.
    virtual Result<void> read(const std::string& name, const Sink& to) = 0;
    // The same without the first `offset` bytes; `offset` is less than the size. A directory, S3, a
    // registry and rclone do not transfer these bytes. By default they are read and dropped.
    virtual Result<void> read_from(const std::string& name, std::uint64_t offset, const Sink& to) {
        return read(name, [&](std::string_view bytes) {
            const std::size_t skipped = offset < bytes.size() ? offset : bytes.size();
            offset -= skipped;
            return to(bytes.substr(skipped));
        });
    }
    // Refused: there is one already. It is never replaced.
    virtual Result<std::unique_ptr<Upload>> create(const std::string& name) = 0;
    virtual Result<void> remove(const std::string& name) = 0;
    // Why create() would fail, as far as that shows without a write. Only a directory shows it.
    virtual std::error_code write_error() { return {}; }
};

// A directory of the pod where this runs, as in vCluster.
inline constexpr std::string_view in_pod = "container://";

// Any storage that the program rclone knows.
inline constexpr std::string_view through_rclone = "rclone:";

// Whether `place` names a store by its kind, as s3://bucket and rclone:remote:path do. Anything
// else is a path.
bool is_url(std::string_view place);

// `url`: file:///path, a path, s3://bucket/prefix, oci://registry/repository, rclone:REMOTE:path
// or container:///path. Refused: the URL has a user part or parameters, so one that is accepted
// has no secret and may be printed; the directory does not exist, because a disk for backups may
// not be mounted; or there are no credentials for S3. If the store hangs, in this call or a later
// one, a warning on standard error names it within ten seconds.
Result<std::unique_ptr<ObjectStore>> open_store(const std::string& url);

}  // namespace quorate::store

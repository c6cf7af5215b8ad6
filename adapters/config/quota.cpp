#include "adapters/config/quota.hpp"

#include <sys/statvfs.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <limits>

#include "adapters/config/etcd_arguments.hpp"
#include "core/model/policy.hpp"

namespace quorate::agent {
namespace {

constexpr std::uint64_t mib = std::uint64_t{1} << 20;

// etcd warns of a larger quota [v3.5 server/storage/quota.go MaxQuotaBytes].
constexpr Bytes advised_quota_max{8192 * mib};

// Beside the database: five log segments [embed/config.go DefaultMaxWALs], the one that is written
// and the one that is created in advance [wal/file_pipeline.go], 64 MiB each [wal/wal.go
// SegmentSizeBytes]. The agent's journal and logs take as much as one more.
constexpr Bytes beside{8 * 64 * mib};

// A smaller database holds no cluster. Then the volume is reported as too small.
constexpr Bytes least{64 * mib};

std::string in_mib(Bytes size) { return std::to_string(size.value / mib) + " MiB"; }

// Twice the database: defragmentation writes a copy beside it [backend/backend.go defrag], and so
// does a member that receives its leader's snapshot [etcdserver/api/snap/db.go SaveDBFrom].
Bytes needed_for(Bytes quota) { return {2 * quota.value + beside.value}; }

std::string way_on(Bytes volume) {
    const bool some = needed_for(least) <= volume;
    return std::string("; ") +
           (some ? "set the quota to " + std::to_string(largest_quota(volume).value) +
                       " at most, or "
                 : "") +
           "use a larger volume (persistence.volumeClaim.size)";
}

}  // namespace

Bytes claim_for_quota(Bytes quota) { return {quota.value / 2 * 5}; }

Bytes largest_quota(Bytes volume) {
    if (volume < needed_for(least)) return least;
    return {(volume.value - beside.value) / 2};
}

Bytes quota_in_force(const std::vector<std::string>& arguments) {
    const std::int64_t named = named_quota(arguments).value_or(0);
    if (named < 0) return {std::numeric_limits<std::uint64_t>::max()};
    return named > 0 ? Bytes{static_cast<std::uint64_t>(named)} : default_quota;
}

Bytes quota_of_claim(Bytes claim) {
    return std::clamp(Bytes{claim.value / 5 * 2}, default_quota, advised_quota_max);
}

QuotaChoice quota_for(Bytes volume, const std::vector<std::string>& given, Bytes claim) {
    const auto named = named_quota(given);
    if (const Bytes raised = std::min(quota_of_claim(claim), largest_quota(volume));
        !named && raised > default_quota)
        return {{"--quota-backend-bytes=" + std::to_string(raised.value)}, {}};
    if (named && *named < 0)
        return {{},
                "--quota-backend-bytes=" + std::to_string(*named) +
                    " sets no limit: the volume of " + in_mib(volume) +
                    " will fill up before etcd refuses writes" + way_on(volume)};
    const Bytes wanted = quota_in_force(given);
    if (needed_for(wanted) <= volume) return {};
    const std::string needs = "including the logs and room to defragment, that quota needs " +
                              in_mib(needed_for(wanted)) + ", but the volume has " + in_mib(volume);
    if (named && *named > 0)
        return {{},
                "--quota-backend-bytes=" + std::to_string(*named) + " is too large: " + needs +
                    way_on(volume)};
    const std::string fitting =
        "--quota-backend-bytes=" + std::to_string(largest_quota(volume).value);
    if (volume < needed_for(least))
        return {{fitting},
                "the volume has " + in_mib(volume) + ": too small for any quota" + way_on(volume)};
    return {
        {fitting},
        fitting + " is used instead of etcd's default of " + in_mib(default_quota) + ": " + needs};
}

Result<Bytes> size_of_volume(const std::filesystem::path& directory) {
    struct statvfs found {};
    if (::statvfs(directory.c_str(), &found) != 0) return refused(std::strerror(errno), directory);
    return Bytes{static_cast<std::uint64_t>(found.f_blocks) * found.f_frsize};
}

}  // namespace quorate::agent

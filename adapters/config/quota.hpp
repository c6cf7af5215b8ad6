// Checks etcd's backend quota against the volume that it lies on. If the volume is large enough for
// the quota, a growing database ends in the NOSPACE alarm, and Quorate and etcd can recover from
// that. Otherwise it ends in a full disk, and neither can recover from that.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/base/ids.hpp"

namespace quorate::agent {

// The largest quota with which the alarm always comes before the volume is full.
Bytes largest_quota(Bytes volume);

// What etcd takes at most with these arguments; the highest number: there is no limit.
Bytes quota_in_force(const std::vector<std::string>& arguments);

// Two fifths of a volume claim, but at least etcd's default of 2 GiB and at most 8 GiB.
Bytes quota_of_claim(Bytes claim);
// The claim of which this quota is two fifths.
Bytes claim_for_quota(Bytes quota);

struct QuotaChoice {
    std::vector<std::string> arguments;  // for etcd, in addition to the given ones
    std::string warning;                 // one line for a person; empty: no problem
};
// A quota that the user has set stays, with a warning when it is too large. Otherwise the quota
// follows from the claim's size, lowered to fit the volume. A volume that shares its node's disk
// looks larger than its claim.
QuotaChoice quota_for(Bytes volume, const std::vector<std::string>& given, Bytes claim = {});

Result<Bytes> size_of_volume(const std::filesystem::path& directory);

}  // namespace quorate::agent

// Whether a person's approval of a recovery plan still holds for the record as it is now.
#pragma once

#include <string>

#include "core/model/record.hpp"

namespace quorate {

// `token` is that of the record's plan, or of the plan before some silent members reported that
// their volumes are lost. The person has then accepted the loss of those volumes already.
bool approves_recovery(const std::string& token, const ClusterRecord& record);

}  // namespace quorate

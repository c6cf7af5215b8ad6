// What `restore apply` and `recover apply` do with a plan, on a machine and through kubectl: put
// the snapshot on the volume of one replica, request the restore, and watch. The agents carry it
// out (core/lifecycles/restore.cpp). All functions print their steps.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "tools/cli/failure.hpp"
#include "tools/quorate/remote/remote.hpp"
#include "tools/quorate/restore/plan.hpp"

namespace quorate::cli {

inline constexpr const char* not_requested_yet = "interrupted; no restore was requested";

// Whether any member serves clients. Unavailable: the status cannot be read.
Result<bool> has_quorum(Remote& target);

// The last operation is the restore of this plan, and it is done.
bool was_carried_out(Remote& target, const std::string& token);

// The first step of a command, before it reads the source. Watches the restore of this plan if it
// is running, and refuses if it is done, another operation runs, or the cluster is paused. True:
// it has watched the restore to its end. False: a restore can be requested.
Result<bool> watch_or_refuse(Remote& target, const std::string& token, Span timeout);

// A salvage takes the data from the volumes, so that data has today's users itself.
enum class RestoredFrom : std::uint8_t { backup, volumes };

// The caller has checked the plan's token. `timeout` ends only the watching.
Result<void> apply_restore(Remote& target, const Restores& restores, const RestorePlan& plan,
                           Span timeout, RestoredFrom from = RestoredFrom::backup);

}  // namespace quorate::cli

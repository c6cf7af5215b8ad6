// Plays a scenario on real etcd processes on 127.0.0.1. At the end it stops them and deletes their
// directory, unless Files::stay is given.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include "adapters/base/result.hpp"
#include "sim/xv/stage.hpp"
#include "tools/xv/releases.hpp"

namespace quorate::xv {

enum class Files { go, stay };

// After a fault the directory is always kept, and the text of the fault names it.
sim::xv::Played play_real(const sim::xv::Scenario& scenario, const Release& release, Files files,
                          const sim::xv::OnProgress& on_progress = {});

}  // namespace quorate::xv

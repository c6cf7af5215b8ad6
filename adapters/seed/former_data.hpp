// Decides how long a volume's former data is kept and what is deleted when etcd needs the space,
// and reports both to the log and `status`.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "adapters/base/loop.hpp"
#include "adapters/disk/volume.hpp"

namespace quorate::agent {

struct Deleted {
    Kept what;
    std::string because;
};

struct FormerData {
    std::vector<Kept> kept = {};       // newest first
    std::deque<Deleted> deleted = {};  // by this agent since it started, the last few
};

class FormerDataKeeper {
  public:
    using Log = std::function<void(const std::string&)>;

    // `tasks`: runs the work on the volume, one task at a time.
    FormerDataKeeper(Loop& loop, Tasks& tasks, disk::Volume volume, Log log);

    // Looks at former data after the tasks that already wait, and then every few seconds.
    void look();
    // While the other replicas do not serve, nothing is deleted: the data may be the last copy of
    // acknowledged writes.
    void others_serve(bool they_do) { others_serve_ = they_do; }
    const FormerData& found() const { return found_; }

  private:
    struct Look;
    Look take_a_look() const;  // on a worker
    void take(Look seen);

    Tasks& tasks_;
    const disk::Volume volume_;
    Log log_;
    Timer again_;
    std::atomic<bool> others_serve_ = false;
    FormerData found_;
    std::string complained_;
};

}  // namespace quorate::agent

// An etcd that crashes again and again serves between its crashes. It counts as stable only when
// it has run clearly longer than it did between them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>

#include "core/base/instant.hpp"

namespace quorate::agent {

class CrashLoop {
  public:
    static constexpr std::size_t crashes_min = 3;
    // Crashes that are further apart are unrelated.
    static constexpr Span gap_max = minutes(2);

    explicit CrashLoop(Span proof_min) : proof_min_(proof_min) {}

    void crashed(Instant at) {
        if (at - last_ > gap_max) crashes_ = 0;
        if (crashes_++ == 0) first_ = last_ = at;
        gap_before_ = std::exchange(gap_, at - last_);
        last_ = at;
    }

    void forget() { crashes_ = 0; }

    // How long etcd must run to count as stable.
    Span proof() const {
        return std::min(std::max(std::max(gap_, gap_before_) * 2, proof_min_), gap_max);
    }
    bool is_looping(Instant now) const { return crashes_ >= crashes_min && now < last_ + proof(); }
    std::size_t crashes() const { return crashes_; }
    Span lasted() const { return last_ - first_; }

  private:
    Span proof_min_;
    std::size_t crashes_ = 0;
    Instant first_;
    Instant last_;
    Span gap_;  // between the last two crashes
    Span gap_before_;
};

}  // namespace quorate::agent

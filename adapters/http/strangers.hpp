// How often callers that a server does not know yet may connect. A TLS handshake takes the loop
// about half a millisecond, so all of them together get a twentieth of it. Internal header of
// adapters/http.
#pragma once

#include <algorithm>
#include <map>
#include <string>

#include "core/base/instant.hpp"

namespace quorate::http {

class Strangers {
  public:
    // A caller from this address has proven its key. Strangers then cannot keep it out.
    void exempt(const std::string& address, Instant now) {
        std::erase_if(exempt_until_, [&](const auto& one) { return one.second <= now; });
        exempt_until_[address] = now + exemption_lasts;
    }
    bool is_exempt(const std::string& address, Instant now) const {
        const auto found = exempt_until_.find(address);
        return found != exempt_until_.end() && now < found->second;
    }

    // One address cannot use up what all may have.
    bool may_connect(const std::string& address, Instant now) {
        if (is_exempt(address, now)) return true;
        std::erase_if(rested_at_, [&](const auto& one) { return one.second <= now; });
        const auto found = rested_at_.find(address);
        const Instant own = found == rested_at_.end() ? now : found->second;
        const Instant all = std::max(all_rested_at_, now);
        if (own >= now + each_period * each_burst || all >= now + all_period * all_burst)
            return false;
        rested_at_[address] = own + each_period;
        all_rested_at_ = all + all_period;
        return true;
    }

  private:
    // A server that is locked out was known too.
    static constexpr Span exemption_lasts = seconds(30);
    // A machine that waits to join calls five times a second.
    static constexpr Span each_period = milliseconds(50);
    static constexpr int each_burst = 64;
    static constexpr Span all_period = milliseconds(10);
    static constexpr int all_burst = 256;

    std::map<std::string, Instant> exempt_until_;
    std::map<std::string, Instant> rested_at_;  // from then on an address has its whole burst
    Instant all_rested_at_;
};

}  // namespace quorate::http

// How often callers that a server does not know yet may have it do a TLS handshake, which takes its
// only loop. Internal header of adapters/http.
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
    bool may_connect(const std::string& address, Instant now) const {
        const auto own = rested_at_.find(address);
        return is_exempt(address, now) ||
               (all_rested_at_ < now + all_period * all_burst &&
                (own == rested_at_.end() || own->second < now + each_period * each_burst));
    }

    // The server has done its part of a handshake. A connection that stalls before costs nothing.
    void count_handshake(const std::string& address, Instant now) {
        if (is_exempt(address, now)) return;
        std::erase_if(rested_at_, [&](const auto& one) { return one.second <= now; });
        rested_at_[address] = std::max(rested_at_[address], now) + each_period;
        all_rested_at_ = std::max(all_rested_at_, now) + all_period;
    }

  private:
    // A server that is locked out was known too.
    static constexpr Span exemption_lasts = seconds(30);
    // A machine that waits to join calls five times a second.
    static constexpr Span each_period = milliseconds(100);
    static constexpr int each_burst = 32;
    static constexpr Span all_period = milliseconds(50);
    static constexpr int all_burst = 96;

    std::map<std::string, Instant> exempt_until_;
    std::map<std::string, Instant> rested_at_;  // from then on an address has its whole burst
    Instant all_rested_at_;
};

}  // namespace quorate::http

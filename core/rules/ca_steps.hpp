// Which step a CA takes at each point of the rolling restarts that replace it
// (adapters/pki/ca_rotation.hpp).
#pragma once

#include <cstdint>

namespace quorate {

enum class CaStage : std::uint8_t { settled, next_is_trusted, next_signs };
enum class CaStep : std::uint8_t {
    none,
    trust_next,
    trust_next_for_lock_out,
    sign_by_next,
    forget_former,
};

// What a rollout is for this CA. A rollout of any other kind is none of these.
struct CaRolloutRole {
    bool begins = false;
    bool begins_lock_out = false;  // which may begin in any stage
    bool finishes = false;
};

constexpr CaStep next_ca_step(CaStage stage, CaRolloutRole role, bool all_have_restarted) {
    if (all_have_restarted)
        return role.begins && stage == CaStage::next_is_trusted ? CaStep::sign_by_next
                                                                : CaStep::none;
    if (role.begins && stage == CaStage::settled) return CaStep::trust_next;
    if (role.begins_lock_out) return CaStep::trust_next_for_lock_out;
    return role.finishes && stage == CaStage::next_signs ? CaStep::forget_former : CaStep::none;
}

}  // namespace quorate

#include "adapters/pki/ca_rotation.hpp"

#include "adapters/clock/clock.hpp"
#include "adapters/pki/x509.hpp"
#include "core/base/mix.hpp"

namespace quorate::pki {
namespace {

// The lower bits of an id are a digest of the upper ones, the kind of rollout and the CA that
// signs. That CA stays the same until the rollout has taken its last step.
constexpr std::uint64_t digest_mask = (std::uint64_t{1} << 40) - 1;

bool is_id_for(CaRollout kind, OperationId rollout, const Ca& ca) {
    return id_for(kind, ca, rollout.value) == rollout;
}

}  // namespace

OperationId id_for(CaRollout rollout, const Ca& ca, std::uint64_t random) {
    const std::vector<std::string> trusted = fingerprints_in(ca.certificates);
    const std::uint64_t upper = random & ~digest_mask;
    std::uint64_t digest = mix_text(mix(upper, static_cast<std::uint64_t>(rollout)),
                                    trusted.empty() ? "" : trusted.front());
    // A lock-out begins in any stage, so only the revision shows that it has begun.
    if (rollout == CaRollout::lock_out) digest = mix(digest, ca.revision);
    return OperationId{upper | (digest & digest_mask) | 1};
}

OperationId second_rollout_of(OperationId lock_out) { return {scramble(lock_out.value) | 1}; }

Result<Ca> ca_at(RolloutPoint point, OperationId rollout, const Ca& ca) {
    const bool is_locking_out = ca.lock_out != 0;
    const CaRolloutRole role{
        .begins = is_id_for(CaRollout::begin, rollout, ca) ||
                  (is_locking_out && rollout.value == ca.lock_out),
        .begins_lock_out = is_id_for(CaRollout::lock_out, rollout, ca),
        .finishes = is_id_for(CaRollout::finish, rollout, ca) ||
                    (is_locking_out && rollout == second_rollout_of({ca.lock_out}))};
    switch (next_ca_step(stage_of(ca), role, point == RolloutPoint::after_restarts)) {
        case CaStep::trust_next:
            return trust_next(ca);
        case CaStep::trust_next_for_lock_out:
            return trust_next_for_lock_out(ca, rollout.value);
        case CaStep::sign_by_next:
            return sign_by_next(ca);
        case CaStep::forget_former:
            return forget_former(ca);
        case CaStep::none:
            break;
    }
    return ca;
}

bool has_expired(const Ca& ca) {
    const std::vector<Certificate> trusted = certificates_in(ca.certificates);
    return !trusted.empty() && end_of(trusted.front().get()) <= clock::wall();
}

}  // namespace quorate::pki

#include "adapters/pki/ca_rotation.hpp"

#include <cstdlib>

#include "adapters/clock/clock.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/pki/x509.hpp"
#include "core/base/mix.hpp"

namespace quorate::pki {

OperationId rollout_of(const Authority& ca) {
    std::uint64_t id = ca.revision;
    for (const std::string& fingerprint : fingerprints_in(ca.certificates))
        id = mix(id, std::strtoull(fingerprint.c_str(), nullptr, 16));
    return OperationId{id | 1};
}

bool has_expired(const Authority& ca) {
    const std::vector<Certificate> trusted = certificates_in(ca.certificates);
    return !trusted.empty() && end_of(trusted.front().get()) <= clock::wall();
}

bool next_signs_after(OperationId rollout, const Authority& ca) {
    return stage_of(ca) == Stage::next_is_trusted && rollout_of(ca) == rollout;
}

Result<void> advance_ca_after(OperationId rollout, const std::filesystem::path& dir) {
    const auto ca = QUORATE_TRY(read_authority(dir));
    if (!ca) return {};
    if (next_signs_after(rollout, *ca)) {
        const Authority next = QUORATE_TRY(sign_by_next(*ca));
        QUORATE_TRY(replace_authority(dir, *ca, next));
    } else if (stage_of(*ca) != Stage::next_signs) {
        return {};
    }
    const std::vector<Listed> listed = QUORATE_TRY(list(dir));
    for (const Listed& one : listed)
        if (one.file == "client.crt" && one.signed_by != listed.front().fingerprint)
            QUORATE_TRY(renew(dir, {"client"}));
    return {};
}

}  // namespace quorate::pki

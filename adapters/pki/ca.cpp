#include "adapters/pki/ca.hpp"

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/pki/file_set.hpp"
#include "adapters/pki/x509.hpp"

namespace quorate::pki {
namespace {

namespace fs = std::filesystem;

constexpr const char* the_ca = "certificate authority";
constexpr std::size_t former_max = 8;

struct Made {
    std::string certificate;
    std::string key;
};

Result<Made> make_pair(std::optional<Instant> now) {
    const auto made =
        QUORATE_TRY(issue({.role = Role::ca, .now = now.value_or(clock::wall())}, the_ca));
    auto certificate = QUORATE_TRY(encoded(made.certificate.get(), the_ca));
    auto key = QUORATE_TRY(encoded(made.key.get(), the_ca));
    return Made{std::move(certificate), std::move(key)};
}

// The first `most` certificates, as PEM.
Result<std::string> joined(const std::vector<Certificate>& certificates, std::size_t most) {
    std::string text;
    for (std::size_t i = 0; i < std::min(most, certificates.size()); ++i) {
        auto one = encoded(certificates[i].get(), the_ca);
        if (!one) return one;
        text += *one;
    }
    return text;
}

// The certificates as PEM, beginning with the one that belongs to the key.
Result<std::string> headed_by(const std::string& key, const std::string& certificates) {
    std::vector<Certificate> all = certificates_in(certificates);
    const Key signing = key_in(key);
    const auto own = std::find_if(all.begin(), all.end(), [&](const Certificate& one) {
        return signing && belong_together(one.get(), signing.get());
    });
    if (own == all.end()) return refused("no trusted certificate matches the CA key", the_ca);
    std::rotate(all.begin(), own, own + 1);
    return joined(all, all.size());
}

std::unexpected<Failure> not_now(const char* wanted) {
    return refused(std::string("is not ready for this rotation step; ") + wanted, the_ca);
}

Result<void> write_locked(const fs::path& dir, const Ca& ca) {
    std::vector<Part> parts{{"crt", ca.certificates, 0644}, {"key", ca.key}};
    if (ca.revision > 0)
        parts.insert(parts.end(), {{"next.key", ca.next_key},
                                   {"former.crt", ca.former},
                                   {"former.key", ca.former_key},
                                   {"revision", std::to_string(ca.revision) + "\n"}});
    if (ca.lock_out != 0) parts.push_back({"lock-out", std::to_string(ca.lock_out) + "\n"});
    return replace_set(dir, "ca", parts);
}

Result<Ca> with_next(Ca ca, std::optional<Instant> now) {
    auto made = QUORATE_TRY(make_pair(now));
    // Text that is no certificate would hide the new one, and a thief may have left some.
    const std::vector<Certificate> trusted = certificates_in(ca.certificates);
    ca.certificates = QUORATE_TRY(joined(trusted, trusted.size())) + made.certificate;
    ca.next_key = std::move(made.key);
    ++ca.revision;
    return ca;
}

}  // namespace

Stage stage_of(const Ca& ca) {
    if (certificates_in(ca.certificates).size() < 2) return Stage::settled;
    return ca.next_key.empty() ? Stage::next_signs : Stage::next_is_trusted;
}

Result<Ca> make_ca(std::optional<Instant> now) {
    auto made = QUORATE_TRY(make_pair(now));
    return Ca{std::move(made.certificate), std::move(made.key)};
}

Result<Ca> trust_next(const Ca& ca, std::optional<Instant> now) {
    if (stage_of(ca) != Stage::settled) return not_now("a CA rotation is already in progress");
    return with_next(ca, now);
}

Result<Ca> trust_next_for_lock_out(const Ca& ca, std::uint64_t lock_out) {
    Ca next = QUORATE_TRY(with_next(ca, std::nullopt));
    next.lock_out = lock_out;
    return next;
}

Result<Ca> sign_by_next(const Ca& ca) {
    if (stage_of(ca) != Stage::next_is_trusted) return not_now("no new CA is trusted yet");
    Ca next = ca;
    next.former_key = std::exchange(next.key, std::exchange(next.next_key, ""));
    auto certificates = QUORATE_TRY(headed_by(next.key, next.certificates));
    next.certificates = std::move(certificates);
    ++next.revision;
    return next;
}

Result<Ca> forget_former(const Ca& ca) {
    if (stage_of(ca) != Stage::next_signs) return not_now("there is no old CA to remove");
    auto in_order = QUORATE_TRY(headed_by(ca.key, ca.certificates));
    std::vector<Certificate> trusted = certificates_in(in_order);
    std::vector<Certificate> former;
    std::move(trusted.begin() + 1, trusted.end(), std::back_inserter(former));
    for (Certificate& older : certificates_in(ca.former))
        former.push_back(std::move(older));
    auto certificates = QUORATE_TRY(joined(trusted, 1));
    auto forgotten = QUORATE_TRY(joined(former, former_max));
    return Ca{std::move(certificates), ca.key, "", std::move(forgotten), ca.revision + 1};
}

std::vector<std::string> fingerprints_in(const std::string& certificates) {
    std::vector<std::string> found;
    for (const Certificate& one : certificates_in(certificates))
        found.push_back(fingerprint_of(one.get()));
    return found;
}

bool follows(const Ca& newer, const Ca& older) {
    if (newer.revision < older.revision) return false;
    const auto known = fingerprints_in(newer.certificates + newer.former);
    const auto own = fingerprints_in(older.certificates);
    return std::any_of(own.begin(), own.end(), [&](const std::string& one) {
        return std::find(known.begin(), known.end(), one) != known.end();
    });
}

Result<std::optional<Ca>> read_ca(const fs::path& dir) {
    auto certificates = QUORATE_TRY(read_file(dir / "ca.crt"));
    auto key = QUORATE_TRY(read_file(dir / "ca.key"));
    if (!certificates || !key) return std::optional<Ca>();
    Ca ca{std::move(*certificates), std::move(*key)};
    const auto part = [&dir](const char* name) {
        const fs::path path = part_of(dir, "ca", name);
        const auto text = path.empty() ? std::nullopt : read_file(path).value_or(std::nullopt);
        return text.value_or("");
    };
    ca.next_key = part("next.key");
    ca.former = part("former.crt");
    ca.former_key = part("former.key");
    ca.revision = std::strtoull(part("revision").c_str(), nullptr, 10);
    ca.lock_out = std::strtoull(part("lock-out").c_str(), nullptr, 10);
    return std::optional(std::move(ca));
}

Result<void> write_ca(const fs::path& dir, const Ca& ca) {
    const auto turn = QUORATE_TRY(take_turn(dir));
    return write_locked(dir, ca);
}

}  // namespace quorate::pki

#include "adapters/pki/authority.hpp"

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

constexpr const char* the_authority = "certificate authority";
constexpr std::size_t former_max = 8;

struct Made {
    std::string certificate;
    std::string key;
};

Result<Made> make_pair(std::optional<Instant> now) {
    const auto made = QUORATE_TRY(
        issue({.role = Role::authority, .now = now.value_or(clock::wall())}, the_authority));
    auto certificate = QUORATE_TRY(encoded(made.certificate.get(), the_authority));
    auto key = QUORATE_TRY(encoded(made.key.get(), the_authority));
    return Made{std::move(certificate), std::move(key)};
}

// The first `most` certificates, as PEM.
Result<std::string> joined(const std::vector<Certificate>& certificates, std::size_t most) {
    std::string text;
    for (std::size_t i = 0; i < std::min(most, certificates.size()); ++i) {
        auto one = encoded(certificates[i].get(), the_authority);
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
    if (own == all.end())
        return refused("no trusted certificate matches the CA key", the_authority);
    std::rotate(all.begin(), own, own + 1);
    return joined(all, all.size());
}

tl::unexpected<Failure> not_now(const char* wanted) {
    return refused(std::string("is not ready for this rotation step; ") + wanted, the_authority);
}

Result<void> write_locked(const fs::path& dir, const Authority& authority) {
    std::vector<Part> parts{{"crt", authority.certificates, 0644}, {"key", authority.key}};
    if (authority.revision > 0)
        parts.insert(parts.end(), {{"next.key", authority.next_key},
                                   {"former.crt", authority.former},
                                   {"former.key", authority.former_key},
                                   {"revision", std::to_string(authority.revision) + "\n"}});
    return replace_set(dir, "ca", parts);
}

}  // namespace

Stage stage_of(const Authority& authority) {
    if (certificates_in(authority.certificates).size() < 2) return Stage::settled;
    return authority.next_key.empty() ? Stage::next_signs : Stage::next_is_trusted;
}

Result<Authority> make_authority(std::optional<Instant> now) {
    auto made = QUORATE_TRY(make_pair(now));
    return Authority{std::move(made.certificate), std::move(made.key)};
}

Result<Authority> trust_next(const Authority& authority, std::optional<Instant> now) {
    if (stage_of(authority) != Stage::settled)
        return not_now("a CA rotation is already in progress");
    auto made = QUORATE_TRY(make_pair(now));
    Authority next = authority;
    next.certificates += made.certificate;
    next.next_key = std::move(made.key);
    ++next.revision;
    return next;
}

Result<Authority> sign_by_next(const Authority& authority) {
    if (stage_of(authority) != Stage::next_is_trusted) return not_now("no new CA is trusted yet");
    Authority next = authority;
    next.former_key = std::exchange(next.key, std::exchange(next.next_key, ""));
    auto certificates = QUORATE_TRY(headed_by(next.key, next.certificates));
    next.certificates = std::move(certificates);
    ++next.revision;
    return next;
}

Result<Authority> forget_former(const Authority& authority) {
    if (stage_of(authority) != Stage::next_signs) return not_now("there is no old CA to remove");
    auto in_order = QUORATE_TRY(headed_by(authority.key, authority.certificates));
    std::vector<Certificate> trusted = certificates_in(in_order);
    std::vector<Certificate> former;
    std::move(trusted.begin() + 1, trusted.end(), std::back_inserter(former));
    for (Certificate& older : certificates_in(authority.former))
        former.push_back(std::move(older));
    auto certificates = QUORATE_TRY(joined(trusted, 1));
    auto forgotten = QUORATE_TRY(joined(former, former_max));
    return Authority{std::move(certificates), authority.key, "", std::move(forgotten),
                     authority.revision + 1};
}

std::vector<std::string> fingerprints_in(const std::string& certificates) {
    std::vector<std::string> found;
    for (const Certificate& one : certificates_in(certificates))
        found.push_back(fingerprint_of(one.get()));
    return found;
}

bool follows(const Authority& newer, const Authority& older) {
    if (newer.revision < older.revision) return false;
    const auto known = fingerprints_in(newer.certificates + newer.former);
    const auto own = fingerprints_in(older.certificates);
    return std::any_of(own.begin(), own.end(), [&](const std::string& one) {
        return std::find(known.begin(), known.end(), one) != known.end();
    });
}

Result<std::optional<Authority>> read_authority(const fs::path& dir) {
    auto certificates = QUORATE_TRY(read_file(dir / "ca.crt"));
    auto key = QUORATE_TRY(read_file(dir / "ca.key"));
    if (!certificates || !key) return std::optional<Authority>();
    Authority authority{std::move(*certificates), std::move(*key)};
    const auto part = [&dir](const char* name) {
        const fs::path path = part_of(dir, "ca", name);
        const auto text = path.empty() ? std::nullopt : read_file(path).value_or(std::nullopt);
        return text.value_or("");
    };
    authority.next_key = part("next.key");
    authority.former = part("former.crt");
    authority.former_key = part("former.key");
    authority.revision = std::strtoull(part("revision").c_str(), nullptr, 10);
    return std::optional(std::move(authority));
}

Result<void> write_authority(const fs::path& dir, const Authority& authority) {
    const auto turn = take_turn(dir);
    if (!turn) return tl::unexpected(turn.error());
    return write_locked(dir, authority);
}

Result<std::optional<Authority>> change_authority(
    const fs::path& dir, const std::function<Result<Authority>(const Authority&)>& step) {
    const auto turn = QUORATE_TRY(take_turn(dir));
    const auto before = QUORATE_TRY(read_authority(dir));
    if (!before) return before;
    const Authority after = QUORATE_TRY(step(*before));
    if (after != *before) QUORATE_TRY(write_locked(dir, after));
    return std::optional(after);
}

}  // namespace quorate::pki

#include "adapters/pki/signing_key.hpp"

#include <array>
#include <charconv>
#include <optional>
#include <sstream>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/pki/x509.hpp"

namespace quorate::pki {
namespace {

constexpr std::string_view public_key_prefix = "ed25519:";
constexpr std::string_view replaces_label = "replaces:";
constexpr std::string_view made_label = "made:";
constexpr std::size_t replaced_keys_max = 32;  // each manifest names them
using RawPublicKey = std::array<unsigned char, 32>;
using SigningContext = std::unique_ptr<EVP_MD_CTX, Freed<EVP_MD_CTX, EVP_MD_CTX_free>>;

const unsigned char* octets_of(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
}

// Only lower-case digits, so that one key has one text.
std::optional<RawPublicKey> raw_public_key(std::string_view text) {
    RawPublicKey raw{};
    if (!text.starts_with(public_key_prefix)) return std::nullopt;
    text.remove_prefix(public_key_prefix.size());
    if (text.size() != 2 * raw.size() || text.find_first_not_of("0123456789abcdef") != text.npos)
        return std::nullopt;
    for (std::size_t i = 0; i < raw.size(); ++i)
        std::from_chars(text.data() + 2 * i, text.data() + 2 * i + 2, raw[i], 16);
    return raw;
}

}  // namespace

Result<SigningKey> new_signing_key() {
    const Key key(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"));
    if (!key) return unavailable("cannot be created: " + openssl_text(), signing_key_file);
    auto pem = QUORATE_TRY(encoded(key.get(), signing_key_file));
    return parse_signing_key(std::move(pem), signing_key_file);
}

// Readers of PEM pass over text before the key (RFC 7468, section 2).
Result<SigningKey> next_signing_key(const std::string& former_pem, Instant wall) {
    const SigningKey key = QUORATE_TRY(new_signing_key());
    const auto former = parse_signing_key(former_pem, signing_key_file);
    if (!former) return key;
    std::vector<std::string> replaced = former->replaced_keys;
    replaced.insert(replaced.begin(), former->public_key);
    replaced.resize(std::min(replaced.size(), replaced_keys_max));
    std::string text = std::string(made_label) + " " + utc_stamp_ms(wall) + "\n";
    for (const std::string& one : replaced)
        text += std::string(replaces_label) + " " + one + "\n";
    return parse_signing_key(text + key.pem, signing_key_file);
}

Result<SigningKey> parse_signing_key(std::string pem, const std::string& where) {
    const Key key = key_in(pem);
    RawPublicKey raw{};
    std::size_t size = raw.size();
    if (!key || EVP_PKEY_get_id(key.get()) != EVP_PKEY_ED25519 ||
        EVP_PKEY_get_raw_public_key(key.get(), raw.data(), &size) != 1)
        return refused(
            "is not an Ed25519 private key in PEM; put the key back, or create another one with "
            "openssl genpkey -algorithm ed25519",
            where);
    SigningKey parsed{std::move(pem), std::string(public_key_prefix) +
                                          hex_of({reinterpret_cast<char*>(raw.data()), size})};
    std::istringstream words(parsed.pem.substr(0, parsed.pem.find("-----")));
    for (std::string label, value; words >> label >> value;) {
        if (label == made_label) parsed.made_at = parse_utc(value).value_or(Instant{});
        if (label == replaces_label && is_public_signing_key(value))
            parsed.replaced_keys.push_back(value);
    }
    return parsed;
}

Result<SigningKey> read_signing_key(const std::filesystem::path& file) {
    auto text = QUORATE_TRY(read_file(file));
    if (!text) return SigningKey{};
    return parse_signing_key(std::move(*text), file);
}

Result<std::string> public_signing_key(const std::filesystem::path& file) {
    const auto key = QUORATE_TRY(read_signing_key(file));
    return key.public_key;
}

bool is_public_signing_key(std::string_view text) { return raw_public_key(text).has_value(); }

Result<std::string> sign(const SigningKey& key, std::string_view message) {
    const Key parsed = key_in(key.pem);
    const SigningContext context(EVP_MD_CTX_new());
    std::string signature(signature_size, '\0');
    std::size_t size = signature.size();
    if (!parsed || !context ||
        EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, parsed.get()) != 1 ||
        EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                       octets_of(message), message.size()) != 1)
        return unavailable("cannot sign: " + openssl_text(), signing_key_file);
    return signature;
}

bool is_signed_by(std::string_view public_key, std::string_view message,
                  std::string_view signature) {
    const auto raw = raw_public_key(public_key);
    if (!raw) return false;
    const Key key(EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, raw->data(), raw->size()));
    const SigningContext context(EVP_MD_CTX_new());
    const bool holds =
        key && context &&
        EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key.get()) == 1 &&
        EVP_DigestVerify(context.get(), octets_of(signature), signature.size(), octets_of(message),
                         message.size()) == 1;
    if (!holds) openssl_text();  // clears the error, which a later TLS call would find
    return holds;
}

}  // namespace quorate::pki

#include "adapters/server/peers/token.hpp"

#include <openssl/crypto.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <set>

#include "adapters/base/random.hpp"
#include "adapters/base/sha256.hpp"
#include "core/base/check.hpp"
#include "core/wire/consensus.hpp"

namespace quorate::servers {
namespace {

// A machine that poses as a server gets an HMAC, and can try tokens against it at leisure.
constexpr std::size_t token_size_min = 20;
constexpr std::size_t token_size_max = 256;
constexpr std::size_t token_characters_min = 8;  // different ones

constexpr std::string_view cluster_prefix = "quorate-";
constexpr std::size_t cluster_digits = 12;
constexpr std::size_t secret_digits = 32;
// Each of the 72 grants costs an HMAC of the packet, and a stranger may send one.
constexpr std::size_t tried_packet_size_max = 16 << 10;

std::string random_digits(std::size_t count) {
    const std::array<std::uint64_t, 2> bits{random_number(), random_number()};
    return hex_of({reinterpret_cast<const char*>(bits.data()), sizeof bits}).substr(0, count);
}

std::string proof_of(const Token& token, std::string_view packet, std::string_view answers) {
    return hmac_sha256(token.text, "proof " + hex_of(answers) + " " + std::string(packet));
}

}  // namespace

Result<Token> parse_token(const std::string& text, const std::string& where) {
    const auto is_printable = [](char c) { return c > ' ' && c <= '~'; };
    if (text.size() < token_size_min || text.size() > token_size_max ||
        !std::ranges::all_of(text, is_printable))
        return refused("is no token: it must be one word of " + std::to_string(token_size_min) +
                           " to " + std::to_string(token_size_max) +
                           " characters; quorate token create prints one on any server",
                       where);
    // A machine that poses as a server gets a proof, against which it can try guesses at leisure.
    if (std::set(text.begin(), text.end()).size() < token_characters_min)
        return refused("is too easy to guess; take the output of openssl rand -hex 16", where);
    Token token{text};
    const std::string cluster = text.substr(0, text.find('.'));
    if (!is_cluster_name(cluster)) return token;
    token.cluster = cluster;
    const std::size_t end_at = cluster.size() + secret_digits + 2;
    if (text.size() <= end_at || text[end_at - 1] != '.') return token;
    std::uint32_t end = 0;
    std::from_chars(text.data() + end_at, text.data() + text.size(), end);
    token.ends = Instant{} + seconds(end);
    return token;
}

std::string new_cluster_name() {
    return std::string(cluster_prefix) + random_digits(cluster_digits);
}

bool is_cluster_name(std::string_view text) {
    return text.size() == cluster_prefix.size() + cluster_digits &&
           text.starts_with(cluster_prefix) &&
           text.find_first_not_of("0123456789abcdef", cluster_prefix.size()) == text.npos;
}

Token new_token(const std::string& cluster) {
    return {cluster + "." + random_digits(secret_digits), cluster};
}

Token short_lived_token(const std::string& long_lived, const std::string& cluster,
                        const Grant& grant) {
    const std::int64_t whole = grant.ends.us / seconds(1).us;
    const std::string end = std::to_string(whole);
    std::string purpose = "token " + end;
    if (grant.machines != 0)
        purpose += " for " + std::to_string(grant.machines) + " by " +
                   std::to_string(grant.printed_by.value);
    const std::string secret = hex_of(hmac_sha256(long_lived, purpose)).substr(0, secret_digits);
    return {cluster + "." + secret + "." + end, cluster, Instant{} + seconds(whole),
            grant.machines};
}

consensus::Proven prove(const Token& token, const consensus::Packet& packet,
                        std::string_view answers) {
    const std::string bytes = wire::encode(packet);
    return {token.ends, bytes, proof_of(token, bytes, answers)};
}

bool is_proven(const consensus::Proven& proven, const Token& token, std::string_view answers) {
    const std::string expected = proof_of(token, proven.packet, answers);
    return !token.text.empty() && proven.proof.size() == expected.size() &&
           CRYPTO_memcmp(proven.proof.data(), expected.data(), expected.size()) == 0;
}

std::optional<Token> token_of(const consensus::Proven& request, const std::string& long_lived,
                              const std::string& cluster) {
    if (long_lived.empty() || request.token_ends < Instant{}) return std::nullopt;
    const Token token = request.token_ends == Instant{}
                            ? Token{long_lived, cluster}
                            : short_lived_token(long_lived, cluster, {request.token_ends});
    // An end within the first second would be rounded to "never".
    if (token.ends != request.token_ends) return std::nullopt;
    if (is_proven(request, token)) return token;
    if (token.ends == Instant{} || request.packet.size() > tried_packet_size_max)
        return std::nullopt;
    for (Grant grant{token.ends, 1}; grant.machines <= token_machines_max; ++grant.machines)
        for (grant.printed_by = {}; grant.printed_by.value < limits::replicas_max;
             ++grant.printed_by.value)
            if (Token tried = short_lived_token(long_lived, cluster, grant);
                is_proven(request, tried))
                return tried;
    return std::nullopt;
}

}  // namespace quorate::servers

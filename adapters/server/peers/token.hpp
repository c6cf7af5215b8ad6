// Tokens, with which a machine and a cluster prove to each other that they belong together. A token
// is never sent; each side shows an HMAC with it.
//
//     CLUSTER.SECRET        long-lived; a person may choose any other text instead
//     CLUSTER.SECRET.END    short-lived; any server derives it from the long-lived one and its
//     Grant
//
// Of the Grant, only END is in the text and in a request. A server finds the rest by trying each.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "adapters/base/result.hpp"
#include "core/base/limits.hpp"
#include "core/consensus/protocol.hpp"

namespace quorate::servers {

struct Token {
    std::string text;
    std::string cluster = {};  // empty: a person has chosen the text
    Instant ends = {};         // wall time; 0: never
    // Only where the token is derived: how many machines it admits (token_uses.hpp); 0: any number.
    std::uint32_t machines = 0;
};

inline constexpr std::uint32_t token_machines_max = limits::replicas_max - 1;

// What a short-lived token is made for. Equal grants give equal tokens.
struct Grant {
    Instant ends;                // rounded down to a second
    std::uint32_t machines = 0;  // 0: any number, as earlier releases have printed it
    Ordinal printed_by = {};
};

// Refused: it is too short or too uniform to be safe, or is no single word. `where` names it in the
// message.
Result<Token> parse_token(const std::string& text, const std::string& where);

std::string new_cluster_name();
bool is_cluster_name(std::string_view text);
Token new_token(const std::string& cluster);
Token short_lived_token(const std::string& long_lived, const std::string& cluster,
                        const Grant& grant);

// `answers`: the proof of the request that this packet answers; empty for a request.
consensus::Proven prove(const Token& token, const consensus::Packet& packet,
                        std::string_view answers = {});
bool is_proven(const consensus::Proven& proven, const Token& token, std::string_view answers = {});

// For a server: the token with which this request was made, also if that has expired. nullopt: it
// was made with no token of this cluster.
std::optional<Token> token_of(const consensus::Proven& request, const std::string& long_lived,
                              const std::string& cluster);

}  // namespace quorate::servers

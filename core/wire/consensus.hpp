// What servers send and store, as bytes. A server keeps the unknown fields of what it stores, or
// else it would propose a state without them. It skips the other unknown fields of a packet.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "core/consensus/protocol.hpp"
#include "core/wire/error.hpp"

namespace quorate::wire {

std::string encode(const consensus::Packet& packet);
std::optional<consensus::Packet> decode_packet(std::string_view bytes);
// Whether the bytes are one body with this index in Packet::body. Decodes nothing of that body.
bool has_body(std::string_view bytes, std::size_t index);

// nullopt also for a packet with another body, which is not decoded.
template <class Body>
std::optional<Body> decode_body(std::string_view bytes) {
    if (!has_body(bytes, consensus::Packet{Body{}}.body.index())) return std::nullopt;
    auto packet = decode_packet(bytes);
    Body* body = packet ? std::get_if<Body>(&packet->body) : nullptr;
    return body == nullptr ? std::nullopt : std::optional(std::move(*body));
}

std::string encode(const consensus::Acceptor& acceptor);
std::variant<consensus::Acceptor, WireError> decode_acceptor(std::string_view bytes);

}  // namespace quorate::wire

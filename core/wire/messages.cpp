// Encodes and decodes the types that are written by themselves, except the cluster record. Each has
// a header of its own.
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>

#include "core/wire/codec.hpp"
#include "core/wire/command.hpp"
#include "core/wire/consensus.hpp"
#include "core/wire/decision.hpp"
#include "core/wire/event.hpp"
#include "core/wire/peer.hpp"
#include "core/wire/server.hpp"
#include "core/wire/state.hpp"

namespace quorate::wire {
namespace {

using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedInputStream;
using google::protobuf::io::CodedOutputStream;

constexpr int kFirstObservation = 16;

std::uint32_t tag_of(std::uint32_t observation) {
    return WireFormatLite::MakeTag(static_cast<int>(observation),
                                   WireFormatLite::WIRETYPE_LENGTH_DELIMITED);
}

// Reads the observation of an event as number and bytes. It comes after all other fields.
std::optional<UnknownObservation> unknown_in(std::string_view bytes) {
    CodedInputStream in(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                        static_cast<int>(bytes.size()));
    const std::uint32_t tag = in.ReadTag();
    const int number = WireFormatLite::GetTagFieldNumber(tag);
    int size = 0;
    UnknownObservation unknown{static_cast<std::uint32_t>(number), {}};
    if (number < kFirstObservation || tag != tag_of(unknown.tag) ||
        !in.ReadVarintSizeAsInt(&size) || !in.ReadString(&unknown.bytes, size))
        return std::nullopt;
    return unknown;
}

}  // namespace

std::string encode(const Event& event) {
    std::string bytes = encode_as(event);
    if (const auto* unknown = std::get_if<UnknownObservation>(&event.observation)) {
        std::uint8_t head[10];
        auto* end = CodedOutputStream::WriteVarint32ToArray(tag_of(unknown->tag), head);
        end = CodedOutputStream::WriteVarint32ToArray(
            static_cast<std::uint32_t>(unknown->bytes.size()), end);
        bytes.append(head, end);
        bytes += unknown->bytes;
    }
    return bytes;
}

std::variant<Event, WireError> decode_event(std::string_view bytes) {
    Event event;
    if (read_all(bytes, event)) return event;

    // If these bytes are an event, its number and instant have been read by now.
    event.observation = UnknownObservation{};
    const std::size_t head = encode_as(event).size();
    auto unknown = unknown_in(bytes.substr(std::min(head, bytes.size())));
    if (!unknown)
        return WireError{is_message(bytes) ? "the event does not contain exactly one observation"
                                           : "these bytes are not a valid event"};
    event.observation = std::move(*unknown);
    if (encode(event) != bytes) return not_understood(bytes, "event");
    return event;
}

std::string encode(const Command& command) { return encode_as(command); }
std::variant<Command, WireError> decode_command(std::string_view bytes) {
    return decode_as<Command>(bytes, "command");
}

std::string encode(const Decision& decision) { return encode_as(decision); }
std::variant<Decision, WireError> decode_decision(std::string_view bytes) {
    return decode_as<Decision>(bytes, "decision");
}

std::string encode(const State& state) { return encode_as(state); }
std::variant<State, WireError> decode_state(std::string_view bytes) {
    return decode_as<State>(bytes, "state");
}

std::string encode(const PeerReport& report) { return encode_as(report); }
std::optional<PeerReport> decode_report(std::string_view bytes) {
    PeerReport report;
    if (read_as(bytes, report)) return std::nullopt;
    return report;
}

std::string encode(const consensus::Packet& packet) { return encode_as(packet); }

std::optional<consensus::Packet> decode_packet(std::string_view bytes) {
    consensus::Packet packet;
    if (read_as(bytes, packet)) return std::nullopt;
    return packet;
}

bool has_body(std::string_view bytes, std::size_t index) {
    CodedInputStream in(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                        static_cast<int>(bytes.size()));
    const std::uint32_t first = shape_of<consensus::Packet>().fields.front().number;
    int size = 0;
    return in.ReadTag() == tag_of(first + static_cast<std::uint32_t>(index)) &&
           in.ReadVarintSizeAsInt(&size) &&
           static_cast<std::size_t>(size) ==
               bytes.size() - static_cast<std::size_t>(in.CurrentPosition());
}

std::string encode(const consensus::Acceptor& acceptor) { return encode_as(acceptor); }

std::variant<consensus::Acceptor, WireError> decode_acceptor(std::string_view bytes) {
    return decode_as<consensus::Acceptor>(bytes, "acceptor");
}

std::string encode(const server::JournalEntry& entry) { return encode_as(entry); }

std::optional<server::JournalEntry> decode_server_entry(std::string_view bytes) {
    server::JournalEntry entry;
    if (read_as(bytes, entry)) return std::nullopt;
    return entry;
}

}  // namespace quorate::wire

// What three servers have agreed on, for the tests and the fuzzer of the server's step.
#pragma once

#include <string>

#include "core/server/step.hpp"

namespace quorate::test {

inline consensus::ServerName server_name(std::uint32_t replica) {
    return {Ordinal{replica}, consensus::ServerId{10U + replica}, replica + 1U};
}

inline consensus::KeyChain keys_of(std::uint32_t replica) {
    return {{consensus::ServerKey{"key " + std::to_string(replica)}, replica + 1U}};
}

// Of server 0. The first `acceptors` servers have a vote.
inline consensus::Acceptor acceptor_of_three(std::uint32_t acceptors = 3) {
    consensus::Acceptor acceptor = consensus::founding_acceptor({Ordinal{0}, {20}}, Desired{3});
    consensus::Proposal& accepted = *acceptor.accepted;
    accepted.state.record.emplace().epoch = Epoch{1};
    accepted.state.admissions = 3;
    for (std::uint32_t i = 0; i < 3; ++i) {
        const consensus::ServerName name = server_name(i);
        accepted.state.servers[name.replica] = {std::to_string(i), name.id, name.admission,
                                                keys_of(i).front().key};
        if (i > 0 && i < acceptors) accepted.acceptors.push_back({name.replica, {20U + i}});
    }
    return acceptor;
}

// Gives the input, and lets the sync succeed that it asks for.
inline server::Effects take(server::Node& node, const server::Input& input, Span after = {}) {
    server::Effects effects = step(node, input, node.now + after);
    return effects.must_sync ? step(node, server::Synced{}, node.now) : effects;
}

inline constexpr std::uint64_t own_boot = 77;

inline server::Node started_server(std::uint32_t acceptors = 3) {
    server::Start start{.self = server_name(0), .boot = own_boot};
    for (std::uint32_t i = 0; i < 3; ++i)
        start.addresses[Ordinal{i}] = "10.0.0." + std::to_string(i + 1);
    server::Node node(std::move(start), Instant{} + hours(1));
    take(node, server::AcceptorLoaded{acceptor_of_three(acceptors), 5});
    return node;
}

}  // namespace quorate::test

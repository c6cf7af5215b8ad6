// Replaces the certificate authority (CA) of a cluster while it serves, with two commands and the
// same steps on a machine and in pods (adapters/pki/authority.hpp):
//
//     begin    The command adds the next CA and asks for a rolling restart. After it, an agent
//              makes the next CA sign (adapters/pki/ca_rotation.hpp).
//     finish   The command reissues all certificates, removes the old CA, and asks for a rolling
//              restart.
//
// Members and clients work in every state between these steps. So an interrupted or cancelled
// command leaves nothing to undo: the agents report the state, and the same command continues.
#pragma once

#include <filesystem>
#include <string>

#include "tools/quorate/remote/target.hpp"

namespace quorate::cli {

enum class CaStep { begin, finish };

// Prints each step and every failure. `timeout` is that of watch_operation().
Exit rotate_ca(Target& target, CaStep step, Span timeout);

// Reissues the certificates of every pod with the newest CA.
Result<void> renew_in_pods(const kubectl::Cluster& cluster);

// Lines for people: what clients must take from this directory between the two steps.
std::string files_for_clients(const std::filesystem::path& pki);

}  // namespace quorate::cli

// The files that prove an agent's identity to the others, as server and client at once. The CA file
// may hold several CAs, so that one can be replaced by another.
#pragma once

#include <filesystem>
#include <functional>

#include "core/consensus/key_list.hpp"

namespace quorate::peer {

// On servers, a certificate counts only with a key that is listed. Empty in pods.
struct ServerKeys {
    std::filesystem::path admissions = {};  // pki::ServerIdentity::certificates of this server
    // The present list; empty if it cannot be read. It is called on any thread.
    std::function<consensus::KeyList()> list = {};
    // Whether a server was last seen at this IP address. It is called on one thread.
    std::function<bool(const std::string& address)> has_address = {};
};

struct Files {
    std::filesystem::path ca;
    std::filesystem::path cert;
    std::filesystem::path key;
    ServerKeys server_keys = {};
};

}  // namespace quorate::peer

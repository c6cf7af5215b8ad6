// How servers of format 1, which have no keys of their own, learn each other's new keys. Internal
// header of adapters/formats/conversion.
//
// Each server makes a key that never leaves its machine, and shows it at its door. It then calls
// every other listed server at the address that it remembers, and takes the key that answers there
// with that replica's certificate of the cluster's CA. Format 1 trusted the same certificate from
// any address. Nothing is learnt from a caller, and once the list is written no code takes a key on
// the word of the CA again. So a disk that is stolen later holds only that server's key.
//
// The exchange waits for every server that still answers with the earlier program, because the two
// programs cannot agree on anything.
#pragma once

#include <functional>
#include <string>

#include "adapters/formats/conversion/server_directory.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "core/consensus/acceptor.hpp"

namespace quorate::formats {

// A new identity, which has certified its own admission. That second certificate distinguishes a
// server with its final key from one that still runs the earlier program.
Result<pki::ServerIdentity> identity_for_exchange(const consensus::ServerName& self);

struct ExchangedKeys {
    Interruption interruption = {};
    SmallMap<Ordinal, consensus::ServerKey> keys = {};  // of the others
};

// Returns when each other server in `accepted` has shown its key, or has been silent for
// `waiting.patience` while those with keys are a majority. The certificate of this server's agent
// must have its new key. To be called on the main thread.
Result<ExchangedKeys> exchange_keys(const machine::Layout& layout,
                                    const servers::LocalServer& local,
                                    const consensus::Proposal& accepted, const Waiting& waiting);

}  // namespace quorate::formats

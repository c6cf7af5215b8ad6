// Which machines have joined with which short-lived token. The list is one of the shared files, so
// it changes by compare-and-swap, and the count holds across servers and concurrent joins.
//
// A use is noted before the machine is admitted. It is open until the member of that machine
// serves, and so long the machine may ask again: an interrupted join begins anew with another id.
#pragma once

#include <string>

#include "adapters/server/peers/token.hpp"

namespace quorate::servers {

struct TokenUser {
    std::string name;
    std::string address;  // the other end of its connection, which it cannot choose freely
    consensus::ServerId id;
};

// The files of `state` with this use. They are unchanged for a token that admits any number of
// machines, and for a server that is listed. Refused: the token is used up. `now`: wall time.
Result<consensus::SharedFiles> with_token_use(const consensus::SharedState& state,
                                              const Token& token, const TokenUser& user,
                                              Instant now);

// The files of `state` once this server has finished its join. nullopt: they stay as they are.
std::optional<consensus::SharedFiles> with_closed_token_use(const consensus::SharedState& state,
                                                            consensus::ServerId id);

}  // namespace quorate::servers

// Turns the bytes that another machine has sent into inputs of the server's step. Bytes that cannot
// be used are an input too, and the core says what follows from them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/server/step.hpp"

namespace quorate::servers {

// `caller`: what the handshake has proven; absent: nothing. Bytes that are too many for that caller
// are not parsed.
server::Called read_call(std::optional<server::OtherServer> caller, std::string address,
                         std::string_view bytes);

std::optional<consensus::Receipt> read_receipt(std::string_view bytes);

}  // namespace quorate::servers

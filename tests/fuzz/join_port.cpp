// What a stranger sends to the port at which servers join, and what a machine with the token sends.
#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include "adapters/server/peers/token.hpp"
#include "core/wire/consensus.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    using namespace quorate;
    const auto packet = wire::decode_packet({reinterpret_cast<const char*>(bytes), size});
    if (!packet) return 0;
    if (!wire::decode_packet(wire::encode(*packet))) std::abort();
    const auto* request = std::get_if<consensus::Proven>(&packet->body);
    if (request == nullptr) return 0;
    static const servers::Token token = servers::new_token("quorate-0123456789ab");
    if (servers::token_of(*request, token.text, token.cluster)) std::abort();
    return 0;
}

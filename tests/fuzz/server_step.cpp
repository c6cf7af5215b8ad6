// What other machines send to a server, through the real parser into the server's step. An input is
// a series of pieces: a byte that gives the sender, the kind and a pause, two bytes of length, and
// the bytes.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "adapters/server/peers/batches.hpp"
#include "tests/unit/core/server/three_servers.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    using namespace quorate;
    if (size == 0) return 0;
    server::Node node = test::started_server(bytes[0] % 3U + 1U);
    for (std::size_t at = 1; at + 3 <= size;) {
        const unsigned how = bytes[at];
        const std::size_t length = bytes[at + 1] | std::size_t{bytes[at + 2]} << 8U;
        const auto piece =
            std::string_view(reinterpret_cast<const char*>(bytes), size).substr(at + 3, length);
        at += 3 + length;
        const std::uint32_t replica = how % 2 + 1;
        const unsigned standing = how >> 1U & 3U;  // 3: a stranger
        const server::OtherServer other{Ordinal{replica},
                                        static_cast<consensus::Standing>(standing % 3),
                                        test::keys_of(replica)};
        const bool is_receipt = (how & 8U) != 0;
        server::Input input = server::Answered{other.replica, "10.0.0.9", other};
        if (is_receipt)
            std::get<server::Answered>(input).receipt = servers::read_receipt(piece);
        else
            input = servers::read_call(standing == 3 ? std::nullopt : std::optional(other),
                                       "10.0.0.9", piece);
        const consensus::Acceptor before = node.participant->acceptor();
        const server::Effects effects = test::take(node, input);
        if (effects.entry && !replays(*effects.entry)) std::abort();
        const bool is_untrusted = !is_receipt && standing >= 2;
        if (is_untrusted && (node.participant->acceptor() != before || !effects.commands.empty()))
            std::abort();
        test::take(node, server::Woken{}, seconds(how >> 4U));
    }
    return 0;
}

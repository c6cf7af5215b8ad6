#include "adapters/server/peers/batches.hpp"

#include <utility>

#include "adapters/server/peers/network.hpp"
#include "core/wire/consensus.hpp"

namespace quorate::servers {
namespace {

// An address ends up in the hosts file.
bool is_address_or_empty(const std::string& text) {
    return text.empty() || as_address(text) == text;
}

}  // namespace

server::Called read_call(std::optional<server::OtherServer> caller, std::string address,
                         std::string_view bytes) {
    server::Called call{std::move(caller), std::move(address), bytes.size()};
    if (may_be_read(call.caller, call.size))
        call.batch = wire::decode_body<consensus::MessageBatch>(bytes);
    if (call.batch && !is_address_or_empty(call.batch->from.address)) call.batch.reset();
    return call;
}

std::optional<consensus::Receipt> read_receipt(std::string_view bytes) {
    auto receipt = wire::decode_body<consensus::Receipt>(bytes);
    if (!receipt || !is_address_or_empty(receipt->from.address)) return std::nullopt;
    for (const auto& [replica, address] : receipt->working)
        if (!is_address_or_empty(address)) return std::nullopt;
    return receipt;
}

}  // namespace quorate::servers

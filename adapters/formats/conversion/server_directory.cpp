#include "adapters/formats/conversion/server_directory.hpp"

#include "adapters/base/files.hpp"
#include "adapters/formats/conversion/former_settings.hpp"
#include "adapters/formats/conversion/key_exchange.hpp"
#include "adapters/formats/conversion/survey.hpp"
#include "adapters/formats/numbers.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/peers/calls.hpp"
#include "adapters/server/server_place.hpp"
#include "adapters/server/shared_files.hpp"

namespace quorate::formats {
namespace {

// The acceptor and its copy have some tens of KiB, and the other files are smaller.
constexpr std::uint64_t room_for_server_conversion = 1 << 20;

// Without an acceptor only the addresses say which servers there are. The server then gets a list
// of keys from this, and learns the rest from the others, as after any damage of that file.
consensus::Proposal servers_by_addresses(const servers::LocalServer& local) {
    consensus::Proposal guessed;
    guessed.state.admissions = local.self.admission;
    guessed.state.servers[local.self.replica] = {};
    for (const auto& [replica, address] : local.addresses) {
        guessed.state.servers[replica] = {.name = address, .id = {}};
        guessed.acceptors.push_back({replica, {}});
    }
    return guessed;
}

Result<void> keep_former_server_files(const machine::Layout& layout) {
    const std::filesystem::path folder = former_files(layout.cluster());
    QUORATE_TRY(make_directory(folder));
    for (const std::filesystem::path& file : {layout.acceptor(), layout.server(), layout.setup()})
        if (const auto bytes = QUORATE_TRY(read_file(file)))
            QUORATE_TRY(replace_file(folder / file.filename(), *bytes));
    return {};
}

// All servers edit the state in the same way, so it needs no agreement. They can differ only about
// a silent server, and the next proposal that is chosen settles that.
void convert_state(consensus::SharedState& state,
                   const SmallMap<Ordinal, consensus::ServerKey>& keys) {
    for (auto& [replica, server] : state.servers)
        if (const consensus::ServerKey* key = keys.find(replica)) server.key = *key;
    const machine::Layout relative("");
    for (consensus::SharedFile& file : state.files)
        if (file.name == relative.setup() || file.name.starts_with(relative.generations().native()))
            file.text = without_former_settings(file.text);
}

Result<Interruption> list_keys(const machine::Layout& layout, const servers::LocalServer& local,
                               consensus::Acceptor acceptor, const Waiting& waiting) {
    const bool has_state = acceptor.accepted.has_value();
    consensus::Proposal accepted = acceptor.accepted.value_or(servers_by_addresses(local));
    // Other servers may have this key already.
    if (!servers::read_identity(layout)) {
        const pki::ServerIdentity made = QUORATE_TRY(identity_for_exchange(local.self));
        QUORATE_TRY(servers::write_identity(layout, made));
    }
    QUORATE_TRY(ensure_certificates(layout, local));
    auto [interruption, keys] = QUORATE_TRY(exchange_keys(layout, local, accepted, waiting));
    if (interruption) return interruption;

    const pki::ServerIdentity identity = QUORATE_TRY(servers::read_identity(layout));
    keys[local.self.replica] = pki::server_key_in(identity.certificates);
    for (const auto& [replica, server] : accepted.state.servers)
        if (!keys.contains(replica))
            waiting.print_line("goes on without server " + server.name +
                               ", which does not answer; remove it, or let it join again");
    convert_state(accepted.state, keys);
    acceptor.accepted = std::move(accepted);
    QUORATE_TRY(keep_former_server_files(layout));
    QUORATE_TRY(has_state ? servers::write_acceptor(layout, acceptor)
                          : servers::write_key_list(layout, acceptor));
    return Interruption();
}

bool lists_a_key(const consensus::Acceptor& acceptor) {
    return acceptor.accepted &&
           std::ranges::any_of(acceptor.accepted->state.servers,
                               [](const auto& one) { return !one.second.key.value.empty(); });
}

// What follows from an acceptor that is converted.
Result<void> convert_copies(const machine::Layout& layout, const servers::LocalServer& local) {
    const auto acceptor = QUORATE_TRY(servers::read_acceptor(layout));
    if (!acceptor || !acceptor->accepted) return {};
    QUORATE_TRY(servers::write_key_list(layout, *acceptor));
    return servers::copy_shared_state(acceptor->accepted->state, nullptr, layout,
                                      local.options.etcd);
}

}  // namespace

Result<void> check_server_conversion(const machine::Layout& layout) {
    QUORATE_TRY(servers::read_local_server(layout));
    QUORATE_TRY(servers::read_acceptor(layout));
    auto room = check_room(layout.root(), room_for_server_conversion);
    if (!room) room.error().what = "cannot be converted to format 2: " + room.error().what;
    return room;
}

Result<Interruption> convert_server(const machine::Layout& layout, const Waiting& waiting) {
    QUORATE_TRY(check_server_conversion(layout));
    QUORATE_TRY(servers::end_leftover_agents(layout));
    // Once it has a key, the layout no longer shows that the directory has format 1.
    QUORATE_TRY(write_number(server_number_file(layout), 1));
    const servers::LocalServer local = QUORATE_TRY(servers::read_local_server(layout));
    const consensus::Acceptor acceptor =
        QUORATE_TRY(servers::read_acceptor(layout)).value_or(consensus::Acceptor());
    if (!lists_a_key(acceptor) && !present(layout.key_list()))
        if (const Interruption end = QUORATE_TRY(list_keys(layout, local, acceptor, waiting)))
            return end;
    QUORATE_TRY(convert_copies(layout, local));
    QUORATE_TRY(write_number(server_number_file(layout), server_directory.number));
    waiting.print_line("converted " + layout.root().string() +
                       " to format 2; its former files are in " +
                       former_files(layout.cluster()).string());
    return Interruption();
}

}  // namespace quorate::formats

#include "adapters/server/peers/other_servers.hpp"

#include <algorithm>

#include "adapters/base/files.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/text.hpp"
#include "adapters/machine/home.hpp"
#include "adapters/server/peers/local_files.hpp"

template <>
struct quorate::JsonFields<quorate::servers::RememberedServers> {
    static void of(auto& field, auto& x) {
        field("cluster", x.cluster);
        field("give_ups", x.growth.give_ups);
        field("reconfigurations", x.growth.reconfigurations);
        field("admissions", x.growth.admissions);
        field("names", x.names);
        field("addresses", x.addresses);
    }
};

namespace quorate::servers {

std::filesystem::path others_file(const std::filesystem::path& config_dir) {
    return config_dir / "others.json";
}

std::optional<RememberedServers> others_in(const std::string& cluster,
                                           const consensus::Proposal& chosen, Ordinal self,
                                           const consensus::Addresses& addresses) {
    RememberedServers others{cluster, growth_of(chosen), {}, {}};
    for (const auto& [replica, server] : chosen.state.servers) {
        if (replica == self) continue;
        others.names.push_back(server.name);
        if (const std::string* address = addresses.find(replica))
            others.addresses.push_back(*address);
    }
    if (others.names.empty()) return std::nullopt;
    std::ranges::sort(others.names);
    return others;
}

std::optional<RememberedServers> read_others(const std::filesystem::path& config_dir,
                                             const std::string& cluster) {
    if (config_dir.empty()) return std::nullopt;
    const std::filesystem::path file = others_file(config_dir);
    const std::string text = read_file(file).value_or(std::nullopt).value_or("");
    const auto others = decoded_strictly<RememberedServers>(json_in(text), file);
    if (!others || others->cluster != cluster) return std::nullopt;
    return *others;
}

Result<void> write_others(const std::filesystem::path& config_dir,
                          const std::optional<RememberedServers>& others) {
    if (config_dir.empty()) return {};
    if (!others) return remove_tree(others_file(config_dir));
    if (!present(config_dir)) QUORATE_TRY(make_directory(config_dir));
    return replace_file(others_file(config_dir), json_lines(encoded(*others)) + "\n");
}

std::optional<RememberedServers> awaited_others(const machine::Layout& layout) {
    const auto server = read_local_server(layout);
    if (!server) return std::nullopt;
    auto others = read_others(server->options.config_dir, machine::cluster_name(layout));
    const auto acceptor = read_acceptor(layout).value_or(std::nullopt);
    if (!others || !acceptor || !acceptor->accepted ||
        !is_behind_memory(*acceptor->accepted, others->growth))
        return std::nullopt;
    return others;
}

std::string describe_awaited(const RememberedServers& others) {
    std::string names;
    for (const std::string& name : others.names)
        names += (names.empty() ? "" : ", ") + name;
    return "the disk of this server went back to a copy from when it was the only voter, and none "
           "of the servers that it has known since answers: " +
           names;
}

}  // namespace quorate::servers

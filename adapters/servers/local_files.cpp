#include "adapters/servers/local_files.hpp"

#include <sys/stat.h>

#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/json/text.hpp"
#include "adapters/servers/network.hpp"
#include "core/base/limits.hpp"
#include "core/wire/consensus.hpp"

namespace quorate::pki {
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(NamedClient, name, uses_gateway, directory)
}  // namespace quorate::pki

namespace quorate::servers {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(ServerOptions, name, bind, advertise, tls_names,
                                                etcd, doors, config_dir, port_base, is_adopted,
                                                is_on_loopback)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Membership, options, token, mount, clients)

namespace {

constexpr std::size_t checksum_size = 32;

std::string checksum_of(std::string_view bytes) {
    Sha256 digest;
    digest.add(bytes);
    return digest.finish();
}

std::filesystem::path membership_file(const std::filesystem::path& config_dir) {
    return config_dir / "server.json";
}

tl::unexpected<Failure> damaged_file(const std::string& why, const std::filesystem::path& file) {
    return refused("is damaged (" + why +
                       "); put back a copy, or move the whole directory away and join again",
                   file);
}

}  // namespace

std::vector<std::uint16_t> ports_of_replica(const ServerOptions& options) {
    const Ports ports(options.port_base);
    if (options.is_adopted) return {ports.reports};
    return {ports.client, ports.peer, ports.reports};
}

Result<LocalServer> read_local_server(const machine::Layout& layout) {
    const auto text = QUORATE_TRY(read_file(layout.server()));
    if (!text) return refused("is not the directory of a server", layout.root());
    try {
        const nlohmann::json json = json_in(*text);
        LocalServer server{{Ordinal{json.at("replica").get<std::uint32_t>()},
                            consensus::ServerId{json.at("id").get<std::uint64_t>()},
                            json.at("admission").get<std::uint64_t>()},
                           json.at("options").get<ServerOptions>()};
        for (const nlohmann::json& one : json.at("addresses"))
            one.at("address").get_to(server.addresses[{one.at("replica").get<std::uint32_t>()}]);
        json.at("stands_alone").get_to(server.stands_alone);
        if (server.self.replica.value < limits::replicas_max) return server;
        return damaged_file("there is no such replica", layout.server());
    } catch (const nlohmann::json::exception& error) {
        return damaged_file(error.what(), layout.server());
    }
}

Result<void> write_local_server(const machine::Layout& layout, const LocalServer& server) {
    nlohmann::json addresses = nlohmann::json::array();
    for (const auto& [replica, address] : server.addresses)
        addresses.push_back({{"replica", replica.value}, {"address", address}});
    return replace_file(layout.server(), json_lines({{"replica", server.self.replica.value},
                                                     {"id", server.self.id.value},
                                                     {"admission", server.self.admission},
                                                     {"options", server.options},
                                                     {"addresses", addresses},
                                                     {"stands_alone", server.stands_alone}}) +
                                             "\n");
}

Result<std::optional<consensus::Acceptor>> read_acceptor(const machine::Layout& layout) {
    const std::string stored = QUORATE_TRY(read_file(layout.acceptor())).value_or("");
    const std::string bytes = stored.substr(std::min(stored.size(), checksum_size));
    if (stored.substr(0, checksum_size) != checksum_of(bytes)) return std::nullopt;
    auto decoded = wire::decode_acceptor(bytes);
    if (auto* acceptor = std::get_if<consensus::Acceptor>(&decoded)) return std::move(*acceptor);
    return refused("was written by a newer release of Quorate; install that release again",
                   layout.acceptor());
}

Result<void> write_acceptor(const machine::Layout& layout, const consensus::Acceptor& acceptor) {
    const std::string bytes = wire::encode(acceptor);
    return replace_file(layout.acceptor(), checksum_of(bytes) + bytes);
}

Result<std::optional<Membership>> read_membership(const std::filesystem::path& config_dir) {
    if (config_dir.empty()) return std::nullopt;
    const auto text = QUORATE_TRY(read_file(membership_file(config_dir)));
    if (!text) return std::nullopt;
    try {
        return json_in(*text).get<Membership>();
    } catch (const nlohmann::json::exception& error) {
        return damaged_file(error.what(), membership_file(config_dir));
    }
}

Result<void> write_membership(const Membership& membership) {
    const std::filesystem::path config_dir = membership.options.config_dir;
    if (!present(config_dir)) QUORATE_TRY(make_directory(config_dir));
    return replace_file(membership_file(config_dir), json_lines(membership) + "\n");
}

Result<void> forget_membership(const std::filesystem::path& config_dir) {
    return config_dir.empty() ? Result<void>() : remove_tree(membership_file(config_dir));
}

// By devices rather than by the table of mounts, to which a sandbox adds entries of its own.
std::filesystem::path mount_of(std::filesystem::path path) {
    std::error_code unreadable;
    if (auto real = std::filesystem::weakly_canonical(path, unreadable); !unreadable) path = real;
    struct stat own {};
    while (::stat(path.c_str(), &own) != 0 && path.has_relative_path())
        path = path.parent_path();
    struct stat above {};
    while (path.has_relative_path() && ::stat(path.parent_path().c_str(), &above) == 0 &&
           above.st_dev == own.st_dev)
        path = path.parent_path();
    return path;
}

}  // namespace quorate::servers

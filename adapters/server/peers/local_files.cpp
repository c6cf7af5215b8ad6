#include "adapters/server/peers/local_files.hpp"

#include <sys/stat.h>

#include <mutex>

#include "adapters/base/file_stamps.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/formats/numbers.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/text.hpp"
#include "adapters/json/unknown_fields.hpp"
#include "adapters/peer/trust.hpp"
#include "adapters/server/peers/network.hpp"
#include "adapters/server/peers/other_servers.hpp"
#include "core/base/limits.hpp"
#include "core/consensus/lock_out.hpp"
#include "core/wire/consensus.hpp"

namespace quorate::servers {
namespace {

struct AddressOfReplica {
    Ordinal replica;
    std::string address;
};

struct KeyOfReplica {
    Ordinal replica;
    std::string key;
};

struct WrittenKeyList {
    std::vector<KeyOfReplica> keys = {};
    std::uint64_t admissions = 0;
};

// With its addresses as a list.
struct WrittenServer {
    LocalServer server;
    std::vector<AddressOfReplica> addresses = {};
};

}  // namespace
}  // namespace quorate::servers

template <>
struct quorate::JsonFields<quorate::pki::NamedClient> {
    static void of(auto& field, auto& x) {
        field("name", x.name);
        field("uses_gateway", x.uses_gateway);
        field("directory", x.directory);
    }
};

template <>
struct quorate::JsonFields<quorate::servers::ServerOptions> {
    static void of(auto& field, auto& x) {
        field("name", x.name, may_be_missing);
        field("bind", x.bind, may_be_missing);
        field("advertise", x.advertise, may_be_missing);
        field("tls_names", x.tls_names, may_be_missing);
        field("etcd", x.etcd, may_be_missing);
        field("doors", x.doors, may_be_missing);
        field("config_dir", x.config_dir, may_be_missing);
        field("port_base", x.port_base, may_be_missing);
        field("is_adopted", x.is_adopted, may_be_missing);
        field("is_on_loopback", x.is_on_loopback, may_be_missing);
        field("site", x.site, may_be_missing);
    }
};

template <>
struct quorate::JsonFields<quorate::servers::Membership> {
    static void of(auto& field, auto& x) {
        field("options", x.options);
        field("token", x.token);
        field("mount", x.mount);
        field("clients", x.clients);
    }
};

template <>
struct quorate::JsonFields<quorate::servers::AddressOfReplica> {
    static void of(auto& field, auto& x) {
        field("replica", x.replica);
        field("address", x.address);
    }
};

template <>
struct quorate::JsonFields<quorate::servers::KeyOfReplica> {
    static void of(auto& field, auto& x) {
        field("replica", x.replica);
        field("key", x.key);
    }
};

template <>
struct quorate::JsonFields<quorate::servers::WrittenKeyList> {
    static void of(auto& field, auto& x) {
        field("keys", x.keys);
        field("admissions", x.admissions);
    }
};

template <>
struct quorate::JsonFields<quorate::servers::WrittenServer> {
    static void of(auto& field, auto& x) {
        field("replica", x.server.self.replica);
        field("id", x.server.self.id);
        field("admission", x.server.self.admission);
        field("options", x.server.options);
        field("addresses", x.addresses);
        field("stands_alone", x.server.stands_alone);
        field("given_up_by_replica", x.server.given_up_by.replica, may_be_missing);
        field("given_up_by_id", x.server.given_up_by.id, may_be_missing);
    }
};

namespace quorate::servers {
namespace {

constexpr const char* step_for_damaged_file =
    "put back a copy, or move the whole directory away and join again";
constexpr std::size_t checksum_size = 32;

std::string checksum_of(std::string_view bytes) {
    Sha256 digest;
    digest.add(bytes);
    return digest.finish();
}

// Keeps the fields of the present file that this release does not know.
template <class Written>
Result<void> rewrite_file(const std::filesystem::path& file, nlohmann::json next) {
    const nlohmann::json stored = json_in(read_file(file).value_or(std::nullopt).value_or(""));
    next = with_unknown_fields(std::move(next), {stored, encoded(decoded<Written>(stored))});
    return replace_file(file, json_lines(next) + "\n");
}

// Empty, so that no key is trusted, if the file is missing or damaged.
consensus::KeyList read_key_list(const std::filesystem::path& file) {
    const std::string text = read_file(file).value_or(std::nullopt).value_or("");
    const WrittenKeyList written =
        decoded_strictly<WrittenKeyList>(json_in(text), file).value_or(WrittenKeyList());
    consensus::KeyList list{{}, written.admissions};
    for (const auto& [replica, key] : written.keys)
        list.keys[replica] = {key};
    return list;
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
    auto [server, addresses] = QUORATE_TRY(
        decoded_strictly<WrittenServer>(json_in(*text), layout.server(), step_for_damaged_file));
    for (const auto& [replica, address] : addresses)
        server.addresses[replica] = address;
    if (server.self.replica.value < limits::replicas_max) return server;
    return refused(std::string("is damaged: there is no such replica; ") + step_for_damaged_file,
                   layout.server());
}

Result<void> write_local_server(const machine::Layout& layout, const LocalServer& server) {
    WrittenServer written{server};
    for (const auto& [replica, address] : server.addresses)
        written.addresses.push_back({replica, address});
    return rewrite_file<WrittenServer>(layout.server(), encoded(written));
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
    QUORATE_TRY(replace_file(layout.acceptor(), checksum_of(bytes) + bytes));
    return write_key_list(layout, acceptor);
}

Result<void> write_key_list(const machine::Layout& layout, const consensus::Acceptor& acceptor) {
    const auto list = key_list_of(acceptor);
    if (!list || list == read_key_list(layout.key_list())) return {};
    WrittenKeyList written{{}, list->admissions};
    for (const auto& [replica, key] : list->keys)
        written.keys.push_back({replica, key.value});
    return rewrite_file<WrittenKeyList>(layout.key_list(), encoded(written));
}

bool is_of_listed_server(const std::string& address, const consensus::Addresses& known,
                         const consensus::KeyList& list) {
    return std::ranges::any_of(known, [&](const auto& one) {
        return one.second == address && list.keys.contains(one.first);
    });
}

peer::ServerKeys server_keys_of(const machine::Layout& layout) {
    struct Cached {
        std::mutex mutex;
        std::vector<FileStamp> stamps;
        consensus::KeyList list;
    };
    const auto list = [file = layout.key_list(), cached = std::make_shared<Cached>()] {
        const std::lock_guard lock(cached->mutex);
        const std::vector<FileStamp> stamps = stamps_of({file});
        if (std::exchange(cached->stamps, stamps) != stamps || cached->list.keys.empty())
            cached->list = read_key_list(file);
        return cached->list;
    };
    const auto has_address = [layout, list, stamps = std::vector<FileStamp>(),
                              known = consensus::Addresses()](const std::string& address) mutable {
        const std::vector<FileStamp> now = stamps_of({layout.server()});
        if (std::exchange(stamps, now) != now)
            known = read_local_server(layout).value_or(LocalServer()).addresses;
        return is_of_listed_server(address, known, list());
    };
    return {layout.admissions(), list, has_address};
}

Result<pki::ServerIdentity> read_identity(const machine::Layout& layout) {
    const pki::ServerIdentity identity{QUORATE_TRY(read_file(layout.server_key())).value_or(""),
                                       QUORATE_TRY(read_file(layout.admissions())).value_or("")};
    if (peer::belong_together(identity.certificates, identity.key)) return identity;
    return refused(
        "or server.crt beside it is missing or damaged; " + std::string(step_for_damaged_file),
        layout.server_key());
}

Result<void> write_identity(const machine::Layout& layout, const pki::ServerIdentity& identity) {
    QUORATE_TRY(replace_file(layout.server_key(), identity.key));
    return replace_file(layout.admissions(), identity.certificates);
}

std::filesystem::path membership_file(const std::filesystem::path& config_dir) {
    return config_dir / "server.json";
}

Result<std::optional<Membership>> read_membership(const std::filesystem::path& config_dir) {
    if (config_dir.empty()) return std::nullopt;
    const auto text = QUORATE_TRY(read_file(membership_file(config_dir)));
    if (!text) return std::nullopt;
    const nlohmann::json json = json_in(*text);
    QUORATE_TRY(refuse_newer(formats::config_directory, formats::number_in_json(json),
                             membership_file(config_dir)));
    return QUORATE_TRY(
        decoded_strictly<Membership>(json, membership_file(config_dir), step_for_damaged_file));
}

Result<void> write_membership(const Membership& membership) {
    const std::filesystem::path config_dir = membership.options.config_dir;
    if (!present(config_dir)) QUORATE_TRY(make_directory(config_dir));
    // A damaged file is replaced, and one of a newer format is not.
    if (const auto before = read_membership(config_dir);
        !before && before.error().cause == FailureCause::input)
        return std::unexpected(before.error());
    return rewrite_file<Membership>(membership_file(config_dir),
                                    with_number(encoded(membership), formats::config_directory));
}

Result<void> forget_membership(const std::filesystem::path& config_dir) {
    QUORATE_TRY(write_others(config_dir, std::nullopt));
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

#include "adapters/pki/clients.hpp"

#include <grp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

#include "adapters/base/files.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/text.hpp"
#include "adapters/pki/credentials.hpp"
#include "adapters/pki/file_set.hpp"

namespace quorate::pki {
namespace {

// The file is named after its client.
struct ClientFile {
    bool uses_gateway = false;
    std::filesystem::path directory;
};

}  // namespace
}  // namespace quorate::pki

template <>
struct quorate::JsonFields<quorate::pki::ClientFile> {
    static void of(auto& field, auto& x) {
        field("uses_gateway", x.uses_gateway);
        field("directory", x.directory);
    }
};

namespace quorate::pki {
namespace {

namespace fs = std::filesystem;

fs::path file_of_client(const fs::path& pki, const std::string& name) {
    return pki / "clients" / (name + ".json");
}

Result<Ca> signing_ca(const fs::path& pki) {
    const auto ca = QUORATE_TRY(read_ca(pki));
    if (!ca) return refused("has no ca.crt and ca.key", pki);
    return *ca;
}

// A user that can change the directory could have the agents write files elsewhere, through a link.
Result<void> check_is_own(const fs::path& directory) {
    struct stat found {};
    if (::stat(directory.c_str(), &found) != 0) return failed("inspect", errno, directory);
    if (!S_ISDIR(found.st_mode)) return refused("is not a directory", directory);
    if (found.st_uid != ::geteuid() || (found.st_mode & (S_IWGRP | S_IWOTH)) != 0)
        return refused("can be changed by another user; use a directory that only you can change",
                       directory);
    return {};
}

Result<void> renew_client(const NamedClient& client, const Ca& ca, Reissue when, Instant now) {
    const fs::path& directory = client.directory;
    QUORATE_TRY(check_is_own(directory));
    const auto text_of_file = [&](const char* name) {
        return read_file(directory / name).value_or(std::nullopt).value_or("");
    };
    const Credentials held{text_of_file("ca.crt"), text_of_file("tls.crt"),
                           text_of_file("tls.key")};
    const auto common_name = client.uses_gateway ? std::nullopt : std::optional(client.name);
    const Credentials wanted =
        QUORATE_TRY(renewed(when == Reissue::now ? Credentials{} : held, common_name, ca, now));
    if (wanted == held) return {};
    QUORATE_TRY(replace_set(directory, "tls",
                            {{"crt", wanted.certificate, group_may_read},
                             {"key", wanted.key, group_may_read},
                             {"cas", wanted.cas, group_may_read}}));
    return link_part(directory, "ca.crt", "tls", "cas");
}

Result<void> check_is_free(const NamedClient& client, const std::vector<NamedClient>& known) {
    if (std::ranges::find(known, client) != known.end()) return {};
    for (const NamedClient& other : known)
        if (other.name == client.name || other.directory == client.directory)
            return refused("client " + other.name + " exists there, as a client of " +
                               (other.uses_gateway ? "the HTTP gateway" : "gRPC") +
                               "; remove it first, or choose another name and directory",
                           other.directory);
    const auto names = QUORATE_TRY(quorate::names_in(client.directory));
    // A client that was removed leaves its files behind.
    if (!names.empty() && part_of(client.directory, "tls", "crt").empty())
        return refused("is not empty; use a directory of its own for each client",
                       client.directory);
    return {};
}

Result<gid_t> id_of_group(const std::string& name) {
    group entry{};
    group* found = nullptr;
    std::vector<char> buffer(1 << 20);  // for the names of all its members
    ::getgrnam_r(name.c_str(), &entry, buffer.data(), buffer.size(), &found);
    if (found == nullptr) return refused("there is no such group", "--group " + name);
    return entry.gr_gid;
}

// New files get the group of the directory. For an owner that is not in the group, chmod(2) drops
// the setgid bit, so root must have prepared it.
Result<void> share_with(gid_t group, const std::string& name, const fs::path& directory) {
    constexpr mode_t shared = 02750;
    const auto is_shared = [&] {
        struct stat found {};
        return ::stat(directory.c_str(), &found) == 0 && found.st_gid == group &&
               (found.st_mode & 07777) == shared;
    };
    if (is_shared()) return {};
    if (::chown(directory.c_str(), ::geteuid(), group) != 0 && errno != EPERM)
        return failed("change the group", errno, directory);
    if (struct stat found{}; ::stat(directory.c_str(), &found) == 0 && found.st_gid == group &&
                             ::chmod(directory.c_str(), shared) != 0)
        return failed("change the permissions", errno, directory);
    if (is_shared()) return {};
    return refused("its owner is not in that group; first run sudo install -d -o " +
                       std::to_string(::geteuid()) + " -g " + as_word(name) + " -m 2750 " +
                       as_word(directory),
                   directory);
}

bool group_can_read_key(gid_t group, const fs::path& directory) {
    const auto allows = [&](const fs::path& path, mode_t right) {
        struct stat found {};
        return ::stat(path.c_str(), &found) == 0 && found.st_gid == group &&
               (found.st_mode & right) != 0;
    };
    const fs::path key = part_of(directory, "tls", "key");
    return allows(key, S_IRGRP) && allows(key.parent_path(), S_IXGRP);
}

}  // namespace

bool is_client_name(const std::string& name) {
    return !name.empty() && name.size() <= 63 && name.front() != '-' && name.back() != '-' &&
           name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
}

Result<std::vector<NamedClient>> named_clients(const fs::path& pki) {
    std::vector<NamedClient> clients;
    const auto files = QUORATE_TRY(quorate::names_in(pki / "clients"));
    for (const fs::path file : files) {
        if (file.extension() != ".json") continue;
        const fs::path path = pki / "clients" / file;
        const nlohmann::json json = json_in(QUORATE_TRY(read_file(path)).value_or(""));
        const auto read = decoded_strictly<ClientFile>(json, path);
        if (!read || !read->directory.is_absolute())
            return refused("is damaged; move it away, and add that client again", path);
        clients.push_back({file.stem(), read->uses_gateway, read->directory});
    }
    return clients;
}

Result<void> note_client(const fs::path& pki, const NamedClient& client) {
    QUORATE_TRY(make_directory(pki / "clients"));
    const std::string line =
        json_line(quorate::encoded(ClientFile{client.uses_gateway, client.directory}));
    return replace_file(file_of_client(pki, client.name), line + "\n");
}

Result<void> add_client(const fs::path& pki, const NamedClient& client, const std::string& group) {
    const auto turn = take_turn(pki);
    if (!turn) return std::unexpected(turn.error());
    const Ca ca = QUORATE_TRY(signing_ca(pki));
    if (present(client.directory)) QUORATE_TRY(check_is_own(client.directory));
    const auto known = QUORATE_TRY(named_clients(pki));
    QUORATE_TRY(check_is_free(client, known));
    const gid_t readers = group.empty() ? 0 : QUORATE_TRY(id_of_group(group));
    if (!present(client.directory)) QUORATE_TRY(make_directory(client.directory));
    if (!group.empty()) QUORATE_TRY(share_with(readers, group, client.directory));
    if (std::ranges::find(known, client) == known.end()) QUORATE_TRY(note_client(pki, client));
    // Only new files get the group of their directory.
    const bool needs_new_files = !group.empty() && !group_can_read_key(readers, client.directory);
    return renew_client(client, ca, needs_new_files ? Reissue::now : Reissue::when_needed,
                        clock::wall());
}

Result<void> remove_client(const fs::path& pki, const std::string& name) {
    const auto turn = take_turn(pki);
    if (!turn) return std::unexpected(turn.error());
    return remove_tree(file_of_client(pki, name));
}

Result<void> renew_clients(const fs::path& pki, Reissue when, std::optional<Instant> now) {
    if (!present(pki / "clients")) return {};
    const auto turn = take_turn(pki);
    if (!turn) return std::unexpected(turn.error());
    const auto clients = QUORATE_TRY(named_clients(pki));
    const Ca ca = QUORATE_TRY(signing_ca(pki));
    Result<void> result;
    for (const NamedClient& client : clients) {
        auto done = renew_client(client, ca, when, now.value_or(clock::wall()));
        if (done) continue;
        done.error().where = "client " + client.name + ": " + done.error().where;
        result = done;
    }
    return result;
}

}  // namespace quorate::pki

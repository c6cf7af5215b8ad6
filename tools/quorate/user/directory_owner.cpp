#include "tools/quorate/user/directory_owner.hpp"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <set>

#include "adapters/process/port_users.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/peers/network.hpp"
#include "core/base/limits.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/user/acting_user.hpp"
#include "tools/quorate/user/named_files.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

// They change units of systemd, and read what the service remembers outside of its directory.
constexpr std::string_view verbs_of_root[] = {"server install", "server uninstall", "adopt plan",
                                              "adopt apply",    "adopt undo",       "adopt add"};

constexpr gid_t no_group = 65534;

fs::path path_in(const std::string& value) {
    constexpr std::string_view scheme = "file://";
    return value.starts_with(scheme) ? value.substr(scheme.size()) : value;
}

bool is_directory_of_service(const struct stat& entry) {
    return std::ranges::any_of(std::array{installed_dir_link, servers::service_config_dir},
                               [&](const char* folder) {
                                   struct stat own {};
                                   return ::stat(folder, &own) == 0 && own.st_dev == entry.st_dev &&
                                          own.st_ino == entry.st_ino;
                               });
}

// A unit may name another group than the user's own. Elsewhere, the group of a directory need not
// be one of its owner.
SystemUser user_owning(const struct stat& entry) {
    if (is_directory_of_service(entry) && entry.st_gid != 0) return {entry.st_uid, entry.st_gid};
    const passwd* user = ::getpwuid(entry.st_uid);
    return {entry.st_uid, user == nullptr ? no_group : user->pw_gid};
}

// The owner of a link decides what it leads to, and the service decides on all that is below
// its directories. A file counts only in a directory of its owner. nullopt: it is root's, or
// missing.
std::optional<SystemUser> other_user_owning(const fs::path& path) {
    const PathWalk walk = walk_path(path);
    const uid_t caller = caller_of_sudo().value_or(SystemUser{}).user;
    for (const struct stat& entry : walk.entries)
        if (entry.st_uid != 0 &&
            (S_ISLNK(entry.st_mode) ? entry.st_uid != caller : is_directory_of_service(entry)))
            return user_owning(entry);
    struct stat above {};
    if (!walk.end || ::stat(walk.end->parent_path().c_str(), &above) != 0) return std::nullopt;
    const struct stat& end = walk.entries.back();
    if (end.st_uid == 0 || (!S_ISDIR(end.st_mode) && end.st_uid != above.st_uid))
        return std::nullopt;
    return user_owning(end);
}

// The top of a disk may be root's, and the cluster in it another user's.
std::vector<fs::path> places_read_by(const Invocation& command) {
    std::vector<fs::path> places;
    const auto add = [&](const fs::path& place) {
        places.insert(places.end(), {place, machine::Layout(place).cluster()});
        for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
            places.push_back(machine::Layout(place, replica).root());
    };
    for (const std::string& value : command.instead_of_dir)
        add(value);
    if (!places.empty()) {
        // The directories beside --endpoint, such as a store. A password's file is only read.
        for (const std::string& value : command.paths)
            if (std::error_code missing; !fs::is_regular_file(path_in(value), missing))
                add(path_in(value));
        return places;
    }
    if (command.dir)
        add(normal_path(command.dir->empty() ? default_dir() : *command.dir));
    else
        for (const std::string& value : command.paths)
            add(path_in(value));
    return places;
}

// Its link says which directory root gives to the service.
Result<void> check_config_is_roots() {
    struct stat found {};
    if (::lstat(system_config_dir, &found) != 0 || found.st_uid == 0) return {};
    return failure_of(FailureCause::input,
                      "belongs to user " + name_of_user(found.st_uid) +
                          ". Check that the link data in it leads to the directory of the server, "
                          "and then run: sudo chown --no-dereference root: " +
                          system_config_dir + " " + installed_dir_link,
                      system_config_dir);
}

// The ports of this server are in its directory, which root does not read.
void note_holders_of_usual_ports(SystemUser owner) {
    const servers::Ports ports(servers::default_port_base);
    for (std::uint16_t port = ports.client; port <= ports.reports; ++port)
        process::note_listeners(port, owner.user);
}

// A directory cannot be opened in advance, and "Permission denied" alone is a puzzle under sudo.
Result<void> become_and_warn(SystemUser owner, RootRights rights,
                             const std::vector<fs::path>& named) {
    std::set<fs::path> folders;
    for (const fs::path& path : named)
        if (std::error_code missing; fs::is_directory(path, missing)) folders.insert(path);
    QUORATE_TRY(act_as(owner, rights));
    for (const fs::path& folder : folders)
        if (::access(folder.c_str(), R_OK | X_OK) != 0)
            warn(folder.string() + ": is closed to user " + name_of_user(owner.user) +
                 ", and this command runs as that user; use a place that it can reach");
    return {};
}

}  // namespace

Result<void> become_directory_owner(const Invocation& command) {
    if (::geteuid() != 0) return {};
    std::vector<fs::path> inputs;
    for (const std::string& value : command.paths)
        inputs.push_back(path_in(value));
    const bool writes_file = command.output && !command.output->empty() && *command.output != "-";
    note_named_files(inputs, writes_file ? std::optional<fs::path>(*command.output) : std::nullopt);

    std::vector<fs::path> places = places_read_by(command);
    const bool needs_root = std::ranges::count(verbs_of_root, command.verb) > 0;
    if (needs_root) QUORATE_TRY(check_config_is_roots());
    // A new disk is root's until the service starts, which may be while this command runs.
    if (needs_root || (!places.empty() && is_installed(machine::Layout(places.front()))))
        places.emplace_back(servers::service_config_dir);
    for (const fs::path& place : places)
        if (const auto owner = other_user_owning(place)) {
            inputs.push_back(place);
            if (needs_root || command.verb == "status") note_holders_of_usual_ports(*owner);
            return become_and_warn(
                *owner, needs_root ? RootRights::suspended : RootRights::given_up, inputs);
        }
    return {};
}

}  // namespace quorate::cli

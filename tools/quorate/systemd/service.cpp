#include "tools/quorate/systemd/service.hpp"

#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>

#include "adapters/base/files.hpp"
#include "adapters/base/spawn.hpp"
#include "adapters/formats/conversion/config_directory.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "tools/quorate/home.hpp"

namespace quorate::cli {
namespace {

bool is_roots(const std::filesystem::path& path) {
    struct stat found {};
    return ::lstat(path.c_str(), &found) == 0 && found.st_uid == 0;
}

// Only what root has made. A directory is given last: its owner could put a link in the place of an
// entry, and root would then give away what that leads to.
Result<void> change_owner(const std::filesystem::path& path, SystemUser user) {
    if (!is_roots(path)) return {};
    std::error_code error;
    if (is_directory(std::filesystem::symlink_status(path, error)))
        for (std::filesystem::directory_iterator entry(path, error), end; !error && entry != end;
             entry.increment(error))
            QUORATE_TRY(change_owner(entry->path(), user));
    if (error) return failed("list the directory", error.value(), path);
    if (::lchown(path.c_str(), user.user, user.group) == 0) return {};
    return failed("change the owner", errno, path);
}

Result<void> open_to_all(const std::filesystem::path& path, mode_t mode) {
    if (::chmod(path.c_str(), mode) == 0) return {};
    return failed("change the permissions", errno, path);
}

}  // namespace

Result<void> run_tool(std::vector<std::string> command) {
    std::string line;
    for (const std::string& word : command)
        line += (line.empty() ? "" : " ") + word;
    const AsRoot root;
    const auto pid = spawn({.command = std::move(command)});
    if (!pid) return refused(pid.error().message(), line);
    int status = 0;
    if (::waitpid(*pid, &status, 0) < 0 || status != 0)
        return refused("has failed; correct that, and repeat the command", line);
    return {};
}

Result<void> check_service_can_use(const std::filesystem::path& path) {
    if (path.native().find_first_of(" \t\n\"'\\$%:;") != std::string::npos)
        return refused("a unit of systemd cannot name this path; use one without spaces or symbols",
                       path);
    for (const char* hidden : {"/home/", "/root/", "/tmp/", "/var/tmp/"})
        if (path.native().starts_with(hidden))
            return refused(std::string("the service cannot see ") + hidden +
                               "; use a place in /usr/local, /opt, /srv or /var/lib",
                           path);
    return {};
}

Result<void> check_place_is_roots(const machine::Layout& layout) {
    const AsRoot root;
    PathWalk walk = walk_path(layout.root());
    if (walk.end) walk.entries.pop_back();
    const auto other = std::ranges::find_if(walk.entries, &stat::st_uid);
    if (other == walk.entries.end()) return {};
    return refused(
        "is below a directory or a link of user " + name_of_user(other->st_uid) +
            ", so that user could replace it; choose one below directories of root with --dir",
        layout.root());
}

Result<void> act_as_service(const machine::Layout& layout, SystemUser user) {
    if (::geteuid() == 0 || ::geteuid() == user.user) return act_as(user, RootRights::suspended);
    return refused("the service is to run as user " + name_of_user(user.user) + ", and " +
                       layout.root().string() + " or " + service_config_dir + " belongs to user " +
                       name_of_user(::geteuid()) + "; move that away",
                   "this machine");
}

Result<void> give_data_directory(const machine::Layout& layout, SystemUser user) {
    const AsRoot root;
    QUORATE_TRY(make_directory(layout.root()));
    const std::filesystem::path folder = walk_path(layout.root()).end.value_or(layout.root());
    if (!is_roots(folder)) return {};
    const servers::DirectorySurvey survey = QUORATE_TRY(servers::survey_directory(layout));
    if (survey.content != consensus::DirectoryContent::other) return change_owner(folder, user);
    return refused("holds " + survey.stranger + "; choose an empty directory with --dir",
                   layout.root());
}

Result<void> give_config_directory(SystemUser user) {
    const AsRoot root;
    QUORATE_TRY(make_directory(service_config_dir));
    QUORATE_TRY(open_to_all(system_config_dir, 0755));  // every user's commands read the link
    return change_owner(service_config_dir, user);
}

Result<void> give_to_service(const machine::Layout& layout, SystemUser user) {
    QUORATE_TRY(give_data_directory(layout, user));
    QUORATE_TRY(give_config_directory(user));
    QUORATE_TRY(act_as_service(layout, user));
    const AsRoot root;
    if (present(installed_dir_link) || ::symlink(layout.root().c_str(), installed_dir_link) == 0)
        return {};
    return failed("create a symlink", errno, installed_dir_link);
}

void remove_data_directory(const machine::Layout& layout) {
    const AsRoot root;
    ::rmdir(layout.root().c_str());
}

Result<void> forget_service() {
    QUORATE_TRY(servers::forget_membership(service_config_dir));
    const AsRoot root;
    std::error_code not_empty;
    for (const std::filesystem::path& file : formats::former_config_files())
        std::filesystem::remove(file, not_empty);
    for (const char* path : {installed_dir_link, service_config_dir, system_config_dir})
        std::filesystem::remove(path, not_empty);
    return {};
}

Result<void> write_unit_file(const std::filesystem::path& file, const std::string& text) {
    const AsRoot root;
    if (!present(file.parent_path())) {
        QUORATE_TRY(make_directory(file.parent_path()));
        QUORATE_TRY(open_to_all(file.parent_path(), 0755));
    }
    QUORATE_TRY(replace_file(file, text));
    QUORATE_TRY(open_to_all(file, 0644));
    return run_tool({"systemctl", "daemon-reload"});
}

}  // namespace quorate::cli

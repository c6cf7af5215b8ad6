#include "tools/quorate/server/service.hpp"

#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "adapters/base/files.hpp"
#include "adapters/base/spawn.hpp"
#include "adapters/servers/local_files.hpp"
#include "tools/quorate/home.hpp"

namespace quorate::cli {
namespace {

// Only what root has made. No link is followed.
Result<void> change_owner(const std::filesystem::path& folder, ServiceUser user) {
    std::vector<std::filesystem::path> paths{folder};
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator entry(folder, error), end;
         !error && entry != end; entry.increment(error))
        paths.push_back(entry->path());
    for (const std::filesystem::path& path : paths)
        if (struct stat found{}; ::lstat(path.c_str(), &found) == 0 && found.st_uid == 0 &&
                                 ::lchown(path.c_str(), user.user, user.group) != 0)
            return failed("change the owner", errno, path);
    return {};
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

Result<void> give_to_service(const machine::Layout& layout, ServiceUser user) {
    if (!present(service_config_dir)) QUORATE_TRY(make_directory(service_config_dir));
    if (!present(installed_dir_link) && ::symlink(layout.root().c_str(), installed_dir_link) != 0)
        return failed("create a symlink", errno, installed_dir_link);
    QUORATE_TRY(open_to_all(service_config_dir, 0755));  // every user's commands read the link
    QUORATE_TRY(change_owner(service_config_dir, user));
    return change_owner(std::filesystem::canonical(layout.root()), user);
}

Result<void> forget_service() {
    QUORATE_TRY(servers::forget_membership(service_config_dir));
    std::error_code not_empty;
    std::filesystem::remove(installed_dir_link, not_empty);
    std::filesystem::remove(service_config_dir, not_empty);
    return {};
}

Result<void> write_unit_file(const std::filesystem::path& file, const std::string& text) {
    if (!present(file.parent_path())) {
        QUORATE_TRY(make_directory(file.parent_path()));
        QUORATE_TRY(open_to_all(file.parent_path(), 0755));
    }
    QUORATE_TRY(replace_file(file, text));
    QUORATE_TRY(open_to_all(file, 0644));
    return run_tool({"systemctl", "daemon-reload"});
}

}  // namespace quorate::cli

#include "adapters/formats/conversion/config_directory.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <string_view>

#include "adapters/base/files.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/peers/local_files.hpp"

namespace quorate::formats {
namespace {

using servers::service_config_dir;

constexpr const char* former_config_dir = "/etc/quorate";
constexpr const char* link_to_data = "/etc/quorate/data";
constexpr const char* kept_membership = "/etc/quorate/server.json.format-1";
constexpr const char* kept_unit = "/etc/quorate/unit.format-1";
// In a unit of format 1. The directory of the server follows, up to the end of the line.
constexpr std::string_view former_writable_paths = "\nReadWritePaths=-/etc/quorate -";

// The content has not changed, apart from a path that the server corrects by itself. A second name
// needs no room, and neither call follows a link that the service may have put there.
Result<void> move_membership() {
    const std::filesystem::path former = servers::membership_file(former_config_dir);
    const std::filesystem::path current = servers::membership_file(service_config_dir);
    if (!present(former)) return {};
    if (::link(former.c_str(), current.c_str()) != 0 && errno != EEXIST)
        return failed("link", errno, current);
    QUORATE_TRY(sync(service_config_dir));
    return move_durably(former, kept_membership);
}

// From its return on, the service can no longer change the entries of /etc/quorate.
Result<void> take_config_from_service() {
    struct stat top {};
    if (::lstat(former_config_dir, &top) != 0) return failed("inspect", errno, former_config_dir);
    if (::mkdir(service_config_dir, 0700) != 0 && errno != EEXIST)
        return failed("create the directory", errno, service_config_dir);
    const FileDescriptor folder(
        ::open(service_config_dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (!folder || (top.st_uid != 0 && ::fchown(folder.get(), top.st_uid, top.st_gid) != 0))
        return failed("change the owner", errno, service_config_dir);
    if (::lchown(former_config_dir, 0, 0) != 0 || ::chmod(former_config_dir, 0755) != 0)
        return failed("change the owner", errno, former_config_dir);
    struct stat now {};
    if (::lstat(service_config_dir, &now) == 0 && S_ISDIR(now.st_mode)) return {};
    return refused("is no directory; remove it, and repeat the command", service_config_dir);
}

// Root gives the directory that this link names to the service, so the service must not choose it.
Result<void> link_data_anew(const std::string& directory) {
    const std::string next = std::string(link_to_data) + ".tmp";
    ::unlink(next.c_str());
    if (::symlink(directory.c_str(), next.c_str()) != 0)
        return failed("create a symlink", errno, next);
    return move_durably(next, link_to_data);
}

// Every user may read a unit, and replace_file() would hide it for a moment.
Result<void> replace_unit(const std::filesystem::path& file, const std::string& text) {
    const std::string next = file.string() + ".next";
    QUORATE_TRY(replace_file(next, text));
    if (::chmod(next.c_str(), 0644) != 0) return failed("change the permissions", errno, next);
    return move_durably(next, file);
}

std::string with_current_config_dir(std::string unit) {
    const std::string former = former_config_dir;
    for (const char* before : {" --config-dir ", "\nReadWritePaths=-"})
        if (const std::size_t at = unit.find(before + former + " "); at != std::string::npos)
            unit.replace(at + std::string_view(before).size(), former.size(), service_config_dir);
    return unit;
}

}  // namespace

Result<std::filesystem::path> convert_config_of_service(const std::filesystem::path& given) {
    // Without the link no service is installed, and a person has chosen that directory.
    if ((given != former_config_dir && given != service_config_dir) || !present(link_to_data))
        return given;
    if (present(servers::membership_file(former_config_dir))) {
        QUORATE_TRY(make_directory(service_config_dir));
        QUORATE_TRY(move_membership());
    }
    return std::filesystem::path(service_config_dir);
}

// The unit is replaced last, so it shows that the conversion has not ended.
Result<bool> convert_installation(const std::filesystem::path& unit_file) {
    const std::string unit = QUORATE_TRY(read_file(unit_file)).value_or("");
    const std::size_t at = unit.find(former_writable_paths);
    if (at == std::string::npos) return false;
    const std::size_t begin = at + former_writable_paths.size();
    const std::string directory = unit.substr(begin, unit.find('\n', begin) - begin);
    for (const std::filesystem::path& written : {unit_file, std::filesystem::path(kept_unit)})
        QUORATE_TRY(check_room(written, std::uint64_t{1} << 20));

    QUORATE_TRY(make_directory(former_config_dir));
    QUORATE_TRY(take_config_from_service());
    QUORATE_TRY(link_data_anew(directory));
    QUORATE_TRY(move_membership());
    ::unlink((std::string(kept_unit) + ".tmp").c_str());  // it may be a link of the service
    QUORATE_TRY(replace_file(kept_unit, unit));
    QUORATE_TRY(replace_unit(unit_file, with_current_config_dir(unit)));
    return true;
}

std::vector<std::filesystem::path> former_config_files() { return {kept_membership, kept_unit}; }

}  // namespace quorate::formats

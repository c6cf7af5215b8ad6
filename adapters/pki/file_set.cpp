#include "adapters/pki/file_set.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <string_view>
#include <system_error>

#include "adapters/base/files.hpp"

namespace quorate::pki {
namespace {

namespace fs = std::filesystem;

constexpr const char* pairs = "pairs";
constexpr std::array named_parts = {"key", "crt"};  // in this order: see link_names

Result<void> write_part(const fs::path& path, const Part& part) {
    if (auto written = replace_file(path, part.text); !written || part.mode == 0600) return written;
    if (::chmod(path.c_str(), part.mode) != 0) return failed("change the permissions", errno, path);
    return sync(path);
}

fs::path target_of(const fs::path& link) {
    std::error_code none;
    return fs::read_symlink(link, none);
}

fs::path name_of(const fs::path& dir, const std::string& name, const std::string& part) {
    return dir / (name + "." + part);
}
fs::path within(const std::string& name, const std::string& part) {
    return fs::path(pairs) / name / part;
}

// Creates `link`, or replaces it whatever it was.
Result<void> put_link(const fs::path& link, const fs::path& target) {
    const fs::path next = link.parent_path() / (".next-" + link.filename().string());
    std::error_code error;
    fs::remove(next, error);
    fs::create_symlink(target, next, error);
    if (!error) fs::rename(next, link, error);
    if (error) return failed("create a symlink", error.value(), link);
    return {};
}

Result<void> open_as(const fs::path& model, const fs::path& dir) {
    struct stat wanted {};
    struct stat found {};
    if (::stat(model.c_str(), &wanted) != 0 || ::stat(dir.c_str(), &found) != 0)
        return failed("inspect", errno, dir);
    if (found.st_gid == wanted.st_gid && found.st_mode == wanted.st_mode) return {};
    if (::chown(dir.c_str(), found.st_uid, wanted.st_gid) != 0) {
        // Root made DIR for an owner that is not in its group, and did not ask to pass that on.
        if (errno == EPERM && (wanted.st_mode & S_ISGID) == 0) return {};
        return failed("change the group", errno, dir);
    }
    if (::chmod(dir.c_str(), wanted.st_mode & 07777) != 0)
        return failed("change the permissions", errno, dir);
    return {};
}

// The name of the directory that holds the parts.
Result<std::string> make_set(const fs::path& dir, const std::string& name,
                             const std::vector<Part>& parts) {
    const bool is_for_group =
        std::ranges::any_of(parts, [](const Part& part) { return part.mode == group_may_read; });
    if (is_for_group) QUORATE_TRY(open_as(dir, dir / pairs));
    std::string made = (dir / pairs / (name + ".XXXXXX")).string();
    if (::mkdtemp(made.data()) == nullptr) return failed("create a directory", errno, made);
    // Only `dir` passes its group on: chmod(2) by an owner that is not in the group ends that.
    const fs::path filled = is_for_group ? dir / (".next-" + name) : fs::path(made);
    if (is_for_group) {
        QUORATE_TRY(remove_tree(filled));
        QUORATE_TRY(make_directory(filled));
    }
    for (const Part& part : parts)
        QUORATE_TRY(write_part(filled / part.name, part));
    if (is_for_group) {
        QUORATE_TRY(open_as(dir, filled));
        QUORATE_TRY(move_durably(filled, made));
    }
    return fs::path(made).filename().string();
}

Result<void> turn_link(const fs::path& dir, const std::string& name, const std::string& to) {
    QUORATE_TRY(put_link(dir / pairs / name, to));
    return sync(dir / pairs);
}

// Links the certificate last: a crash at the first time leaves only a key without a certificate.
Result<void> link_names(const fs::path& dir, const std::string& name) {
    bool changed = false;
    for (const char* part : named_parts) {
        if (target_of(name_of(dir, name, part)) == within(name, part)) continue;
        QUORATE_TRY(put_link(name_of(dir, name, part), within(name, part)));
        changed = true;
    }
    if (!changed) return {};
    return sync(dir);
}

bool are_plain_files(const fs::path& dir, const std::string& name) {
    std::error_code none;
    return fs::exists(name_of(dir, name, "crt"), none) &&
           fs::exists(name_of(dir, name, "key"), none) &&
           (target_of(name_of(dir, name, "crt")) != within(name, "crt") ||
            target_of(name_of(dir, name, "key")) != within(name, "key"));
}

Result<void> link_plain_files(const fs::path& dir, const std::string& name) {
    std::vector<Part> parts;
    for (const char* part : named_parts) {
        auto text = QUORATE_TRY(read_file(name_of(dir, name, part)));
        parts.push_back({part, text.value_or(""), 0600});
    }
    auto made = QUORATE_TRY(make_set(dir, name, parts));
    QUORATE_TRY(turn_link(dir, name, made));
    return link_names(dir, name);
}

// Removes the former sets, and unfinished ones that a crash left.
void remove_others(const fs::path& dir, const std::string& name) {
    const fs::path newest = target_of(dir / pairs / name);
    std::vector<fs::path> others;
    std::error_code none;
    for (const auto& entry : fs::directory_iterator(dir / pairs, none)) {
        const fs::path found = entry.path().filename();
        if (found.stem() == name && found.has_extension() && found != newest)
            others.push_back(entry.path());
    }
    for (const fs::path& other : others)
        fs::remove_all(other, none);
}

}  // namespace

Result<machine::FileLock> take_turn(const fs::path& dir) {
    std::error_code error;
    if (fs::create_directories(dir, error)) fs::permissions(dir, fs::perms::owner_all, error);
    if (error) return failed("create the directory", error.value(), dir);
    return machine::FileLock::wait(dir);
}

Result<void> replace_set(const fs::path& dir, const std::string& name,
                         const std::vector<Part>& parts) {
    if (::mkdir((dir / pairs).c_str(), 0700) != 0 && errno != EEXIST)
        return failed("create the directory", errno, dir / pairs);
    if (are_plain_files(dir, name)) QUORATE_TRY(link_plain_files(dir, name));
    auto made = QUORATE_TRY(make_set(dir, name, parts));
    QUORATE_TRY(turn_link(dir, name, made));
    QUORATE_TRY(link_names(dir, name));
    remove_others(dir, name);
    return {};
}

Result<void> link_part(const fs::path& dir, const std::string& link, const std::string& name,
                       const std::string& part) {
    QUORATE_TRY(put_link(dir / link, within(name, part)));
    return sync(dir);
}

fs::path part_of(const fs::path& dir, const std::string& name, const std::string& part) {
    if (target_of(name_of(dir, name, "crt")) != within(name, "crt")) return {};
    return dir / within(name, part);
}

}  // namespace quorate::pki

#include "adapters/base/set_aside.hpp"

#include <algorithm>
#include <string_view>

#include "adapters/base/files.hpp"
#include "adapters/base/utc_stamp.hpp"

namespace quorate {
namespace fs = std::filesystem;
namespace {

constexpr std::size_t reason_size_max = 64;
constexpr int same_name_max = 1000;  // folders of one reason within one second
constexpr std::string_view inside = "set-aside";
constexpr std::string_view next = ".next";  // created in advance, for when the disk is full
constexpr std::string_view doomed_suffix = ".deleting";

bool is_word(std::string_view text) {
    const auto allowed = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
    };
    return !text.empty() && std::all_of(text.begin(), text.end(), allowed);
}

// The reverse of utc_stamp(), then "-" and a reason.
std::optional<Kept> parse_name(std::string_view name) {
    const auto at = parse_utc(std::string(name.substr(0, name.find('-'))));
    if (!at) return std::nullopt;
    const std::string stamp = utc_stamp(*at) + "-";
    if (!name.starts_with(stamp) || !is_word(name.substr(stamp.size()))) return std::nullopt;
    return Kept{.path = {}, .reason = std::string(name.substr(stamp.size())), .at = *at};
}

std::optional<Kept> kept_as(const fs::path& folder, std::string_view name,
                            const std::string& prefix) {
    if (!name.starts_with(prefix)) return std::nullopt;
    auto kept = parse_name(name.substr(prefix.size()));
    if (kept) kept->path = folder / name;
    return kept;
}

bool stays(const WorkDirectory& directory) {
    std::error_code error;
    return fs::is_symlink(directory.path, error) ||
           !on_one_mount(directory.path, directory.path.parent_path()) ||
           !on_one_mount(directory.path, directory.former) || present(folder_inside(directory));
}

Result<fs::path> move_whole(const WorkDirectory& directory, const std::string& reason, Instant at) {
    QUORATE_TRY(make_directory(directory.former));
    auto name = QUORATE_TRY(free_name(directory.former, directory.prefix, reason, at));
    const fs::path to = directory.former / name;
    QUORATE_TRY(move_durably(directory.path, to));
    return to;
}

Result<fs::path> make_folder_inside(const WorkDirectory& directory, const std::string& reason,
                                    Instant at) {
    const fs::path folder = folder_inside(directory);
    QUORATE_TRY(make_directory(folder));
    auto name = QUORATE_TRY(free_name(folder, {}, reason, at));
    const bool prepared = present(folder / next);
    QUORATE_TRY(prepared ? move_durably(folder / next, folder / name)
                         : make_directory(folder / name));
    return folder / name;
}

Result<fs::path> move_content(const WorkDirectory& directory, std::vector<std::string> names,
                              const std::string& reason, Instant at) {
    auto to = make_folder_inside(directory, reason, at);
    if (!to) return to;
    std::stable_partition(names.begin(), names.end(),
                          [&](const std::string& name) { return name == directory.first; });
    bool any_moved = false;
    for (const std::string& name : names) {
        const auto moved = move_durably(directory.path / name, *to / name);
        if (!moved && !any_moved) {
            std::error_code ignored;
            fs::remove(*to, ignored);
            return std::unexpected(moved.error());
        }
        if (!moved)
            return unknown("some files were not moved: " + moved.error().what, moved.error().where);
        any_moved = true;
    }
    return to;
}

}  // namespace

fs::path folder_inside(const WorkDirectory& directory) { return directory.path / inside; }

Result<fs::path> set_aside(const WorkDirectory& directory, const std::string& reason, Instant at) {
    if (!is_word(reason) || reason.size() > reason_size_max)
        return refused(
            "the reason must be 1 to 64 characters from a-z, 0-9, - and _, not \"" + reason + "\"",
            directory.path.string());
    std::error_code error;
    if (fs::is_regular_file(directory.path, error)) return move_whole(directory, reason, at);
    auto names = QUORATE_TRY(names_in(directory.path));
    std::erase(names, inside);
    if (names.empty()) return fs::path();
    return stays(directory) ? move_content(directory, std::move(names), reason, at)
                            : move_whole(directory, reason, at);
}

Result<void> prepare_set_aside(const WorkDirectory& directory) {
    return make_directory(stays(directory) ? folder_inside(directory) / next : directory.former);
}

Result<std::string> free_name(const fs::path& directory, const std::string& prefix,
                              const std::string& reason, Instant at) {
    const std::string name = prefix + utc_stamp(at) + "-" + reason;
    if (!present(directory / name)) return name;
    for (int i = 2; i <= same_name_max; ++i) {
        std::string numbered = name + "-" + std::to_string(i);
        if (!present(directory / numbered)) return numbered;
    }
    return refused(
        "too many directories were set aside for the same reason within one second; check the "
        "agent's log",
        (directory / name).string());
}

// Within one second the longer name is newer, so that -10 is newer than -2.
bool is_newer(const Kept& one, const Kept& other) {
    if (one.at != other.at) return one.at > other.at;
    if (one.reason.size() != other.reason.size()) return one.reason.size() > other.reason.size();
    return one.reason > other.reason;
}

Result<std::vector<Kept>> kept_in(const fs::path& folder, const std::string& prefix) {
    auto names = QUORATE_TRY(names_in(folder));
    std::vector<Kept> all;
    for (const std::string& name : names)
        if (auto kept = kept_as(folder, name, prefix)) all.push_back(std::move(*kept));
    std::sort(all.begin(), all.end(), is_newer);
    return all;
}

Result<void> delete_kept(const fs::path& path) {
    const fs::path doomed = path.string() + std::string(doomed_suffix);
    if (auto moved = move_durably(path, doomed); !moved && present(path)) return moved;
    empty_gradually(doomed);
    return remove_tree(doomed);
}

Result<void> finish_deletions(const fs::path& folder, const std::string& prefix) {
    auto names = QUORATE_TRY(names_in(folder));
    for (const std::string& name : names) {
        if (!name.ends_with(doomed_suffix)) continue;
        const std::string former = name.substr(0, name.size() - doomed_suffix.size());
        if (!kept_as(folder, former, prefix)) continue;
        QUORATE_TRY(remove_tree(folder / name));
    }
    return {};
}

}  // namespace quorate

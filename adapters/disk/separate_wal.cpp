#include "adapters/disk/separate_wal.hpp"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iterator>

#include "adapters/base/files.hpp"
#include "adapters/disk/file.hpp"

namespace quorate::disk {
namespace {

namespace fs = std::filesystem;

fs::path wal_in_data(const Volume& volume) { return volume.root / "etcd" / "member" / "wal"; }
// Whatever has this name is a duplicate.
fs::path duplicate_of(const fs::path& wal) { return wal.string() + ".copying"; }

Result<bool> has_files(const fs::path& folder) {
    return present(folder) && !QUORATE_TRY(names_in(folder)).empty();
}

Result<bool> have_equal_files(const fs::path& one, const fs::path& other) {
    const std::vector<std::string> names = QUORATE_TRY(names_in(one));
    if (!std::ranges::is_permutation(names, QUORATE_TRY(names_in(other)))) return false;
    return std::ranges::all_of(names, [&](const std::string& name) {
        std::ifstream first(one / name, std::ios::binary);
        std::ifstream second(other / name, std::ios::binary);
        using Bytes = std::istreambuf_iterator<char>;
        return first && second && std::equal(Bytes(first), Bytes(), Bytes(second), Bytes());
    });
}

// To duplicate_of(to), because the two may be on different disks.
Result<void> copy_log_beside(const fs::path& from, const fs::path& to) {
    QUORATE_TRY(remove_tree(duplicate_of(to)));
    std::error_code error;
    fs::copy(from, duplicate_of(to), fs::copy_options::recursive, error);
    if (!error) return sync_tree(duplicate_of(to));
    static_cast<void>(remove_tree(duplicate_of(to)).has_value());  // the disk may be full
    return failed("copy the log to", error.value(), duplicate_of(to));
}

Result<void> remove_copied_log(const fs::path& wal) {
    QUORATE_TRY(remove_tree(duplicate_of(wal)));
    QUORATE_TRY(move_durably(wal, duplicate_of(wal)));
    return remove_tree(duplicate_of(wal));
}

Result<void> move_log_out(const fs::path& inside, const fs::path& apart) {
    if (!QUORATE_TRY(has_files(apart))) {
        QUORATE_TRY(copy_log_beside(inside, apart));
        ::rmdir(apart.c_str());
        QUORATE_TRY(move_durably(duplicate_of(apart), apart));
    } else if (!QUORATE_TRY(have_equal_files(inside, apart))) {
        return refused("holds another log than wal-dir, " + apart.string() +
                           "; move away the one that is not this member's",
                       inside);
    }
    return remove_copied_log(inside);
}

}  // namespace

fs::path separate_wal_of(const Volume& volume) {
    std::error_code none;
    return fs::read_symlink(volume.root / "wal", none);
}

fs::path running_wal_of(const Volume& volume) {
    const fs::path apart = separate_wal_of(volume);
    return apart.empty() ? wal_in_data(volume) : apart;
}

Result<void> link_separate_wal(const Volume& volume) {
    const fs::path apart = separate_wal_of(volume);
    if (apart.empty()) return {};
    const fs::path inside = wal_in_data(volume);
    std::error_code none;
    if (fs::is_directory(fs::symlink_status(inside, none)))
        QUORATE_TRY(move_log_out(inside, apart));
    const bool has_log = QUORATE_TRY(has_files(apart));
    if (has_log && fs::read_symlink(inside, none) == apart) return {};
    ::unlink(inside.c_str());
    if (!has_log) return {};
    // A log whose database is lost is data too, and a new member must not find it.
    QUORATE_TRY(make_directory(inside.parent_path()));
    if (::symlink(apart.c_str(), inside.c_str()) != 0)
        return failed("create a symlink", errno, inside);
    return {};
}

Result<void> gather_separate_wal(const Volume& volume) {
    QUORATE_TRY(link_separate_wal(volume));
    const fs::path apart = separate_wal_of(volume);
    if (apart.empty() || !QUORATE_TRY(has_files(apart))) return {};
    const fs::path inside = wal_in_data(volume);
    QUORATE_TRY(copy_log_beside(apart, inside));
    ::unlink(inside.c_str());
    QUORATE_TRY(move_durably(duplicate_of(inside), inside));
    return remove_copied_log(apart);
}

}  // namespace quorate::disk

#include "adapters/base/opened_files.hpp"

#include <unistd.h>

#include <cerrno>
#include <map>
#include <vector>

namespace quorate {
namespace {

// Of the whole process, as its user is.
std::map<std::filesystem::path, FileDescriptor>& kept_files() {
    static auto& files = *new std::map<std::filesystem::path, FileDescriptor>;
    return files;
}

std::filesystem::path key_of_kept_file(const std::filesystem::path& path) {
    std::error_code no_working_directory;
    return std::filesystem::absolute(path, no_working_directory).lexically_normal();
}

}  // namespace

void keep_open(const std::filesystem::path& path, FileDescriptor file) {
    kept_files()[key_of_kept_file(path)] = std::move(file);
}

bool is_kept_open(const std::filesystem::path& path) {
    return !kept_files().empty() && kept_files().contains(key_of_kept_file(path));
}

Result<void> read_kept_open(const std::filesystem::path& path,
                            const std::function<Result<void>(std::string_view)>& take) {
    const auto kept = kept_files().find(key_of_kept_file(path));
    if (kept == kept_files().end()) return failed("open", EACCES, path);
    return read_in_parts(kept->second, path, take);
}

Result<void> read_in_parts(const FileDescriptor& file, const std::filesystem::path& path,
                           const std::function<Result<void>(std::string_view)>& take) {
    std::vector<char> part(1 << 20);
    for (off_t offset = 0;;) {
        const ssize_t size = ::pread(file.get(), part.data(), part.size(), offset);
        if (size < 0 && errno == EINTR) continue;
        if (size < 0) return failed("read", errno, path);
        if (size == 0) return {};
        QUORATE_TRY(take({part.data(), static_cast<std::size_t>(size)}));
        offset += size;
    }
}

}  // namespace quorate

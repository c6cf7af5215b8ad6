#include "adapters/process/log_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <sstream>
#include <string>
#include <system_error>

namespace quorate::process {
namespace {

std::filesystem::path numbered(const std::filesystem::path& path, int number) {
    if (number == 0) return path;
    return path.string() + "." + std::to_string(number);
}

constexpr std::streamoff read_at_once = 64 << 10;

// The cause is in errno, from the call that failed.
std::unexpected<Failure> unreadable(const std::filesystem::path& path) {
    const std::string cause = std::generic_category().message(errno);
    return refused(
        "cannot be read: " + cause +
            "; repair it, or move it elsewhere: a new log is created when etcd next starts",
        path);
}

// The end of the file with at least `lines` line feeds before its last character, or all of it.
Result<std::string> end_of(const std::filesystem::path& path, std::size_t lines) {
    std::ifstream file(path, std::ios::binary | std::ios::ate);
    if (!file) return unreadable(path);
    std::string text;
    std::streamoff begin = file.tellg();
    std::size_t found = 0;
    while (begin > 0 && found <= lines) {
        const std::streamoff size = std::min(begin, read_at_once);
        begin -= size;
        std::string block(static_cast<std::size_t>(size), '\0');
        file.seekg(begin);
        if (!file.read(block.data(), size)) return unreadable(path);
        found += static_cast<std::size_t>(std::count(block.begin(), block.end(), '\n'));
        text.insert(0, block);
    }
    return text;
}

std::vector<std::string> lines_in(const std::string& text) {
    std::vector<std::string> lines;
    std::istringstream stream(text);
    for (std::string line; std::getline(stream, line);)
        lines.push_back(std::move(line));
    return lines;
}

}  // namespace

Result<std::vector<std::string>> last_lines(const std::filesystem::path& path, std::size_t lines) {
    std::vector<std::string> last;
    for (int number = 0; number <= kLogsKept && last.size() < lines; ++number) {
        const std::filesystem::path file = numbered(path, number);
        std::error_code error;
        if (number > 0 && !std::filesystem::exists(file, error)) break;
        auto text = QUORATE_TRY(end_of(file, lines - last.size()));
        std::vector<std::string> older = lines_in(text);
        const std::size_t wanted = std::min(older.size(), lines - last.size());
        last.insert(last.begin(), older.end() - static_cast<std::ptrdiff_t>(wanted), older.end());
    }
    return last;
}

LogFile::LogFile(std::filesystem::path path, Bytes max) : path_(std::move(path)), max_(max) {}

LogFile::~LogFile() {
    if (fd_ >= 0) ::close(fd_);
}

// Opened at the first output and again after a failure: the directory may come back.
bool LogFile::ready() {
    if (fd_ >= 0) return true;
    if (path_.empty()) return false;
    fd_ = ::open(path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    struct stat status {};
    if (fd_ >= 0 && ::fstat(fd_, &status) == 0)
        size_.value = static_cast<std::uint64_t>(status.st_size);
    return fd_ >= 0;
}

void LogFile::append(std::string_view output) {
    while (!output.empty()) {
        if (ready() && size_ >= max_) rotate();
        if (!ready()) break;
        const ssize_t written = ::write(fd_, output.data(), output.size());
        if (written < 0 && errno == EINTR) continue;
        if (written < 0) break;
        size_.value += static_cast<std::uint64_t>(written);
        output.remove_prefix(static_cast<std::size_t>(written));
    }
    dropped_.value += output.size();
}

void LogFile::rotate() {
    std::error_code ignored;
    for (int number = kLogsKept; number > 0; --number)
        std::filesystem::rename(numbered(path_, number - 1), numbered(path_, number), ignored);
    ::close(fd_);
    fd_ = -1;
    // If the file could not be renamed, it is emptied: a bounded size is more important than old
    // lines.
    if (::truncate(path_.c_str(), 0) != 0) size_ = Bytes{0};
}

}  // namespace quorate::process

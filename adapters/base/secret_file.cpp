#include "adapters/base/secret_file.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <map>
#include <mutex>
#include <optional>

#include "adapters/base/number.hpp"
#include "adapters/base/typed_text.hpp"

namespace quorate {
namespace {

// Under sudo, a command becomes a user that may not open the caller's pipe again by its name.
std::optional<int> inherited_descriptor(const std::filesystem::path& file) {
    if (file == "/dev/stdin") return STDIN_FILENO;
    if (file.parent_path() != "/dev/fd" && file.parent_path() != "/proc/self/fd")
        return std::nullopt;
    return parse_number<int>(file.filename().native());
}

// Reads no further, so that a writer that stays open does not hold the command up.
Result<std::string> first_line_of_pipe(const std::filesystem::path& file) {
    constexpr std::size_t line_max = 64 << 10;
    const auto inherited = inherited_descriptor(file);
    const FileDescriptor pipe(inherited ? ::fcntl(*inherited, F_DUPFD_CLOEXEC, 0)
                                        : ::open(file.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    if (!pipe) return failed("open", errno, file);
    std::string line;
    while (!line.ends_with('\n')) {
        char letter = 0;
        // NOLINTNEXTLINE(clang-analyzer-unix.BlockInCriticalSection): a pipe gives its line once.
        const ssize_t size = ::read(pipe.get(), &letter, 1);
        if (size == 0) break;
        if (size > 0)
            line += letter;
        else if (pollfd readable{pipe.get(), POLLIN, 0}; errno == EAGAIN)
            ::poll(&readable, 1, -1);
        else if (errno != EINTR)
            return failed("read", errno, file);
        if (line.size() > line_max) return refused("has a first line of more than 64 KiB", file);
    }
    return line;
}

Result<std::optional<std::string>> text_with_secret(const std::filesystem::path& file) {
    if (!is_pipe(file)) return read_file(file);
    static std::mutex mutex;
    static std::map<std::filesystem::path, std::string> lines_of_pipes;
    const std::lock_guard lock(mutex);
    std::error_code no_working_directory;
    std::string& line = lines_of_pipes[std::filesystem::absolute(file, no_working_directory)];
    if (line.empty()) line = QUORATE_TRY(first_line_of_pipe(file));
    return line;
}

}  // namespace

bool is_pipe(const std::filesystem::path& file) {
    struct stat facts {};
    const auto inherited = inherited_descriptor(file);
    if ((inherited ? ::fstat(*inherited, &facts) : ::stat(file.c_str(), &facts)) != 0) return false;
    // Some programs, such as ksh and Node.js, give their children a socket in place of a pipe.
    return S_ISFIFO(facts.st_mode) || (inherited && S_ISSOCK(facts.st_mode));
}

Result<std::string> read_password(const std::filesystem::path& file) {
    const auto text = QUORATE_TRY(text_with_secret(file));
    if (!text) return refused("no such file", file);
    if (text->starts_with("\xFF\xFE") || text->starts_with("\xFE\xFF"))
        return refused("is UTF-16; save it as UTF-8, or convert it with iconv -f UTF-16 -t UTF-8",
                       file);
    const std::string_view lines = without_byte_order_mark(*text);
    const std::string_view password = lines.substr(0, lines.find_first_of("\r\n"));
    if (password.empty()) return refused("has no password in its first line", file);
    if (password.contains('\0'))
        return refused("has a zero byte in its first line; save it as UTF-8", file);
    return std::string(password);
}

}  // namespace quorate

#include "tools/quorate/user/named_files.hpp"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "adapters/base/file_writer.hpp"
#include "adapters/base/opened_files.hpp"

namespace quorate::cli {
namespace {

// The command sends the size as 8 bytes, and then the content. The writer answers with one packet:
// this, or else why it has failed.
constexpr std::string_view output_is_written = "\n";
constexpr std::size_t output_packet_max = 32 << 10;

struct NamedFiles {
    std::vector<std::filesystem::path> inputs;
    std::optional<std::filesystem::path> output;
    bool output_existed = false;
    FileDescriptor to_writer;  // none: the command writes the output itself
};

// Of the whole process, as its user is.
NamedFiles& named_files() {
    static NamedFiles files;
    return files;
}

Result<void> give_to_caller(const std::filesystem::path& file) {
    const auto caller = caller_of_sudo();
    // Some file systems have no owners, or do not let root change them.
    if (!caller || ::geteuid() != 0 || ::lchown(file.c_str(), caller->user, caller->group) == 0 ||
        errno == EPERM)
        return {};
    return failed("change the owner", errno, file);
}

Result<void> receive_output(const FileDescriptor& command, const std::filesystem::path& file) {
    std::uint64_t left = 0;
    if (::recv(command.get(), &left, sizeof left, 0) != sizeof left)
        return unavailable("the command has written nothing", file);
    const std::filesystem::path part = file.string() + ".part-" + std::to_string(::getpid());
    const auto writer = QUORATE_TRY(FileWriter::create(file, part));
    for (std::array<char, output_packet_max> packet{}; left > 0;) {
        const ssize_t size = ::recv(command.get(), packet.data(), packet.size(), 0);
        if (size <= 0 || static_cast<std::uint64_t>(size) > left)
            return unavailable("the command has not written all of it", file);
        QUORATE_TRY(writer->write({packet.data(), static_cast<std::size_t>(size)}));
        left -= static_cast<std::uint64_t>(size);
    }
    QUORATE_TRY(give_to_caller(part));
    return writer->finish();
}

// The writer ends with the command.
Result<void> start_output_writer(SystemUser user, const std::filesystem::path& output) {
    const PathWalk folder = walk_path(output.parent_path());
    if (!folder.end || can_redirect(user, folder)) return {};
    const std::filesystem::path file = *folder.end / output.filename();
    struct stat there {};
    named_files().output_existed = ::lstat(file.c_str(), &there) == 0;
    if (named_files().output_existed && !S_ISREG(there.st_mode)) return {};

    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0)
        return failed("prepare to write", errno, output);
    FileDescriptor to_writer(ends[0]);
    const FileDescriptor to_command(ends[1]);
    const pid_t writer = ::fork();
    if (writer < 0) return failed("prepare to write", errno, output);
    if (writer == 0) {
        to_writer.reset();
        const auto written = receive_output(to_command, file);
        const std::string answer = written ? std::string(output_is_written) : written.error().what;
        // The answer would be lost if packets were left unread.
        ::send(to_command.get(), answer.data(), answer.size(), MSG_NOSIGNAL);
        ::shutdown(to_command.get(), SHUT_RD);
        for (char rest = 0; ::recv(to_command.get(), &rest, 1, 0) > 0;) {
        }
        ::_exit(0);
    }
    named_files().to_writer = std::move(to_writer);
    return {};
}

Result<void> send_to_writer(std::string_view bytes) {
    while (!bytes.empty()) {
        const ssize_t sent = ::send(named_files().to_writer.get(), bytes.data(),
                                    std::min(bytes.size(), output_packet_max), MSG_NOSIGNAL);
        if (sent < 0 && errno == EINTR) continue;
        if (sent < 0) return failed("write", errno, *named_files().output);
        bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
    return {};
}

Result<void> send_output(const std::filesystem::path& copy) {
    const FileDescriptor file(::open(copy.c_str(), O_RDONLY | O_CLOEXEC));
    struct stat facts {};
    if (!file || ::fstat(file.get(), &facts) != 0) return failed("open", errno, copy);
    const auto size = static_cast<std::uint64_t>(facts.st_size);
    QUORATE_TRY(send_to_writer({reinterpret_cast<const char*>(&size), sizeof size}));
    return read_in_parts(file, copy, send_to_writer);
}

FileDescriptor open_named_input(SystemUser user, const std::filesystem::path& input) {
    const PathWalk walk = walk_path(input);
    if (!walk.end || !S_ISREG(walk.entries.back().st_mode) || can_redirect(user, walk)) return {};
    return FileDescriptor(
        ::open(walk.end->c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
}

}  // namespace

void note_named_files(std::vector<std::filesystem::path> inputs,
                      std::optional<std::filesystem::path> output) {
    std::error_code no_working_directory;
    for (std::filesystem::path& input : inputs)
        input = std::filesystem::absolute(input, no_working_directory);
    if (output) output = std::filesystem::absolute(*output, no_working_directory);
    named_files().inputs = std::move(inputs);
    named_files().output = std::move(output);
}

Result<void> carry_named_files_over(SystemUser user,
                                    const std::function<Result<void>()>& become_user) {
    if (const auto& output = named_files().output) QUORATE_TRY(start_output_writer(user, *output));
    std::vector<std::pair<std::filesystem::path, FileDescriptor>> opened;
    for (const std::filesystem::path& input : named_files().inputs)
        opened.emplace_back(input, open_named_input(user, input));
    QUORATE_TRY(become_user());
    for (auto& [input, file] : opened)
        if (file && ::access(input.c_str(), R_OK) != 0) keep_open(input, std::move(file));
    return {};
}

NamedOutput::NamedOutput(const std::filesystem::path& name) : name_(name) {
    std::error_code error;  // the first use names the cause
    if (named_files().to_writer)
        copy_.emplace(scratch_path(std::filesystem::temp_directory_path(error), "output"));
}

bool NamedOutput::exists() const { return copy_ ? named_files().output_existed : present(name_); }

Result<void> NamedOutput::deliver() const {
    if (!copy_) return give_to_caller(name_);
    const Result<void> sent = send_output(copy_->path());
    const int writer = named_files().to_writer.get();
    ::shutdown(writer, SHUT_WR);
    std::string answer(4096, '\0');
    ssize_t size = 0;
    while ((size = ::recv(writer, answer.data(), answer.size(), 0)) < 0 && errno == EINTR) {
    }
    if (size <= 0) return unknown("the process that writes it has ended; try again", name_);
    answer.resize(static_cast<std::size_t>(size));
    if (answer == output_is_written) return {};
    return unavailable(answer + (sent ? "" : " (" + sent.error().what + ")"), name_);
}

}  // namespace quorate::cli

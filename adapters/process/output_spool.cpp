#include "adapters/process/output_spool.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <array>

#include "adapters/process/log_file.hpp"

namespace quorate::process {
namespace {

constexpr off_t spool_header = sizeof(off_t);  // the offset of the first unread byte
constexpr off_t spool_emptied_at = 256 << 10;
// One call reads no more, so that a process that floods its output cannot hold up its reader.
constexpr off_t spool_read_max = 16 << 20;

void note_read(int file, off_t offset) {
    // After a failure the next call passes the same output on again.
    [[maybe_unused]] const ssize_t written = ::pwrite(file, &offset, sizeof offset, 0);
}

// The reserved blocks let the process say why it ends when the disk is full.
void begin_spool(int file) {
    note_read(file, spool_header);
    ::fallocate(file, FALLOC_FL_KEEP_SIZE, 0, 2 * spool_emptied_at);
}

}  // namespace

OutputSpool::OutputSpool(const std::filesystem::path& pid_file)
    : path_(std::filesystem::path(pid_file).replace_extension(".out")),
      file_(::open(path_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)) {
    if (::lseek(file_.get(), 0, SEEK_END) < spool_header) begin_spool(file_.get());
}

int OutputSpool::open_for_process() const {
    return ::open(path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
}

void OutputSpool::take(const std::function<void(std::string_view)>& piece) {
    const int file = file_.get();
    const off_t size = ::lseek(file, 0, SEEK_END);
    off_t begin = 0;
    if (::pread(file, &begin, sizeof begin, 0) != spool_header || begin == size) return;
    off_t offset = begin = begin < spool_header || begin > size ? spool_header : begin;
    std::array<char, 16 << 10> buffer;
    ssize_t got = 0;
    while (offset < begin + spool_read_max &&
           (got = ::pread(file, buffer.data(), buffer.size(), offset)) > 0) {
        piece({buffer.data(), static_cast<std::size_t>(got)});
        offset += got;
    }
    // A line that is written between the last read and the truncation is lost. At worst an exit is
    // then of unknown cause, which never leads to a destructive action.
    if (offset >= spool_emptied_at && ::ftruncate(file, spool_header) == 0)
        begin_spool(file);
    else
        note_read(file, offset);
}

void move_output_to_log(const std::filesystem::path& pid_file, const std::filesystem::path& log) {
    LogFile file(log, kLogMax);
    OutputSpool(pid_file).take([&](std::string_view piece) { file.append(piece); });
}

}  // namespace quorate::process

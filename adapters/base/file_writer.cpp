#include "adapters/base/file_writer.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

namespace quorate {
namespace {

// etcd may be on the same disk, and its syncs wait behind all that is queued there. A disk takes
// this much in about the time of one sync.
constexpr std::size_t flushed_at_once = 512 << 10;

}  // namespace

int create_private_file(const std::filesystem::path& path) {
    constexpr int flags = O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC;
    const int file = ::open(path.c_str(), flags, 0600);
    if (file >= 0 || errno != EEXIST) return file;
    return ::unlink(path.c_str()) == 0 ? ::open(path.c_str(), flags, 0600) : -1;
}

FileWriter::FileWriter(std::filesystem::path path, std::filesystem::path beside)
    : path_(std::move(path)),
      beside_(std::move(beside)),
      on_signal_(beside_),
      file_(create_private_file(beside_)) {}

FileWriter::~FileWriter() {
    if (file_.get() >= 0 && !finished_) ::unlink(beside_.c_str());
}

Result<std::unique_ptr<FileWriter>> FileWriter::create(std::filesystem::path path,
                                                       std::filesystem::path beside) {
    std::unique_ptr<FileWriter> writer(new FileWriter(std::move(path), std::move(beside)));
    if (writer->file_.get() < 0) return failed("create", errno, writer->beside_);
    return writer;
}

Result<void> FileWriter::write(std::string_view bytes) {
    while (!bytes.empty()) {
        const ssize_t written = ::write(file_.get(), bytes.data(), bytes.size());
        if (written < 0 && errno == EINTR) continue;
        if (written < 0) return failed("write", errno, beside_);
        bytes.remove_prefix(static_cast<std::size_t>(written));
        unflushed_ += static_cast<std::size_t>(written);
        if (unflushed_ < flushed_at_once) continue;
        unflushed_ = 0;
        // An error of the medium is reported once, so a later fsync would not show it.
        constexpr unsigned how = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE;
        if (::sync_file_range(file_.get(), 0, 0, how) != 0 && errno != ENOSYS && errno != EPERM &&
            errno != EINVAL && errno != EOPNOTSUPP)
            return failed("write", errno, beside_);
    }
    return {};
}

Result<void> FileWriter::finish() {
    if (::fsync(file_.get()) != 0) return failed("fsync", errno, beside_);
    auto moved = move_durably(beside_, path_);
    finished_ = moved || moved.error().kind == FailureKind::unknown;
    return moved;
}

Result<void> FileWriter::finish_unsynced() {
    finished_ = ::rename(beside_.c_str(), path_.c_str()) == 0;
    return finished_ ? Result<void>() : failed("rename", errno, beside_);
}

}  // namespace quorate

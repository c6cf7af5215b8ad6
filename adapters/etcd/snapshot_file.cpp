#include "adapters/etcd/snapshot_file.hpp"

#include <utility>

namespace quorate::etcd {
namespace {

constexpr std::size_t trailer_size = snapshot_trailer_size;

}  // namespace

SnapshotFile::SnapshotFile(std::filesystem::path to, std::unique_ptr<FileWriter> file)
    : to_(std::move(to)), file_(std::move(file)) {}

SnapshotFile::~SnapshotFile() = default;

Result<std::unique_ptr<SnapshotFile>> SnapshotFile::create(const std::filesystem::path& to) {
    auto file = QUORATE_TRY(FileWriter::create(to, to.string() + ".part"));
    return std::unique_ptr<SnapshotFile>(new SnapshotFile(to, std::move(file)));
}

Result<void> SnapshotFile::append(std::string_view blob) {
    size_ += blob.size();
    tail_.append(blob);
    if (tail_.size() > trailer_size) {
        const std::size_t ripe = tail_.size() - trailer_size;
        hash_.add(std::string_view(tail_).substr(0, ripe));
        tail_.erase(0, ripe);
    }
    return file_->write(blob);
}

Result<void> SnapshotFile::check_trailer() {
    if (size_ % snapshot_page_size != trailer_size)
        return unknown("the snapshot stream ended early, after " + std::to_string(size_) +
                           " bytes; take a new snapshot",
                       to_);
    if (hash_.finish() != tail_)
        return unknown("the snapshot's SHA-256 does not match; take a new snapshot", to_);
    return {};
}

Result<Bytes> SnapshotFile::finish() {
    QUORATE_TRY(check_trailer());
    QUORATE_TRY(file_->finish());
    return Bytes{size_};
}

}  // namespace quorate::etcd

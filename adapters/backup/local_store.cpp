#include "adapters/backup/local_store.hpp"

#include <fcntl.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "adapters/backup/manifest.hpp"
#include "adapters/backup/tail.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/clock/clock.hpp"

namespace quorate::backup {
namespace {

constexpr const char* former_folder = "former";
constexpr std::string_view lineage_prefix = "cluster-";
constexpr Span scan_period = minutes(5);
// A writer that lives changes its temporary file much more often.
constexpr Span abandoned_after = minutes(1);
constexpr std::uint64_t folders_size = 16 << 10;
constexpr std::uint64_t upload_step = 256 << 10;

// With its last block and its entry in the directory.
std::uint64_t size_on_disk(std::uint64_t size) { return (size + 4095) / 4096 * 4096 + 256; }

std::filesystem::path lineage_folder(const std::filesystem::path& in, const Lineage& lineage) {
    return in / (std::string(lineage_prefix) + lineage.value);
}

Result<void> make_folder(const std::filesystem::path& path) {
    if (::mkdir(path.c_str(), 0700) == 0 || errno == EEXIST) return {};
    return failed("create", errno, path);
}

}  // namespace

bool is_local_backup(const std::string& place) {
    if (place == local_backup_in_pods) return true;
    if (store::is_url(place) && !place.starts_with("file://")) return false;
    const std::filesystem::path path = std::filesystem::path(place + "/").parent_path();
    return path.filename() == local_backup_folder &&
           path.parent_path().filename().string().starts_with("replica-");
}

class LocalStore::BoundedUpload final : public store::Upload {
  public:
    BoundedUpload(LocalStore& store, std::string snapshot, std::unique_ptr<store::Upload> file)
        : store_(store), snapshot_(std::move(snapshot)), file_(std::move(file)) {}

    Result<void> write(std::string_view bytes) override {
        if (written_ + bytes.size() > reserved_) {
            // The steps grow, so that a small file does not push out an old chain.
            reserved_ = written_ + bytes.size() + std::min(written_ / 4, upload_step);
            QUORATE_TRY(store_.make_room(snapshot_, size_on_disk(reserved_), written_));
        }
        written_ += bytes.size();
        return file_->write(bytes);
    }
    Result<void> finish() override { return file_->finish(); }

  private:
    LocalStore& store_;
    const std::string snapshot_;
    const std::unique_ptr<store::Upload> file_;
    std::uint64_t written_ = 0;
    std::uint64_t reserved_ = 0;
};

LocalStore::LocalStore(const std::filesystem::path& volume, Bytes quota)
    : volume_(volume), directory_(volume / local_backup_folder), quota_(quota) {}

Result<void> LocalStore::open_for(const Lineage& lineage) {
    if (is_of(lineage)) return {};
    if (!present(volume_ / "etcd")) return unavailable("has no data of etcd", volume_);
    const std::lock_guard lock(mutex_);
    scanned_at_.reset();
    const std::filesystem::path moved = directory_.string() + ".former";
    if (!QUORATE_TRY(names_in(directory_)).empty()) QUORATE_TRY(move_durably(directory_, moved));
    QUORATE_TRY(make_folder(directory_));
    if (present(moved)) QUORATE_TRY(move_durably(moved, directory_ / former_folder));
    QUORATE_TRY(make_folder(workplace()));
    QUORATE_TRY(make_folder(lineage_folder(directory_, lineage)));
    return sync(directory_);
}

bool LocalStore::is_of(const Lineage& lineage) const {
    std::error_code error;
    return std::filesystem::is_directory(lineage_folder(directory_, lineage), error);
}

void LocalStore::scan() {
    changes_ = FileDescriptor(::inotify_init1(IN_NONBLOCK | IN_CLOEXEC));
    constexpr std::uint32_t events = IN_MOVE | IN_DELETE | IN_DELETE_SELF | IN_MOVE_SELF;
    if (changes_ && ::inotify_add_watch(changes_.get(), directory_.c_str(), events) < 0)
        changes_.reset();
    scanned_at_ = clock::since_boot();
    chains_.clear();
    for (const std::string& name : names_in(directory_).value_or(std::vector<std::string>()))
        note(name);
    former_ = Bytes{allocated_below(directory_ / former_folder).value_or(0)};
}

// A node may have no inotify instance left. Then each call lists the directory.
void LocalStore::refresh() {
    if (!changes_ || !scanned_at_ || clock::since_boot() >= *scanned_at_ + scan_period)
        return scan();
    std::array<char, 16 << 10> buffer{};
    // NOLINTNEXTLINE(clang-analyzer-unix.BlockInCriticalSection): the descriptor does not block.
    for (ssize_t size = 0; (size = ::read(changes_.get(), buffer.data(), buffer.size())) > 0;)
        for (std::size_t at = 0; at < static_cast<std::size_t>(size);) {
            inotify_event event{};
            std::memcpy(&event, &buffer.at(at), sizeof event);
            // An event without a name says that the queue has overflowed, or the directory is gone.
            if (event.len == 0) return scan();
            note(&buffer.at(at + sizeof event));
            at += sizeof event + event.len;
        }
}

// Brings the entry of one file up to date, whether the file was added or deleted.
void LocalStore::note(const std::string& name) {
    const auto snapshot = snapshot_of(name);
    if (!snapshot) return;
    const std::filesystem::path path = directory_ / name;
    struct stat file {};
    const bool exists = ::lstat(path.c_str(), &file) == 0 && S_ISREG(file.st_mode);
    if (name.ends_with(".part")) {
        if (exists && clock::wall() > Instant{} + seconds(file.st_mtime) + abandoned_after)
            ::unlink(path.c_str());
        return;
    }
    Chain& chain = chains_[snapshot->name];
    LocalChain& summary = chain.summary;
    const auto update = [&](auto& files, const auto& key, Bytes& total) {
        if (const auto known = files.extract(key)) total.value -= size_on_disk(known.mapped());
        if (exists)
            total.value += size_on_disk(files[key] = static_cast<std::uint64_t>(file.st_size));
    };
    if (const auto piece = piece_of(name, snapshot->name))
        update(chain.pieces, std::pair(piece->last, name), summary.changes_size);
    else
        update(chain.of_snapshot, name, summary.snapshot_size);

    summary.snapshot = snapshot->name;
    summary.first = summary.reach = snapshot->parts.revision;
    summary.since = summary.until = snapshot->parts.begun_at;
    summary.last_piece = chain.pieces.empty() ? "" : chain.pieces.rbegin()->first.second;
    if (const auto last = piece_of(summary.last_piece, snapshot->name)) {
        summary.reach = last->last;
        summary.until = last->complete_at;
    }
    summary.snapshot_files = chain.of_snapshot.size();
    summary.pieces = chain.pieces.size();
    summary.is_whole = chain.of_snapshot.contains(manifest_object(snapshot->name)) &&
                       chain.of_snapshot.contains(snapshot->name + ".db.zst");
    if (summary.snapshot_files + summary.pieces == 0) chains_.erase(snapshot->name);
}

std::vector<LocalChain> LocalStore::summaries() const {
    std::vector<LocalChain> all;
    all.reserve(chains_.size());
    for (const auto& [snapshot, chain] : chains_)
        all.push_back(chain.summary);
    return all;
}

Result<LocalDisk> LocalStore::measure() const {
    std::error_code error;
    const auto space = std::filesystem::space(volume_, error);
    if (error) return failed("measure", error.value(), volume_);
    LocalDisk disk{{space.capacity}, {space.available}, former_, {}, {}, quota_};
    disk.backup.value += allocated_below(workplace()).value_or(0);
    for (const auto& [snapshot, chain] : chains_)
        disk.backup.value += size_of(chain.summary).value;
    const std::filesystem::path snap = volume_ / "etcd" / "member" / "snap";
    if (const auto size = std::filesystem::file_size(snap / "db", error); !error)
        disk.database = Bytes{size};
    const std::uint64_t in_snap = allocated_below(snap).value_or(0);
    disk.copies = Bytes{in_snap - std::min(in_snap, disk.database.value)};
    return disk;
}

Result<void> LocalStore::drop_beyond(Bytes room, const std::string& current) {
    const auto dropped_for = [&](std::uint64_t others) {
        const Bytes left{room.value - std::min(room.value, others + folders_size)};
        return chains_to_drop(summaries(), left, current);
    };
    const bool is_over = former_ > room || !dropped_for(former_.value).empty();
    if (is_over && std::exchange(former_, Bytes{}) != Bytes{})
        QUORATE_TRY(remove_tree(directory_ / former_folder));
    for (const std::string& snapshot : dropped_for(0)) {
        // The manifest goes first, so that no reader finds a snapshot without its data.
        std::vector<std::string> names{manifest_object(snapshot)};
        for (const auto& [name, size] : chains_[snapshot].of_snapshot)
            names.push_back(name);
        for (const auto& [key, size] : chains_[snapshot].pieces)
            names.push_back(key.second);
        for (const std::string& name : names) {
            if (name.ends_with(".db.zst")) empty_gradually(directory_ / name);
            if (::unlink((directory_ / name).c_str()) != 0 && errno != ENOENT)
                return failed("delete", errno, directory_ / name);
        }
        chains_.erase(snapshot);
    }
    return {};
}

Result<void> LocalStore::make_room(const std::string& snapshot, std::uint64_t bytes,
                                   std::uint64_t written) {
    const std::lock_guard lock(mutex_);
    refresh();
    LocalDisk disk = QUORATE_TRY(measure());
    disk.backup.value += written;
    const Bytes room = local_room(disk);
    const auto own = chains_.find(snapshot);
    const LocalChain chain = own == chains_.end() ? LocalChain() : own->second.summary;
    // Older chains stay if dropping all of them would not be enough.
    if (size_of(chain).value + bytes + folders_size <= room.value)
        return drop_beyond(Bytes{room.value - bytes}, snapshot);
    return failure_of(FailureCause::full_disk,
                      "has room for " + render_size(room.value) + ", and needs more", directory_);
}

void LocalStore::prefer(const std::string& snapshot) {
    const std::lock_guard lock(mutex_);
    preferred_ = snapshot;
}

Result<LocalDisk> LocalStore::trim() {
    const std::lock_guard lock(mutex_);
    refresh();
    const LocalDisk before = QUORATE_TRY(measure());
    QUORATE_TRY(drop_beyond(local_room(before), preferred_));
    return measure();
}

Result<LocalDisk> LocalStore::disk() {
    const std::lock_guard lock(mutex_);
    refresh();
    return measure();
}

std::vector<LocalChain> LocalStore::chains() {
    const std::lock_guard lock(mutex_);
    refresh();
    return summaries();
}

std::optional<LocalChain> LocalStore::chain(const std::string& snapshot) {
    const std::lock_guard lock(mutex_);
    refresh();
    const auto found = chains_.find(snapshot);
    return found == chains_.end() ? std::nullopt : std::optional(found->second.summary);
}

bool LocalStore::has(const std::string& name) {
    return name.find('/') == std::string::npos && snapshot_of(name) && present(directory_ / name);
}

std::optional<std::vector<store::Object>> LocalStore::objects_of(const std::string& snapshot,
                                                                 const std::string& after) {
    const std::lock_guard lock(mutex_);
    refresh();
    const auto found = chains_.find(snapshot);
    if (found == chains_.end()) return std::nullopt;
    const Chain& chain = found->second;
    auto piece = chain.pieces.begin();
    if (!after.empty()) {
        piece = chain.pieces.find({piece_of(after, snapshot).value_or(Piece()).last, after});
        if (piece == chain.pieces.end()) return std::nullopt;
        ++piece;
    }
    std::vector<store::Object> all;
    for (const auto& [name, size] : chain.of_snapshot)
        all.push_back({name, size});
    for (; piece != chain.pieces.end(); ++piece)
        all.push_back({piece->first.second, piece->second});
    std::stable_partition(all.begin(), all.end(), [&](const store::Object& one) {
        return one.name != manifest_object(snapshot);
    });
    return all;
}

Result<std::string> LocalStore::read_part(const std::string& name, std::uint64_t offset,
                                          std::size_t size) {
    if (!has(name)) return refused("the object does not exist", directory_);
    const FileDescriptor file(::open((directory_ / name).c_str(), O_RDONLY | O_CLOEXEC));
    std::string bytes(size, '\0');
    const ssize_t got =
        file ? ::pread(file.get(), bytes.data(), size, static_cast<off_t>(offset)) : -1;
    if (got < 0) return failed("read", errno, directory_ / name);
    bytes.resize(static_cast<std::size_t>(got));
    return bytes;
}

Result<std::vector<store::Object>> LocalStore::objects() {
    return QUORATE_TRY(store::open_store(directory_))->objects();
}

Result<void> LocalStore::read(const std::string& name, const store::Sink& to) {
    return QUORATE_TRY(store::open_store(directory_))->read(name, to);
}

Result<std::unique_ptr<store::Upload>> LocalStore::create(const std::string& name) {
    const auto snapshot = snapshot_of(name);
    if (!snapshot || name.find('/') != std::string::npos)
        return refused("is not the name of a part of a backup", directory_);
    const auto files = QUORATE_TRY(store::open_store(directory_));
    auto file = QUORATE_TRY(files->create(name));
    return std::make_unique<BoundedUpload>(*this, snapshot->name, std::move(file));
}

Result<void> LocalStore::remove(const std::string& name) {
    return QUORATE_TRY(store::open_store(directory_))->remove(name);
}

}  // namespace quorate::backup

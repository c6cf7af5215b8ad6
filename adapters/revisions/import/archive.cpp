#include "adapters/revisions/import/archive.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <fstream>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "adapters/base/file_writer.hpp"
#include "adapters/base/opened_files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/bytes.hpp"
#include "adapters/disk/wal.hpp"
#include "adapters/etcd/snapshot_file.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/object_store/inflater.hpp"
#include "adapters/object_store/packing.hpp"
#include "adapters/object_store/program_filter.hpp"
#include "adapters/revisions/import/kine.hpp"
#include "adapters/revisions/import/lease_times.hpp"
#include "adapters/revisions/import/tar_reader.hpp"
#include "adapters/revisions/import/unpacked_size.hpp"
#include "adapters/revisions/import/zip_reader.hpp"
#include "adapters/revisions/record.hpp"
#include "adapters/revisions/snapshot_writer.hpp"

namespace quorate::revisions {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t head_size = 512;  // enough to recognize all formats
constexpr int depth_max = 3;            // of one file in another
// Members send each other no more [etcd v3.7.1 rafthttp/msg_codec.go readBytesLimit].
constexpr std::size_t value_max = 512 << 20;
constexpr std::string_view sqlite_magic = "SQLite format 3";
constexpr std::string_view sqlite_log_magic = "\x37\x7F\x06";  // and a byte for the byte order
constexpr std::string_view bbolt_magic = "\xED\xDA\x0C\xED";

// Of a backup, which has its name added.
std::unexpected<Failure> damaged(const std::string& what) { return refused(what, ""); }

// A full disk says nothing about the backup.
std::unexpected<Failure> damaged(const Failure& why, const std::string& what) {
    return why.kind == FailureKind::unavailable ? std::unexpected(why)
                                                : failure_of(why.cause, what + why.what);
}

// Takes the bytes of a file, or of a file in it.
class Reader {
  public:
    virtual ~Reader() = default;
    virtual Result<void> write(std::string_view bytes) = 0;
    virtual Result<void> finish() = 0;
    // Whether no later byte can hold a snapshot.
    virtual bool ignores_the_rest() const { return false; }
};

class Ignored final : public Reader {
  public:
    Result<void> write(std::string_view) override { return {}; }
    Result<void> finish() override { return {}; }
    bool ignores_the_rest() const override { return true; }
};

// "state.db" for "state.db.gz.age".
constexpr const char* wrapper_suffixes[] = {".gz", ".zst", ".zlib", ".age", ".zip"};
fs::path unwrapped(fs::path name) {
    while (std::ranges::count(wrapper_suffixes, name.extension().string()) != 0)
        name.replace_extension();
    return name.lexically_normal();
}

// The state that all readers of one backup share. A name is a path in an archive, or the backup's.
struct Search {
    Search(fs::path snapshot, const Unpacking& unpacking)
        : to(std::move(snapshot)), how(unpacking), size(how.size_max, to) {}

    Result<void> note_found() {
        if (!std::exchange(found, true)) return {};
        return failure_of(FailureCause::input,
                          "holds more than one snapshot; extract the one you need");
    }

    const fs::path to;
    const Unpacking& how;
    UnpackedSize size;
    bool found = false;
    std::optional<fs::path> bare_db;  // it was found without the SHA-256 of a snapshot
    std::optional<fs::path> kine;     // it is kept as state.db
    std::set<fs::path> kine_logs;     // the last one is kept as state.db-wal
    std::set<fs::path> damaged_kine_logs;
    std::set<fs::path> wal_folders;  // their segments are kept in wal
    std::set<std::string> unfit;     // keys that must not be restored
    std::string unread;              // the program of the first file that cannot be unpacked
};

// Keeps a file in the folder of the search.
class Kept final : public Reader {
  public:
    Kept(Search& search, const fs::path& name) : search_(search), path_(search.how.folder / name) {}

    Result<void> write(std::string_view bytes) override {
        QUORATE_TRY(open());
        QUORATE_TRY(search_.size.add_written(bytes.size()));
        return file_->write(bytes);
    }

    Result<void> finish() override {
        auto opened = open();
        return opened ? file_->finish_unsynced() : opened;
    }

  private:
    Result<void> open() {
        if (file_) return {};
        constexpr std::uint64_t least = 1 << 20;  // also limits the number of files
        QUORATE_TRY(search_.size.add_written(least));
        for (const fs::path& folder : {search_.how.folder, path_.parent_path()})
            QUORATE_TRY(make_directory(folder));
        auto file = QUORATE_TRY(FileWriter::create(path_, path_.string() + ".part"));
        file_ = std::move(file);
        return {};
    }

    Search& search_;
    const fs::path path_;
    std::unique_ptr<FileWriter> file_;
};

// By the page size and the number of pages in the first meta page of bbolt. That one may be a
// transaction behind, and the file grows ahead of its pages.
std::uint64_t largest_size_of_db(std::string_view head) {
    constexpr std::uint64_t ahead = 256 << 20;
    if (head.size() < 64) return ahead;
    const std::uint64_t page_size = std::min(disk::load_le32(head.substr(24)), 1U << 20);
    const std::uint64_t pages = std::min(disk::load_le64(head.substr(56)), std::uint64_t{1} << 40);
    return 2 * page_size * pages + ahead;
}

// The db of a member that has stopped lacks the SHA-256 with which etcd ends a snapshot.
class Database final : public Reader {
  public:
    Database(Search& search, fs::path name) : search_(search), name_(std::move(name)) {}

    Result<void> write(std::string_view bytes) override {
        if (!file_) {
            QUORATE_TRY(search_.note_found());
            size_max_ = largest_size_of_db(bytes);
            auto file = QUORATE_TRY(etcd::SnapshotFile::create(search_.to));
            file_ = std::move(file);
        }
        size_ += bytes.size();
        if (size_ > size_max_) return damaged("is damaged: it is far longer than its database");
        QUORATE_TRY(search_.size.add_written(bytes.size()));
        hash_.add(bytes);
        return file_->append(bytes);
    }

    Result<void> finish() override {
        const bool has_hash = size_ % etcd::snapshot_page_size != 0;
        if (!has_hash) QUORATE_TRY(file_->append(hash_.finish()));
        const auto size = file_->finish();
        if (!size) return damaged(size.error(), "is damaged: ");
        if (has_hash) return {};
        search_.bare_db = name_;
        const auto pages = disk::walk_db(search_.to, [](const disk::DbRecord&) {});
        return pages ? Result<void>() : damaged("is damaged: " + pages.error().what);
    }

  private:
    Search& search_;
    fs::path name_;
    std::unique_ptr<etcd::SnapshotFile> file_;
    Sha256 hash_;
    std::uint64_t size_ = 0;
    std::uint64_t size_max_ = 0;
};

// vCluster writes a file for each key when its store is no embedded etcd. Only keys and values are
// in there, so each key counts as written once, and gets the lease that Kubernetes gives it.
class Keys {
  public:
    explicit Keys(Search& search) : search_(search) {}

    void compacted_at(std::string_view revision) {
        std::from_chars(revision.data(), revision.data() + revision.size(), compacted_.value);
    }

    Result<void> add(const std::string& key, const std::string& value) {
        if (!writer_) {
            if (std::exchange(search_.found, true))
                return damaged("contains both a snapshot and individual keys");
            writer_.emplace(search_.to);
        }
        QUORATE_TRY(search_.size.add_written(key.size() + value.size() + head_size));
        const std::int64_t revision = ++last_.value;
        // The keys are read only once, and those with leases sort before the one that shows a root.
        const auto lease_time = lease_time_in_kubernetes(KubeRoots().split(key));
        if (lease_time) writer_->grant(revision, *lease_time);
        writer_->add(RecordKey({revision, 0}, false).bytes(),
                     lease_time ? record_of({key, value, revision, revision, 1, revision})
                                : new_record(key, value, revision));
        return {};
    }

    Result<void> finish() {
        if (!writer_) return {};
        writer_->compact(std::max(last_, compacted_));
        return writer_->finish();
    }

  private:
    Search& search_;
    std::optional<SnapshotWriter> writer_;
    Revision last_{1};  // an empty store is at revision 1
    Revision compacted_;
};

// Where a file is within the backup.
struct Nested {
    fs::path name;
    int depth = 0;
};

Result<std::unique_ptr<Reader>> reader_of(std::string_view head, Search& search, const Nested& at);

// Recognizes a file by its first bytes.
class File final : public Reader {
  public:
    File(Search& search, Nested at) : search_(search), at_(std::move(at)) {}

    Result<void> write(std::string_view bytes) override {
        if (reader_) return reader_->write(bytes);
        head_ += bytes;
        return head_.size() < head_size ? Result<void>() : begin();
    }

    Result<void> finish() override {
        if (!reader_) QUORATE_TRY(begin());
        return reader_->finish();
    }

    bool ignores_the_rest() const override { return reader_ && reader_->ignores_the_rest(); }

  private:
    Result<void> begin() {
        auto reader = QUORATE_TRY(reader_of(head_, search_, at_));
        reader_ = std::move(reader);
        return reader_->write(std::exchange(head_, {}));
    }

    Search& search_;
    Nested at_;
    std::string head_;
    std::unique_ptr<Reader> reader_;
};

// A compressed file. `Filter`: an Inflater or an Unpacker.
template <typename Filter>
class Compressed final : public Reader {
  public:
    template <typename... Arguments>
    Compressed(Search& search, const Nested& at, Arguments... arguments)
        : content_(search, at), filter_(arguments..., [this, &search](std::string_view bytes) {
              auto fits = search.size.add_decompressed(bytes.size());
              return fits ? content_.write(bytes) : fits;
          }) {}

    Result<void> write(std::string_view bytes) override { return filter_.write(bytes); }
    Result<void> finish() override {
        auto whole = filter_.finish();
        return whole ? content_.finish() : whole;
    }
    bool ignores_the_rest() const override { return content_.ignores_the_rest(); }

  private:
    File content_;
    Filter filter_;
};

class Encrypted final : public Reader {
  public:
    Encrypted(Search& search, const Nested& at) : search_(search), content_(search, at) {}

    Result<void> write(std::string_view bytes) override {
        if (!age_) {
            if (search_.how.private_key.empty())
                return failure_of(FailureCause::needs_key,
                                  "is encrypted; specify the private key file with --identity");
            auto started = store::ProgramFilter::start_decryption(
                search_.how.private_key,
                [this](std::string_view plain) { return content_.write(plain); });
            if (!started) return failure_of(FailureCause::input, started.error());
            age_ = std::move(*started);
        }
        return explained(age_->write(bytes));
    }

    Result<void> finish() override {
        auto whole = explained(age_->finish());
        return whole ? content_.finish() : whole;
    }

  private:
    // age has one exit code for all failures. One that concerns the key shows no damage.
    Result<void> explained(Result<void> result) const {
        if (result || result.error().where != "age" || !result.error().what.contains("identit"))
            return result;
        return failure_of(FailureCause::needs_key,
                          "cannot be decrypted with " + search_.how.private_key.string() + " (" +
                              result.error().what + "); give another file with --identity");
    }

    Search& search_;
    File content_;
    std::unique_ptr<store::ProgramFilter> age_;
};

// bbolt's magic alone is not enough: zstd may leave it at the same offset in a small database. The
// first page has the id 0, and no other format begins with a zero.
bool is_bbolt(std::string_view head) {
    return head.size() > 16 && head[0] == '\0' && head.substr(16, 4) == bbolt_magic;
}

bool is_database(std::string_view head) { return head.starts_with(sqlite_magic) || is_bbolt(head); }

// `Format`: a TarReader or a ZipReader. In a tar archive, a name that begins with a slash is a key
// of vCluster. In a zip archive it is a file, as RKE1 names its snapshot.
template <typename Format>
class Archive final : public Reader {
  public:
    Archive(Search& search, int depth) : search_(search), depth_(depth), keys_(search) {}

    Result<void> write(std::string_view bytes) override { return format_.write(bytes); }
    Result<void> finish() override {
        auto whole = format_.finish();
        return whole ? keys_.finish() : whole;
    }

  private:
    Result<void> begin(const std::string& name) {
        name_ = name;
        text_.clear();
        file_.reset();
        if (std::is_same_v<Format, TarReader> && name.starts_with('/') &&
            name != "/vcluster/snapshot/db")
            return {};
        // Two numbers of 16 digits and a suffix.
        const fs::path path = name;
        const bool is_numbered = path.stem().string().size() == 33;
        if (is_numbered && name.ends_with(".wal")) {
            search_.wal_folders.insert(path.parent_path());
            file_ = std::make_unique<Kept>(search_, "wal" / path.filename());
        } else if (is_numbered && name.ends_with(".snap")) {
            file_ = std::make_unique<Kept>(search_, "snap" / path.filename());
        } else {
            file_ = std::make_unique<File>(search_, Nested{path, depth_});
        }
        return {};
    }

    Result<void> take(std::string_view content) {
        QUORATE_TRY(search_.size.add_decompressed(content.size()));
        if (file_) return file_->write(content);
        if (text_.size() + content.size() > value_max)
            return damaged("contains a value larger than 512 MiB: " + name_);
        text_ += content;
        return {};
    }

    Result<void> end() {
        if (file_) return file_->finish();
        if (is_database(text_))
            return failure_of(FailureCause::input,
                              "holds " + name_ + " under an absolute name; unpack all of it first");
        if (!name_.starts_with("/vcluster/snapshot/")) return keys_.add(name_, text_);
        if (name_ == "/vcluster/snapshot/revision") keys_.compacted_at(text_);
        if (name_ != "/vcluster/snapshot/skipkeys") return {};
        const auto unfit = parse_json(text_);
        if (!unfit.is_object()) return damaged("is damaged: its list of keys to skip is malformed");
        for (const auto& [key, ignored] : unfit.items())
            search_.unfit.insert(key);
        return {};
    }

    Search& search_;
    int depth_;
    Keys keys_;
    std::string name_;  // of the current file
    std::string text_;  // its content, unless `file_` gets it
    std::unique_ptr<Reader> file_;
    Format format_{TarReader::See{[this](const std::string& name) { return begin(name); },
                                  [this](std::string_view content) { return take(content); },
                                  [this] { return end(); }}};
};

bool is_zlib(std::string_view head) {
    if (head.size() < 2 || head[0] != '\x78') return false;
    return (static_cast<unsigned char>(head[0]) * 256U + static_cast<unsigned char>(head[1])) %
               31 ==
           0;
}

// A backup in one of these may be sound, so it must not count as one without a snapshot.
constexpr std::pair<std::string_view, const char*> unread_wrappings[] = {
    {"\xFD\x37zXZ", "xz"},       {"BZh", "bzip2"},           {"\x04\x22\x4D\x18", "lz4"},
    {"7z\xBC\xAF", "7-Zip"},     {"Salted__", "openssl"},    {"-----BEGIN PGP MESSAGE", "gpg"},
    {"\x8C\x0D\x04", "gpg"},     {"\x84\x5E\x03", "gpg"},    {"\x85\x01\x8C\x03", "gpg"},
    {"\x85\x02\x0C\x03", "gpg"}, {"\x85\x01\x0C\x03", "gpg"}};

Result<std::unique_ptr<Reader>> reader_of(std::string_view head, Search& search, const Nested& at) {
    const auto has = [&](std::size_t offset, std::string_view magic) {
        return head.size() >= offset && head.substr(offset).starts_with(magic);
    };
    const fs::path name = unwrapped(at.name);
    if (is_bbolt(head)) return std::make_unique<Database>(search, name);
    if (has(0, sqlite_magic)) {
        QUORATE_TRY(search.note_found());
        search.kine = name;
        return std::make_unique<Kept>(search, "state.db");
    }
    if (has(0, sqlite_log_magic)) {
        search.kine_logs.insert(name);
        return std::make_unique<Kept>(search, "state.db-wal");
    }
    if (const Nested next{at.name, at.depth + 1}; at.depth < depth_max) {
        if (has(257, "ustar")) return std::make_unique<Archive<TarReader>>(search, next.depth);
        if (has(0, "PK\x03\x04")) return std::make_unique<Archive<ZipReader>>(search, next.depth);
        if (has(0, "\x1F\x8B") || is_zlib(head))
            return std::make_unique<Compressed<store::Inflater>>(search, next,
                                                                 store::Wrapping::gzip_or_zlib);
        if (has(0, "\x28\xB5\x2F\xFD") || has(1, "\x2A\x4D\x18"))
            return std::make_unique<Compressed<store::Unpacker>>(search, next);
        if (has(0, "age-encryption.org/") || has(0, "-----BEGIN AGE ENCRYPTED FILE"))
            return std::make_unique<Encrypted>(search, next);
    }
    for (const auto& [magic, program] : unread_wrappings)
        if (has(0, magic) && search.unread.empty()) search.unread = program;
    if (!head.empty() && name.string().ends_with("-wal") && search.damaged_kine_logs.size() < 100)
        search.damaged_kine_logs.insert(name);
    return std::make_unique<Ignored>();
}

bool begins_with(const fs::path& path, std::string_view magic) {
    std::error_code error;
    if (!fs::is_regular_file(path, error)) return false;  // a pipe could not be read again
    std::string head(magic.size(), '\0');
    std::ifstream(path, std::ios::binary)
        .read(head.data(), static_cast<std::streamsize>(head.size()));
    return head == magic;
}

Result<void> read_to_its_end(const fs::path& backup, Reader& reader) {
    if (is_kept_open(backup)) {
        bool has_stopped = false;
        const auto read = read_kept_open(backup, [&](std::string_view bytes) -> Result<void> {
            has_stopped = reader.ignores_the_rest();
            return has_stopped ? damaged("") : reader.write(bytes);
        });
        if (has_stopped) return {};
        if (!read) return read;
        return reader.finish();
    }
    std::ifstream file(backup, std::ios::binary);
    std::vector<char> buffer(1 << 20);
    while (file) {
        if (reader.ignores_the_rest()) return {};
        file.read(buffer.data(), static_cast<std::streamsize>(buffer.size()));
        const std::string_view bytes(buffer.data(), static_cast<std::size_t>(file.gcount()));
        QUORATE_TRY(reader.write(bytes));
    }
    return file.eof() ? reader.finish() : damaged("cannot be read");
}

Result<void> leave_out(const std::set<std::string>& keys, const fs::path& snapshot) {
    SnapshotWriter writer(snapshot);
    auto walked = disk::walk_db(snapshot, [&](const disk::DbRecord& record) {
        if (record.bucket != "key")
            writer.keep(record);
        else if (!keys.contains(std::string(user_key(record.value))))
            writer.add(record.key, record.value);
    });
    if (!walked) return std::unexpected(walked.error());
    return writer.finish();
}

// The -wal of a state.db, also if one of them is compressed; empty: there is none with content.
fs::path kine_log_beside(const fs::path& backup) {
    const std::string database = unwrapped(backup);
    std::vector<std::string> suffixes{backup.lexically_normal().string().substr(database.size()),
                                      ""};
    suffixes.insert(suffixes.end(), std::begin(wrapper_suffixes), std::end(wrapper_suffixes));
    for (const std::string& suffix : suffixes) {
        const fs::path log = database + "-wal" + suffix;
        if (std::error_code error; fs::file_size(log, error) > 0 && !error) return log;
    }
    return {};
}

// SQLite would ignore a log that it cannot use.
Result<void> convert_kine(Search& search) {
    const fs::path log = search.kine->string() + "-wal";
    if (search.damaged_kine_logs.contains(log))
        return failure_of(FailureCause::input,
                          "has its last writes in " + log.filename().string() +
                              ", which is damaged; to do without them, pass the database alone");
    for (const fs::path& found : search.kine_logs)
        if (found != log)
            return failure_of(FailureCause::input, "holds " + found.string() +
                                                       ", which is not the log of " +
                                                       search.kine->string() +
                                                       "; extract the database with its own -wal");
    auto read = read_kine(search.how.folder / "state.db", search.to, search.how.size_max);
    return read ? read : damaged(read.error(), "");
}

Result<void> find_snapshot(const fs::path& backup, Search& search) {
    const fs::path log = kine_log_beside(backup);
    // Read in place, where kine may still write to it.
    if (begins_with(backup, sqlite_magic) &&
        (log.empty() || (log == backup.string() + "-wal" && begins_with(log, sqlite_log_magic))))
        return read_kine(backup, search.to, search.how.size_max);
    File file(search, {backup});
    QUORATE_TRY(read_to_its_end(backup, file));
    if (!search.found && !search.unread.empty())
        return failure_of(
            FailureCause::input,
            "was packed with " + search.unread + ", which Quorate does not read; unpack it first");
    if (!search.found) return damaged("contains no etcd snapshot");
    if (is_kept_open(backup) &&
        (search.kine == unwrapped(backup) || search.bare_db == unwrapped(backup)))
        return damaged(
            "is a database whose last writes may be in files beside it, and the owner of the "
            "cluster's directory cannot read those; pack them all with tar, and name that file");
    if (search.kine == unwrapped(backup) && !log.empty()) {
        File beside(search, {log});
        QUORATE_TRY(read_to_its_end(log, beside));
    }
    if (search.kine) return convert_kine(search);
    if (search.bare_db && search.wal_folders.size() > 1)
        return failure_of(FailureCause::input,
                          "holds the logs of several members; extract the one you need");
    return search.unfit.empty() ? Result<void>() : leave_out(search.unfit, search.to);
}

std::optional<disk::MemberFiles> member_of(const fs::path& backup, const Search& search) {
    if (!search.bare_db) return std::nullopt;
    const auto is_in_member = [](const fs::path& db) {
        return db.filename() == "db" && db.parent_path().filename() == "snap";
    };
    const fs::path& folder = search.how.folder;
    if (*search.bare_db != unwrapped(backup)) {
        if (search.wal_folders.empty() && !is_in_member(*search.bare_db)) return std::nullopt;
        return disk::MemberFiles{search.to, folder / "wal", folder / "snap"};
    }
    std::error_code error;
    const fs::path db = unwrapped(fs::canonical(backup, error));
    if (error) return std::nullopt;  // a pipe
    const fs::path snap = db.parent_path();
    if (is_in_member(db)) return disk::MemberFiles{search.to, snap.parent_path() / "wal", snap};
    for (const fs::path& wal : {snap / "wal", snap})
        if (const auto segments = disk::wal_segments(wal); segments && !segments->empty())
            return disk::MemberFiles{search.to, wal, snap};
    return std::nullopt;
}

}  // namespace

Result<Unpacked> unpack_backup(const fs::path& backup, const fs::path& to, const Unpacking& how) {
    std::error_code ignored;
    fs::remove_all(how.folder, ignored);  // of a command that was killed
    Search search(to, how);
    const auto read = find_snapshot(backup, search);
    if (read) return Unpacked{member_of(backup, search)};
    fs::remove(to, ignored);  // it may have been complete before the rest was found to be damaged
    const Failure& failure = read.error();
    const std::string& where = failure.where;
    if (where.empty()) return failure_of(failure.cause, failure.what, backup);
    if (where == "tar" || where == "zip" || where == "zlib" || where == "zstd")
        return failure_of(failure.cause, "is damaged: " + failure.what, backup);
    return std::unexpected(failure);
}

Result<void> unpack_snapshot(const fs::path& backup, const fs::path& to,
                             const fs::path& private_key) {
    const Scratch folder(to.string() + ".unpacked");
    const auto unpacked = QUORATE_TRY(unpack_backup(backup, to, {folder.path(), private_key}));
    if (!unpacked.member) return {};
    std::error_code ignored;
    fs::remove(to, ignored);
    return refused("is the database of a member, and no snapshot; see quorate backup create --data",
                   backup);
}

}  // namespace quorate::revisions

#include "adapters/revisions/archive.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <fstream>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "adapters/base/file_writer.hpp"
#include "adapters/base/json_reader.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/etcd/snapshot_file.hpp"
#include "adapters/revisions/kine.hpp"
#include "adapters/revisions/record.hpp"
#include "adapters/revisions/snapshot_writer.hpp"
#include "adapters/revisions/tar_reader.hpp"
#include "adapters/store/inflater.hpp"
#include "adapters/store/packing.hpp"
#include "adapters/store/program_filter.hpp"

namespace quorate::revisions {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t head_size = 512;  // enough to recognize all formats
constexpr int depth_max = 3;            // of one file in another
constexpr std::size_t value_max = 64 << 20;
constexpr std::string_view sqlite_magic = "SQLite format 3";

// Of a backup, which has its name added.
tl::unexpected<Failure> damaged(const std::string& what) { return refused(what, ""); }

// A full disk says nothing about the backup.
tl::unexpected<Failure> damaged(const Failure& why, const std::string& what) {
    return why.kind == FailureKind::unavailable ? tl::unexpected(why) : damaged(what + why.what);
}

// Takes the bytes of a file, or of a file in it.
class Reader {
  public:
    virtual ~Reader() = default;
    virtual Result<void> write(std::string_view bytes) = 0;
    virtual Result<void> finish() = 0;
};

class Ignored final : public Reader {
  public:
    Result<void> write(std::string_view) override { return {}; }
    Result<void> finish() override { return {}; }
};

// What all readers of one backup work for.
struct Search {
    fs::path to;
    fs::path private_key;
    bool found = false;
    std::set<std::string> unfit;  // keys that must not be restored
};

// The db of a member that has stopped lacks the SHA-256 with which etcd ends a snapshot.
class Database final : public Reader {
  public:
    explicit Database(Search& search) : search_(search) {}

    Result<void> write(std::string_view bytes) override {
        if (!file_) {
            if (std::exchange(search_.found, true))
                return damaged("holds more than one snapshot; extract the one you need");
            auto file = etcd::SnapshotFile::create(search_.to);
            if (!file) return tl::unexpected(file.error());
            file_ = std::move(*file);
        }
        size_ += bytes.size();
        hash_.add(bytes);
        return file_->append(bytes);
    }

    Result<void> finish() override {
        const bool has_hash = size_ % etcd::snapshot_page_size != 0;
        if (!has_hash)
            if (auto written = file_->append(hash_.finish()); !written) return written;
        const auto size = file_->finish();
        if (!size) return damaged(size.error(), "is damaged: ");
        if (has_hash) return {};
        const auto pages = disk::walk_db(search_.to, [](const disk::DbRecord&) {});
        return pages ? Result<void>() : damaged("is damaged: " + pages.error().what);
    }

  private:
    Search& search_;
    std::unique_ptr<etcd::SnapshotFile> file_;
    Sha256 hash_;
    std::uint64_t size_ = 0;
};

// A database of kine inside of another file. Beside it there is no -wal.
class Kine final : public Reader {
  public:
    explicit Kine(Search& search) : search_(search), copy_(search.to.string() + ".sqlite") {}

    Result<void> write(std::string_view bytes) override {
        if (!file_) {
            auto file = FileWriter::create(copy_.path(), copy_.path().string() + ".part");
            if (!file) return tl::unexpected(file.error());
            file_ = std::move(*file);
        }
        return file_->write(bytes);
    }

    Result<void> finish() override {
        if (auto written = file_->finish(); !written) return written;
        if (std::exchange(search_.found, true))
            return damaged("holds more than one snapshot; extract the one you need");
        auto read = read_kine(copy_.path(), search_.to);
        return read ? read : damaged(read.error(), "");
    }

  private:
    Search& search_;
    Scratch copy_;
    std::unique_ptr<FileWriter> file_;
};

// vCluster writes a file for each key when its store is no embedded etcd. Only keys and values are
// in there, so each key counts as written once.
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
        ++last_.value;
        writer_->add(RecordKey({last_.value, 0}, false).bytes(),
                     new_record(key, value, last_.value));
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

std::unique_ptr<Reader> reader_of(std::string_view head, Search& search, int depth);

// Recognizes a file by its first bytes.
class File final : public Reader {
  public:
    File(Search& search, int depth) : search_(search), depth_(depth) {}

    Result<void> write(std::string_view bytes) override {
        if (reader_) return reader_->write(bytes);
        head_ += bytes;
        return head_.size() < head_size ? Result<void>() : begin();
    }

    Result<void> finish() override {
        if (!reader_)
            if (auto begun = begin(); !begun) return begun;
        return reader_->finish();
    }

  private:
    Result<void> begin() {
        reader_ = reader_of(head_, search_, depth_);
        return reader_->write(std::exchange(head_, {}));
    }

    Search& search_;
    int depth_;
    std::string head_;
    std::unique_ptr<Reader> reader_;
};

// A compressed file. `Filter`: an Inflater or an Unpacker.
template <typename Filter>
class Compressed final : public Reader {
  public:
    template <typename... Arguments>
    Compressed(Search& search, int depth, Arguments... arguments)
        : content_(search, depth),
          filter_(arguments..., [this](std::string_view bytes) { return content_.write(bytes); }) {}

    Result<void> write(std::string_view bytes) override { return filter_.write(bytes); }
    Result<void> finish() override {
        auto whole = filter_.finish();
        return whole ? content_.finish() : whole;
    }

  private:
    File content_;
    Filter filter_;
};

// A zip with one file, as Go writes it: its sizes come after the content. Format: APPNOTE.TXT 4.3.7
class Zip final : public Reader {
  public:
    Zip(Search& search, int depth) : file_(search, depth, store::Wrapping::none) {}

    Result<void> write(std::string_view bytes) override {
        end_.append(bytes.substr(bytes.size() - std::min(bytes.size(), end_size)));
        end_.erase(0, end_.size() - std::min(end_.size(), end_size));
        if (header_left_ == 0) return file_.write(bytes);
        header_ += bytes;
        if (header_.size() < fixed_size) return {};
        const auto number = [&](std::size_t at) {
            return static_cast<std::size_t>(static_cast<unsigned char>(header_[at])) |
                   static_cast<std::size_t>(static_cast<unsigned char>(header_[at + 1])) << 8;
        };
        constexpr std::size_t deflated = 8;
        if (number(8) != deflated)
            return damaged("is a zip archive whose first file is not compressed; unpack it first");
        const std::size_t size = fixed_size + number(26) + number(28);  // with name and extras
        if (header_.size() < size) return {};
        header_left_ = 0;
        return file_.write(std::string_view(header_).substr(size));
    }

    Result<void> finish() override {
        if (header_left_ != 0) return damaged("is damaged: the file is truncated");
        // The last record counts the files: APPNOTE.TXT 4.3.16
        if (end_.starts_with("PK\x05\x06") && end_.substr(10, 2) != std::string_view("\x01\0", 2))
            return damaged("is a zip archive with several files; extract the one you need");
        return file_.finish();
    }

  private:
    static constexpr std::size_t fixed_size = 30;
    static constexpr std::size_t end_size = 22;

    Compressed<store::Inflater> file_;
    std::string header_;
    std::size_t header_left_ = 1;  // 0: its content has begun
    std::string end_;              // the last bytes
};

class Encrypted final : public Reader {
  public:
    Encrypted(Search& search, int depth) : search_(search), content_(search, depth) {}

    Result<void> write(std::string_view bytes) override {
        if (!age_) {
            if (search_.private_key.empty())
                return damaged("is encrypted; specify the private key file with --identity");
            auto started = store::ProgramFilter::start(
                {"age", "--decrypt", "--identity", search_.private_key.string()},
                [this](std::string_view plain) { return content_.write(plain); });
            if (!started) return tl::unexpected(started.error());
            age_ = std::move(*started);
        }
        return age_->write(bytes);
    }

    Result<void> finish() override {
        auto whole = age_->finish();
        return whole ? content_.finish() : whole;
    }

  private:
    Search& search_;
    File content_;
    std::unique_ptr<store::ProgramFilter> age_;
};

// A tar archive. vCluster alone begins the names in it with a slash.
class Archive final : public Reader {
  public:
    Archive(Search& search, int depth) : search_(search), depth_(depth), keys_(search) {}

    Result<void> write(std::string_view bytes) override { return tar_.write(bytes); }
    Result<void> finish() override {
        auto whole = tar_.finish();
        return whole ? keys_.finish() : whole;
    }

  private:
    Result<void> begin(const std::string& name) {
        name_ = name;
        text_.clear();
        file_.reset();
        if (!name.starts_with('/') || name == "/vcluster/snapshot/db")
            file_.emplace(search_, depth_);
        return {};
    }

    Result<void> take(std::string_view content) {
        if (file_) return file_->write(content);
        if (text_.size() + content.size() > value_max)
            return damaged("contains a value larger than 64 MiB: " + name_);
        text_ += content;
        return {};
    }

    Result<void> end() {
        if (file_) return file_->finish();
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
    std::optional<File> file_;
    TarReader tar_{{[this](const std::string& name) { return begin(name); },
                    [this](std::string_view content) { return take(content); },
                    [this] { return end(); }}};
};

bool is_zlib(std::string_view head) {
    if (head.size() < 2 || head[0] != '\x78') return false;
    return (static_cast<unsigned char>(head[0]) * 256U + static_cast<unsigned char>(head[1])) %
               31 ==
           0;
}

std::unique_ptr<Reader> reader_of(std::string_view head, Search& search, int depth) {
    const auto has = [&](std::size_t at, std::string_view magic) {
        return head.size() >= at && head.substr(at).starts_with(magic);
    };
    if (has(16, "\xED\xDA\x0C\xED")) return std::make_unique<Database>(search);
    if (has(0, sqlite_magic)) return std::make_unique<Kine>(search);
    if (depth == depth_max) return std::make_unique<Ignored>();
    const int next = depth + 1;
    if (has(257, "ustar")) return std::make_unique<Archive>(search, next);
    if (has(0, "\x1F\x8B") || is_zlib(head))
        return std::make_unique<Compressed<store::Inflater>>(search, next,
                                                             store::Wrapping::gzip_or_zlib);
    if (has(0, "\x28\xB5\x2F\xFD") || has(1, "\x2A\x4D\x18"))
        return std::make_unique<Compressed<store::Unpacker>>(search, next);
    if (has(0, "PK\x03\x04")) return std::make_unique<Zip>(search, next);
    if (has(0, "age-encryption.org/") || has(0, "-----BEGIN AGE ENCRYPTED FILE"))
        return std::make_unique<Encrypted>(search, next);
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
    std::ifstream file(backup, std::ios::binary);
    std::vector<char> buffer(1 << 20);
    while (file) {
        file.read(buffer.data(), static_cast<std::streamsize>(buffer.size()));
        const std::string_view bytes(buffer.data(), static_cast<std::size_t>(file.gcount()));
        if (auto taken = reader.write(bytes); !taken) return taken;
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
    if (!walked) return tl::unexpected(walked.error());
    return writer.finish();
}

}  // namespace

Result<void> unpack_snapshot(const fs::path& backup, const fs::path& to,
                             const fs::path& private_key) {
    // Read in place, because the newest rows are in the -wal beside it.
    if (begins_with(backup, sqlite_magic)) return read_kine(backup, to);
    Search search;
    search.to = to;
    search.private_key = private_key;
    File file(search, 0);
    auto read = read_to_its_end(backup, file);
    if (read && !search.found) read = damaged("contains no etcd snapshot");
    if (read && !search.unfit.empty()) read = leave_out(search.unfit, to);
    if (read) return {};
    std::error_code ignored;  // it may have been complete before the rest was found to be damaged
    fs::remove(to, ignored);
    const auto& [kind, what, where] = read.error();
    if (where.empty()) return refused(what, backup);
    const bool by_format = where == "tar" || where == "zlib" || where == "zstd";
    return by_format ? refused("is damaged: " + what, backup) : read;
}

}  // namespace quorate::revisions

#include "adapters/disk/bbolt.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>

#include "adapters/base/number.hpp"
#include "adapters/disk/bytes.hpp"
#include "adapters/disk/checksum.hpp"
#include "adapters/disk/file.hpp"
#include "adapters/disk/membership.hpp"

namespace quorate::disk {
namespace fs = std::filesystem;
namespace {

constexpr std::uint16_t branch_page = 1;
constexpr std::uint16_t leaf_page = 2;
constexpr std::uint16_t meta_page = 4;
constexpr std::uint32_t bucket_element = 1;

constexpr std::size_t page_header_size = 16;
constexpr std::size_t element_size = 16;
constexpr std::size_t meta_size = 64;
constexpr std::size_t bucket_header_size = 16;

constexpr std::uint32_t magic = 0xED0CDAED;
constexpr std::uint32_t format_version = 2;
constexpr std::uint32_t page_size_min = 1024;
constexpr std::uint32_t page_size_max = 1024 << 14;  // the range in which bbolt looks for meta 1

// A sound tree over 2^40 records is about ten pages deep. A deeper tree means damaged pages.
constexpr int depth_max = 64;
// bbolt splits no leaf of up to four values, however large they are (node.go splitTwo). A damaged
// size must not take all memory, so the elements of a larger page have to confirm its size.
constexpr std::uint64_t page_span_usual = std::uint64_t{256} << 20;

struct Meta {
    std::uint32_t page_size = 0;
    std::uint64_t root = 0;
    std::uint64_t free_list = 0;  // its page; all bits set: it is not stored
    std::uint64_t pages = 0;      // no page at or above this one is in use
    std::uint64_t transaction = 0;
};

std::optional<Meta> parse_meta(std::string_view page) {
    if (page.size() < page_header_size + meta_size) return std::nullopt;
    const std::string_view meta = page.substr(page_header_size, meta_size);
    if ((load_le16(page.substr(8)) & meta_page) == 0) return std::nullopt;
    if (load_le32(meta) != magic || load_le32(meta.substr(4)) != format_version) {
        return std::nullopt;
    }
    if (load_le64(meta.substr(56)) != fnv1a64(meta.substr(0, 56))) return std::nullopt;
    return Meta{.page_size = load_le32(meta.substr(8)),
                .root = load_le64(meta.substr(16)),
                .free_list = load_le64(meta.substr(32)),
                .pages = load_le64(meta.substr(40)),
                .transaction = load_le64(meta.substr(48))};
}

Result<std::optional<Meta>> read_meta(const File& file, std::uint64_t offset) {
    std::string page(page_header_size + meta_size, '\0');
    auto got = QUORATE_TRY(file.read_at(offset, page));
    page.resize(got);
    return parse_meta(page);
}

bool plausible(std::uint32_t page_size) {
    return page_size >= page_size_min && page_size <= page_size_max &&
           (page_size & (page_size - 1)) == 0;
}

// The second meta page is one page after the first, but only a meta page contains the page size.
Result<std::optional<Meta>> read_second_meta(const File& file, std::optional<Meta> first) {
    if (first) return read_meta(file, first->page_size);
    for (std::uint32_t size = page_size_min; size <= page_size_max; size *= 2) {
        auto meta = read_meta(file, size);
        if (!meta || (*meta && (*meta)->page_size == size)) return meta;
    }
    return std::optional<Meta>();
}

// Of the valid meta pages, the one with the higher transaction id counts (bbolt db.meta).
Result<Meta> read_metas(const File& file) {
    auto first = read_meta(file, 0);
    if (!first) return std::unexpected(first.error());
    if (*first && !plausible((*first)->page_size)) first = std::optional<Meta>();
    auto second = QUORATE_TRY(read_second_meta(file, *first));
    if (!*first && !second) {
        return refused("the db is damaged: neither meta page is valid", file.path().string());
    }
    if (!*first) return *second;
    if (!second) return **first;
    return (*first)->transaction > second->transaction ? **first : *second;
}

std::optional<MemberId> parse_member_id(std::string_view digits) {
    const auto id = parse_number<std::uint64_t>(digits, 16);
    return id ? std::optional(MemberId{*id}) : std::nullopt;
}

constexpr std::size_t version_size_max = 32;  // "3.6.0"

// Collects what etcd keeps in its buckets, during the walk.
class Gatherer {
  public:
    void see(std::string_view bucket, std::string_view key, std::string_view value) {
        if (bucket == "key") see_revision(key);
        if (bucket == "meta") see_meta(key, value);
        if (bucket == "members") see_member(value);
        if (bucket == "members_removed") see_removed(key);
        if (bucket == "cluster" && key == "clusterVersion")
            facts_.cluster_version = value.substr(0, version_size_max);
    }

    DbFacts facts() && { return std::move(facts_); }

  private:
    void see_revision(std::string_view key) {
        ++facts_.key_records;
        if (key.size() >= 8) facts_.revision.value = static_cast<std::int64_t>(load_be64(key));
    }

    void see_meta(std::string_view key, std::string_view value) {
        if (key == "consistent_index" && value.size() == 8) {
            facts_.consistent_index.value = load_be64(value);
        }
        if (key == "term" && value.size() == 8) facts_.term.value = load_be64(value);
        if ((key == "scheduledCompactRev" || key == "finishedCompactRev") && value.size() >= 8)
            facts_.compacted.value =
                std::max(facts_.compacted.value, static_cast<std::int64_t>(load_be64(value)));
        if (key == "storageVersion") facts_.storage_version = value.substr(0, version_size_max);
    }

    void see_member(std::string_view value) {
        const auto member = parse_listed_member(value);
        const bool room = facts_.members.size() < db_members_max;
        if (member && room) facts_.members.push_back(*member);
        facts_.members_unread |= !member || !room;
    }
    void see_removed(std::string_view key) {
        const auto id = parse_member_id(key);
        if (id && facts_.removed.size() < db_members_max) facts_.removed.push_back(*id);
    }

    DbFacts facts_;
};

struct Element {
    std::uint32_t flags = 0;
    std::string_view key;
    std::string_view value;   // of a leaf
    std::uint64_t child = 0;  // of a branch
};

// A page with its overflow, or the page image inside a small bucket's value.
class Page {
  public:
    explicit Page(std::string_view image) : image_(image) {}

    std::size_t size() const { return image_.size(); }
    std::uint16_t flags() const { return load_le16(image_.substr(8)); }
    std::size_t count() const { return load_le16(image_.substr(10)); }

    // Where the last value of a leaf ends, which may be beyond the image. 0: the image does not
    // say.
    std::uint64_t end_of_values() const {
        const std::size_t end = page_header_size + count() * element_size;
        if (flags() != leaf_page || count() == 0 || end > image_.size()) return 0;
        const std::uint64_t at = end - element_size;
        const std::string_view raw = image_.substr(at, element_size);
        return at + load_le32(raw.substr(4)) + load_le32(raw.substr(8)) + load_le32(raw.substr(12));
    }

    // nullopt when the element points outside the page.
    std::optional<Element> leaf_element(std::size_t i) const {
        const std::size_t at = page_header_size + i * element_size;
        if (at + element_size > image_.size()) return std::nullopt;
        const std::string_view raw = image_.substr(at, element_size);
        const std::uint64_t key_at = at + load_le32(raw.substr(4));
        const std::uint64_t key_size = load_le32(raw.substr(8));
        const std::uint64_t value_size = load_le32(raw.substr(12));
        if (key_at + key_size + value_size > image_.size()) return std::nullopt;
        return Element{.flags = load_le32(raw),
                       .key = image_.substr(key_at, key_size),
                       .value = image_.substr(key_at + key_size, value_size),
                       .child = 0};
    }

    std::optional<Element> branch_element(std::size_t i) const {
        const std::size_t at = page_header_size + i * element_size;
        if (at + element_size > image_.size()) return std::nullopt;
        const std::string_view raw = image_.substr(at, element_size);
        const std::uint64_t key_at = at + load_le32(raw);
        const std::uint64_t key_size = load_le32(raw.substr(4));
        if (key_at + key_size > image_.size()) return std::nullopt;
        return Element{.flags = 0,
                       .key = image_.substr(key_at, key_size),
                       .value = {},
                       .child = load_le64(raw.substr(8))};
    }

  private:
    std::string_view image_;
};

class Walk {
  public:
    Walk(const File& file, const Meta& meta, const SeeRecord& see)
        : file_(file),
          meta_(meta),
          see_(see),
          seen_(std::min(meta.pages, file.size() / meta.page_size + 1)) {}

    Result<void> run() {
        Bucket top{.kind = Bucket::Kind::top, .name = "", .last_key = std::nullopt};
        return walk_page(meta_.root, top, 0);
    }

    // True: the part ended before the first record. A bucket that is missing has no records.
    Result<bool> run_backwards(const DbPart& part) {
        std::string bucket;
        Backwards top{{.bucket = ""}, [&](const Element& element) {
                          if (element.key == part.bucket) bucket = element.value;
                      }};
        QUORATE_TRY(walk_back(meta_.root, top, 0));
        if (bucket.empty()) return false;
        if (bucket.size() < bucket_header_size)
            return damaged(meta_.root, "has a malformed bucket");
        Backwards named{part, [&](const Element& element) {
                            see_({part.bucket, element.key, element.value});
                        }};
        const std::string_view image = std::string_view(bucket).substr(bucket_header_size);
        if (const std::uint64_t root = load_le64(bucket); root != 0)
            QUORATE_TRY(walk_back(root, named, 0));
        else if (image.size() < page_header_size || Page(image).flags() != leaf_page)
            return damaged(meta_.root, "has a malformed inline bucket");
        else
            QUORATE_TRY(walk_leaf_back(meta_.root, Page(image), named));
        return named.left.size == 0;
    }

    // run() does not enter this bucket, and only notes its root there.
    void skip(FirstBucket& bucket) { skipped_ = &bucket; }

    // Reads the list of free pages only for its length.
    Result<std::vector<bool>> used_pages() {
        if (meta_.free_list != UINT64_MAX) QUORATE_TRY(read_page(meta_.free_list, 0));
        for (std::size_t id = 0; id < std::min<std::size_t>(2, seen_.size()); ++id)
            seen_[id] = true;
        return std::move(seen_);
    }

  private:
    struct Bucket {
        enum class Kind { top, named };
        Kind kind;
        std::string name;
        std::optional<std::string> last_key;
    };

    struct Backwards {
        DbPart left;
        std::function<void(const Element&)> see;
        bool has_begun = false;
    };

    Result<void> walk_back(std::uint64_t id, Backwards& walk, int depth) {
        if (depth > depth_max) return damaged(id, "exceeds the maximum tree depth");
        const Page page(QUORATE_TRY(read_page(id, static_cast<std::size_t>(depth))));
        if (page.flags() == leaf_page) return walk_leaf_back(id, page, walk);
        if (page.flags() != branch_page)
            return damaged(id, "is neither a branch page nor a leaf page");
        for (std::size_t i = page.count(); i-- > 0 && walk.left.size > 0;) {
            const auto element = page.branch_element(i);
            if (!element) return damaged(id, "has an element that points outside the page");
            // A child has no key below its own.
            if (!walk.has_begun && walk.left.before && element->key >= *walk.left.before) continue;
            QUORATE_TRY(walk_back(element->child, walk, depth + 1));
        }
        return {};
    }

    Result<void> walk_leaf_back(std::uint64_t id, const Page& page, Backwards& walk) {
        DbPart& left = walk.left;
        std::uint64_t size = 0;
        for (std::size_t i = page.count(); i-- > 0;) {
            const auto element = page.leaf_element(i);
            if (!element) return damaged(id, "has an element that points outside the page");
            if (left.before && element->key >= *left.before) {
                if (walk.has_begun) return damaged(id, "has keys out of order");
                continue;
            }
            size += element_size + element->key.size() + element->value.size();
            if (size > page.size()) return damaged(id, "has elements that overlap");
            walk.has_begun = true;
            left.before = element->key;
            walk.see(*element);
        }
        left.size -= std::min(left.size, size);
        return {};
    }

    Result<void> walk_page(std::uint64_t id, Bucket& bucket, int depth) {
        if (depth > depth_max) return damaged(id, "exceeds the maximum tree depth");
        const auto image = QUORATE_TRY(read_page(id, static_cast<std::size_t>(depth)));
        const Page page(image);
        if (page.flags() == branch_page) return walk_branch(id, page, bucket, depth);
        if (page.flags() == leaf_page) return walk_leaf(id, page, bucket, depth);
        return damaged(id, "is neither a branch page nor a leaf page");
    }

    // Valid until the next page of this depth is read. The number of pages that belong to this one
    // is in it; most are as long as the one before.
    Result<std::string_view> read_page(std::uint64_t id, std::size_t depth) {
        if (id < 2 || id >= seen_.size()) return damaged(id, "lies beyond the end of the file");
        if (seen_[id]) return damaged(id, "is referenced twice");
        seen_[id] = true;
        std::string& image = images_[depth];
        image.resize(std::max<std::size_t>(image.size(), meta_.page_size));
        const auto got = QUORATE_TRY(file_.read_at(id * meta_.page_size, image));
        if (got < meta_.page_size) return damaged(id, "extends past the end of the file");
        if (load_le64(image) != id) return damaged(id, "has the wrong page ID");
        const std::uint64_t size =
            (std::uint64_t{load_le32(std::string_view(image).substr(12))} + 1) * meta_.page_size;
        if (size > page_span_usual && size > Page(image).end_of_values() + meta_.page_size)
            return damaged(id, "has an invalid size");
        if (id * meta_.page_size + size > file_.size()) {
            return damaged(id, "extends past the end of the file");
        }
        // No other page may overlap the overflow pages, or a sparse file would be read again and
        // again.
        for (std::uint64_t next = id + 1; next < id + size / meta_.page_size; ++next) {
            if (next >= seen_.size() || seen_[next])
                return damaged(id, "overlaps page " + std::to_string(next));
            seen_[next] = true;
        }
        image.resize(size);
        if (got < size) QUORATE_TRY(fill(id, got, image));
        return image;
    }

    // Reads what comes after the first `done` bytes of the page.
    Result<void> fill(std::uint64_t id, std::size_t done, std::string& image) {
        const std::span<char> rest = std::span(image).subspan(done);
        auto got = QUORATE_TRY(file_.read_at(id * meta_.page_size + done, rest));
        if (got < rest.size()) return damaged(id, "extends past the end of the file");
        return {};
    }

    Result<void> walk_branch(std::uint64_t id, const Page& page, Bucket& bucket, int depth) {
        if (page.count() == 0) return damaged(id, "is a branch without children");
        for (std::size_t i = 0; i < page.count(); ++i) {
            const auto element = page.branch_element(i);
            if (!element) return damaged(id, "has an element that points outside the page");
            QUORATE_TRY(walk_page(element->child, bucket, depth + 1));
        }
        return {};
    }

    Result<void> walk_leaf(std::uint64_t id, const Page& page, Bucket& bucket, int depth) {
        for (std::size_t i = 0; i < page.count(); ++i) {
            const auto element = page.leaf_element(i);
            if (!element) return damaged(id, "has an element that points outside the page");
            if (bucket.last_key && *bucket.last_key >= element->key) {
                return damaged(id, "has keys out of order");
            }
            bucket.last_key = element->key;
            // Damaged elements can overlap, so that a small file seems to hold any number of them.
            if (++elements_ > file_.size() / element_size)
                return damaged(id, "has more elements than the file has room for");
            if (element->flags == bucket_element) {
                if (bucket.kind != Bucket::Kind::top)
                    return damaged(id, "has a nested bucket, which etcd never creates");
                QUORATE_TRY(walk_bucket(id, *element, depth));
            } else if (bucket.kind == Bucket::Kind::named) {
                see_({bucket.name, element->key, element->value});
            }
        }
        return {};
    }

    Result<void> walk_bucket(std::uint64_t id, const Element& element, int depth) {
        if (element.value.size() < bucket_header_size) return damaged(id, "has a malformed bucket");
        Bucket bucket{.kind = Bucket::Kind::named,
                      .name = std::string(element.key),
                      .last_key = std::nullopt};
        const std::uint64_t root = load_le64(element.value);
        if (skipped_ != nullptr && skipped_->name == bucket.name) {
            skipped_->root = root;
            return {};
        }
        if (root != 0) return walk_page(root, bucket, depth + 1);
        const std::string_view image = element.value.substr(bucket_header_size);
        const Page page(image);
        if (depth > depth_max || image.size() < page_header_size || page.flags() != leaf_page) {
            return damaged(id, "has a malformed inline bucket");
        }
        return walk_leaf(id, page, bucket, depth + 1);
    }

    std::unexpected<Failure> damaged(std::uint64_t id, std::string_view how) const {
        return refused("the db is damaged: page " + std::to_string(id) + " " + std::string(how),
                       file_.path().string());
    }

    const File& file_;
    Meta meta_;
    const SeeRecord& see_;
    FirstBucket* skipped_ = nullptr;
    std::vector<bool> seen_;
    std::array<std::string, depth_max + 1> images_;  // the page that is read at each depth
    std::uint64_t elements_ = 0;
};

struct OpenDb {
    File file;
    Meta meta;
};
Result<OpenDb> open_db(const fs::path& path) {
    auto file = QUORATE_TRY(File::open(path));
    auto meta = QUORATE_TRY(read_metas(file));
    if (!plausible(meta.page_size))
        return refused("the db is damaged: invalid page size", path.string());
    return OpenDb{std::move(file), meta};
}

}  // namespace

Result<DbFacts> read_db(const fs::path& path) {
    auto db = QUORATE_TRY(open_db(path));
    Gatherer gatherer;
    const SeeRecord see = [&](const DbRecord& record) {
        gatherer.see(record.bucket, record.key, record.value);
    };
    QUORATE_TRY(Walk(db.file, db.meta, see).run());
    DbFacts facts = std::move(gatherer).facts();
    facts.transaction = db.meta.transaction;
    return facts;
}

Result<DbPages> walk_db(const fs::path& path, const SeeRecord& see) {
    auto db = QUORATE_TRY(open_db(path));
    Walk walk(db.file, db.meta, see);
    QUORATE_TRY(walk.run());
    auto used = QUORATE_TRY(walk.used_pages());
    return DbPages{db.meta.page_size, std::move(used)};
}

Result<PartRead> walk_running_db(File& file, const DbPart& part, const SeeRecord& see) {
    const Meta meta = QUORATE_TRY(read_metas(file));
    if (!plausible(meta.page_size))
        return refused("the db is damaged: invalid page size", file.path().string());
    QUORATE_TRY(file.read_size_again());  // bbolt enlarges the file before it commits
    const auto has_more = Walk(file, meta, see).run_backwards(part);
    if (QUORATE_TRY(read_metas(file)).transaction != meta.transaction) return PartRead::overwritten;
    return QUORATE_TRY(has_more) ? PartRead::more : PartRead::all;
}

Result<void> walk_db_without(const fs::path& path, const std::string& bucket,
                             const SeeRecord& see) {
    auto db = QUORATE_TRY(open_db(path));
    FirstBucket skipped{.name = bucket};
    Walk walk(db.file, db.meta, see);
    walk.skip(skipped);
    return walk.run();
}

Result<FirstBucket> walk_db_after(const fs::path& path, const std::string& name,
                                  const SeeRecord& see) {
    auto db = QUORATE_TRY(open_db(path));
    FirstBucket first{.name = name};
    Walk walk(db.file, db.meta, see);
    walk.skip(first);
    QUORATE_TRY(walk.run());
    const auto used = QUORATE_TRY(walk.used_pages());
    const auto others = std::find(used.begin() + 2, used.end(), true);  // after the meta pages
    const auto end = static_cast<std::uint64_t>(others - used.begin());
    if (first.root == 0 || first.root >= end || std::find(others, used.end(), false) != used.end())
        return refused("the db does not begin with bucket " + name, path.string());
    first.end = end * db.meta.page_size;
    return first;
}

}  // namespace quorate::disk

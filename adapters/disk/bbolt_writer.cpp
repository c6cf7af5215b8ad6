#include "adapters/disk/bbolt_writer.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "adapters/disk/checksum.hpp"

namespace quorate::disk {
namespace {

// The format, as bbolt.cpp reads it.
constexpr std::uint64_t size_of_page = 4096;
constexpr std::size_t size_of_header = 16;
constexpr std::size_t size_of_element = 16;
constexpr std::uint16_t is_branch = 1;
constexpr std::uint16_t is_leaf = 2;
constexpr std::uint16_t is_meta = 4;
constexpr std::uint16_t is_free_list = 16;
constexpr std::uint32_t is_bucket = 1;
// Large records share the pages of a leaf until this part of them, or less, stays free.
constexpr std::size_t free_part = 8;
constexpr std::size_t sharing_most = 8;  // records; etcd rewrites a leaf when one of them goes
constexpr std::size_t written_at_once = std::size_t{1} << 20;  // single pages take twice as long
constexpr std::uint32_t magic_number = 0xED0CDAED;
constexpr std::uint32_t version_of_format = 2;

void put(std::string& bytes, std::uint64_t number, std::size_t size) {
    for (std::size_t i = 0; i < size; ++i)
        bytes += static_cast<char>(number >> (8 * i));
}

std::uint64_t pages_for(std::size_t bytes) { return (bytes + size_of_page - 1) / size_of_page; }

// Id and overflow are filled in when the page is written.
std::string header(std::uint16_t flags, std::size_t count) {
    std::string page;
    put(page, 0, 8);
    put(page, flags, 2);
    put(page, count, 2);
    put(page, 0, 4);
    return page;
}

void overwrite(std::string& page, std::size_t at, std::uint64_t number, std::size_t size) {
    std::string bytes;
    put(bytes, number, size);
    page.replace(at, size, bytes);
}

}  // namespace

DbWriter::DbWriter(const std::filesystem::path& to, Sync sync)
    : path_(to),
      file_(::open(to.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)),
      sync_(sync) {
    if (file_.get() < 0) error_ = errno;
}

DbWriter::DbWriter(const std::filesystem::path& file, const FirstBucket& kept)
    : path_(file),
      file_(::open(file.c_str(), O_WRONLY | O_CLOEXEC)),
      sync_(Sync::none),
      next_page_(kept.end / size_of_page) {
    if (file_.get() < 0 || ::ftruncate(file_.get(), static_cast<off_t>(kept.end)) != 0)
        error_ = errno;
    roots_[kept.name] = kept.root;
}

void DbWriter::begin_bucket(const std::string& name) {
    end_bucket();
    bucket_ = name;
}

void DbWriter::add(std::string_view key, std::string_view value) {
    const std::size_t room = pages_for(leaf_.size()) * size_of_page;
    const std::size_t size = leaf_.size() + size_of_element + key.size() + value.size();
    const bool is_full = (room - leaf_.size()) * free_part <= room;
    if (size > room && (is_full || leaf_.elements.size() >= sharing_most)) end_leaf();
    leaf_.add(0, key, value);
}

Result<void> DbWriter::finish() {
    end_bucket();
    Leaf buckets;
    for (const auto& [name, root] : roots_) {
        std::string value;
        put(value, root, 8);
        put(value, 0, 8);  // its sequence, which etcd does not use
        buckets.add(is_bucket, name, value);
    }
    const std::uint64_t root = write_leaf(buckets);
    const std::uint64_t free_list = write_page(header(is_free_list, 0), {});
    write_waiting();
    for (const std::uint64_t number : {0, 1})
        write_at(number * size_of_page, meta(number, root, free_list));
    if (error_ != 0) return failed("write", error_, path_);
    return {};
}

void DbWriter::end_bucket() {
    if (bucket_.empty()) return;
    if (!leaf_.elements.empty() || leaves_.empty()) end_leaf();
    std::vector<Child> level = std::move(leaves_);
    leaves_.clear();
    while (level.size() > 1) {
        std::vector<Child> above;
        for (std::size_t begin = 0; begin < level.size();) {
            std::size_t end = begin;
            std::size_t size = size_of_header;
            // At least two, so that each level is smaller than the one below.
            while (end < level.size() &&
                   (end < begin + 2 ||
                    size + size_of_element + level[end].first_key.size() <= size_of_page))
                size += size_of_element + level[end++].first_key.size();
            above.push_back({level[begin].first_key, write_branch(&level[begin], end - begin)});
            begin = end;
        }
        level = std::move(above);
    }
    roots_[bucket_] = level.front().page;
    bucket_.clear();
}

void DbWriter::end_leaf() {
    const std::size_t first = leaf_.elements.empty() ? 0 : leaf_.elements.front().key;
    leaves_.push_back({leaf_.data.substr(0, first), write_leaf(leaf_)});
    leaf_.elements.clear();
    leaf_.data.clear();
}

void DbWriter::Leaf::add(std::uint32_t flags, std::string_view key, std::string_view value) {
    elements.push_back({flags, key.size(), value.size()});
    data += key;
    data += value;
}

std::size_t DbWriter::Leaf::size() const {
    return size_of_header + elements.size() * size_of_element + data.size();
}

std::uint64_t DbWriter::write_leaf(const Leaf& leaf) {
    std::string page = header(is_leaf, leaf.elements.size());
    std::size_t data_at = leaf.size() - leaf.data.size();
    for (const Leaf::Element& element : leaf.elements) {
        put(page, element.flags, 4);
        put(page, data_at - (page.size() - 4), 4);  // from the element on
        put(page, element.key, 4);
        put(page, element.value, 4);
        data_at += element.key + element.value;
    }
    return write_page(std::move(page), leaf.data);
}

std::uint64_t DbWriter::write_branch(const Child* first, std::size_t count) {
    std::string page = header(is_branch, count);
    std::string data;
    for (std::size_t i = 0; i < count; ++i) {
        put(page, (count - i) * size_of_element + data.size(), 4);
        put(page, first[i].first_key.size(), 4);
        put(page, first[i].page, 8);
        data += first[i].first_key;
    }
    return write_page(std::move(page), data);
}

std::uint64_t DbWriter::write_page(std::string head, std::string_view data) {
    const std::uint64_t id = next_page_;
    const std::size_t size = head.size() + data.size();
    const std::uint64_t pages = pages_for(size);
    overwrite(head, 0, id, 8);
    overwrite(head, 12, pages - 1, 4);
    waiting_ += head;
    waiting_ += data;
    waiting_.append(pages * size_of_page - size, '\0');
    next_page_ += pages;
    if (waiting_.size() >= written_at_once) write_waiting();
    return id;
}

void DbWriter::write_waiting() {
    const std::uint64_t offset = next_page_ * size_of_page - waiting_.size();
    write_at(offset, waiting_);
    if (sync_ == Sync::follows)
        ::sync_file_range(file_.get(), static_cast<off_t>(offset),
                          static_cast<off_t>(waiting_.size()), SYNC_FILE_RANGE_WRITE);
    waiting_.clear();
}

void DbWriter::write_at(std::uint64_t offset, std::string_view bytes) {
    while (!bytes.empty() && error_ == 0) {
        const ssize_t written =
            ::pwrite(file_.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
        if (written < 0 && errno == EINTR) continue;
        if (written < 0) {
            error_ = errno;
            return;
        }
        bytes.remove_prefix(static_cast<std::size_t>(written));
        offset += static_cast<std::uint64_t>(written);
    }
}

std::string DbWriter::meta(std::uint64_t number, std::uint64_t root,
                           std::uint64_t free_list) const {
    std::string body;
    put(body, magic_number, 4);
    put(body, version_of_format, 4);
    put(body, size_of_page, 4);
    put(body, 0, 4);
    put(body, root, 8);
    put(body, 0, 8);
    put(body, free_list, 8);
    put(body, next_page_, 8);
    put(body, number, 8);  // of the transaction
    put(body, fnv1a64(body), 8);
    std::string page = header(is_meta, 0) + body;
    overwrite(page, 0, number, 8);
    page.resize(size_of_page);
    return page;
}

}  // namespace quorate::disk

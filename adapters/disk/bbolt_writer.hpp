// Writes a new file in bbolt's format (docs/etcd-facts.md#database-file), full pages in one pass.
// Memory grows by some hundred bytes for each megabyte written.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/base/files.hpp"
#include "adapters/disk/bbolt.hpp"

namespace quorate::disk {

// What comes after finish(). Before a sync the disk begins to write at once, so that it is short.
enum class Sync { none, follows };

class DbWriter {
  public:
    // Replaces a file of this name.
    explicit DbWriter(const std::filesystem::path& to, Sync sync = Sync::none);
    // Continues a file of an earlier DbWriter after its first bucket; the other buckets are
    // dropped. The file is not valid until finish().
    DbWriter(const std::filesystem::path& file, const FirstBucket& kept);

    // Ends the bucket before it. Each name may come once, in any order.
    void begin_bucket(const std::string& name);
    // To the bucket that began last, in the order of the keys.
    void add(std::string_view key, std::string_view value);

    // The file is not synced yet.
    Result<void> finish();

  private:
    struct Leaf {
        struct Element {
            std::uint32_t flags;
            std::size_t key;  // sizes
            std::size_t value;
        };
        std::vector<Element> elements;
        std::string data;  // keys and values, one behind the other

        void add(std::uint32_t flags, std::string_view key, std::string_view value);
        std::size_t size() const;  // with the headers
    };
    struct Child {
        std::string first_key;
        std::uint64_t page = 0;
    };

    void end_bucket();
    void end_leaf();
    std::uint64_t write_leaf(const Leaf& leaf);
    std::uint64_t write_branch(const Child* first, std::size_t count);
    // Fills in its id and length.
    std::uint64_t write_page(std::string head, std::string_view data);
    void write_waiting();
    void write_at(std::uint64_t offset, std::string_view bytes);
    std::string meta(std::uint64_t number, std::uint64_t root, std::uint64_t free_list) const;

    std::filesystem::path path_;
    FileDescriptor file_;
    Sync sync_;
    int error_ = 0;                // of the first write that failed; nothing is written after it
    std::uint64_t next_page_ = 2;  // after both meta pages
    std::string waiting_;          // pages before that one which are not written yet
    std::string bucket_;
    Leaf leaf_;
    std::vector<Child> leaves_;
    std::map<std::string, std::uint64_t> roots_;  // of the buckets that ended
};

}  // namespace quorate::disk

// Reads a tar archive as a stream: the formats of POSIX (ustar and pax) and of GNU.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "adapters/object_store/object_store.hpp"

namespace quorate::revisions {

class TarReader {
  public:
    // Called for each regular file: its name, its content in pieces, its end.
    struct See {
        std::function<Result<void>(const std::string& name)> begin;
        store::Sink content;
        std::function<Result<void>()> end;
    };

    explicit TarReader(See see) : see_(std::move(see)) {}

    // Refused: the bytes are damaged.
    Result<void> write(std::string_view bytes);
    // Refused: the end is missing.
    Result<void> finish() const;

  private:
    // What an entry is for.
    enum class Kind : std::uint8_t { file, long_name, attributes, ignored };

    Result<void> begin_entry();
    Result<void> take(std::string_view content);
    Result<void> end_entry();

    See see_;
    std::string header_;         // as much of it as arrived
    Kind kind_ = Kind::ignored;  // of the current entry
    std::uint64_t left_ = 0;     // bytes of its content
    std::uint64_t padding_ = 0;  // bytes after it, up to the next header
    std::string text_;           // content of an entry that describes the next one
    std::string next_name_;      // by such an entry
    std::uint64_t next_size_ = 0;
    bool ended_ = false;
};

}  // namespace quorate::revisions

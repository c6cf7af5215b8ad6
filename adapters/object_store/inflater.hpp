// Reads what gzip, zlib and zip compress.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "adapters/object_store/object_store.hpp"

namespace quorate::store {

enum class Wrapping : std::uint8_t {
    gzip_or_zlib,  // each has a checksum
    none,          // as in a zip file
};

class Inflater {
  public:
    Inflater(Wrapping wrapping, Sink to);
    ~Inflater();
    // Refused: the bytes are damaged. What comes after the end is ignored, but for more data of
    // gzip.
    Result<void> write(std::string_view bytes);
    // Refused: the end is missing.
    Result<void> finish();
    // How many bytes of the last write came after the end.
    std::size_t unused() const;

  private:
    struct Parts;
    std::unique_ptr<Parts> parts_;
};

}  // namespace quorate::store

// Compression of snapshots: zstd in its seekable format, which `zstd -d` reads like any other
// (facebook/zstd contrib/seekable_format). Memory does not grow with the data.
#pragma once

#include <memory>
#include <string_view>

#include "adapters/object_store/object_store.hpp"

namespace quorate::store {

class Packer {
  public:
    explicit Packer(Sink to);
    ~Packer();
    Result<void> write(std::string_view bytes);
    Result<void> finish();

  private:
    struct Parts;
    std::unique_ptr<Parts> parts_;
};

class Unpacker {
  public:
    explicit Unpacker(Sink to);
    ~Unpacker();
    // Refused: the bytes are damaged or were not compressed with zstd.
    Result<void> write(std::string_view bytes);
    // Refused: the end is missing.
    Result<void> finish();

  private:
    struct Parts;
    std::unique_ptr<Parts> parts_;
};

}  // namespace quorate::store

// Reads a zip archive as a stream, by the header before each file. Format: APPNOTE.TXT 4.3
#pragma once

#include <memory>
#include <string_view>

#include "adapters/revisions/import/tar_reader.hpp"

namespace quorate::revisions {

class ZipReader {
  public:
    explicit ZipReader(TarReader::See see);
    ~ZipReader();

    // Refused: the bytes are damaged, or a file is encrypted or compressed by an unusual method.
    Result<void> write(std::string_view bytes);
    // Refused: the end is missing.
    Result<void> finish() const;

  private:
    struct Parts;
    std::unique_ptr<Parts> parts_;
};

}  // namespace quorate::revisions

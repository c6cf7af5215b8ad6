#include "adapters/revisions/trailer.hpp"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <vector>

#include "adapters/base/files.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/etcd/snapshot_file.hpp"

namespace quorate::revisions {

Result<void> write_trailer(const std::filesystem::path& snapshot, std::uint64_t size) {
    std::fstream file(snapshot, std::ios::binary | std::ios::in | std::ios::out);
    Sha256 hash;
    std::vector<char> piece(1 << 20);
    for (std::uint64_t left = size; left > 0;) {
        const std::size_t next = std::min<std::uint64_t>(left, piece.size());
        if (!file.read(piece.data(), static_cast<std::streamsize>(next)))
            return refused("cannot be read completely", snapshot);
        hash.add({piece.data(), next});
        left -= next;
    }
    file.seekp(static_cast<std::streamoff>(size));
    file << hash.finish();
    file.close();
    if (!file) return failed("write", errno, snapshot);
    return sync(snapshot);
}

Result<std::string> read_trailer(const std::filesystem::path& snapshot) {
    std::ifstream file(snapshot, std::ios::binary);
    std::string bytes(etcd::snapshot_trailer_size, '\0');
    file.seekg(-static_cast<std::streamoff>(bytes.size()), std::ios::end);
    if (!file.read(bytes.data(), static_cast<std::streamsize>(bytes.size())))
        return refused("cannot be read", snapshot);
    return hex_of(bytes);
}

}  // namespace quorate::revisions

// What the tests of every object store write and read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "adapters/object_store/object_store.hpp"

namespace quorate::store {

// A store gets it in parts: two full ones, and one that is not.
inline const std::string large = [] {
    std::string bytes(std::size_t{19} << 20, '\0');
    std::uint32_t state = 1;
    for (char& byte : bytes)
        byte = static_cast<char>((state = state * 1'664'525 + 1'013'904'223) >> 24);
    return bytes;
}();

inline Result<void> put(ObjectStore& store, const std::string& name, const std::string& bytes) {
    auto upload = store.create(name);
    if (!upload) return std::unexpected(upload.error());
    if (auto written = (*upload)->write(bytes); !written) return written;
    return (*upload)->finish();
}

inline std::string get(ObjectStore& store, const std::string& name) {
    std::string all;
    const auto read = store.read(name, [&](std::string_view bytes) {
        all += bytes;
        return Result<void>();
    });
    return read ? all : read.error().what;
}

}  // namespace quorate::store

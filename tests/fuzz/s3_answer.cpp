// An answer of an S3 server.
#include <cstddef>
#include <cstdint>

#include "adapters/object_store/s3_error.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const quorate::http::Response answer{400, {reinterpret_cast<const char*>(bytes), size}, {}};
    (void)quorate::store::describe(quorate::store::error_in(answer), {"correct-horse"});
    return 0;
}

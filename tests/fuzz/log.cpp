// A segment of etcd's write-ahead log.
#include "adapters/disk/wal.hpp"
#include "adapters/disk/wal_salvage.hpp"
#include "tests/fuzz/file.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const auto segment =
        quorate::test::file_of(bytes, size, "0000000000000000-0000000000000000.wal");
    (void)quorate::disk::read_wal(segment.parent_path());
    (void)quorate::disk::salvage_log(segment.parent_path(), quorate::LogIndex{size % 4});
    return 0;
}

// Backups of other tools. What is refused leaves no file.
#include "adapters/revisions/import/archive.hpp"
#include "tests/fuzz/file.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const std::filesystem::path backup = quorate::test::file_of(bytes, size, "backup");
    const std::filesystem::path out = backup.string() + ".db";
    const bool unpacked = quorate::revisions::unpack_snapshot(backup, out).has_value();
    if (unpacked != std::filesystem::exists(out)) __builtin_trap();
    std::filesystem::remove(out);
    return 0;
}

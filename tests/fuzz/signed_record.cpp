// The cluster record as it is stored. Without the CA's key, no text counts as a record.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <fstream>

#include "adapters/machine/seal.hpp"
#include "tests/support/temp_dir.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    using quorate::machine::Seal;
    static const quorate::test::TempDir pki;
    static const Seal seal = [] {
        std::ofstream(pki / "ca.key") << "a key that the fuzzer does not have";
        return Seal(pki.path(), [](const std::string&) {});
    }();
    const std::string text(reinterpret_cast<const char*>(bytes), size);
    if (const auto forged = seal.open(text, "record"); !forged || *forged) std::abort();
    // Commands read it without the key. What they can read is the same after it was signed.
    const auto record = Seal().open(text, "record");
    if (record && *record && seal.open(seal.close(**record).value(), "record").value() != *record)
        std::abort();
    return 0;
}

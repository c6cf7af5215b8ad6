// The report of one agent to another.
#include <cstddef>
#include <cstdint>

#include "adapters/peer/wire.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const auto signed_report =
        quorate::peer::from_wire({reinterpret_cast<const char*>(bytes), size});
    if (signed_report) (void)quorate::peer::to_wire(*signed_report);
    return 0;
}

// vcluster.yaml.
#include <cstddef>
#include <cstdint>

#include "adapters/config/vcluster/config.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    (void)quorate::vcluster::parse_config({reinterpret_cast<const char*>(bytes), size},
                                          "vcluster.yaml");
    return 0;
}

// The API server's answers for a StatefulSet, the ConfigMap of the record and the Secret of the
// certificate authority.
#include <cstddef>
#include <cstdint>

#include "adapters/json/reader.hpp"
#include "adapters/kube/pki.hpp"
#include "adapters/kube/store.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const auto object = quorate::parse_json({reinterpret_cast<const char*>(bytes), size});
    const quorate::kube::Names names{"quorate", "default"};
    (void)quorate::kube::desired_in(object, names);
    (void)quorate::kube::record_in(object, names);
    (void)quorate::kube::ca_in(object, "the Secret");
    return 0;
}

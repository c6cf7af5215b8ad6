#include "adapters/places/pod/used_beginning.hpp"

#include <sstream>

#include "adapters/base/sha256.hpp"
#include "adapters/kube/objects.hpp"
#include "adapters/kube/pki.hpp"
#include "adapters/places/pod/identity.hpp"

namespace quorate::pod {
namespace {

constexpr const char* begun_from_key = "quorate/begun-from";
// A replica with data does not wait long for the API server.
constexpr Span beginning_use_deadline = seconds(2);

}  // namespace

std::string beginning_digest() {
    Sha256 hash;
    for (const std::string name :
         {"FROM", "SNAPSHOT", "CLUSTER", "TIMELINE", "AT", "REVISION", "BEFORE_DELETE"})
        hash.add(variable(("QUORATE_BEGIN_" + name).c_str()) + "\n");
    return hex_of(hash.finish());
}

Result<std::optional<BeginningUse>> read_beginning_use(const kube::Client& client,
                                                       const kube::Names& names) {
    const kube::Json secret =
        QUORATE_TRY(kube::read_object(client, kube::ca_secret_of(names), beginning_use_deadline));
    std::istringstream words(kube::annotation_of(secret, begun_from_key));
    BeginningUse use;
    if (words >> use.source >> use.lineage.value >> use.epoch.value) return use;
    return std::nullopt;
}

Result<void> write_beginning_use(const kube::Client& client, const kube::Names& names,
                                 const std::optional<BeginningUse>& use) {
    const kube::Resource resource = kube::ca_secret_of(names);
    const kube::Json secret =
        QUORATE_TRY(kube::read_object(client, resource, beginning_use_deadline));
    if (secret.is_null()) return unavailable("does not exist", to_text(resource));
    const std::string text =
        use ? use->source + " " + use->lineage.value + " " + std::to_string(use->epoch.value) : "";
    return kube::annotate(client, resource, secret, begun_from_key, text);
}

}  // namespace quorate::pod

#include "adapters/pki/identity.hpp"

#include "adapters/base/files.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/json/text.hpp"

template <>
struct quorate::JsonFields<quorate::pki::ClusterIdentity> {
    static void of(auto& field, auto& x) {
        field("ca_certificates", x.ca.certificates);
        field("ca_key", x.ca.key);
        field("ca_next_key", x.ca.next_key);
        field("ca_former", x.ca.former);
        field("ca_former_key", x.ca.former_key);
        field("ca_revision", x.ca.revision);
        field("settings", x.settings);
        field("tls_names", x.tls_names);
        field("secrets", x.secrets);
    }
};

namespace quorate::pki {

Result<std::string> identity_text(ClusterIdentity identity) {
    Ca& ca = identity.ca;
    if (ca.lock_out != 0 && stage_of(ca) == Stage::next_is_trusted)
        ca = QUORATE_TRY(sign_by_next(ca));
    if (ca.lock_out != 0) ca = QUORATE_TRY(forget_former(ca));
    return json_lines(quorate::encoded(identity)) + "\n";
}

Result<ClusterIdentity> parse_identity(const std::string& text, const std::string& where) {
    auto identity =
        QUORATE_TRY(decoded_strictly<ClusterIdentity>(parse_json(text, small_file_max), where));
    if (identity.ca.key.empty() || fingerprints_in(identity.ca.certificates).empty())
        return refused("is damaged: it has no CA", where);
    return identity;
}

}  // namespace quorate::pki

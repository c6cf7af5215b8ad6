// The JSON of ClientFiles. Servers of different releases exchange it, and etcd stores it, so a
// field may be added, but never renamed.
#pragma once

#include "adapters/json/codec.hpp"
#include "adapters/pki/client_files.hpp"

template <>
struct quorate::JsonFields<quorate::pki::ClientFiles> {
    static void of(auto& field, auto& x) {
        field("user", x.user);
        field("uses_gateway", x.uses_gateway);
        field("directory", x.directory);
        field("group", x.group);
        field("fingerprint", x.certificate.fingerprint);
        field("signed_by", x.certificate.signed_by);
        field("ends_us", x.certificate.end);
        field("due_us", x.certificate.due);
    }
};

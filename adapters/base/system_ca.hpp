// The file with the CAs that this machine trusts. The archive and the RPM package bring Debian's
// libcurl to systems that keep it elsewhere.
#pragma once

#include <unistd.h>

#include <initializer_list>

namespace quorate {

// Debian's path if there is none.
inline const char* system_ca_file() {
    constexpr const char* debian = "/etc/ssl/certs/ca-certificates.crt";
    constexpr const char* red_hat = "/etc/pki/tls/certs/ca-bundle.crt";
    constexpr const char* suse = "/etc/ssl/ca-bundle.pem";
    for (const char* file : {debian, red_hat, suse})
        if (::access(file, F_OK) == 0) return file;
    return debian;
}

}  // namespace quorate

#include "tools/quorate/etcd_access.hpp"

namespace quorate::cli {

void add_etcd_access(const Verb& verb, backup::EtcdAccess& access) {
    verb.add_option(
            "--cert-dir", access.keys,
            "for --endpoint: a directory with ca.crt and either client.crt/client.key or ca.key")
        .needs("--endpoint");
    auto user =
        verb.add_option("--user", access.user, "for --endpoint: an etcd user with the role root");
    verb.add_option("--password-file", access.password_file, "file with the password of that user")
        .needs("--user");
    user.needs("--endpoint").needs("--password-file");
}

}  // namespace quorate::cli

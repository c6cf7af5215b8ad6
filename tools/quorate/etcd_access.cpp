#include "tools/quorate/etcd_access.hpp"

namespace quorate::cli {

void add_endpoint(const Verb& verb, std::string& endpoint, backup::EtcdAccess& access) {
    verb.add_option("--endpoint", endpoint,
                    "an etcd to use instead of this cluster: the client URLs or HOST:PORT of its "
                    "members, such as https://db-0:2379,https://db-1:2379")
        .instead_of_dir();
    add_etcd_access(verb, access);
}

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

std::vector<std::string> access_words(const agent::OwnersAccess& access) {
    std::vector<std::string> words;
    for (const auto& [option, value] :
         {std::pair("--cacert", access.cacert), std::pair("--cert", access.cert),
          std::pair("--cert-key", access.key), std::pair("--user", access.user),
          std::pair("--password-file", access.password_file)})
        if (!value.empty()) words.insert(words.end(), {option, value});
    return words;
}

}  // namespace quorate::cli

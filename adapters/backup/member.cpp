#include "adapters/backup/member.hpp"

#include <unistd.h>

#include "adapters/base/files.hpp"
#include "adapters/base/password_file.hpp"
#include "adapters/base/url.hpp"
#include "adapters/pki/pki.hpp"
#include "core/rules/etcd_versions.hpp"

namespace quorate::backup {

namespace fs = std::filesystem;

namespace {

constexpr Span member_patience = seconds(30);

Result<fs::path> keys_of_client(const fs::path& keys, const fs::path& scratch) {
    if (present(keys / "client.crt")) return keys;
    QUORATE_TRY(make_directory(scratch));
    for (const char* file : {"ca.crt", "ca.key"}) {
        const auto text = QUORATE_TRY(read_file(keys / file));
        if (!text) return refused("has neither client.crt nor " + std::string(file), keys);
        QUORATE_TRY(replace_file(scratch / file, *text));
    }
    QUORATE_TRY(pki::ensure_etcd_certificates(scratch, {"quorate-snapshot"}));
    return scratch;
}

Result<etcd::Tls> tls_for(const EtcdAccess& access, const fs::path& scratch) {
    const fs::path keys = access.keys;
    if (keys.empty())
        return failure_of(FailureCause::input,
                          "is needed for https: a folder with ca.crt, client.crt and client.key",
                          "--cert-dir");
    // k3s has a second CA there, for the peer port.
    if (!present(keys / "ca.crt") && present(keys / "server-ca.crt") &&
        present(keys / "client.crt"))
        return etcd::Tls{keys / "server-ca.crt", keys / "client.crt", keys / "client.key"};
    if (!present(keys / "ca.crt"))
        return failure_of(FailureCause::input, "has no ca.crt; name another folder with --cert-dir",
                          keys);
    // kubeadm with an external CA has no ca.key, and k0s may keep it from the owner of the folder.
    const auto can_read = [&](const std::string& name) {
        return ::access((keys / name).c_str(), R_OK) == 0;
    };
    for (const std::string pair : {"healthcheck-client", "server"})
        if (!present(keys / "client.crt") && !can_read("ca.key") && can_read(pair + ".key"))
            return etcd::Tls{keys / "ca.crt", keys / (pair + ".crt"), keys / (pair + ".key")};
    if (!present(keys / "client.crt") && !present(keys / "ca.key"))
        return etcd::Tls{keys / "ca.crt", {}, {}};
    const fs::path own = QUORATE_TRY(keys_of_client(keys, scratch));
    return etcd::Tls{own / "ca.crt", own / "client.crt", own / "client.key"};
}

Result<std::optional<etcd::Login>> login_for(const EtcdAccess& access) {
    if (access.user.empty() != access.password_file.empty())
        return refused("an etcd needs both or neither", "--user and --password-file");
    if (access.user.empty()) return std::nullopt;
    return etcd::Login{access.user, QUORATE_TRY(read_password(access.password_file))};
}

// The name that the cluster knows this member by; its id when it has none.
std::string name_of(etcd::Client& client, MemberId id) {
    const auto answer = client.members(Freshness::linearizable, member_patience);
    if (const auto* list = std::get_if<MemberList>(&answer))
        for (const ListedMember& member : list->members)
            if (member.id == id && !member.name.empty()) return member.name;
    return hex(id);
}

}  // namespace

BackupOwner backup_owner(const ServingMember& member) {
    const auto protection = protection_of(member, {});
    return owner_of(member.origin, protection ? protection->signing_key.public_key : "");
}

Result<Protection> protection_of(const ServingMember& member, std::vector<std::string> recipients) {
    Protection protection;
    protection.may_be_plain = std::erase(recipients, "none") > 0;
    protection.recipients = std::move(recipients);
    if (member.signing_key.empty()) return protection;
    protection.signing_key = QUORATE_TRY(pki::read_signing_key(member.signing_key));
    return protection;
}

Result<ServingMember> member_at(const std::string& url, const EtcdAccess& access,
                                const fs::path& scratch) {
    if (has_user_part(url))
        return refused(
            "contains a user name, which etcd does not take from a URL; remove it, and use --user",
            without_secrets(url));
    std::optional<etcd::Tls> tls;
    if (url.starts_with("https://")) tls = QUORATE_TRY(tls_for(access, scratch));
    const auto login = QUORATE_TRY(login_for(access));
    ServingMember member = QUORATE_TRY(member_at(url, tls, login));
    if (!access.keys.empty()) member.signing_key = fs::path(access.keys) / pki::signing_key_file;
    return member;
}

Result<ServingMember> member_at(const std::string& url, const std::optional<etcd::Tls>& tls,
                                const std::optional<etcd::Login>& login) {
    auto client =
        QUORATE_TRY(etcd::Client::create({.client_url = url, .peer_url = "", .login = login}, tls));
    const MemberStatus status = client->status(member_patience);
    if (status.refuses_agents)
        return refused(login ? "refuses the user " + login->user +
                                   "; check the password, and that the user has the role root"
                             : "has authentication on, and refuses this client; give --user and "
                               "--password-file of a user with the role root",
                       url);
    if (!status.answers)
        return unavailable(
            std::string("does not answer; check the address, and whether etcd expects ") +
                (tls ? "these certificates" : "https:// and --cert-dir"),
            url);
    return ServingMember{
        {Lineage{hex(MemberId{status.cluster_id.value})}, Epoch{},
         name_of(*client, status.member_id), to_text(status.version), status.cluster_id, url},
        std::move(client),
        {},
        {},
        etcd::ClientPort{url, tls}};
}

}  // namespace quorate::backup

#include "adapters/backup/member.hpp"

#include <unistd.h>

#include <algorithm>
#include <ranges>
#include <sstream>
#include <thread>

#include "adapters/backup/endpoints.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/secret_file.hpp"
#include "adapters/base/url.hpp"
#include "adapters/etcd/client_urls.hpp"
#include "adapters/etcd/url.hpp"
#include "adapters/pki/pki.hpp"
#include "core/rules/etcd_versions.hpp"

namespace quorate::backup {

namespace fs = std::filesystem;

namespace {

constexpr Span member_patience = seconds(30);
constexpr Span first_patience = seconds(3);
constexpr std::size_t endpoints_max = 64;  // each is asked on a thread of its own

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

struct AskedMember {
    etcd::ClientPort port;
    std::shared_ptr<etcd::Client> client;
    MemberStatus status = {};
};

Result<AskedMember> client_of(const std::string& url, const std::optional<etcd::Tls>& tls,
                              const std::optional<etcd::Login>& login) {
    auto client =
        QUORATE_TRY(etcd::Client::create({.client_url = url, .peer_url = "", .login = login}, tls));
    return AskedMember{{url, tls}, std::move(client)};
}

void ask_all(std::vector<AskedMember>& members, Span patience) {
    std::vector<std::jthread> calls;
    for (AskedMember& one : members)
        calls.emplace_back([&one, patience] { one.status = one.client->status(patience); });
}

// The first `listed` members are those that a person has named. Only they can lead to another
// cluster than the `known` one, as after a restore: an advertised address may be anyone's by now.
Result<std::optional<ClusterId>> cluster_meant(const std::vector<AskedMember>& members,
                                               std::size_t listed, std::optional<ClusterId> known) {
    auto answering = members | std::views::take(listed) |
                     std::views::filter([](const AskedMember& one) { return one.status.answers; });
    const auto is_known = [&](const AskedMember& one) { return one.status.cluster_id == known; };
    if (answering.empty() || std::ranges::any_of(answering, is_known)) return known;
    const AskedMember& first = answering.front();
    for (const AskedMember& one : answering)
        if (one.status.cluster_id != first.status.cluster_id)
            return refused("is a member of another cluster than " + first.port.url +
                               "; list the members of only one, and see whether a member has "
                               "founded a cluster of its own",
                           one.port.url);
    return std::optional(first.status.cluster_id);
}

// Null: no member of this cluster answers.
const AskedMember* best_member(const std::vector<AskedMember>& members,
                               std::optional<ClusterId> cluster) {
    const AskedMember* best = nullptr;
    for (const AskedMember& one : members) {
        if (!one.status.answers || one.status.cluster_id != cluster) continue;
        if (one.status.serves) return &one;
        // A learner answers few calls, and without a quorum the highest revision has the most.
        const auto worth = [](const AskedMember& member) {
            return std::pair(!member.status.learner, member.status.revision);
        };
        if (best == nullptr || worth(one) > worth(*best)) best = &one;
    }
    return best;
}

std::unexpected<Failure> no_answer_from(const std::string& urls, bool has_tls) {
    return unavailable(
        std::string("does not answer; check the address, and whether etcd expects ") +
            (has_tls ? "these certificates" : "https:// and --cert-dir"),
        urls);
}

Result<ServingMember> serving_member(const AskedMember& asked,
                                     const std::optional<etcd::Login>& login) {
    const auto& [port, client, status] = asked;
    if (status.refuses_agents)
        return refused(login ? "refuses the user " + login->user +
                                   "; check the password, and that the user has the role root"
                             : "has authentication on, and refuses this client; give --user and "
                               "--password-file of a user with the role root",
                       port.url);
    if (!status.answers) return no_answer_from(port.url, port.tls.has_value());
    return ServingMember{
        {Lineage{hex(MemberId{status.cluster_id.value})}, Epoch{},
         name_of(*client, status.member_id), to_text(status.version), status.cluster_id, port.url},
        client,
        {},
        {},
        port};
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

Result<std::vector<std::string>> endpoint_urls(const std::string& list, bool has_certificates) {
    // Before the list is split, because a password may contain a comma.
    if (list.contains('@'))
        return refused(
            "contains a user name, which etcd does not take from a URL; remove it, and use --user",
            without_secrets(list));
    std::vector<std::string> urls;
    std::istringstream entries(list);
    for (std::string entry; std::getline(entries, entry, ',');) {
        entry.erase(0, entry.find_first_not_of(' '));
        entry.erase(entry.find_last_not_of(' ') + 1);
        if (entry.empty()) continue;
        if (!entry.contains("://")) entry.insert(0, has_certificates ? "https://" : "http://");
        if (const auto url = etcd::parse_url(entry); !url)
            return failure_of(FailureCause::input, url.error().what, without_secrets(entry));
        if (!std::ranges::contains(urls, entry)) urls.push_back(entry);
    }
    if (urls.empty() || urls.size() > endpoints_max)
        return failure_of(FailureCause::input,
                          "must have 1 to " + std::to_string(endpoints_max) +
                              " addresses, such as https://db-0:2379,https://db-1:2379",
                          "the list of endpoints");
    return urls;
}

std::string with_schemes(const std::string& list, bool has_certificates) {
    const auto urls = endpoint_urls(list, has_certificates);
    if (!urls) return list;
    return *urls | std::views::join_with(',') | std::ranges::to<std::string>();
}

bool share_an_address(const std::string& list, const std::string& other) {
    const auto addresses_in = [](const std::string& text) {
        std::vector<std::string> all =
            endpoint_urls(text, false).value_or(std::vector<std::string>());
        for (std::string& url : all)
            url = etcd::authority(*etcd::parse_url(url));
        return all;
    };
    const std::vector<std::string> own = addresses_in(list);
    return std::ranges::any_of(addresses_in(other), [&](const std::string& address) {
        return std::ranges::contains(own, address);
    });
}

Endpoints::Endpoints(std::string list, EtcdAccess access, fs::path scratch)
    : list_(std::move(list)), access_(std::move(access)), scratch_(std::move(scratch)) {}

Result<ServingMember> Endpoints::member() {
    std::vector<std::string> urls = QUORATE_TRY(endpoint_urls(list_, !access_.keys.empty()));
    const std::size_t listed = urls.size();
    for (const std::string& url : advertised_)
        if (!std::ranges::contains(urls, url)) urls.push_back(url);
    const auto has_tls = [](const std::string& url) { return url.starts_with("https://"); };
    std::optional<etcd::Tls> tls;
    if (std::ranges::any_of(urls, has_tls)) tls = QUORATE_TRY(tls_for(access_, scratch_));
    const auto login = QUORATE_TRY(login_for(access_));
    std::vector<AskedMember> asked;
    for (const std::string& url : urls)
        asked.push_back(QUORATE_TRY(client_of(url, has_tls(url) ? tls : std::nullopt, login)));

    // A member that hangs must not delay the others, and a slow cluster still gets all the time.
    const AskedMember* chosen = nullptr;
    for (const Span patience : {urls.size() > 1 ? first_patience : Span{}, member_patience}) {
        if (patience == Span{} || (chosen != nullptr && chosen->status.serves)) continue;
        ask_all(asked, patience);
        chosen = best_member(asked, QUORATE_TRY(cluster_meant(asked, listed, cluster_)));
    }
    if (chosen == nullptr) {
        const auto refusing = std::ranges::find_if(
            asked, [](const AskedMember& one) { return one.status.refuses_agents; });
        if (refusing != asked.end()) return serving_member(*refusing, login);
        return no_answer_from(with_schemes(list_, !access_.keys.empty()), tls.has_value());
    }
    ServingMember member = QUORATE_TRY(serving_member(*chosen, login));
    cluster_ = member.origin.etcd_cluster;
    member.origin.name = urls.front();
    if (!access_.keys.empty()) member.signing_key = fs::path(access_.keys) / pki::signing_key_file;
    return member;
}

void Endpoints::learn_members(const ServingMember& member) {
    const auto login = login_for(access_);
    if (!member.port || !login) return;
    const auto& [own, tls] = *member.port;
    const auto urls = etcd::client_urls({.client_url = own, .peer_url = "", .login = *login}, tls,
                                        first_patience);
    if (urls.empty() || urls.size() > endpoints_max) return;
    advertised_.clear();
    // A password that was given for TLS must not follow the list to a port without it.
    for (const auto& [id, url] : urls)
        if (const auto port = etcd::parse_url(url); port && port->tls == tls.has_value())
            advertised_.push_back(url);
}

Result<ServingMember> member_at(const std::string& url, const EtcdAccess& access,
                                const fs::path& scratch) {
    return Endpoints(url, access, scratch).member();
}

Result<ServingMember> member_at(const std::string& url, const std::optional<etcd::Tls>& tls,
                                const std::optional<etcd::Login>& login) {
    AskedMember asked = QUORATE_TRY(client_of(url, tls, login));
    asked.status = asked.client->status(member_patience);
    return serving_member(asked, login);
}

}  // namespace quorate::backup

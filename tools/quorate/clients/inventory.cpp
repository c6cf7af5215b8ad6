#include "tools/quorate/clients/inventory.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <tuple>
#include <utility>

#include "adapters/base/utc_stamp.hpp"
#include "tools/quorate/clients/notes.hpp"

namespace quorate::cli {
namespace {

constexpr Span urgent_roles_deadline = seconds(2);
constexpr Span roles_deadline = seconds(30);

Result<void> read_roles(Remote& target, Span deadline, Inventory& into) {
    into.member.emplace(QUORATE_TRY(target.member(MemberChoice::any)));
    // The calls of a UserAdmin have a long deadline, so this one finds a lost quorum first.
    into.is_authentication_on = QUORATE_TRY(authentication_is_on(*into.member, deadline));
    auto users = QUORATE_TRY(etcd::UserAdmin::at(*into.member->port));
    const auto roles = QUORATE_TRY(users.roles());
    into.roles = {roles.begin(), roles.end()};
    into.users = std::move(users);
    return {};
}

bool is_earliest_end(const KnownFiles& known) {
    return known.renewal != Renewal::by_agents && known.copy.archive.empty();
}

}  // namespace

std::vector<KnownFiles> known_files(const Holdings& holdings, const std::set<std::string>& roles) {
    const auto is_removed = [&](const std::string& user) {
        return roles.contains(role_of_removed(user));
    };
    std::vector<KnownFiles> all;
    std::set<std::pair<std::string, std::string>> directories;  // by user and server
    std::set<std::string> users;
    const auto add = [&](const ClientCopy& copy, Renewal renewal) {
        if (copy.archive.empty() && !directories.emplace(copy.files.user, copy.server).second)
            return;
        users.insert(copy.files.user);
        all.push_back({copy, renewal});
    };
    for (const ClientCopy& copy : holdings.renewed)
        if (copy.server == holdings.here || !is_removed(copy.files.user))
            add(copy, Renewal::by_agents);
    // Notes can reach pods with the data of servers, and no command could update them there.
    const auto notes = holdings.here.empty() ? std::vector<ClientNote>() : notes_in(roles);
    for (const auto& [copy, role] : notes)
        if (!is_removed(copy.files.user))
            add(copy, copy.archive.empty() && holdings.may_have_more(copy.server) ? Renewal::unknown
                                                                                  : Renewal::none);
    const std::string start = role_of_client("");
    const bool all_have_answered = holdings.silent.empty() && holdings.lists_all_servers;
    for (const std::string& role : roles) {
        if (!role.starts_with(start)) continue;
        const ClientCopy copy{{role.substr(start.size())}};
        if (pki::is_client_name(copy.name()) && !users.contains(copy.files.user) &&
            !is_removed(copy.files.user))
            add(copy, all_have_answered ? Renewal::none : Renewal::unknown);
    }
    std::ranges::sort(all, {}, [](const KnownFiles& known) {
        const ClientCopy& copy = known.copy;
        return std::tuple(copy.name(), copy.files.user, copy.archive, copy.server);
    });
    return all;
}

Result<std::vector<ClientRow>> rows_of_cluster(const ClientSession& session) {
    const Holdings holdings = QUORATE_TRY(session.clients->holdings({}));
    std::vector<ClientRow> rows;
    for (const KnownFiles& known : known_files(holdings, session.rights.roles))
        if (const pki::ClientFiles& files = known.copy.files; !files.directory.empty())
            rows.push_back({{files.user, files.uses_gateway}, files.directory});
    return rows;
}

Result<Inventory> take_inventory(Remote& target, const InventoryOptions& options) {
    Inventory found;
    auto clients = target.clients("client list");
    if (!clients) return found;
    found.clients = std::move(*clients);
    const Span deadline = options.is_urgent ? urgent_roles_deadline : roles_deadline;
    if (found.clients->etcd_may_know_some())
        if (const auto read = read_roles(target, deadline, found); !read) found.gap = read.error();
    if (options.is_for_findings && found.roles.empty()) return found;
    found.holdings = QUORATE_TRY(found.clients->holdings(options.unasked));
    found.files = known_files(found.holdings, found.roles);
    return found;
}

Result<Inventory> inventory_of(ClientSession session) {
    Inventory found{std::move(session.clients), std::move(session.member),
                    std::move(session.users)};
    found.is_authentication_on = session.rights.are_in_force;
    found.roles = std::move(session.rights.roles);
    found.holdings = QUORATE_TRY(found.clients->holdings({}));
    found.files = known_files(found.holdings, found.roles);
    return found;
}

std::string place_text(const KnownFiles& known) {
    const ClientCopy& copy = known.copy;
    if (!copy.archive.empty()) return "archive " + copy.archive;
    if (copy.files.directory.empty()) return "unknown";
    return copy.server.empty() ? copy.files.directory : copy.server + ":" + copy.files.directory;
}

std::string renewal_text(const KnownFiles& known) {
    const std::string& server = known.copy.server;
    if (known.renewal == Renewal::none) return "not renewed";
    if (known.renewal == Renewal::unknown)
        return server.empty() ? "unknown" : "server " + server + ", which does not answer";
    return server.empty() ? "the agents" : "server " + server;
}

std::string end_text(const KnownFiles& known) {
    const pki::ClientCertificate& certificate = known.copy.files.certificate;
    if (certificate.fingerprint.empty()) return "unknown";
    return utc_text(certificate.end) + (is_earliest_end(known) ? " or later" : "");
}

nlohmann::json files_json(const KnownFiles& known) {
    const auto or_null = [](const std::string& text) {
        return text.empty() ? nlohmann::json() : nlohmann::json(text);
    };
    const ClientCopy& copy = known.copy;
    const pki::ClientCertificate& certificate = copy.files.certificate;
    return {{"client", copy.name()},
            {"server", or_null(copy.server)},
            {"directory", or_null(copy.archive.empty() ? copy.files.directory : "")},
            {"archive", or_null(copy.archive)},
            {"renewed", known.renewal == Renewal::unknown
                            ? nlohmann::json()
                            : nlohmann::json(known.renewal == Renewal::by_agents)},
            {"fingerprint", or_null(certificate.fingerprint)},
            {"signed_by", or_null(certificate.signed_by)},
            {"ends", or_null(certificate.fingerprint.empty() ? "" : utc_text(certificate.end))}};
}

}  // namespace quorate::cli

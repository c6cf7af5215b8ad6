#include "tools/quorate/clients/renewal.hpp"

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "adapters/base/wording.hpp"
#include "adapters/clock/clock.hpp"
#include "tools/quorate/clients/limits.hpp"
#include "tools/quorate/clients/notes.hpp"
#include "tools/quorate/clients/programs.hpp"

namespace quorate::cli {
namespace {

bool is_of_untrusted_ca(const KnownFiles& known, const Holdings& holdings) {
    const pki::ClientCertificate& certificate = known.copy.files.certificate;
    return !certificate.fingerprint.empty() && !holdings.cas.empty() &&
           std::ranges::count(holdings.cas, certificate.signed_by) == 0;
}

// Empty: the client's name chooses a program that fits.
std::string program_option(const Inventory& inventory, const ClientCopy& copy) {
    std::vector<std::string> roles;
    if (inventory.users) roles = inventory.users->roles_of(copy.files.user).value_or(roles);
    const bool has_root = std::ranges::count(roles, etcd::root) > 0;
    const ClientProgram& usual = program_named(copy.name());
    const bool uses_gateway =
        copy.files.directory.empty() ? usual.uses_gateway : copy.files.uses_gateway;
    if (usual.needs_root == has_root && usual.uses_gateway == uses_gateway) return {};
    if (has_root) return " --for kube-apiserver";
    return uses_gateway ? " --for gateway" : " --for etcdctl";
}

bool is_in_usual_directory(const ClientCopy& copy) {
    const std::filesystem::path directory = copy.files.directory;
    return directory.filename() == copy.name() && directory.parent_path().filename() == "clients";
}

// The usual directory is below that of the server, which may be another one next time.
std::string files_options(const ClientCopy& copy) {
    const bool is_usual = is_in_usual_directory(copy) && copy.files.group.empty();
    if (copy.archive.empty() && (copy.files.directory.empty() || is_usual)) return {};
    return " --to " + as_word(copy.archive.empty() ? copy.files.directory : copy.archive) +
           (copy.files.group.empty() ? "" : " --group " + as_word(copy.files.group));
}

std::string renewal_step(const Remote& target, const Inventory& inventory,
                         const KnownFiles& known) {
    const ClientCopy& copy = known.copy;
    const Holdings& holdings = inventory.holdings;
    if (holdings.here.empty() && known.renewal == Renewal::by_agents)
        return "wait a minute for the agents to update it, and restart the pods that mount it";
    const std::string add = "client add " + copy.name();
    const std::string program = program_option(inventory, copy);
    if (holdings.here.empty()) return "to issue one, run " + target.command(add, program);
    const std::string command = target.command(add, program + files_options(copy));
    if (!copy.archive.empty())
        return "run " + command + ", unpack the archive on the client's machine, and restart it";
    if (!copy.server.empty() && !holdings.has_left(copy.server))
        return "on server " + copy.server + ", run " + command;
    return "on each server that runs it, run " + command +
           (copy.files.directory.empty() ? ", with the options that it was added with" : "") +
           "; for any other machine, run " +
           target.command(add, program + " --to " + copy.name() + ".tar");
}

std::string subject_of_files(const KnownFiles& known) {
    return "client " + known.copy.name() +
           (known.copy.files.directory.empty() ? "" : " (" + place_text(known) + ")");
}

std::string renewal_evidence(const KnownFiles& known, const Holdings& holdings) {
    const std::string subject = subject_of_files(known);
    if (known.copy.files.directory.empty())
        return subject + " has an etcd user, but no certificate that this cluster renews";
    if (is_of_untrusted_ca(known, holdings))
        return subject + ": its last known certificate is of a CA that the cluster does not trust";
    return subject + ": no server renews its certificate, which ends " + end_text(known);
}

void write_notes_of_today(const Inventory& inventory) {
    if (!inventory.users) return;
    const auto written =
        write_notes(notes_of_today(inventory.holdings, inventory.roles), *inventory.users);
    if (!written) warn("the list of clients is not updated: " + text_of(written.error()));
}

}  // namespace

bool needs_person(const KnownFiles& known, const Holdings& holdings, Instant now) {
    return known.renewal == Renewal::none &&
           (known.copy.archive.empty() || known.copy.files.certificate.due <= now ||
            is_of_untrusted_ca(known, holdings));
}

std::vector<checkup::Finding> unrenewed_clients(const Remote& target, const Inventory& inventory) {
    std::set<std::string> in_use;
    for (const KnownFiles& known : inventory.files)
        if (known.renewal != Renewal::none) in_use.insert(known.copy.name());
    std::vector<checkup::Finding> findings;
    for (const KnownFiles& known : inventory.files) {
        if (!needs_person(known, inventory.holdings, clock::wall())) continue;
        std::string step = renewal_step(target, inventory, known);
        if (const std::string name = known.copy.name(); !in_use.contains(name))
            step += "; if it is no longer used, run " + target.command("client remove " + name);
        findings.push_back({"clients", renewal_evidence(known, inventory.holdings), step});
    }
    return findings;
}

std::vector<checkup::Finding> unrenewed_clients(Remote& target) {
    const auto inventory = take_inventory(target, {.is_urgent = true, .is_for_findings = true});
    if (!inventory) return {};
    return unrenewed_clients(target, *inventory);
}

std::vector<std::string> client_warnings(Remote& target) {
    const auto inventory = take_inventory(target, {.is_urgent = true, .is_for_findings = true});
    if (!inventory) return {};
    std::vector<std::string> lines = limits_not_in_force(target, *inventory);
    for (const checkup::Finding& finding : unrenewed_clients(target, *inventory))
        lines.push_back(finding.evidence + "; " + finding.next_step);
    return lines;
}

std::vector<KnownFiles> left_behind_by(const std::string& ca, const Inventory& inventory) {
    std::vector<KnownFiles> left = inventory.files;
    std::erase_if(left, [&](const KnownFiles& known) {
        const pki::ClientFiles& files = known.copy.files;
        if (files.certificate.signed_by == ca || known.renewal == Renewal::unknown ||
            inventory.roles.contains(role_of_removed(files.user)))
            return true;
        // The command has the servers reissue their files. A Secret changes only a minute later.
        return known.renewal == Renewal::by_agents &&
               (!known.copy.server.empty() || files.certificate.fingerprint.empty());
    });
    return left;
}

std::string renewal_line(const Remote& target, const Inventory& inventory,
                         const KnownFiles& known) {
    return subject_of_files(known) + ": " + renewal_step(target, inventory, known);
}

void name_clients_of_server(Remote& target, const std::string& server) {
    auto inventory = take_inventory(target, {.is_urgent = true});
    if (!inventory) return warn("its clients are unknown: " + text_of(inventory.error()));
    write_notes_of_today(*inventory);
    const Holdings& holdings = inventory->holdings;
    if (inventory->gap && holdings.may_have_more(server))
        warn("the clients of server " + server + " are unknown; afterwards, run " +
             target.command("client list"));
    for (const KnownFiles& known : inventory->files) {
        const ClientCopy& copy = known.copy;
        if (copy.server != server || !copy.archive.empty() ||
            inventory->roles.contains(role_of_removed(copy.files.user)))
            continue;
        std::string line = subject_of_files(known) + ": once server " + server +
                           " has left, no server renews these files";
        if (is_in_usual_directory(copy)) line += ", and they are no longer there";
        if (holdings.servers.size() > 1)
            line +=
                ". If the client stays on that machine, run this on another server: " +
                target.command("client add " + copy.name(),
                               program_option(*inventory, copy) + " --to " + copy.name() + ".tar");
        warn(line);
    }
    if (!inventory->files.empty() && holdings.servers.size() > 1)
        warn("take server " + server + " out of the endpoints of all clients; see " +
             target.command("client list"));
}

void update_client_notes(Remote& target) {
    if (!target.own_folder()) return;
    if (const auto inventory = take_inventory(target, {})) write_notes_of_today(*inventory);
}

}  // namespace quorate::cli

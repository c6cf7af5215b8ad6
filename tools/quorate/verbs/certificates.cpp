// quorate certificates: lists them, and issues new ones before they are due.
#include "tools/quorate/remote/certificates.hpp"
#include <iostream>
#include <nlohmann/json.hpp>
#include "adapters/base/utc_stamp.hpp"
#include "adapters/config/owners_etcd.hpp"
#include "adapters/kubeadm/node.hpp"
#include "adapters/kubeadm/paths.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/questions/json_fields.hpp"
#include "tools/cli/duration.hpp"
#include "tools/quorate/clients/renewal.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/rollout/ca_rotation.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

using Json = nlohmann::json;

struct CertificatesArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    Duration step_timeout = "5m";
    bool replaces_ca = false;
    bool finish = false;
    std::vector<std::string> cut_off;
};

using CertificateRows = std::vector<std::vector<std::string>>;

// Begins with the heading.
CertificateRows rows_of_folder(const CertificateFolder& folder) {
    CertificateRows rows = {{"FILE", "FOR", "SUBJECT", "FINGERPRINT", "SIGNED-BY", "ENDS"}};
    for (const auto& [file, purpose, subject, fingerprint, signed_by, ends] : folder.certificates)
        rows.push_back(
            {file, purpose, subject, fingerprint, signed_by.empty() ? "-" : signed_by, ends});
    return rows;
}

// With an empty line before it. Empty: the cluster has no named client.
std::string table_of_clients(const Inventory& inventory) {
    if (inventory.files.empty()) return {};
    CertificateRows rows = {{"CLIENT", "FILES", "RENEWED-BY", "SIGNED-BY", "ENDS"}};
    for (const KnownFiles& known : inventory.files) {
        const std::string& signer = known.copy.files.certificate.signed_by;
        rows.push_back({known.copy.name(), place_text(known), renewal_text(known),
                        signer.empty() ? "-" : signer, end_text(known)});
    }
    return "\n" + render_table(rows);
}

Json json_with_clients(const CertificateFolder& folder, const Inventory& inventory) {
    Json json = encoded(folder);
    Json& clients = json["clients"] = Json::array();
    for (const KnownFiles& known : inventory.files)
        clients.push_back(files_json(known));
    return json;
}

// A newline before each file. Empty: this machine has no adopted etcd with certificates.
std::string ends_of_owners_certificates(const Remote& target) {
    const auto folder = target.own_folder();
    const auto etcd = folder
                          ? agent::read_owners_etcd(machine::Layout(*folder)).value_or(std::nullopt)
                          : std::nullopt;
    if (!etcd) return {};
    std::set<std::filesystem::path> files = etcd->certificate_files();
    if (kubeadm::replaces_static_pod(etcd->start())) files.insert(kubeadm::api_server_certificate);
    std::string lines;
    for (const std::filesystem::path& file : files) {
        const auto validity = pki::validity_of(file);
        lines += "\n  " + (validity ? file.string() + " ends " + utc_text(validity->end)
                                    : text_of(validity.error()));
    }
    return lines;
}

Result<void> print_certificates(const Remote& target, const CertificateFolder& folder,
                                const Inventory& inventory, const OutputFormat& format) {
    if (printed(format, json_with_clients(folder, inventory))) return {};
    std::cout << render_table(rows_of_folder(folder)) << table_of_clients(inventory);
    const std::string owners = ends_of_owners_certificates(target);
    if (folder.ca_stage == pki::Stage::settled && !owners.empty())
        std::cout << "the adopted etcd uses none of these, but its owner's:" << owners;
    else if (folder.ca_stage == pki::Stage::settled)
        std::cout << "to give a program a certificate of its own, run: "
                  << target.command("client add NAME");
    else if (folder.ca_stage == pki::Stage::next_is_trusted)
        std::cout << "the CA is being replaced; continue with "
                  << target.command("certificates rotate", " --ca");
    else
        std::cout << "the CA is being replaced; " << files_for_clients(folder.directory)
                  << "once all clients have restarted with the new files, run: "
                  << target.command("certificates rotate", " --ca --finish");
    std::cout << std::endl;
    return {};
}

Result<void> print_certificates(const Remote&, const std::vector<Reply<CertificateFolder>>& replies,
                                const Inventory& inventory, const OutputFormat& format) {
    Json all = Json::array();
    CertificateRows rows = rows_of_folder({});
    rows.front().insert(rows.front().begin(), "POD");
    std::string silent;
    for (const auto& [replica, folder] : replies) {
        if (!folder) {
            silent += replica.name + " does not answer: " + folder.error().what + "\n";
            continue;
        }
        all.emplace_back(json_with_clients(*folder, inventory)).emplace("pod", replica.name);
        CertificateRows own = rows_of_folder(*folder);
        own.erase(own.begin());  // the headings
        for (auto& row : own) {
            row.insert(row.begin(), replica.name);
            rows.push_back(std::move(row));
        }
    }
    if (!printed(format, all))
        std::cout << render_table(rows) << table_of_clients(inventory) << silent << std::flush;
    if (any_answered(replies) || replies.empty()) return {};
    return already_printed(FailureCause::unreachable);
}

Result<void> list_certificates(const CertificatesArguments& arguments) {
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::files));
    const auto listing = QUORATE_TRY(certificates_in(*target, chosen_replicas(*target, arguments)));
    const auto found = take_inventory(*target, {.is_urgent = true});
    const Inventory none;
    const Inventory& inventory = found ? *found : none;
    const auto print = [&](const auto& folders) {
        return print_certificates(*target, folders, inventory, arguments.format);
    };
    QUORATE_TRY(std::visit(print, listing));
    if (const auto gap = found ? found->gap : found.error())
        warn("clients may be missing from the list: " + text_of(*gap));
    for (const checkup::Finding& finding : unrenewed_clients(*target, inventory))
        warn(finding.evidence + "; " + finding.next_step);
    return {};
}

Result<Outcome> rotate(const CertificatesArguments& arguments) {
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::files));
    if (arguments.replaces_ca) {
        const auto store = QUORATE_TRY(as_input(target->ca_store("certificates rotate --ca")));
        const auto step = arguments.finish ? pki::CaRollout::finish : pki::CaRollout::begin;
        return rotate_ca(*target, *store, step, arguments.cut_off, arguments.step_timeout);
    }
    QUORATE_TRY(target->check_owner());
    const auto renewed = QUORATE_TRY(renew_certificates(*target));
    std::cout << renewed << std::flush;
    return changed();
}

}  // namespace

void add_certificates(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<CertificatesArguments>(new_locator);
    const Verb verb =
        program.add_verb("certificates", "lists the certificates, or issues new ones");
    const Verb listing = verb.add_verb("list", "lists the purpose and expiry of each certificate");
    arguments->locator->add_options(listing);
    arguments->add_replica(listing, "the certificates of this server or pod");
    arguments->add_format(listing);
    listing.runs([arguments] { return list_certificates(*arguments); });
    const Verb rotating = verb.add_verb("rotate", "reissues all certificates with new keys");
    rotating.add_flag("--ca", arguments->replaces_ca,
                      "adds a new certificate authority (CA) while members keep serving");
    rotating
        .add_flag("--finish", arguments->finish,
                  "with --ca: removes the old CA, once clients have restarted with the new files")
        .needs("--ca");
    rotating
        .add_list(
            "--cut-off", [arguments](const auto& name) { arguments->cut_off.push_back(name); },
            "with --finish: clients that may stop working, as they have the old CA's files")
        .needs("--finish");
    arguments->locator->add_options(rotating);
    rotating.add_option("--timeout", arguments->step_timeout, "how long to watch each step")
        .show_default();
    runs_change(rotating, [arguments] { return rotate(*arguments); });
}

}  // namespace quorate::cli

// quorate certificates: lists them, and issues new ones before they are due.
#include <iostream>

#include "adapters/base/json_text.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/pki/ca.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/places/pod/certificates.hpp"
#include "tools/cli/duration.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/remote.hpp"
#include "tools/quorate/rollout/ca_rotation.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;

struct CertificatesArguments : TargetArguments {
    std::string step_timeout = "5m";
    bool replaces_ca = false;
    bool finish = false;

    const char* step_flag() const { return reach == Reach::locally ? "--timeout" : "--wait"; }
};

fs::path certificates_in_home(const machine::Layout& layout) {
    return is_pod(layout) ? fs::path(kube::pod_pki_dir) : layout.pki();
}

const char* name_of(pki::Stage stage) {
    switch (stage) {
        case pki::Stage::settled:
            return "settled";
        case pki::Stage::next_is_trusted:
            return "next-is-trusted";
        case pki::Stage::next_signs:
            return "next-signs";
    }
    return "?";
}

std::string rotation_of(const machine::Layout& layout, const char* flags) {
    return std::string("quorate certificates rotate ") + flags + in_dir(layout);
}

Result<Json> listing_of(const fs::path& dir) {
    const auto listed = pki::list(dir);
    if (!listed) return tl::unexpected(listed.error());
    const auto ca = pki::read_ca(dir);
    const pki::Stage stage = ca && *ca ? pki::stage_of(**ca) : pki::Stage::settled;
    Json all = Json::array();
    for (const pki::Listed& one : *listed)
        all.push_back({{"file", one.file},
                       {"purpose", one.purpose},
                       {"subject", one.subject},
                       {"fingerprint", one.fingerprint},
                       {"signed_by", one.signed_by},
                       {"ends", utc_text(one.end)}});
    return Json(
        {{"directory", dir.string()}, {"authority", name_of(stage)}, {"certificates", all}});
}

std::string certificates_table(const Json& listings, Reach reach) {
    std::vector<std::vector<std::string>> rows = {
        {"POD", "FILE", "FOR", "SUBJECT", "FINGERPRINT", "SIGNED-BY", "ENDS"}};
    for (const Json& listing : listings)
        for (const Json& certificate : listing["certificates"]) {
            rows.push_back({listing.value("pod", "")});
            for (const char* key :
                 {"file", "purpose", "subject", "fingerprint", "signed_by", "ends"})
                rows.back().push_back(text_in(certificate, key));
        }
    if (reach == Reach::locally)
        for (auto& row : rows)
            row.erase(row.begin());
    return render_table(rows);
}

// Each pod has its own certificates; the replicas on one machine share theirs.
Exit list_in_pods(const kubectl::Cluster& cluster, const CertificatesArguments& arguments) {
    Json all = Json::array();
    std::string silent;
    for (const Reply& one :
         cluster.exec_everywhere({"quorate", "certificates", "list", "--output", "json"})) {
        if (!one.said) silent += silence_of(one, cluster.spoken()) + "\n";
        Json listing = json_in(one.said.value_or(""));
        if (!listing.contains("certificates")) continue;
        listing["pod"] = one.pod.name;
        all.push_back(std::move(listing));
    }
    if (!printed(arguments, all))
        std::cout << certificates_table(all, arguments.reach) << silent << std::flush;
    return all.empty() && !cluster.pods().empty() ? Exit::unreachable : Exit::ok;
}

Exit list(const CertificatesArguments& arguments) {
    const auto target = find_remote(arguments, Needs::files);
    if (!target) return target.error();
    if (target->cluster()) return list_in_pods(*target->cluster(), arguments);
    const machine::Layout& layout = *target->home();
    const fs::path dir = certificates_in_home(layout);
    const auto found = listing_of(dir);
    if (!found) return fail(Exit::failed, found.error());
    const Json& listing = *found;
    if (printed(arguments, listing)) return Exit::ok;
    std::cout << certificates_table(Json::array({listing}), arguments.reach);
    if (listing["authority"] == name_of(pki::Stage::settled))
        std::cout << "clients need " << (dir / "ca.crt").string()
                  << " and a certificate with its key, such as client.crt and client.key\n";
    else if (listing["authority"] == name_of(pki::Stage::next_is_trusted))
        std::cout << "the CA is being replaced; continue with "
                  << rotation_of(layout, "--authority") << "\n";
    else
        std::cout << "the CA is being replaced; " << files_for_clients(dir)
                  << "once all clients have restarted with the new files, run: "
                  << rotation_of(layout, "--authority --finish") << "\n";
    std::cout << std::flush;
    return Exit::ok;
}

Exit rotate(const CertificatesArguments& arguments) {
    const auto timeout = duration_of(arguments.step_flag(), arguments.step_timeout);
    if (!timeout) return Exit::usage;
    auto target = find_remote(arguments, Needs::files);
    if (!target) return target.error();
    const auto step = arguments.finish ? pki::CaRollout::finish : pki::CaRollout::begin;
    if (target->cluster()) {
        if (arguments.replaces_ca) return rotate_ca(*target, step, *timeout);
        if (const auto renewed = renew_in_pods(*target->cluster()); !renewed)
            return target->print_failure(renewed.error());
        std::cout
            << "every pod has new certificates; new connections use them, and nothing restarts"
            << std::endl;
        return Exit::ok;
    }
    const machine::Layout& layout = *target->home();
    if (auto owned = must_own(layout); !owned) return fail(Exit::usage, owned.error());
    if (arguments.replaces_ca) {
        if (auto machine =
                must_not_be_in_a_pod(layout, "use kubectl quorate certificates rotate --authority");
            !machine)
            return fail(Exit::usage, machine.error());
        return rotate_ca(*target, step, *timeout);
    }
    const fs::path dir = certificates_in_home(layout);
    if (is_pod(layout))
        if (auto taken = pod::take_ca(dir); !taken) return fail(Exit::failed, taken.error());
    const auto renewed = pki::renew(dir);
    if (!renewed) return fail(Exit::failed, renewed.error());
    std::cout << "reissued:";
    for (const std::string& file : *renewed)
        std::cout << " " << file;
    std::cout << "\nnew connections use them; nothing restarts. Clients that hold copies of "
                 "client.crt and client.key can use them until they expire"
              << std::endl;
    return Exit::ok;
}

}  // namespace

void add_certificates(const Verb& program, Reach reach) {
    auto arguments = std::make_shared<CertificatesArguments>();
    const Verb verb =
        program.add_verb("certificates", "lists the certificates, or issues new ones");
    const Verb listing = verb.add_verb("list", "lists the purpose and expiry of each certificate");
    arguments->add_cluster(listing, reach);
    arguments->add_format(listing);
    listing.runs([arguments] { return list(*arguments); });
    const Verb rotating = verb.add_verb("rotate", "reissues all certificates with new keys");
    rotating.add_flag("--authority", arguments->replaces_ca,
                      "adds a new certificate authority (CA) while members keep serving");
    rotating
        .add_flag(
            "--finish", arguments->finish,
            "with --authority: removes the old CA, once clients have restarted with the new files")
        .needs("--authority");
    arguments->add_cluster(rotating, reach);
    rotating
        .add_option(arguments->step_flag(), arguments->step_timeout, "how long to watch each step")
        .show_default();
    rotating.runs([arguments] { return rotate(*arguments); });
}

}  // namespace quorate::cli

// quorate certificates: lists them, and issues new ones before they are due.
#include <algorithm>
#include <chrono>
#include <iostream>
#include <nlohmann/json.hpp>
#include <thread>

#include "adapters/base/utc_stamp.hpp"
#include "adapters/local/desired.hpp"
#include "adapters/pki/pki.hpp"
#include "tools/cli/duration.hpp"
#include "tools/quorate/agents.hpp"
#include "tools/quorate/await.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/json_text.hpp"
#include "tools/quorate/output.hpp"
#include "tools/quorate/pod.hpp"
#include "tools/quorate/render.hpp"
#include "tools/quorate/replace_authority.hpp"
#include "tools/quorate/restart.hpp"
#include "tools/quorate/verbs.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;

// Agents look at their files every second.
constexpr std::chrono::seconds files_are_read_within{2};

struct CertificatesArguments {
    std::string dir = default_dir();
    std::string output = "text";
    std::string timeout = "5m";
    bool authority = false;
    bool finish = false;
};

fs::path certificates_in_home(const local::Layout& layout) {
    return is_pod(layout) ? fs::path(pod_pki_dir) : layout.pki();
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

std::string for_clients_of(const fs::path& dir) {
    return "clients that use copies now need:\n  " + (dir / "ca.crt").string() +
           "   both authorities\n  " + (dir / "client.crt").string() +
           " and client.key, or a certificate of their own that " + (dir / "ca.key").string() +
           " signs\nclients that read these files only when they start: restart them\n";
}

std::string rotation_of(const local::Layout& layout, const char* flags) {
    return std::string("quorate certificates rotate ") + flags + in_dir(layout);
}

class OnOneMachine final : public AuthorityPlace {
  public:
    OnOneMachine(local::Layout layout, Span timeout)
        : layout_(std::move(layout)), timeout_(timeout) {}

    Result<pki::Authority> read() override {
        auto found = pki::read_authority(layout_.pki());
        if (!found) return tl::unexpected(found.error());
        if (!*found)
            return refused("has no ca.crt and ca.key; quorate up makes them", layout_.pki());
        return std::move(**found);
    }
    Result<void> write(const pki::Authority& next) override {
        return pki::write_authority(layout_.pki(), next);
    }
    Result<void> renew(Which which) override {
        std::vector<std::string> files;
        if (which == Which::of_clients) {
            const auto listed = pki::list(layout_.pki());
            if (!listed) return tl::unexpected(listed.error());
            for (const pki::Listed& one : *listed)
                if (one.file == "client.crt" && one.signed_by == listed->front().fingerprint)
                    return {};
            files.emplace_back("client");
        }
        const auto renewed = pki::renew(layout_.pki(), std::move(files));
        if (!renewed) return tl::unexpected(renewed.error());
        if (runs()) std::this_thread::sleep_for(files_are_read_within);
        return {};
    }
    Exit await_steady() override {
        return runs() ? await(layout_, {"steady", replicas()}, timeout_) : Exit::ok;
    }
    Result<std::vector<Ordinal>> outdated(const std::vector<std::string>& trusted) override {
        std::vector<Ordinal> found;
        if (!runs()) return found;
        for (const Json& answer : ask_status(layout_)) {
            const Ordinal replica{answer["self"]["ordinal"].get<std::uint32_t>()};
            if (trusts_others(answer["self"], trusted)) found.push_back(replica);
        }
        std::sort(found.begin(), found.end());
        return found;
    }
    Exit restart(Ordinal member) override {
        const Outcome outcome = cli::restart(layout_, member, timeout_);
        if (outcome.came == Came::serves) return Exit::ok;
        return fail(outcome.came == Came::parked ? Exit::refused : Exit::timed_out,
                    "replica " + std::to_string(member.value) + " was restarted: " + outcome.why +
                        "; repeat this command when it serves");
    }
    std::string for_clients() const override { return for_clients_of(layout_.pki()); }
    std::string go_on() const override { return rotation_of(layout_, "--authority --finish"); }

  private:
    bool runs() const { return running_up(layout_).has_value() && replicas() > 0; }
    std::uint32_t replicas() const {
        const auto desired = local::read_desired(layout_.desired());
        return desired && *desired ? (*desired)->replicas : 0;
    }

    const local::Layout layout_;
    const Span timeout_;
};

Exit list(const CertificatesArguments& arguments) {
    const local::Layout layout = home_at(arguments.dir);
    if (auto home = must_be_home(layout); !home) return fail(Exit::usage, home.error());
    const fs::path dir = certificates_in_home(layout);
    const auto listed = pki::list(dir);
    if (!listed) return fail(Exit::failed, listed.error());
    const auto authority = pki::read_authority(dir);
    const pki::Stage stage =
        authority && *authority ? pki::stage_of(**authority) : pki::Stage::settled;
    if (arguments.output == "json") {
        Json all = Json::array();
        for (const pki::Listed& one : *listed)
            all.push_back({{"file", one.file},
                           {"purpose", one.purpose},
                           {"subject", one.subject},
                           {"fingerprint", one.fingerprint},
                           {"signed_by", one.signed_by},
                           {"ends", utc_text(one.end)}});
        std::cout << json_lines({{"directory", dir.string()},
                                 {"authority", name_of(stage)},
                                 {"certificates", all}})
                  << std::endl;
        return Exit::ok;
    }
    std::vector<std::vector<std::string>> rows = {
        {"FILE", "FOR", "SUBJECT", "FINGERPRINT", "SIGNED-BY", "ENDS"}};
    for (const pki::Listed& one : *listed)
        rows.push_back({one.file, one.purpose, one.subject, one.fingerprint,
                        one.signed_by.empty() ? "-" : one.signed_by, utc_text(one.end)});
    std::cout << render_table(rows);
    if (stage == pki::Stage::settled)
        std::cout << "clients need " << (dir / "ca.crt").string()
                  << " and a certificate with its key, such as client.crt and client.key\n";
    else if (stage == pki::Stage::next_is_trusted)
        std::cout << "the authority is being replaced; continue with "
                  << rotation_of(layout, "--authority") << "\n";
    else
        std::cout << "the authority is being replaced; " << for_clients_of(dir)
                  << "when they have it: " << rotation_of(layout, "--authority --finish") << "\n";
    std::cout << std::flush;
    return Exit::ok;
}

Exit rotate(const CertificatesArguments& arguments) {
    const auto timeout = duration_of("--timeout", arguments.timeout);
    if (!timeout) return Exit::usage;
    const local::Layout layout = home_at(arguments.dir);
    if (auto home = must_be_home(layout); !home) return fail(Exit::usage, home.error());
    if (arguments.authority) {
        if (auto machine =
                must_not_be_in_a_pod(layout, "use kubectl quorate certificates rotate --authority");
            !machine)
            return fail(Exit::usage, machine.error());
        OnOneMachine place(layout, *timeout);
        return replace_authority(place, arguments.finish);
    }
    const fs::path dir = certificates_in_home(layout);
    if (is_pod(layout))
        if (auto taken = take_authority_in_pod(dir); !taken)
            return fail(Exit::failed, taken.error());
    const auto renewed = pki::renew(dir);
    if (!renewed) return fail(Exit::failed, renewed.error());
    std::cout << "issued anew:";
    for (const std::string& file : *renewed)
        std::cout << " " << file;
    std::cout << "\nnew connections use them; nothing restarts. Clients that hold copies of "
                 "client.crt and client.key can use them until they expire"
              << std::endl;
    return Exit::ok;
}

}  // namespace

void add_certificates(const Verb& program) {
    auto arguments = std::make_shared<CertificatesArguments>();
    const Verb verb =
        program.add_verb("certificates", "lists the certificates, or issues new ones");
    const Verb listing = verb.add_verb("list", "lists the purpose and expiry of each certificate");
    listing.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    add_output(listing, arguments->output);
    listing.runs([arguments] { return list(*arguments); });
    const Verb rotating = verb.add_verb("rotate", "reissues all certificates with new keys");
    rotating.add_flag("--authority", arguments->authority,
                      "replaces the certificate authority while members keep serving");
    rotating
        .add_flag("--finish", arguments->finish,
                  "with --authority: completes the replacement once clients have the new files")
        .needs("--authority");
    rotating.add_option("--timeout", arguments->timeout, "timeout for each step").show_default();
    rotating.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    rotating.runs([arguments] { return rotate(*arguments); });
}

}  // namespace quorate::cli

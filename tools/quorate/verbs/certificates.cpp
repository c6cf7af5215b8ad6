// quorate certificates: lists them, and issues new ones before they are due.
#include <algorithm>
#include <chrono>
#include <iostream>
#include <thread>

#include "adapters/base/units.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/places/machine/desired.hpp"
#include "adapters/places/pod/pki.hpp"
#include "tools/cli/duration.hpp"
#include "tools/quorate/pod.hpp"
#include "tools/quorate/print/json_text.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/replace_authority.hpp"
#include "tools/quorate/restart.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;

// Agents look at their files every second.
constexpr std::chrono::seconds files_are_read_within{2};

struct CertificatesArguments : TargetArguments {
    std::string step_timeout = "5m";
    bool authority = false;
    bool finish = false;

    const char* step_flag() const { return reach == Reach::locally ? "--timeout" : "--wait"; }
};

fs::path certificates_in_home(const machine::Layout& layout) {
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
    return "clients with their own copies of the certificates now need:\n  " +
           (dir / "ca.crt").string() + "   both CAs\n  " + (dir / "client.crt").string() +
           " and client.key, or a certificate of their own signed with " +
           (dir / "ca.key").string() + "\nrestart clients that read these files only at startup\n";
}

std::string rotation_of(const machine::Layout& layout, const char* flags) {
    return std::string("quorate certificates rotate ") + flags + in_dir(layout);
}

class OnOneMachine final : public AuthorityPlace {
  public:
    OnOneMachine(machine::Layout layout, Span timeout)
        : layout_(std::move(layout)), timeout_(timeout) {}

    Result<pki::Authority> read() override {
        auto found = pki::read_authority(layout_.pki());
        if (!found) return tl::unexpected(found.error());
        if (!*found)
            return refused("has no ca.crt and ca.key; quorate up creates them", layout_.pki());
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
        return runs() ? await_safe_restart(layout_, replicas(), timeout_) : Exit::ok;
    }
    Result<std::vector<Ordinal>> outdated(const std::vector<std::string>& trusted) override {
        std::vector<Ordinal> found;
        if (!runs()) return found;
        // The etcd of an agent that does not answer may still trust only the old authority.
        const std::vector<Json> answers = ask_status(layout_, timeout_);
        if (answers.size() < replicas())
            return unavailable(
                "an agent does not answer; repeat this command once the cluster is steady",
                layout_.root());
        for (const Json& answer : answers) {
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
                        "; repeat this command once the replica is serving");
    }
    std::string for_clients() const override { return for_clients_of(layout_.pki()); }
    std::string go_on() const override { return rotation_of(layout_, "--authority --finish"); }

  private:
    bool runs() const { return running_up(layout_).has_value() && replicas() > 0; }
    std::uint32_t replicas() const {
        const auto desired = machine::read_desired(layout_.desired());
        return desired && *desired ? (*desired)->replicas : 0;
    }

    const machine::Layout layout_;
    const Span timeout_;
};

// Changes the Secret and deletes pods with the caller's rights; agents may do neither.
class InPods final : public AuthorityPlace {
  public:
    InPods(Target& target, Span wait)
        : target_(target),
          cluster_(*target.cluster()),
          name_(cluster_.name() + "-etcd-certs"),
          wait_(wait) {}

    Result<pki::Authority> read() override {
        auto found = cluster_.get({"secret", name_});
        if (!found) return tl::unexpected(found.error());
        secret_ = std::move(*found);
        return kube::authority_in(secret_, "secret " + name_);
    }
    // Sends the version that was read, so that only one of two callers can replace the Secret at
    // once.
    Result<void> write(const pki::Authority& next) override {
        secret_["data"] = kube::data_of(next);
        auto text = cluster_.kubectl({"replace", "--filename", "-", "--output", "json"},
                                     json_line(secret_));
        if (!text) return tl::unexpected(text.error());
        secret_ = json_in(*text);
        return {};
    }
    // Clients do not use the pods' client certificates, so there is none to renew for them.
    Result<void> renew(Which which) override {
        if (which == Which::of_clients) return {};
        for (const Reply& one : cluster_.exec_everywhere({"quorate", "certificates", "rotate"}))
            if (!one.said) return tl::unexpected(one.said.error());
        return {};
    }
    Exit await_steady() override {
        return cluster_.replicas() > 0 ? await(target_, {"steady", std::nullopt}, wait_) : Exit::ok;
    }
    Result<std::vector<Ordinal>> outdated(const std::vector<std::string>& trusted) override {
        std::vector<Ordinal> found;
        for (const Reply& one : cluster_.exec_everywhere({"quorate", "status", "--own"})) {
            if (!one.said) return tl::unexpected(one.said.error());
            for (const Json& answer : json_in(*one.said))
                if (trusts_others(answer["self"], trusted)) found.push_back(one.pod.ordinal);
        }
        return found;
    }
    // The StatefulSet creates the pod again, which then reads the authority from the Secret.
    Exit restart(Ordinal member) override {
        const std::string pod = cluster_.name() + "-" + std::to_string(member.value);
        const std::string before = uid_now(member);
        const auto deleted = cluster_.kubectl({"delete", "pod", pod, "--wait=false"});
        if (!deleted) return print_failure(deleted.error(), cluster_.spoken());
        const auto until = std::chrono::steady_clock::now() + std::chrono::microseconds(wait_.us);
        while (std::chrono::steady_clock::now() < until) {
            const std::string now = uid_now(member);
            if (!now.empty() && now != before) return await_steady();
            std::this_thread::sleep_for(kubectl_period);
        }
        return fail(Exit::timed_out, pod + " was deleted and is not back after " + to_text(wait_) +
                                         "; repeat this command once the pod is ready");
    }
    std::string for_clients() const override {
        return "clients now need the following from Secret " + name_ +
               ":\n"
               "  ca.crt   both CAs\n"
               "  a certificate signed with ca.key; certificates from the old CA stop working at "
               "the next step\n"
               "the Secrets for quorate.clients are updated within a minute; after that, "
               "restart the pods that mount them\n";
    }
    std::string go_on() const override {
        return cluster_.command("certificates rotate") + " --authority --finish";
    }

  private:
    std::string uid_now(Ordinal member) const {
        const auto pods = cluster_.pods_now();
        if (pods)
            for (const kubectl::Pod& pod : *pods)
                if (pod.ordinal == member && pod.object.is_object())
                    return pod.object.value("/metadata/uid"_json_pointer, "");
        return {};
    }

    Target& target_;
    const kubectl::Cluster& cluster_;
    const std::string name_;
    const Span wait_;
    Json secret_;
};

Result<Json> listing_of(const fs::path& dir) {
    const auto listed = pki::list(dir);
    if (!listed) return tl::unexpected(listed.error());
    const auto authority = pki::read_authority(dir);
    const pki::Stage stage =
        authority && *authority ? pki::stage_of(**authority) : pki::Stage::settled;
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
    const auto target = Target::find(arguments, Target::Needs::files);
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
        std::cout << "the CA is being replaced; " << for_clients_of(dir)
                  << "once all clients have the new files, run: "
                  << rotation_of(layout, "--authority --finish") << "\n";
    std::cout << std::flush;
    return Exit::ok;
}

Exit rotate(const CertificatesArguments& arguments) {
    const auto timeout = duration_of(arguments.step_flag(), arguments.step_timeout);
    if (!timeout) return Exit::usage;
    auto target = Target::find(arguments, Target::Needs::files);
    if (!target) return target.error();
    if (target->cluster()) {
        InPods place(*target, *timeout);
        if (arguments.authority) return replace_authority(place, arguments.finish);
        if (const auto renewed = place.renew(AuthorityPlace::Which::all); !renewed)
            return target->print_failure(renewed.error());
        std::cout
            << "every pod has new certificates; new connections use them, and nothing restarts"
            << std::endl;
        return Exit::ok;
    }
    const machine::Layout& layout = *target->home();
    if (auto owned = must_own(layout); !owned) return fail(Exit::usage, owned.error());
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
    rotating.add_flag("--authority", arguments->authority,
                      "replaces the certificate authority while members keep serving");
    rotating
        .add_flag("--finish", arguments->finish,
                  "with --authority: completes the replacement once clients have the new files")
        .needs("--authority");
    arguments->add_cluster(rotating, reach);
    rotating.add_option(arguments->step_flag(), arguments->step_timeout, "timeout for each step")
        .show_default();
    rotating.runs([arguments] { return rotate(*arguments); });
}

}  // namespace quorate::cli

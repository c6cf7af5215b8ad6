// kubectl quorate certificates: the certificates of every pod, and the authority that they share in
// a Secret. It changes the Secret and deletes pods with the caller's rights; agents may do neither.
#include <chrono>
#include <iostream>
#include <thread>

#include "adapters/host/settings.hpp"
#include "adapters/kube/pki.hpp"
#include "tools/cli/duration.hpp"
#include "tools/quorate/agents.hpp"
#include "tools/quorate/json_text.hpp"
#include "tools/quorate/kubectl/cluster.hpp"
#include "tools/quorate/kubectl/picture.hpp"
#include "tools/quorate/kubectl/verbs.hpp"
#include "tools/quorate/render.hpp"
#include "tools/quorate/replace_authority.hpp"

namespace quorate::cli::kubectl {
namespace {

using Clock = std::chrono::steady_clock;

constexpr auto look_at_pods = std::chrono::seconds(1);  // each look starts one kubectl for each pod

struct CertificatesArguments : CommonArguments {
    bool authority = false;
    bool finish = false;
    std::string wait = "5m";
};

// The error of the first pod that failed.
Result<void> all_did(const std::vector<PodReply>& replies) {
    for (const PodReply& one : replies)
        if (!one.said) return tl::unexpected(one.said.error());
    return {};
}

std::string uid_of(const Json& pod) {
    return pod.is_object() ? pod.value("/metadata/uid"_json_pointer, "") : "";
}

class InPods final : public AuthorityPlace {
  public:
    InPods(const Cluster& cluster, Span wait)
        : cluster_(cluster), name_(cluster.name() + "-etcd-certs"), wait_(wait) {}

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
        return all_did(cluster_.exec_everywhere({"quorate", "certificates", "rotate"}));
    }
    Exit await_steady() override {
        const auto until = deadline();
        for (;;) {
            if (cluster_.replicas() == 0) return Exit::ok;
            const Json picture = picture_of(cluster_.statefulset(), statuses(), cluster_.spoken());
            if (picture["status"]["phase"] == "steady") return Exit::ok;
            if (Clock::now() >= until)
                return fail(Exit::timed_out, cluster_.name() + " is not steady after " +
                                                 host::to_text(wait_) +
                                                 "; repeat this command when " +
                                                 cluster_.command("status") + " says that it is");
            std::this_thread::sleep_for(look_at_pods);
        }
    }
    Result<std::vector<Ordinal>> outdated(const std::vector<std::string>& trusted) override {
        std::vector<Ordinal> found;
        for (const PodReply& one : statuses()) {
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
        for (const auto until = deadline(); Clock::now() < until;) {
            const std::string now = uid_now(member);
            if (!now.empty() && now != before) return await_steady();
            std::this_thread::sleep_for(look_at_pods);
        }
        return fail(Exit::timed_out, pod + " was deleted and is not back after " +
                                         host::to_text(wait_) + "; repeat this command when it is");
    }
    std::string for_clients() const override {
        return "clients now need, from Secret " + name_ +
               ":\n  ca.crt   both authorities\n  a certificate that ca.key signs; those of the "
               "former authority stop working at the next step\n";
    }
    std::string go_on() const override {
        return cluster_.command("certificates rotate") + " --authority --finish";
    }

  private:
    Clock::time_point deadline() const {
        return Clock::now() + std::chrono::microseconds(wait_.us);
    }
    std::vector<PodReply> statuses() const {
        return cluster_.exec_everywhere({"quorate", "status", "--own"});
    }
    std::string uid_now(Ordinal member) const {
        const auto pods = cluster_.pods_now();
        if (pods)
            for (const Pod& pod : *pods)
                if (pod.ordinal == member) return uid_of(pod.object);
        return {};
    }

    const Cluster& cluster_;
    const std::string name_;
    const Span wait_;
    Json secret_;
};

Exit list_certificates(const CertificatesArguments& arguments) {
    const auto cluster = Cluster::find(arguments);
    if (!cluster) return cluster.error();
    const auto replies =
        cluster->exec_everywhere({"quorate", "certificates", "list", "--output", "json"});
    Json all = Json::array();
    std::vector<std::vector<std::string>> rows = {
        {"POD", "FILE", "FOR", "SUBJECT", "FINGERPRINT", "SIGNED-BY", "ENDS"}};
    std::string silent;
    for (const PodReply& one : replies) {
        if (!one.said) silent += silence_of(one, cluster->spoken()) + "\n";
        Json listing = one.said ? json_in(*one.said) : Json();
        if (!listing.is_object()) continue;
        for (const Json& certificate : listing["certificates"]) {
            rows.push_back({one.pod.name});
            for (const char* key :
                 {"file", "purpose", "subject", "fingerprint", "signed_by", "ends"})
                rows.back().push_back(text_in(certificate, key));
        }
        listing["pod"] = one.pod.name;
        all.push_back(std::move(listing));
    }
    if (!printed(arguments, all)) std::cout << render_table(rows) << silent << std::flush;
    return all.empty() && !replies.empty() ? Exit::unreachable : Exit::ok;
}

Exit rotate_certificates(const CertificatesArguments& arguments) {
    const auto wait = duration_of("--wait", arguments.wait);
    if (!wait) return Exit::usage;
    const auto cluster = Cluster::find(arguments);
    if (!cluster) return cluster.error();
    InPods place(*cluster, *wait);
    if (arguments.authority) return replace_authority(place, arguments.finish);
    if (const auto renewed = place.renew(AuthorityPlace::Which::all); !renewed)
        return print_failure(renewed.error(), cluster->spoken());
    std::cout << "every pod has new certificates; new connections use them, and nothing restarts"
              << std::endl;
    return Exit::ok;
}

}  // namespace

void add_certificates(const Verb& program) {
    auto arguments = std::make_shared<CertificatesArguments>();
    const Verb verb =
        program.add_verb("certificates", "lists the certificates, or issues new ones");
    const Verb listing = verb.add_verb("list", "lists the purpose and expiry of each certificate");
    add_target(listing, *arguments);
    add_formats(listing, *arguments, Formats::machine);
    listing.runs([arguments] { return list_certificates(*arguments); });
    const Verb rotating = verb.add_verb("rotate", "reissues all certificates with new keys");
    add_target(rotating, *arguments);
    rotating.add_flag("--authority", arguments->authority,
                      "replaces the certificate authority; pods restart one by one");
    rotating
        .add_flag("--finish", arguments->finish,
                  "with --authority: completes the replacement once clients have the new files")
        .needs("--authority");
    rotating.add_option("--wait", arguments->wait, "how long one step may take").show_default();
    rotating.runs([arguments] { return rotate_certificates(*arguments); });
}

}  // namespace quorate::cli::kubectl

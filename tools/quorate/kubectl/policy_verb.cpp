// kubectl quorate policy: changes OrderedReady to Parallel or back, while every pod runs on. It
// shows the plan first, and carries it out with the token of exactly that plan. Between delete and
// create there is no StatefulSet; agents ignore that and keep the last number of replicas
// (adapters/kube/watch.cpp). If the object cannot be created again, a local file has it, and the
// command that creates it from the file is printed.
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <filesystem>
#include <iostream>
#include <system_error>
#include <thread>

#include "adapters/host/settings.hpp"
#include "tools/cli/duration.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/json_text.hpp"
#include "tools/quorate/kubectl/cluster.hpp"
#include "tools/quorate/kubectl/policy.hpp"
#include "tools/quorate/kubectl/verbs.hpp"

namespace quorate::cli::kubectl {
namespace {

constexpr auto look_period = std::chrono::milliseconds(250);

struct PolicyArguments : CommonArguments {
    std::string policy;  // "parallel" or "ordered"
    std::string token;   // empty: only the plan
    std::string save = ".";
    std::string wait = "2m";
};

std::string in_kubernetes(const std::string& policy) {
    return policy == "parallel" ? "Parallel" : "OrderedReady";
}

std::vector<Json> objects_of(const std::vector<Pod>& pods) {
    std::vector<Json> objects;
    for (const Pod& pod : pods)
        objects.push_back(pod.object);
    return objects;
}

Json delete_options(const Json& statefulset) {
    return {{"apiVersion", "v1"},
            {"kind", "DeleteOptions"},
            {"propagationPolicy", "Orphan"},
            {"preconditions",
             {{"uid", statefulset["metadata"]["uid"]},
              {"resourceVersion", statefulset["metadata"]["resourceVersion"]}}}};
}

std::string delete_path(const Cluster& cluster) {
    return "/apis/apps/v1/namespaces/" + cluster.space() + "/statefulsets/" + cluster.name();
}

// Writes the whole file to disk before anything is deleted.
Result<void> write_down(const std::filesystem::path& file, const std::string& text) {
    const auto cannot = [&file](const char* what) {
        return refused(std::string("cannot ") + what + ": " +
                           std::generic_category().message(errno) +
                           "; nothing was changed; name another directory with --save",
                       file);
    };
    const int fd = ::open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0) return cannot("create");
    std::string_view rest = text;
    while (!rest.empty()) {
        const ssize_t written = ::write(fd, rest.data(), rest.size());
        if (written < 0 && errno == EINTR) continue;
        if (written < 0) break;
        rest.remove_prefix(static_cast<std::size_t>(written));
    }
    const bool good = rest.empty() && ::fsync(fd) == 0;
    Result<void> result;
    if (!good) result = cannot("write");
    ::close(fd);
    return result;
}

// Checks that the API server accepts the object and that this user may create it, with a dry run
// under a free name: the deletion can only be undone by creating the object.
Result<void> can_be_created(const Cluster& cluster, Json object) {
    object["metadata"]["name"] = cluster.name() + "-quorate-policy";
    auto tried =
        cluster.kubectl({"create", "--dry-run=server", "--filename", "-"}, json_line(object));
    if (!tried) return tl::unexpected(tried.error());
    return {};
}

void print_plan(const Cluster& cluster, const PolicyArguments& arguments,
                const std::vector<Kept>& kept) {
    const std::string policy = in_kubernetes(arguments.policy);
    std::cout << cluster.name() << " goes from "
              << cluster.statefulset().value("/spec/podManagementPolicy"_json_pointer, "") << " to "
              << policy << ":\n"
              << "  1. it is written to a file in " << arguments.save << "\n"
              << "  2. it is deleted without its pods\n"
              << "  3. it is created again with " << policy << ", and takes the pods over\n"
              << "  4. these pods are checked: each must be the same, without a restart:";
    for (const Kept& one : kept)
        std::cout << " " << one.name;
    std::cout << "\nThen set controlPlane.statefulSet.scheduling.podManagementPolicy: " << policy
              << " in the release's values:\nwith the old one the next helm upgrade is refused.\n"
              << "To do it:\n  " << cluster.command("policy " + arguments.policy) << " --apply "
              << policy_token(cluster.statefulset(), policy) << std::endl;
}

// Checks again and again until `done`: kubectl reports no events of the controllers.
template <class Done>
bool eventually(std::chrono::steady_clock::time_point until, const Done& done) {
    while (!done()) {
        if (std::chrono::steady_clock::now() > until) return false;
        std::this_thread::sleep_for(look_period);  // kubectl reports no event for it
    }
    return true;
}

Exit verify(const Cluster& cluster, const std::vector<Kept>& kept,
            std::chrono::steady_clock::time_point until) {
    std::string lost;
    const bool owned = eventually(until, [&] {
        const auto statefulset = cluster.statefulset_now();
        const auto pods = cluster.pods_now();
        if (!statefulset || !pods || statefulset->is_null()) return false;
        const std::vector<Json> now = objects_of(*pods);
        lost = lost_of(kept, now);
        return !lost.empty() || all_owned(kept, now, (*statefulset)["metadata"]["uid"]);
    });
    if (!lost.empty())
        return fail(Exit::failed,
                    lost + ": something restarted it meanwhile; see " + cluster.command("status"));
    if (!owned)
        return fail(Exit::timed_out, cluster.name() +
                                         " has not taken all pods over yet; see kubectl describe "
                                         "statefulset " +
                                         cluster.name() + cluster.spoken().flags);
    std::cout << "all " << kept.size() << " pods are the same and kept running" << std::endl;
    return Exit::ok;
}

Exit apply(const Cluster& cluster, const PolicyArguments& arguments,
           const std::vector<Kept>& kept) {
    const auto wait = duration_of("--wait", arguments.wait);
    if (!wait) return Exit::usage;
    const std::string policy = in_kubernetes(arguments.policy);
    if (arguments.token != policy_token(cluster.statefulset(), policy))
        return fail(Exit::refused, "the token does not match the current plan; run " +
                                       cluster.command("policy " + arguments.policy) + " again");
    const Json object = made_again(cluster.statefulset(), policy);
    if (auto can = can_be_created(cluster, object); !can)
        return fail(Exit::refused,
                    "nothing was changed: it could not be created again: " + text_of(can.error()));
    const std::string uid = cluster.statefulset()["metadata"]["uid"];
    const std::filesystem::path file =
        std::filesystem::path(arguments.save) / (cluster.name() + "-statefulset-" + uid + ".json");
    if (auto saved = write_down(file, json_lines(object) + "\n"); !saved)
        return fail(Exit::usage, saved.error());
    const std::string put_back =
        "kubectl create --filename " + file.string() + cluster.spoken().flags;
    std::cout << "saved; if this command is interrupted, run: " << put_back << std::endl;

    const auto until = std::chrono::steady_clock::now() + std::chrono::microseconds(wait->us);
    auto deleted = cluster.kubectl({"delete", "--raw", delete_path(cluster), "--filename", "-"},
                                   json_line(delete_options(cluster.statefulset())));
    if (!deleted && deleted.error().kind == FailureKind::refused)
        return fail(Exit::refused, "nothing was changed: " + text_of(deleted.error()));
    // Also after a deletion without an answer: it may have been carried out.
    const bool gone = eventually(until, [&] {
        const auto now = cluster.statefulset_now();
        return now && (now->is_null() || (*now)["metadata"]["uid"] != uid);
    });
    if (!gone)
        return fail(Exit::timed_out, "the deletion did not finish in " + host::to_text(*wait) +
                                         "; once it has: " + put_back);
    std::cout << "deleted without its pods" << std::endl;
    std::string refusal;
    const bool created = eventually(until, [&] {
        auto made = cluster.kubectl({"create", "--filename", "-"}, json_line(object));
        if (made) return true;
        refusal = made.error().what;
        const auto now = cluster.statefulset_now();
        return now && now->is_object();
    });
    if (!created)
        return fail(Exit::failed, cluster.name() +
                                      " is deleted and was not created again: " + refusal +
                                      "; its pods keep running; put it back: " + put_back);
    std::cout << "created again with " << policy << std::endl;
    return verify(cluster, kept, until);
}

Exit policy(const PolicyArguments& arguments) {
    const auto cluster = Cluster::find(arguments);
    if (!cluster) return cluster.error();
    const std::string policy = in_kubernetes(arguments.policy);
    if (cluster->statefulset().value("/spec/podManagementPolicy"_json_pointer, "") == policy) {
        std::cout << cluster->name() << " has " << policy << " already" << std::endl;
        return Exit::ok;
    }
    if (const std::string refusal = policy_refusal(cluster->statefulset()); !refusal.empty())
        return fail(Exit::refused, cluster->name() + ": " + refusal);
    const std::vector<Kept> kept = kept_in(objects_of(cluster->pods()));
    if (!arguments.token.empty()) return apply(*cluster, arguments, kept);
    print_plan(*cluster, arguments, kept);
    return Exit::ok;
}

}  // namespace

void add_policy(const Verb& program) {
    auto arguments = std::make_shared<PolicyArguments>();
    const Verb verb = program.add_verb(
        "policy", "moves the StatefulSet to another podManagementPolicy; pods keep running");
    for (const char* name : {"parallel", "ordered"}) {
        const Verb to = verb.add_verb(name, "shows the plan, or carries it out");
        add_target(to, *arguments);
        to.add_option("--apply", arguments->token, "token of the plan to carry out");
        to.add_option("--save", arguments->save, "directory for a copy of the StatefulSet")
            .show_default();
        to.add_option("--wait", arguments->wait, "how long to wait for the Kubernetes controllers")
            .show_default();
        to.runs([arguments, name] {
            arguments->policy = name;
            return policy(*arguments);
        });
    }
}

}  // namespace quorate::cli::kubectl

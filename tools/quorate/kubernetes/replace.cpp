#include "tools/quorate/kubernetes/replace.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <iostream>
#include <system_error>
#include <thread>

#include "adapters/base/units.hpp"
#include "tools/quorate/kubernetes/policy.hpp"
#include "tools/quorate/print/json_text.hpp"

namespace quorate::cli::kubectl {
namespace {

constexpr auto controllers_period = std::chrono::milliseconds(500);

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
                           "; nothing was changed; specify another directory with --save",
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
    object["metadata"]["name"] = cluster.name() + "-dry-run";
    auto tried =
        cluster.kubectl({"create", "--dry-run=server", "--filename", "-"}, json_line(object));
    if (!tried) return tl::unexpected(tried.error());
    return {};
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
        return fail(Exit::failed, lost +
                                      ": something else restarted the pod during the change; see " +
                                      cluster.command("status"));
    if (!owned)
        return fail(Exit::timed_out,
                    cluster.name() +
                        " has not adopted all pods yet; see kubectl describe statefulset " +
                        cluster.name() + cluster.spoken().flags);
    std::cout << "all " << kept.size() << " pods kept running without a restart" << std::endl;
    return Exit::ok;
}

}  // namespace

std::vector<Json> objects_of(const std::vector<Pod>& pods) {
    std::vector<Json> objects;
    for (const Pod& pod : pods)
        objects.push_back(pod.object);
    return objects;
}

bool eventually(std::chrono::steady_clock::time_point until, const std::function<bool()>& done) {
    while (!done()) {
        if (std::chrono::steady_clock::now() > until) return false;
        std::this_thread::sleep_for(controllers_period);  // kubectl reports no event for it
    }
    return true;
}

tl::expected<Replacement, Exit> prepare_replacement(const Cluster& cluster, const Json& object,
                                                    const std::filesystem::path& dir) {
    if (auto can = can_be_created(cluster, object); !can)
        return tl::unexpected(fail(
            Exit::refused,
            "nothing was changed: recreating the StatefulSet would fail: " + text_of(can.error())));
    const std::string uid = cluster.statefulset()["metadata"]["uid"];
    const std::filesystem::path file = dir / (cluster.name() + "-statefulset-" + uid + ".json");
    if (auto saved = write_down(file, json_lines(object) + "\n"); !saved)
        return tl::unexpected(fail(Exit::usage, saved.error()));
    return Replacement{object, file};
}

Exit replace_statefulset(const Cluster& cluster, const Replacement& replacement, Span wait) {
    const std::string uid = cluster.statefulset()["metadata"]["uid"];
    const std::string put_back =
        "kubectl create --filename " + replacement.file.string() + cluster.spoken().flags;
    std::cout << "replacing the StatefulSet; if this step is interrupted, run: " << put_back
              << std::endl;

    const auto until = std::chrono::steady_clock::now() + std::chrono::microseconds(wait.us);
    auto deleted = cluster.kubectl({"delete", "--raw", delete_path(cluster), "--filename", "-"},
                                   json_line(delete_options(cluster.statefulset())));
    if (!deleted && deleted.error().kind == FailureKind::refused)
        return fail(Exit::refused, "the StatefulSet was not replaced: " + text_of(deleted.error()));
    // Also after a deletion without an answer: it may have been carried out.
    const bool gone = eventually(until, [&] {
        const auto now = cluster.statefulset_now();
        return now && (now->is_null() || (*now)["metadata"]["uid"] != uid);
    });
    if (!gone)
        return fail(Exit::timed_out, "the deletion did not finish in " + quorate::to_text(wait) +
                                         "; once it finishes, run: " + put_back);
    std::cout << "deleted the StatefulSet, but not its pods" << std::endl;
    std::string refusal;
    const bool created = eventually(until, [&] {
        auto made = cluster.kubectl({"create", "--filename", "-"}, json_line(replacement.object));
        if (made) return true;
        refusal = made.error().what;
        const auto now = cluster.statefulset_now();
        return now && now->is_object();
    });
    if (!created)
        return fail(Exit::failed, cluster.name() +
                                      " was deleted but could not be recreated: " + refusal +
                                      "; its pods keep running; to recreate it, run: " + put_back);
    std::cout << "created the new StatefulSet" << std::endl;
    std::error_code ignored;  // the file is harmless
    std::filesystem::remove(replacement.file, ignored);
    return verify(cluster, kept_in(objects_of(cluster.pods())), until);
}

}  // namespace quorate::cli::kubectl

#include "tools/quorate/kubernetes/backup_store.hpp"

#include <algorithm>
#include <cerrno>
#include <iostream>
#include <utility>
#include "adapters/backup/local_store.hpp"
#include "adapters/base/base64.hpp"
#include "adapters/base/file_writer.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/config/backup_settings.hpp"
#include "adapters/json/field.hpp"
#include "adapters/object_store/remote.hpp"
#include "adapters/revisions/import/archive.hpp"
#include "adapters/server/setup/backup_setup.hpp"

namespace quorate::cli::kubectl {
namespace {

// Empty: the store is not a directory.
std::filesystem::path directory_of_store(const std::string& place) {
    for (const std::string_view scheme : {std::string_view("file://"), store::in_pod})
        if (place.starts_with(scheme)) return directory_of_store(place.substr(scheme.size()));
    return place.starts_with("/") ? std::filesystem::path(place + "/").lexically_normal() : "";
}

Result<std::optional<Pod>> pod_of_backup(const Cluster& cluster) {
    const auto listed =
        QUORATE_TRY(cluster.get({"pods", "--selector", cluster.name() + "-backup"}));
    for (const Json& pod : field(listed, "/items"))
        if (field(pod, "/metadata/deletionTimestamp").is_null())
            return std::optional(Pod{{}, text_field(pod, "/metadata/name"), pod});
    return unavailable(
        "has no pod, and only that pod can read the store; see " + cluster.command("status"),
        "deployment " + cluster.name() + "-backup");
}

// False: `place` is certainly not such a store, so no cluster has to be asked. A directory that
// exists on this machine is always the one that is meant.
bool may_be_in_a_pod(const std::string& place) {
    if (place.starts_with(store::in_pod)) return true;
    return place.starts_with("file:///") && !present(directory_of_store(place));
}

// The store is in S3, and nothing on this machine names credentials for it.
bool lacks_key_for(const std::string& place) {
    const char* home = std::getenv("HOME");
    const bool has_profile = home != nullptr && present(std::string(home) + "/.aws/credentials");
    return place.starts_with("s3://") && !has_profile && !machine::has_own_store_identity();
}

// Without an agent that reports a copy, any pod that runs may still have one on its volume.
Result<std::optional<Pod>> pod_with_local_backup(const Cluster& cluster) {
    std::vector<agent::LocalCopy> copies;
    for (const PodReply& reply : cluster.ask_agents())
        if (reply.status && !reply.status->backup.local.empty()) {
            copies.push_back(reply.status->backup.local.front());
            copies.back().replica = reply.pod.ordinal;
        }
    if (const auto best = best_of(copies)) return std::optional(cluster.pod(best->replica));
    for (const Pod& pod : cluster.pods())
        if (trouble_of(pod.object).empty()) return std::optional(pod);
    return unavailable("has no running pod that could read the local backup", cluster.name());
}

// nullopt: it is not such a store. Unavailable: the pod that has it does not exist.
Result<std::optional<Pod>> pod_with_store(const Cluster& cluster, const std::string& place) {
    if (!may_be_in_a_pod(place)) return std::optional<Pod>();
    if (place == backup::local_backup_in_pods) return pod_with_local_backup(cluster);
    const auto settings = backup_settings_for(cluster, place);
    const bool names_a_pod = place.starts_with(store::in_pod);
    if (!settings && !names_a_pod) return std::unexpected(settings.error());
    const agent::BackupSettings backup = settings.value_or(agent::BackupSettings());
    const bool is_the_backup = directory_of_store(backup.store) == directory_of_store(place);
    if (is_the_backup && !backup.pod.empty()) return pod_of_backup(cluster);
    if (!is_the_backup && !names_a_pod) return std::optional<Pod>();
    for (const Pod& pod : cluster.pods())
        if (names_a_pod ? pod.ordinal == Ordinal{0} : trouble_of(pod.object).empty())
            return std::optional(pod);
    return unavailable(names_a_pod ? "has no replica 0; start it first"
                                   : "has no running pod that could read the store",
                       cluster.name());
}

// `command` prints the snapshot. The hash at its end shows whether all of it has arrived.
Result<void> download(const Cluster& cluster, const Pod& pod, const Words& command,
                      const std::string& to) {
    if (present(to)) return bad_input(to + ": already exists");
    const Scratch part(to + ".part");
    const FileDescriptor file(create_private_file(part.path()));
    if (file.get() < 0) return failed("create", errno, part.path());
    QUORATE_TRY(cluster.exec(pod, command, file.get()));
    if (auto whole = revisions::unpack_snapshot(part.path(), to); !whole)
        return failure_of(FailureCause::other,
                          "the download is incomplete: " + whole.error().what + "; try again");
    std::cout << "written to " << to << "; to restore it: etcdutl snapshot restore " << to
              << std::endl;
    return {};
}

}  // namespace

Result<agent::BackupSettings> backup_settings_of(const Cluster& cluster) {
    const std::string object = cluster.is_in_vcluster() ? "statefulset " + cluster.name()
                                                        : "configmap " + cluster.name() + "-config";
    return agent::parse_backup_settings(QUORATE_TRY(cluster.config_file("backup.json")),
                                        "backup.json of " + object);
}

Result<agent::BackupSettings> backup_settings_for(const Cluster& cluster,
                                                  const std::string& place) {
    const auto first = backup_settings_of(cluster);
    if (!first || place.empty() || agent::is_same_store(first->store, place)) return first;
    const std::string file = "second-backup.json";
    const auto second = agent::parse_backup_settings(cluster.config_file(file).value_or(""), file);
    return second && agent::is_same_store(second->store, place) ? second : first;
}

void use_key_of_backup(const Cluster& cluster, const std::string& place) {
    if (!lacks_key_for(place)) return;
    // Without the right to read these, the store is opened with what this machine has.
    const agent::BackupSettings backup =
        backup_settings_for(cluster, place).value_or(agent::BackupSettings());
    if (backup.store != place || backup.secret.empty()) return;
    const auto read = cluster.get({"secret", backup.secret});
    // One command may ask several times.
    if (static bool has_warned = false; !read && !std::exchange(has_warned, true))
        warn("the key of the backup cannot be used: " + text_of(read.error()));
    if (!read) return;
    const Json& secret = *read;
    const auto value_of = [&](const std::string& name) {
        const std::string kept =
            from_base64(text_field(secret, ("/data/" + name).c_str())).value_or("");
        const auto plain = backup.environment.find(name);
        return kept.empty() && plain != backup.environment.end() ? plain->second : kept;
    };
    if (value_of("AWS_ACCESS_KEY_ID").empty()) return;
    // The right to edit the release must not be one to choose files or programs on this machine.
    for (const char* name : {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN",
                             "AWS_REGION", "AWS_ENDPOINT_URL"})
        if (std::string value = value_of(name); !value.empty()) {
            value.erase(value.find_last_not_of("\r\n") + 1);
            ::setenv(name, value.c_str(), 0);
        }
}

Result<void> reach_store(const Cluster& cluster, const std::string& place) {
    use_key_of_backup(cluster, place);
    const auto pod = QUORATE_TRY(pod_with_store(cluster, place));
    if (!pod) return {};
    if (const std::string trouble = trouble_of(pod->object); !trouble.empty())
        return unavailable(trouble, pod->name);
    store::reach_through(place, cluster.exec_command(*pod, {"quorate", "backup", "serve", place}));
    return {};
}

Result<bool> run_at_store(const CommonArguments& arguments, Words words) {
    const std::string place = words.at(1);
    const bool names_cluster = !arguments.name.empty() || !arguments.passed.empty();
    if (!may_be_in_a_pod(place) && !(names_cluster && lacks_key_for(place))) return false;
    const auto cluster = QUORATE_TRY(Cluster::find(arguments));
    use_key_of_backup(cluster, place);
    const auto pod = QUORATE_TRY(from_cluster(pod_with_store(cluster, place)));
    if (!pod) return false;
    // A private key stays on this machine, so the data comes here instead.
    if (const auto key = std::ranges::find(words, "--identity");
        key != words.end() && present(*std::next(key))) {
        QUORATE_TRY(from_cluster(reach_store(cluster, place)));
        return false;
    }
    const bool gets = words.front() == "get";
    const std::string to = gets ? std::exchange(words.back(), "-") : "";
    words.insert(words.begin(), {"quorate", "backup"});
    if (!gets) return from_cluster(cluster.become(*pod, words));
    QUORATE_TRY(download(cluster, *pod, words, to));
    return true;
}

}  // namespace quorate::cli::kubectl

// kubectl quorate snapshot: the same verbs as on a machine; create reads from a pod. A store
// container:///path is a directory of replica 0's pod, as in vCluster, so the verb runs there.
#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <iostream>
#include <utility>

#include "adapters/base/file_writer.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/revisions/archive.hpp"
#include "adapters/store/object_store.hpp"
#include "tools/quorate/create_snapshot.hpp"
#include "tools/quorate/kubectl/forwarded_member.hpp"
#include "tools/quorate/kubectl/verbs.hpp"
#include "tools/quorate/verbs.hpp"

namespace quorate::cli::kubectl {
namespace {

struct CreateArguments : CommonArguments {
    NewSnapshotArguments snapshot;
};

// `command` prints the snapshot. The hash at its end shows whether all of it has arrived.
Exit download(const Cluster& cluster, const Pod& pod, const Words& command, const std::string& to) {
    if (present(to)) return fail(Exit::usage, to + ": already exists");
    const Scratch part(to + ".part");
    const FileDescriptor file(create_private_file(part.path()));
    if (file.get() < 0) return fail(Exit::failed, failed("create", errno, part.path()).value());
    if (const auto said = cluster.exec(pod, command, file.get()); !said)
        return print_failure(said.error(), cluster.spoken());
    if (auto whole = revisions::unpack_snapshot(part.path(), to); !whole)
        return fail(Exit::failed,
                    "the download is incomplete: " + whole.error().what + "; try again");
    std::cout << "written to " << to << "; to restore it: etcdutl snapshot restore " << to
              << std::endl;
    return Exit::ok;
}

Exit run_in_pod(const CommonArguments& arguments, Words words) {
    const auto cluster = Cluster::find(arguments);
    if (!cluster) return cluster.error();
    const auto& pods = cluster->pods();
    const auto first = std::find_if(pods.begin(), pods.end(),
                                    [](const Pod& pod) { return pod.ordinal == Ordinal{0}; });
    if (first == pods.end())
        return fail(Exit::unreachable, cluster->name() + ": has no replica 0; start it first");
    const bool gets = words.front() == "get";
    const std::string to = gets ? std::exchange(words.back(), "-") : "";
    words.insert(words.begin(), {"quorate", "snapshot"});
    if (gets) return download(*cluster, *first, words, to);
    return print_failure(cluster->become(*first, words), cluster->spoken());
}

bool is_in_pod(const std::string& store) { return store.starts_with(store::in_pod); }

Exit create(const CreateArguments& arguments) {
    const NewSnapshotArguments& snapshot = arguments.snapshot;
    if (is_in_pod(snapshot.store)) {
        Words words{"create", snapshot.store, "--output", snapshot.output};
        if (!snapshot.keep.empty()) words.insert(words.end(), {"--keep", snapshot.keep});
        for (const std::string& key : snapshot.public_keys)
            words.insert(words.end(), {"--encrypt-to", key});
        return run_in_pod(arguments, words);
    }
    const auto cluster = Cluster::find(arguments);
    if (!cluster) return cluster.error();
    const auto workplace = std::filesystem::temp_directory_path();
    const Scratch scratch(scratch_path(workplace, "snapshot"));
    return create_snapshot(snapshot, workplace,
                           [&] { return forwarded_member(*cluster, scratch.path()); });
}

}  // namespace

void add_snapshot(const Verb& program) {
    const Verb verb = program.add_verb("snapshot", "takes and manages snapshots of etcd");
    auto arguments = std::make_shared<CreateArguments>();
    const Verb created = verb.add_verb("create", "takes a snapshot from a ready pod");
    created.add_option("store", arguments->snapshot.store, store_help).required();
    add_target(created, *arguments);
    add_new_snapshot(created, arguments->snapshot);
    created.runs([arguments] { return create(*arguments); });
    auto target = std::make_shared<CommonArguments>();
    add_snapshots_of_store(verb, {[target](const Verb& one) { add_target_by_flag(one, *target); },
                                  [target](const Words& words) {
                                      return is_in_pod(words.at(1))
                                                 ? std::optional(run_in_pod(*target, words))
                                                 : std::nullopt;
                                  }});
}

}  // namespace quorate::cli::kubectl

// kubectl quorate snapshot: the same verbs as on a machine; create reads from a pod. For a store
// that lies in a pod (backup_store.hpp), the verb runs there.
#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <iostream>
#include <utility>

#include "adapters/base/file_writer.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/revisions/import/archive.hpp"
#include "tools/quorate/create_snapshot.hpp"
#include "tools/quorate/kubernetes/backup_store.hpp"
#include "tools/quorate/kubernetes/verbs.hpp"
#include "tools/quorate/remote/forwarded_member.hpp"
#include "tools/quorate/verbs/verbs.hpp"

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

// nullopt: the verb is to run on this machine. `words`: the verb, the store, and what follows.
std::optional<Exit> run_in_pod(const CommonArguments& arguments, Words words) {
    const std::string place = words.at(1);
    if (!may_be_in_a_pod(place)) return std::nullopt;
    const auto cluster = Cluster::find(arguments);
    if (!cluster) return cluster.error();
    const auto pod = pod_with_store(*cluster, place);
    if (!pod) return print_failure(pod.error(), cluster->spoken());
    if (!*pod) return std::nullopt;
    // A private key stays on this machine, so the data comes here instead.
    if (const auto key = std::ranges::find(words, "--identity");
        key != words.end() && present(*std::next(key))) {
        const auto reached = reach_store(*cluster, place);
        if (reached) return std::nullopt;
        return print_failure(reached.error(), cluster->spoken());
    }
    const bool gets = words.front() == "get";
    const std::string to = gets ? std::exchange(words.back(), "-") : "";
    words.insert(words.begin(), {"quorate", "snapshot"});
    if (gets) return download(*cluster, **pod, words, to);
    return print_failure(cluster->become(**pod, words), cluster->spoken());
}

Exit create(const CreateArguments& arguments) {
    const NewSnapshotArguments& snapshot = arguments.snapshot;
    if (may_be_in_a_pod(snapshot.store)) {
        Words words{"create", snapshot.store, "--output", snapshot.output};
        if (!snapshot.keep.empty()) words.insert(words.end(), {"--keep", snapshot.keep});
        for (const std::string& key : snapshot.public_keys)
            words.insert(words.end(), {"--encrypt-to", key});
        if (const auto there = run_in_pod(arguments, words)) return *there;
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
    add_snapshots_of_store(verb,
                           {[target](const Verb& one) { add_target_by_flag(one, *target); },
                            [target](const Words& words) { return run_in_pod(*target, words); }});
}

}  // namespace quorate::cli::kubectl

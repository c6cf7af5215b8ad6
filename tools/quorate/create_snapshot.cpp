#include "tools/quorate/create_snapshot.hpp"

#include <iomanip>
#include <iostream>

#include "adapters/backup/manifest.hpp"
#include "adapters/backup/prune.hpp"
#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "tools/quorate/give_up.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/print/output.hpp"
#include "tools/quorate/print/render.hpp"

namespace quorate::cli {
namespace {

void warn_of_own_volume(const std::string& store) {
    if (store.starts_with(store::in_pod) && present(kube::pod_data_dir) &&
        on_one_mount(store.substr(store::in_pod.size()), kube::pod_data_dir))
        warn(store +
             ": is on this replica's volume, so the snapshots would be lost if the volume is lost");
}

}  // namespace

void add_new_snapshot(const Verb& verb, NewSnapshotArguments& arguments) {
    verb.add_option("--keep", arguments.keep,
                    "retention rules to apply after the snapshot, as for prune");
    verb.add_option("--encrypt-to", arguments.public_keys,
                    "public key (age or SSH) to encrypt with; repeatable; needs the age program; "
                    "none: plain beside encrypted snapshots")
        .one_value_each_time();
    add_output(verb, arguments.output);
}

Exit create_snapshot(const NewSnapshotArguments& arguments, const std::filesystem::path& workplace,
                     const std::function<Result<ServingMember>()>& find) {
    auto store = store::open_store(arguments.store);
    if (!store) return fail(Exit::usage, store.error());
    warn_of_own_volume(arguments.store);
    const auto keep = backup::retention_of(arguments.keep);
    if (!keep) return fail(Exit::usage, keep.error());
    const auto member = find();
    if (!member)
        return fail(member.error().kind == FailureKind::refused ? Exit::refused : Exit::unreachable,
                    member.error());
    const auto protection = protection_of(*member, arguments.public_keys);
    if (!protection) return fail(Exit::usage, protection.error());
    if (const auto& port = member->port) {
        const auto losses = loss_of_v2_keys(etcd::count_v2_keys(*port, seconds(30)));
        if (auto agreed = check_consent(losses, arguments.give_up, port->url); !agreed)
            return fail(Exit::refused, agreed.error());
    }
    const Instant began = clock::since_boot();
    const auto made = member->client ? backup::take_snapshot(*member->client, member->origin,
                                                             **store, workplace, *protection)
                                     : backup::take_snapshot(member->snapshot, member->origin,
                                                             **store, *protection);
    if (!made && made.error().where == "the store")
        return fail(Exit::usage, arguments.store + ": " + made.error().what);
    if (!made) return fail(Exit::failed, made.error());
    const backup::Manifest& taken = made->manifest;
    if (auto tidy = tidy_after(taken, **store, *keep, warn); !tidy)
        return fail(Exit::failed, tidy.error());
    if (arguments.output == "json") {
        std::cout << backup::to_json(taken) << std::flush;
        return Exit::ok;
    }
    const auto seconds_taken = static_cast<double>((clock::since_boot() - began).us) / 1e6;
    std::cout << taken.name << ": revision " << taken.content.revision.value << ", "
              << render_keys(taken.content.keys) << ", " << render_size(taken.size) << " from "
              << render_size(taken.db_size) << ", " << std::fixed << std::setprecision(1)
              << seconds_taken << " s, "
              << (taken.proof ? "matches " + member->origin.member + " by hash"
                              : "not compared: " + member->origin.member + " returned no hash")
              << std::endl;
    return Exit::ok;
}

}  // namespace quorate::cli

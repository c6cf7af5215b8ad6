// quorate backup create: takes a snapshot from a member of the cluster, or from any etcd.
#include <iomanip>
#include <iostream>

#include "adapters/backup/manifest.hpp"
#include "adapters/backup/prune.hpp"
#include "adapters/backup/stored_retention.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/plain_backup.hpp"
#include "adapters/seed/stopped_member.hpp"
#include "adapters/server/setup/backup_setup.hpp"
#include "tools/quorate/accept_loss.hpp"
#include "tools/quorate/encryption.hpp"
#include "tools/quorate/etcd_access.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/print/output.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/verbs/snapshot.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct CreateArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    std::string store;
    std::string keep;
    std::vector<std::string> public_keys;
    std::string output = "text";
    Consent accepted_losses;
    // Instead of the cluster.
    std::string endpoint;
    backup::EtcdAccess access;
    std::string data;
    std::string etcd;
    // Taken from the cluster's backup.
    bool is_plain_as_before = false;
    std::string identity;
};

// The CA goes only to the keys that the cluster's backup gives it to.
void protect_like(const agent::BackupSettings& backup, const std::optional<machine::Layout>& home,
                  CreateArguments& arguments) {
    arguments.is_plain_as_before = backup.enabled;
    if (arguments.public_keys.empty()) arguments.public_keys = backup.encrypt_to;
    if (!backup.with_identity || arguments.public_keys != backup.encrypt_to || !home ||
        !has_server(*home))
        return;
    // The data of a damaged server is worth a snapshot also without it.
    const auto identity = identity_of_server(*home);
    if (!identity) warn(text_of(identity.error()) + "; the snapshot will not have the CA");
    arguments.identity = identity.value_or("");
}

void warn_of_own_volume(const std::string& store) {
    if (store.starts_with(store::in_pod) && present(kube::pod_data_dir) &&
        on_one_mount(store.substr(store::in_pod.size()), kube::pod_data_dir))
        warn(store +
             ": is on this replica's volume, so the snapshots would be lost if the volume is lost");
}

void add_new_snapshot(const Verb& verb, CreateArguments& arguments) {
    verb.add_option("--keep", arguments.keep,
                    "retention rules to apply after the snapshot, as for prune");
    verb.add_option("--encrypt-to", arguments.public_keys,
                    "public key (age or SSH) to encrypt with; repeatable; needs the age program; "
                    "none: plain text; default: the keys of the cluster's backup")
        .one_value_each_time();
    add_output(verb, arguments.output);
}

// `workplace`: a directory with room for the whole database. `find`: is called when the store and
// the rules are known to be right.
Result<void> create_snapshot(const CreateArguments& arguments,
                             const std::filesystem::path& workplace,
                             const std::function<Result<ServingMember>()>& find) {
    auto store = QUORATE_TRY(as_input(store::open_store(arguments.store)));
    warn_of_own_volume(arguments.store);
    const auto keep = QUORATE_TRY(as_input(backup::retention_of(arguments.keep)));
    const auto member = QUORATE_TRY(from_cluster(find()));
    if (agent::leaves_in_plain_text(arguments.store, arguments.public_keys) &&
        !arguments.is_plain_as_before)
        QUORATE_TRY(check_plain_backup_goes_on(arguments.store, member.origin.lineage));
    auto protection = QUORATE_TRY(as_input(protection_of(member, arguments.public_keys)));
    protection.identity = arguments.identity;
    if (const auto& port = member.port) {
        const auto losses = loss_of_v2_keys(etcd::count_v2_keys(*port, seconds(30)));
        QUORATE_TRY(check_consent(losses, arguments.accepted_losses, port->url));
    }
    const Instant began = clock::since_boot();
    const auto made =
        member.client ? backup::take_snapshot(*member.client, member.origin, *store, workplace,
                                              protection, {}, member.data)
                      : backup::take_snapshot(member.snapshot, member.origin, *store, protection);
    if (!made && made.error().cause == FailureCause::input)
        return bad_input(arguments.store + ": " + made.error().what);
    if (!made) return std::unexpected(made.error());
    const backup::Manifest& taken = made->manifest;
    QUORATE_TRY(tidy_after(taken, *store, keep, warn));
    if (arguments.output == "json") {
        std::cout << backup::to_json(taken) << std::flush;
        return {};
    }
    const auto seconds_taken = static_cast<double>((clock::since_boot() - began).us) / 1e6;
    std::cout << taken.name << ": revision " << taken.content.revision.value << ", "
              << render_keys(taken.content.keys) << ", " << render_size(taken.size) << " from "
              << render_size(taken.db_size) << ", " << std::fixed << std::setprecision(1)
              << seconds_taken << " s, "
              << (taken.proof ? "matches " + member.origin.member + " by hash"
                              : "not compared with " + member.origin.member)
              << std::endl;
    return {};
}

Result<void> create_from_cluster(CreateArguments arguments) {
    const auto backup = arguments.locator->backup_in(arguments.store);
    if (!backup && (arguments.store.empty() || arguments.public_keys.empty()))
        return std::unexpected(backup.error());
    if (backup) {
        arguments.store = backup->store;
        const std::string dir = arguments.locator->directory();
        protect_like(*backup, dir.empty() ? std::nullopt : std::optional(home_at(dir)), arguments);
    }
    std::vector<std::string> words{"create", arguments.store, "--output", arguments.output};
    if (!arguments.keep.empty())
        words.insert(words.end(), {"--keep", backup::stored_retention(arguments.keep)});
    for (const std::string& key : arguments.public_keys)
        words.insert(words.end(), {"--encrypt-to", key});
    if (QUORATE_TRY(arguments.locator->run_at_store(words))) return {};
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    return create_snapshot(arguments, workplace_of(*target),
                           [&] { return target->member(MemberChoice::any); });
}

Result<void> create_from_any_etcd(CreateArguments arguments) {
    if (arguments.endpoint.empty() && arguments.data.empty()) return create_from_cluster(arguments);
    if (arguments.store.empty())
        return bad_input("STORE: is missing; name one, such as file:///var/backups/etcd");
    if (!arguments.data.empty() && arguments.public_keys.empty()) {
        const auto home = machine::layout_at(machine::normal_path(arguments.data).parent_path());
        const auto own = backup_settings_in(home);
        if (!own)
            return bad_input(text_of(own.error()) + "; give --encrypt-to with a key, or with none");
        protect_like(settings_for_store(*own, arguments.store), home, arguments);
    }
    std::error_code error;
    const std::filesystem::path workplace = std::filesystem::temp_directory_path(error);
    const Scratch scratch(scratch_path(workplace, "snapshot"));
    return create_snapshot(arguments, workplace, [&] {
        return arguments.data.empty()
                   ? backup::member_at(arguments.endpoint, arguments.access, scratch.path())
                   : agent::member_of_files(arguments.data, arguments.etcd, scratch.path(),
                                            arguments.accepted_losses, warn);
    });
}

}  // namespace

void add_create(const Verb& backup, NewLocator new_locator) {
    auto arguments = std::make_shared<CreateArguments>(new_locator);
    const Verb verb = backup.add_verb("create", "takes a snapshot from a ready pod");
    verb.add_option("store", arguments->store, store_help);
    arguments->locator->add_options(verb);
    add_new_snapshot(verb, *arguments);
    verb.runs([arguments] { return create_from_cluster(*arguments); });
}

void add_create_also_of_any_etcd(const Verb& backup, NewLocator new_locator) {
    auto arguments = std::make_shared<CreateArguments>(new_locator);
    const Verb verb = backup.add_verb("create", "takes a snapshot from a serving member");
    verb.add_option("store", arguments->store, store_help);
    arguments->locator->add_options(verb);
    add_endpoint(verb, arguments->endpoint, arguments->access);
    verb.add_option("--data", arguments->data,
                    "data directory of a stopped member, or DIR/replica-K")
        .instead_of_dir()
        .excludes({"--endpoint"});
    verb.add_option("--etcd", arguments->etcd, "etcd binary for --data; default: as for up")
        .needs("--data");
    add_accept_loss(verb, arguments->accepted_losses);
    add_new_snapshot(verb, *arguments);
    verb.runs([arguments] { return create_from_any_etcd(*arguments); });
}

}  // namespace quorate::cli

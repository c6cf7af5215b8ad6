// quorate migrate back: the content of the cluster as a database for kine or a snapshot of etcd.
#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/migration/etcd_source.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/revisions/import/kine_writer.hpp"
#include "tools/quorate/give_up.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/machine.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct BackArguments {
    std::string dir = default_dir();
    std::string to;
    std::string format = "sqlite";
    Consent give_up;
};

void print_written(const std::string& to, std::uint64_t keys, Revision revision, const char* use) {
    std::cout << to << ": " << render_keys(keys) << " at revision " << revision.value << ", for "
              << use << std::endl;
}

Result<Revision> back_to_kine(const std::filesystem::path& copy, const std::string& to) {
    const auto written = revisions::write_kine(copy, to);
    if (!written) return tl::unexpected(written.error());
    print_written(to, written->keys, written->revision, "kine with SQLite");
    for (const std::string& key : written->renumbered)
        warn(key + " has a new revision, because another key had the same revision");
    return written->revision;
}

Result<Revision> back_to_etcd(const std::filesystem::path& copy, const std::string& to) {
    const auto content = revisions::read_content(copy);
    if (!content) return tl::unexpected(content.error());
    const Scratch unfinished(to + ".unfinished");
    std::error_code error;
    std::filesystem::copy_file(copy, unfinished.path(),
                               std::filesystem::copy_options::overwrite_existing, error);
    if (error) return failed("write", error.value(), to);
    if (auto synced = sync(unfinished.path()); !synced) return tl::unexpected(synced.error());
    if (auto moved = move_durably(unfinished.path(), to); !moved)
        return tl::unexpected(moved.error());
    print_written(to, content->keys, content->revision, "etcdutl snapshot restore");
    return content->revision;
}

Result<void> agree_to_export(const BackArguments& arguments, const ServingMember& member,
                             const std::filesystem::path& copy) {
    std::vector<Loss> losses = loss_of_v2_keys(etcd::count_v2_keys(*member.port, ask_deadline));
    const auto users = revisions::read_users(copy);
    if (!users) return tl::unexpected(users.error());
    if (arguments.format == "sqlite" && !users->are_none())
        losses.push_back({LossKind::users, "has users or roles of etcd, and kine has none"});
    if (arguments.format == "sqlite" && users->enabled)
        losses.push_back(
            {LossKind::authentication, "has authentication on, which kine cannot have"});
    return check_consent(losses, arguments.give_up, "the cluster");
}

Exit back(const BackArguments& arguments) {
    const machine::Layout layout = home_at(arguments.dir);
    if (auto runs = must_run(layout); !runs) return not_running(runs.error());
    if (present(arguments.to))
        return fail(Exit::refused, arguments.to + ": already exists; specify a new file");
    const auto member = machine_remote(layout)->member(MemberChoice::leader);
    if (!member) return fail(Exit::unreachable, member.error());
    const Scratch copy(scratch_path(layout.root(), "copy"));
    const auto source = migration::etcd_source(member->client, layout.root());
    if (auto copied = source->copy(copy.path()); !copied) return fail(Exit::failed, copied.error());
    if (auto agreed = agree_to_export(arguments, *member, copy.path()); !agreed)
        return fail(exit_of(agreed.error(), Exit::failed), agreed.error());
    const auto written = arguments.format == "sqlite" ? back_to_kine(copy.path(), arguments.to)
                                                      : back_to_etcd(copy.path(), arguments.to);
    if (!written)
        return fail(written.error().kind == FailureKind::refused ? Exit::refused : Exit::failed,
                    written.error());
    if (member->client->status(ask_deadline).revision > *written)
        warn(
            "clients have written to the cluster since the export began; to include those writes, "
            "stop the clients and export again");
    return Exit::ok;
}

}  // namespace

void add_migrate_back(const Verb& migrate) {
    auto arguments = std::make_shared<BackArguments>();
    const Verb verb =
        migrate.add_verb("back", "exports the cluster's data to a new file for kine or etcd");
    verb.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    verb.add_option("--to", arguments->to, "output file, which must not exist yet").required();
    verb.add_option("--format", arguments->format,
                    "sqlite: a state.db for kine; snapshot: for any etcd")
        .one_of({"sqlite", "snapshot"})
        .show_default();
    add_give_up(verb, arguments->give_up);
    verb.runs([arguments] { return back(*arguments); });
}

}  // namespace quorate::cli

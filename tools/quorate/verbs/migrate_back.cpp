// quorate migrate back: the content of the cluster as a database for kine or a snapshot of etcd.
#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/migration/etcd_source.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/revisions/import/kine.hpp"
#include "adapters/revisions/import/kine_writer.hpp"
#include "tools/quorate/accept_loss.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/places/local.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/user/named_files.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct BackArguments {
    std::string dir = default_dir();
    std::string to;
    std::string format = "sqlite";
    Consent accepted_losses;
};

void print_written(const std::string& to, std::uint64_t keys, Revision revision, const char* use) {
    std::cout << to << ": " << render_keys(keys) << " at revision " << revision.value << ", for "
              << use << std::endl;
}

Result<Revision> back_to_kine(const std::filesystem::path& copy, const std::string& to,
                              const NamedOutput& output) {
    const auto written = QUORATE_TRY(revisions::write_kine(copy, output.path()));
    QUORATE_TRY(output.deliver());
    print_written(to, written.keys, written.revision, "kine with SQLite");
    for (const std::string& key : written.renumbered)
        warn(key + " has a new revision, because another key had the same revision");
    return written.revision;
}

Result<Revision> back_to_etcd(const std::filesystem::path& copy, const std::string& to,
                              const NamedOutput& output) {
    const auto content = QUORATE_TRY(revisions::read_content(copy));
    const Scratch unfinished(output.path().string() + ".unfinished");
    std::error_code error;
    std::filesystem::copy_file(copy, unfinished.path(),
                               std::filesystem::copy_options::overwrite_existing, error);
    if (error) return failed("write", error.value(), to);
    QUORATE_TRY(sync(unfinished.path()));
    QUORATE_TRY(move_durably(unfinished.path(), output.path()));
    QUORATE_TRY(output.deliver());
    print_written(to, content.keys, content.revision, "etcdutl snapshot restore");
    return content.revision;
}

Result<void> agree_to_export(const BackArguments& arguments, const ServingMember& member,
                             const std::filesystem::path& copy) {
    std::vector<Loss> losses = loss_of_v2_keys(etcd::count_v2_keys(*member.port, ask_deadline));
    const auto users = QUORATE_TRY(revisions::read_users(copy));
    if (arguments.format == "sqlite" && !users.are_none())
        losses.push_back({LossKind::users, "has users or roles of etcd, and kine has none"});
    if (arguments.format == "sqlite" && users.enabled)
        losses.push_back(
            {LossKind::authentication, "has authentication on, which kine cannot have"});
    return check_consent(losses, arguments.accepted_losses, "the cluster");
}

Result<void> back(const BackArguments& arguments) {
    const machine::Layout layout = home_at(arguments.dir);
    QUORATE_TRY(must_run(layout));
    const NamedOutput output(arguments.to);
    if (output.exists() && revisions::kine_database_is_present(arguments.to))
        return failure_of(FailureCause::refusal,
                          arguments.to + ": already exists; specify a new file");
    const auto member = QUORATE_TRY(with_cause(
        FailureCause::unreachable, local_remote(arguments.dir)->member(MemberChoice::leader)));
    const Scratch copy(scratch_path(layout.root(), "copy"));
    const auto source = migration::etcd_source(member.client, layout.root());
    QUORATE_TRY(source->copy(copy.path()));
    QUORATE_TRY(agree_to_export(arguments, member, copy.path()));
    const auto written = QUORATE_TRY(with_cause_by_kind(
        FailureCause::refusal, FailureCause::other,
        arguments.format == "sqlite" ? back_to_kine(copy.path(), arguments.to, output)
                                     : back_to_etcd(copy.path(), arguments.to, output)));
    if (member.client->status(ask_deadline).revision > written)
        warn(
            "clients have written to the cluster since the export began; to include those writes, "
            "stop the clients and export again");
    return {};
}

}  // namespace

void add_migrate_back(const Verb& migrate) {
    auto arguments = std::make_shared<BackArguments>();
    const Verb verb =
        migrate.add_verb("back", "exports the cluster's data to a new file for kine or etcd");
    verb.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    verb.add_option("--to", arguments->to, "output file, which must not exist yet")
        .required()
        .names_output();
    verb.add_option("--format", arguments->format,
                    "sqlite: a state.db for kine; snapshot: for any etcd")
        .one_of({"sqlite", "snapshot"})
        .show_default();
    add_accept_loss(verb, arguments->accepted_losses);
    verb.runs([arguments] { return back(*arguments); });
}

}  // namespace quorate::cli

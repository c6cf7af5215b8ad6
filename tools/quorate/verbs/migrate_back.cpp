// quorate migrate back: the content of the cluster as a database for kine or a snapshot of etcd.
// The cluster refuses writes from then on, so that it cannot get any that the file lacks.
#include <unistd.h>

#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/migration/etcd_source.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/revisions/import/kine.hpp"
#include "adapters/revisions/import/kine_writer.hpp"
#include "core/rules/migration_mark.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/quorate/accept_loss.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/migration/report.hpp"
#include "tools/quorate/places/local.hpp"
#include "tools/quorate/print/key_text.hpp"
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

Result<void> back_to_kine(const std::filesystem::path& copy, const std::string& to,
                          const NamedOutput& output) {
    const auto written = QUORATE_TRY(revisions::write_kine(copy, output.path()));
    QUORATE_TRY(output.deliver());
    print_written(to, written.keys, written.revision, "kine with SQLite");
    if (!written.renumbered.empty())
        warn(render_keys(written.renumbered.size()) + ", such as " +
             shown_name(written.renumbered.front()) +
             ", got a new revision: kine cannot give one revision to several keys");
    return {};
}

Result<void> back_to_etcd(const std::filesystem::path& copy, const std::string& to,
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
    return {};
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
    if (const auto other = unfinished_migration(layout); other && other->runs)
        return failure_of(FailureCause::refusal, "a migration into this cluster is running; see " +
                                                     migrate_command(layout, "status"));
    const auto source = migration::etcd_source(member.client, layout.root());
    const auto with_copy =
        [&](const std::function<Result<void>(const std::filesystem::path&)>& use) -> Result<void> {
        const Scratch copy(scratch_path(layout.root(), "copy"));
        QUORATE_TRY(source->copy(copy.path()));
        QUORATE_TRY(agree_to_export(arguments, member, copy.path()));
        return use(copy.path());
    };
    // A trial, so that a refusal does not interrupt the clients.
    QUORATE_TRY(with_copy([](const auto&) { return Result<void>(); }));
    const std::filesystem::path folder = std::filesystem::path(".") / output.path().parent_path();
    if (::access(folder.c_str(), W_OK) != 0) return failed("write", errno, arguments.to);

    const bool was_closed = has_migration_mark(member.client->status(ask_deadline).accused);
    auto exported = migration::close_own_cluster(*member.client, exported_mark);
    if (exported)
        exported = with_copy([&](const std::filesystem::path& copy) {
            return with_cause_by_kind(FailureCause::refusal, FailureCause::other,
                                      arguments.format == "sqlite"
                                          ? back_to_kine(copy, arguments.to, output)
                                          : back_to_etcd(copy, arguments.to, output));
        });
    const std::string to_open =
        command_line(local_remote(arguments.dir)->prompt(), {ActionKind::disarm_alarm});
    if (exported)
        std::cout
            << "the cluster refuses writes from now on. Only to use it again in place of that "
               "file, run: "
            << to_open << std::endl;
    else if (!was_closed && !source->reopen())
        warn("the cluster may refuse writes; to open it again, run: " + to_open);
    return exported;
}

}  // namespace

void add_migrate_back(const Verb& migrate) {
    auto arguments = std::make_shared<BackArguments>();
    const Verb verb = migrate.add_verb(
        "back",
        "closes the cluster to writes, and exports its data to a new file for kine or etcd");
    verb.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    verb.add_option("--to", arguments->to, "output file, which must not exist yet")
        .required()
        .names_output();
    verb.add_option("--format", arguments->format,
                    "sqlite: a state.db for kine; snapshot: for any etcd")
        .one_of({"sqlite", "snapshot"})
        .show_default();
    add_accept_loss(verb, arguments->accepted_losses);
    runs_change(verb, [arguments] { return as_change(back(*arguments)); });
}

}  // namespace quorate::cli

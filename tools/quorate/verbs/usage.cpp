// quorate usage: shows what takes the room in the database.
#include <cstdlib>
#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/revisions/import/archive.hpp"
#include "adapters/revisions/usage.hpp"
#include "tools/quorate/distributions.hpp"
#include "tools/quorate/etcd_access.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/restore/source.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

constexpr Span usage_download_max = hours(2);  // 8 GiB at little more than 1 MiB a second
constexpr std::size_t usage_rows_printed = 30;

struct UsageArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    std::string prefix;
    // Instead of the cluster.
    std::string endpoint;
    backup::EtcdAccess access;
    std::string snapshot;
    std::string private_key;
};

nlohmann::json usage_json(const revisions::UsageRow& row) {
    return {{"name", row.name},
            {"keys", row.keys},
            {"live_bytes", row.live.value},
            {"history_bytes", row.history.value},
            {"growth_bytes", row.growth}};
}

nlohmann::json usage_json(const revisions::Usage& usage) {
    nlohmann::json rows = nlohmann::json::array();
    for (const revisions::UsageRow& row : usage.rows)
        rows.push_back(usage_json(row));
    return {{"revision", usage.revision.value}, {"compacted_revision", usage.compacted.value},
            {"size_bytes", usage.size.value},   {"free_bytes", usage.free.value},
            {"total", usage_json(usage.total)}, {"prefixes", rows}};
}

std::string usage_text(const revisions::Usage& usage) {
    std::vector<std::vector<std::string>> table{{"PREFIX", "KEYS", "LIVE", "HISTORY", "GROWTH"}};
    const auto add = [&](const revisions::UsageRow& row) {
        std::string name = row.name;
        // A key could otherwise print a row of its own, or colour one.
        std::ranges::replace_if(
            name, [](char c) { return c == '\n' || c == '\x1b'; }, '?');
        table.push_back({name, std::to_string(row.keys), render_size(row.live.value),
                         render_size(row.history.value),
                         (row.growth < 0 ? "-" : "+") +
                             render_size(static_cast<std::uint64_t>(std::abs(row.growth)))});
    };
    const std::size_t shown = std::min(usage.rows.size(), usage_rows_printed);
    for (std::size_t i = 0; i < shown; ++i)
        add(usage.rows[i]);
    add(usage.total);
    std::string text = render_table(table);
    if (shown < usage.rows.size())
        text += "the total includes " + std::to_string(usage.rows.size() - shown) +
                " smaller rows; --output json lists them\n";
    return text + "database: " + render_size(usage.size.value) + ", of which " +
           render_size(usage.free.value) + " are free; revision " +
           std::to_string(usage.revision.value) + "\n" +
           (usage.compacted == Revision{}
                ? "growth: since the beginning, because the history was never compacted\n"
                : "growth: since the compaction at revision " +
                      std::to_string(usage.compacted.value) + "\n");
}

Result<void> print_usage(const UsageArguments& arguments, const Scratch& scratch) {
    const auto usage = QUORATE_TRY(with_cause_by_kind(
        FailureCause::snapshot, FailureCause::other,
        revisions::read_usage(scratch / "db", arguments.prefix, scratch / "parts")));
    if (!printed(arguments.format, usage_json(usage))) std::cout << usage_text(usage) << std::flush;
    return {};
}

// Only a snapshot shows the history with its sizes.
Result<void> usage_of_member(const UsageArguments& arguments, const Result<ServingMember>& member,
                             const Scratch& scratch) {
    if (!member) return from_cluster(member.error());
    QUORATE_TRY(make_directory(scratch.path()));
    const Bytes size = member->client->status(seconds(30)).db_size;
    // Running members may use this disk too. The parts take less than half as much again.
    QUORATE_TRY(check_room(scratch.path(), size.value + size.value / 2));
    const auto copied = member->client->snapshot(scratch / "db", usage_download_max);
    const std::string no_snapshot = member->origin.member + ": sent no snapshot: ";
    if (const auto* refusal = std::get_if<Refused>(&copied))
        return failure_of(FailureCause::refusal,
                          no_snapshot + refusal->text +
                              (etcd::is_about_users(*refusal) ? "; use a user with the role root"
                                                              : "; try again"));
    if (const auto* unclear = std::get_if<Unknown>(&copied))
        return failure_of(FailureCause::other, no_snapshot + unclear->text + "; try again");
    return print_usage(arguments, scratch);
}

Result<void> usage_of_snapshot(const UsageArguments& arguments, const Scratch& scratch) {
    if (!present(arguments.snapshot))
        return bad_input(arguments.snapshot + ": no such file; check the path");
    QUORATE_TRY(make_directory(scratch.path()));
    const auto unpacked = revisions::unpack_backup(arguments.snapshot, scratch / "db",
                                                   {scratch / "unpacked", arguments.private_key});
    if (unpacked) return print_usage(arguments, scratch);
    Failure fault = unpacked.error();
    if (fault.kind != FailureKind::refused) return std::unexpected(fault);
    if (fault.cause == FailureCause::needs_key) return std::unexpected(fault);
    // A file that a person can unpack or mend has its own next step.
    if (fault.cause != FailureCause::input) fault.what += "; use another snapshot";
    return failure_of(FailureCause::snapshot, fault);
}

Result<void> show_usage(UsageArguments arguments) {
    if (arguments.snapshot.empty())
        QUORATE_TRY(default_to_distribution(arguments.locator->directory(), arguments.endpoint,
                                            arguments.access));
    if (arguments.endpoint.empty() && arguments.snapshot.empty()) {
        const auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
        const Scratch scratch(scratch_path(workplace_of(*target), "usage"));
        return usage_of_member(arguments, target->member(MemberChoice::any), scratch);
    }
    std::error_code error;  // the first use names the cause
    const Scratch scratch(scratch_path(std::filesystem::temp_directory_path(error), "usage"));
    if (!arguments.snapshot.empty()) return usage_of_snapshot(arguments, scratch);
    return usage_of_member(
        arguments, backup::member_at(arguments.endpoint, arguments.access, scratch / "keys"),
        scratch);
}

Verb add_usage_verb(const Verb& program, const std::shared_ptr<UsageArguments>& arguments) {
    const Verb verb = program.add_verb("usage", "shows live data, history and growth by prefix");
    arguments->locator->add_options(verb);
    verb.add_option("--prefix", arguments->prefix,
                    "count only keys that begin with this, by the next part of their name");
    arguments->add_format(verb);
    verb.runs([arguments] { return show_usage(*arguments); });
    return verb;
}

}  // namespace

void add_usage(const Verb& program, NewLocator new_locator) {
    add_usage_verb(program, std::make_shared<UsageArguments>(new_locator));
}

void add_usage_also_of_any_etcd(const Verb& program, NewLocator new_locator) {
    const auto arguments = std::make_shared<UsageArguments>(new_locator);
    const Verb verb = add_usage_verb(program, arguments);
    add_endpoint(verb, arguments->endpoint, arguments->access);
    verb.add_option("--snapshot-file", arguments->snapshot,
                    "snapshot file to use instead of this cluster")
        .instead_of_dir()
        .excludes({"--endpoint"});
    verb.add_option("--identity", arguments->private_key, identity_help).needs("--snapshot-file");
}

}  // namespace quorate::cli

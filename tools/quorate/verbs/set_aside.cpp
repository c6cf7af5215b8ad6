// quorate set-aside: lists and deletes data that was set aside. It may be the last copy of
// acknowledged writes, and it has secrets that were deleted since.
#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/json/text.hpp"
#include "adapters/places/server/directory.hpp"
#include "adapters/status/status.hpp"
#include "tools/cli/duration.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/print/output.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/print/status_text.hpp"
#include "tools/quorate/remote/local.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

using Json = nlohmann::json;
using Folders = std::vector<std::filesystem::path>;

struct SetAsideArguments {
    std::string dir = default_dir();
    std::string output = "text";
    std::optional<std::uint32_t> replica;
    Duration older_than;
    std::vector<std::string> names;
    bool force = false;
};

struct KeptOnReplica {
    Ordinal replica;
    agent::KeptFolder kept;
};
using AllKept = std::vector<KeptOnReplica>;

// What the selected volumes keep, each entry with its replica.
Result<AllKept> kept_of(const SetAsideArguments& arguments, const LocalRemote& target) {
    QUORATE_TRY(must_be_home(target.layout()));
    AllKept all;
    for (const auto& [replica, name] : target.replicas()) {
        if (arguments.replica && *arguments.replica != replica.value) continue;
        const auto kept = QUORATE_TRY(target.purge_set_aside(replica, {}));
        for (const agent::KeptFolder& one : kept)
            all.push_back({replica, one});
    }
    return all;
}

std::string render_kept(const AllKept& kept) {
    std::vector<std::vector<std::string>> rows{
        {"REPLICA", "WHEN", "WHY", "SIZE", "EPOCH", "FOLDER"}};
    for (const auto& [replica, one] : kept)
        rows.push_back({std::to_string(replica.value), utc_text(one.at), one.why,
                        render_size(one.bytes.value), number_or_dash(one.epoch), one.folder});
    return render_table(rows);
}

Json kept_as_json(const AllKept& kept) {
    Json list = Json::array();
    for (const auto& [replica, one] : kept)
        list.emplace_back(json_of(one)).emplace("replica", replica.value);
    return list;
}

Result<void> list_kept(const SetAsideArguments& arguments) {
    const auto target = local_remote(arguments.dir);
    const machine::Layout& layout = target->layout();
    const auto kept = QUORATE_TRY(
        servers::is_marked_as_removed(layout) ? AllKept{} : kept_of(arguments, *target));
    const std::filesystem::path former = servers::former_servers(layout);
    const auto names = QUORATE_TRY(names_in(former));
    if (arguments.output == "json")
        std::cout << json_lines(kept_as_json(kept)) << std::endl;
    else if (!kept.empty())
        std::cout << render_kept(kept) << std::flush;
    else if (names.empty())
        std::cout << "nothing is set aside" << std::endl;
    for (const std::string& name : names)
        warn((former / name).string() +
             ": has the data and the keys of a former server; delete it by hand when you no "
             "longer need it");
    return {};
}

bool has_name(const KeptOnReplica& one, const std::string& name) {
    const std::filesystem::path folder = one.kept.folder;
    return folder == name || folder.filename() == name;
}

// An unknown name is an error before anything is deleted.
Result<AllKept> chosen(const SetAsideArguments& arguments, const AllKept& kept) {
    Instant before = Instant{INT64_MAX};
    if (arguments.older_than.is_given()) before = clock::wall() - arguments.older_than;
    for (const std::string& name : arguments.names)
        if (std::none_of(kept.begin(), kept.end(),
                         [&](const KeptOnReplica& one) { return has_name(one, name); }))
            return bad_input(name +
                             ": no set-aside data has this name; see quorate set-aside list");
    AllKept all;
    for (const KeptOnReplica& one : kept) {
        const bool named =
            std::any_of(arguments.names.begin(), arguments.names.end(),
                        [&](const std::string& name) { return has_name(one, name); });
        if ((arguments.names.empty() || named) && one.kept.at < before) all.push_back(one);
    }
    return all;
}

bool quorum_serves(Remote& target) {
    const auto status = target.status();
    return status && std::ranges::any_of(status->members, agent::serves_quorate);
}

Result<void> purge_kept(const SetAsideArguments& arguments) {
    if (arguments.names.empty() && !arguments.older_than.is_given())
        return bad_input(
            "set-aside purge: specify the folders, or use --older-than 7d (0s deletes all)");
    const auto target = local_remote(arguments.dir);
    const auto kept = QUORATE_TRY(kept_of(arguments, *target));
    const auto doomed = QUORATE_TRY(chosen(arguments, kept));
    if (doomed.empty()) {
        std::cout << "nothing to delete" << std::endl;
        return {};
    }
    const bool forced = arguments.force && !arguments.names.empty();
    if (!forced && !quorum_serves(*target))
        return failure_of(
            FailureCause::refusal,
            "the cluster has no quorum, and this may be the last copy of acknowledged "
            "writes; bring the members back first, or specify the folders and add --force");
    std::cout << "deletes\n" << render_kept(doomed) << std::flush;
    for (const auto& [replica, name] : target->replicas()) {
        Folders folders;
        for (const KeptOnReplica& one : doomed)
            if (one.replica == replica) folders.emplace_back(one.kept.folder);
        if (folders.empty()) continue;
        QUORATE_TRY(target->purge_set_aside(replica, folders));
    }
    std::cout << "done" << std::endl;
    return {};
}

}  // namespace

void add_set_aside(const Verb& program) {
    auto arguments = std::make_shared<SetAsideArguments>();
    const Verb verb = program.add_verb("set-aside", "lists or deletes data that was set aside");
    const Verb listed = verb.add_verb("list", "lists the copies: replica, time, reason and size");
    const Verb purged = verb.add_verb("purge", "deletes set-aside data; needs a serving quorum");
    for (const Verb& one : {listed, purged}) {
        one.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
        one.add_option("--replica", arguments->replica, "show only this replica")
            .in_range(0U, limits::replicas_max - 1);
    }
    add_output(listed, arguments->output);
    listed.runs([arguments] { return list_kept(*arguments); });
    purged.add_option("--older-than", arguments->older_than, "minimum age, such as 7d");
    purged.add_option("names", arguments->names, "folder names from quorate set-aside list");
    purged.add_flag("--force", arguments->force, "delete the named folders even without a quorum");
    purged.runs([arguments] { return purge_kept(*arguments); });
}

}  // namespace quorate::cli

// quorate set-aside: lists and deletes data that was set aside. It may be the last copy of
// acknowledged writes, and it has secrets that were deleted since.
#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/base/json_text.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/status/status.hpp"
#include "tools/cli/duration.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/print/output.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/print/status_text.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

using Json = nlohmann::json;
using Folders = std::vector<std::filesystem::path>;

constexpr Span purge_deadline = minutes(5);  // large files take their time to be deleted

struct SetAsideArguments {
    std::string dir = default_dir();
    std::string output = "text";
    std::optional<std::uint32_t> replica;
    std::optional<std::string> older_than;
    std::vector<std::string> names;
    bool force = false;
};

// The volume of one replica. `keep_all_but` deletes the given folders and returns the list of the
// others.
struct KeptVolume {
    Ordinal replica;
    std::function<Result<std::vector<agent::KeptFolder>>(const Folders& purge)> keep_all_but;
};

struct KeptOnReplica {
    Ordinal replica;
    agent::KeptFolder kept;
};
using AllKept = std::vector<KeptOnReplica>;

// In a pod the agent does this. On one machine it works without an agent, which may be unable to
// run on a full disk.
std::vector<KeptVolume> volumes(const machine::Layout& layout) {
    std::vector<KeptVolume> all;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i) {
        const std::filesystem::path root = layout.replica(Ordinal{i});
        std::error_code error;
        if (!is_pod(layout) && std::filesystem::exists(root, error))
            all.push_back({Ordinal{i}, [root](const Folders& f) {
                               return agent::kept_after_purge({root}, f);
                           }});
    }
    if (!is_pod(layout)) return all;
    for (const Ordinal own : reachable(layout))
        all.push_back({own,
                       [socket = layout.socket(own)](
                           const Folders& purge) -> Result<std::vector<agent::KeptFolder>> {
                           return agent::kept_folders_in(
                               QUORATE_TRY(api::Client(socket).set_aside(purge, purge_deadline)));
                       }});
    return all;
}

// What the selected volumes keep, each entry with its replica.
tl::expected<AllKept, Exit> kept_of(const SetAsideArguments& arguments,
                                    const std::vector<KeptVolume>& volumes) {
    AllKept all;
    for (const KeptVolume& volume : volumes) {
        if (arguments.replica && *arguments.replica != volume.replica.value) continue;
        const auto kept = volume.keep_all_but({});
        if (!kept) return tl::unexpected(fail(Exit::failed, kept.error()));
        for (const agent::KeptFolder& one : *kept)
            all.push_back({volume.replica, one});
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

Exit list_kept(const SetAsideArguments& arguments) {
    const machine::Layout layout = home_at(arguments.dir);
    if (auto home = must_be_home(layout); !home) return fail(Exit::usage, home.error());
    const auto kept = kept_of(arguments, volumes(layout));
    if (!kept) return kept.error();
    if (arguments.output == "json")
        std::cout << json_lines(kept_as_json(*kept)) << std::endl;
    else if (kept->empty())
        std::cout << "nothing is set aside" << std::endl;
    else
        std::cout << render_kept(*kept) << std::flush;
    return Exit::ok;
}

bool has_name(const KeptOnReplica& one, const std::string& name) {
    const std::filesystem::path folder = one.kept.folder;
    return folder == name || folder.filename() == name;
}

// An unknown name is an error before anything is deleted.
tl::expected<AllKept, Exit> chosen(const SetAsideArguments& arguments, const AllKept& kept) {
    Instant before = Instant{INT64_MAX};
    if (arguments.older_than) {
        const auto age = duration_of("--older-than", *arguments.older_than);
        if (!age) return tl::unexpected(Exit::usage);
        before = clock::wall() - *age;
    }
    for (const std::string& name : arguments.names)
        if (std::none_of(kept.begin(), kept.end(),
                         [&](const KeptOnReplica& one) { return has_name(one, name); }))
            return tl::unexpected(
                fail(Exit::usage,
                     name + ": no set-aside data has this name; see quorate set-aside list"));
    AllKept all;
    for (const KeptOnReplica& one : kept) {
        const bool named =
            std::any_of(arguments.names.begin(), arguments.names.end(),
                        [&](const std::string& name) { return has_name(one, name); });
        if ((arguments.names.empty() || named) && one.kept.at < before) all.push_back(one);
    }
    return all;
}

bool quorum_serves(const machine::Layout& layout) {
    return std::ranges::any_of(cluster_status(layout).members, agent::serves_quorate);
}

Exit purge_kept(const SetAsideArguments& arguments) {
    if (arguments.names.empty() && !arguments.older_than)
        return fail(
            Exit::usage,
            "set-aside purge: specify the folders, or use --older-than 7d (0s deletes all)");
    const machine::Layout layout = home_at(arguments.dir);
    if (auto home = must_be_home(layout); !home) return fail(Exit::usage, home.error());
    const std::vector<KeptVolume> there = volumes(layout);
    const auto kept = kept_of(arguments, there);
    if (!kept) return kept.error();
    const auto doomed = chosen(arguments, *kept);
    if (!doomed) return doomed.error();
    if (doomed->empty()) {
        std::cout << "nothing to delete" << std::endl;
        return Exit::ok;
    }
    const bool forced = arguments.force && !arguments.names.empty();
    if (!forced && !quorum_serves(layout))
        return fail(Exit::refused,
                    "the cluster has no quorum, and this may be the last copy of acknowledged "
                    "writes; bring the members back first, or specify the folders and add --force");
    std::cout << "deletes\n" << render_kept(*doomed) << std::flush;
    for (const KeptVolume& volume : there) {
        Folders folders;
        for (const KeptOnReplica& one : *doomed)
            if (one.replica == volume.replica) folders.emplace_back(one.kept.folder);
        if (folders.empty()) continue;
        if (const auto left = volume.keep_all_but(folders); !left)
            return fail(Exit::failed, left.error());
    }
    std::cout << "done" << std::endl;
    return Exit::ok;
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

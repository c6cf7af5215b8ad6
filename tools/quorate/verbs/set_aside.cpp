// quorate set-aside: lists and deletes data that was set aside on the volumes of all replicas. It
// may be the last copy of acknowledged writes, and it has secrets that were deleted since.
#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/questions/questions.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/status/losses.hpp"
#include "adapters/status/status_json.hpp"
#include "tools/cli/duration.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/print/status_text.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/restore/lost_writes.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

using Json = nlohmann::json;

struct SetAsideArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    Duration older_than;
    std::vector<std::string> names;
    bool force = false;
};

struct KeptOnReplica {
    Replica replica;
    agent::KeptFolder kept;
};
using AllKept = std::vector<KeptOnReplica>;

// What the selected replicas have answered.
struct KeptInCluster {
    AllKept all;
    std::vector<std::string> former_servers;
    std::vector<std::string> answered;  // their names
    std::vector<Failure> gaps;          // why there may be more
};

KeptInCluster kept_of(const SetAsideArguments& arguments, const Remote& target) {
    KeptInCluster found;
    if (const std::string step = target.how_to_reach_others(); !step.empty() && !arguments.replica)
        found.gaps.push_back(
            failure_of(FailureCause::unreachable, "the other replicas were not asked; " + step)
                .error());
    const std::vector<Replica> replicas = chosen_replicas(target, arguments);
    if (replicas.empty() && !target.own_folder() && found.gaps.empty())
        found.gaps.push_back(failure_of(FailureCause::unreachable,
                                        "there are no pods that could read the volumes; start "
                                        "them with " +
                                            target.command("resume"))
                                 .error());
    for (const auto& [replica, answer] : ask_each(target, replicas, questions::SetAside{})) {
        if (!answer) {
            Failure& gap = found.gaps.emplace_back(failure_on(replica, answer.error()).error());
            gap.what += "; what is set aside there is not known";
            continue;
        }
        found.answered.push_back(replica.name);
        for (const agent::KeptFolder& one : answer->folders)
            found.all.push_back({replica, one});
        for (const std::string& folder : answer->former_servers)
            found.former_servers.push_back(replica.name + ": " + folder);
    }
    return found;
}

// The directory of a server that was removed has no volume any more.
Result<KeptInCluster> kept_of_removed_server(const machine::Layout& layout) {
    KeptInCluster found;
    const std::filesystem::path former = servers::former_servers(layout);
    const auto names = QUORATE_TRY(names_in(former));
    for (const std::string& name : names)
        found.former_servers.push_back(former / name);
    return found;
}

// Warns of each, and fails with the last one.
Result<void> report_gaps(const std::vector<Failure>& gaps) {
    if (gaps.empty()) return {};
    for (std::size_t i = 0; i + 1 < gaps.size(); ++i)
        warn(text_of(gaps[i]));
    return std::unexpected(gaps.back());
}

// `nothing` is said of the whole cluster only if every replica was asked and has answered.
void print_nothing(const std::string& nothing, const SetAsideArguments& arguments,
                   const KeptInCluster& kept) {
    std::string names;
    for (const std::string& name : kept.answered)
        names += (names.empty() ? " on " : ", ") + name;
    if (kept.gaps.empty() && !arguments.replica)
        std::cout << nothing << std::endl;
    else if (!names.empty())
        std::cout << nothing << names << std::endl;
}

std::string render_kept(const AllKept& kept) {
    std::vector<std::vector<std::string>> rows{
        {"REPLICA", "WHEN", "WHY", "SIZE", "EPOCH", "FOLDER"}};
    for (const auto& [replica, one] : kept)
        rows.push_back({word_for_replica(replica), utc_text(one.at), one.why,
                        render_size(one.bytes.value), number_or_dash(one.epoch), one.folder});
    return render_table(rows);
}

Json kept_as_json(const AllKept& kept) {
    Json list = Json::array();
    for (const auto& [replica, one] : kept) {
        Json& entry = list.emplace_back(json_of(one));
        entry["replica"] = replica.ordinal.value;
        entry["host"] = replica.host;
    }
    return list;
}

Result<KeptInCluster> kept_to_list(const SetAsideArguments& arguments) {
    if (const std::string dir = arguments.locator->directory();
        !dir.empty() && servers::is_marked_as_removed(home_at(dir)))
        return kept_of_removed_server(home_at(dir));
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::files));
    KeptInCluster kept = kept_of(arguments, *target);
    // A scale-down leaves the data of a removed server in its directory.
    const machine::Layout layout = home_at(arguments.locator->directory());
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
        if (const machine::Layout server = layout.of_replica(replica);
            layout.is_of_up() && target->own_folder() && !arguments.replica &&
            !has_server(server)) {
            const KeptInCluster left = QUORATE_TRY(kept_of_removed_server(server));
            std::ranges::copy(left.former_servers, std::back_inserter(kept.former_servers));
        }
    return kept;
}

Result<void> list_kept(const SetAsideArguments& arguments) {
    const KeptInCluster kept = QUORATE_TRY(kept_to_list(arguments));
    if (!printed(arguments.format, kept_as_json(kept.all))) {
        if (!kept.all.empty())
            std::cout << render_kept(kept.all) << std::flush;
        else if (kept.former_servers.empty())
            print_nothing("nothing is set aside", arguments, kept);
    }
    for (const std::string& folder : kept.former_servers)
        warn(folder +
             ": has the data and the keys of a former server, or the snapshot from before an "
             "adoption; delete it by hand when you no longer need it");
    return report_gaps(kept.gaps);
}

bool has_name(const KeptOnReplica& one, const std::string& name) {
    const std::filesystem::path folder = one.kept.folder;
    return folder == name || folder.filename() == name;
}

// An unknown name is an error before anything is deleted, and so is that of a loss.
Result<AllKept> to_be_purged(const SetAsideArguments& arguments, const Remote& target,
                             const KeptInCluster& kept) {
    Instant before = Instant{INT64_MAX};
    if (arguments.older_than.is_given()) before = clock::wall() - arguments.older_than;
    for (const std::string& name : arguments.names) {
        const auto is_it = [&](const KeptOnReplica& one) { return has_name(one, name); };
        if (std::ranges::any_of(kept.all, is_it)) continue;
        QUORATE_TRY(report_gaps(kept.gaps));
        return bad_input(name + ": no set-aside data has this name; see " +
                         target.command("set-aside list"));
    }
    AllKept all;
    for (const KeptOnReplica& one : kept.all) {
        const bool named = std::ranges::any_of(
            arguments.names, [&](const std::string& name) { return has_name(one, name); });
        if ((!arguments.names.empty() && !named) || one.kept.at >= before) continue;
        const auto lost = agent::lost_writes_on(one.replica.ordinal, {one.kept});
        if (lost.empty()) {
            all.push_back(one);
            continue;
        }
        const std::string why = lost.front().name +
                                ": stays, because it has acknowledged writes that the cluster " +
                                "lacks; see them, and how to accept the loss: " +
                                command_line(target.prompt(), loss_action(lost.front()));
        if (named) return failure_of(FailureCause::refusal, why);
        warn(why);
    }
    return all;
}

bool quorum_serves(Remote& target) {
    const auto status = target.status();
    return status && std::ranges::any_of(status->members, agent::serves_quorate);
}

Result<Outcome> purge_kept(const SetAsideArguments& arguments) {
    if (arguments.names.empty() && !arguments.older_than.is_given())
        return bad_input(
            "set-aside purge: specify the folders, or use --older-than 7d (0s deletes all)");
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::files));
    KeptInCluster kept = kept_of(arguments, *target);
    const AllKept doomed = QUORATE_TRY(to_be_purged(arguments, *target, kept));
    if (doomed.empty()) {
        print_nothing("nothing to delete", arguments, kept);
        QUORATE_TRY(report_gaps(kept.gaps));
        return unchanged();
    }
    const bool forced = arguments.force && !arguments.names.empty();
    if (!forced && !quorum_serves(*target))
        return failure_of(
            FailureCause::refusal,
            "the cluster has no quorum, and this may be the last copy of acknowledged "
            "writes; bring the members back first, or specify the folders and add --force");
    std::cout << "deletes\n" << render_kept(doomed) << std::flush;
    // The folders of one replica follow each other.
    for (auto next = doomed.begin(); next != doomed.end();) {
        const Replica& replica = next->replica;
        questions::PurgeSetAside purge;
        for (; next != doomed.end() && next->replica.ordinal == replica.ordinal; ++next)
            purge.folders.push_back(next->kept.folder);
        if (const auto left = target->ask(replica.ordinal, purge); !left)
            kept.gaps.push_back(failure_on(replica, left.error()).error());
    }
    QUORATE_TRY(report_gaps(kept.gaps));
    return changed("done").with("deleted", kept_as_json(doomed));
}

}  // namespace

void add_set_aside(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<SetAsideArguments>(new_locator);
    const Verb verb = program.add_verb(
        "set-aside", "lists or deletes data that was set aside, and shows lost writes");
    const Verb listed = verb.add_verb("list", "lists the copies: replica, time, reason and size");
    const Verb purged = verb.add_verb("purge", "deletes set-aside data; needs a serving quorum");
    arguments->locator->add_options(listed);
    arguments->locator->add_options_beside_names(purged);
    for (const Verb& one : {listed, purged})
        arguments->add_replica(one, "only on this server, pod or replica number");
    arguments->add_format(listed);
    listed.runs([arguments] { return list_kept(*arguments); });
    purged.add_option("--older-than", arguments->older_than, "minimum age, such as 7d");
    purged.add_option("names", arguments->names, "folder names from set-aside list");
    purged.add_flag("--force", arguments->force, "delete the named folders even without a quorum");
    runs_change(purged, [arguments] { return purge_kept(*arguments); });
    add_loss_verb(verb, new_locator);
}

}  // namespace quorate::cli

// quorate backup copy: copies the backups of one store to another.
#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/backup/local_store.hpp"
#include "adapters/backup/store_copy.hpp"
#include "adapters/base/files.hpp"
#include "adapters/config/plain_backup.hpp"
#include "adapters/json/text.hpp"
#include "tools/quorate/print/output.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/restore/restores.hpp"
#include "tools/quorate/verbs/snapshot.hpp"

namespace quorate::cli {
namespace {

struct CopyArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    std::string from;
    std::string to;
    std::vector<std::string> names;
    bool allows_plain = false;
    std::string output = "text";
};

// The plugin takes a directory that this machine lacks for one of the cluster's pods.
bool is_store_of_pods(const CopyArguments& arguments, const std::string& place) {
    constexpr std::string_view directory = "file://";
    return arguments.locator->directory().empty() &&
           (place.starts_with(store::in_pod) ||
            (place.starts_with(directory) && !present(place.substr(directory.size()))));
}

// The copy runs in this process, because a pod cannot reach a directory of this machine.
Result<void> reach_both_stores(const CopyArguments& arguments) {
    if (backup::is_local_backup(arguments.to))
        return bad_input("is a local backup, which only its agent writes; name another store",
                         arguments.to);
    if (is_store_of_pods(arguments, arguments.to))
        return bad_input(
            "is no directory of this machine; create it, or, for a store in a pod, run quorate "
            "backup copy in that pod with kubectl exec",
            arguments.to);
    if (is_store_of_pods(arguments, arguments.from)) {
        const auto cluster = QUORATE_TRY(arguments.locator->find());
        const auto restores = QUORATE_TRY(as_input(cluster->restores("backup copy")));
        QUORATE_TRY(from_cluster(restores->reach({.place = arguments.from, .name = {}})));
    } else {
        QUORATE_TRY(arguments.locator->run_at_store({"copy", arguments.from}));
    }
    // For a store that is in no pod, this only takes the credentials that the cluster has for it.
    QUORATE_TRY(arguments.locator->run_at_store({"copy", arguments.to}));
    return {};
}

void print_copies(const backup::CopyResult& result, const std::string& output) {
    if (output == "json") {
        nlohmann::json json = {{"snapshots", nlohmann::json::array()},
                               {"left_out", nlohmann::json::array()}};
        for (const auto& [name, objects, bytes] : result.snapshots)
            json["snapshots"].push_back({{"name", name}, {"objects", objects}, {"bytes", bytes}});
        for (const Failure& one : result.left_out)
            json["left_out"].push_back(text_of(one));
        std::cout << json_lines(json) << '\n' << std::flush;
        return;
    }
    for (const auto& [name, objects, bytes] : result.snapshots)
        if (objects == 0)
            std::cout << name << ": is there already\n";
        else
            std::cout << name << ": copied " << objects
                      << (objects == 1 ? " object, " : " objects, ") << render_size(bytes) << '\n';
    if (result.snapshots.empty() && result.left_out.empty()) std::cout << "no snapshots found\n";
    std::cout << std::flush;
}

Result<void> copy_backups(const CopyArguments& arguments) {
    QUORATE_TRY(reach_both_stores(arguments));
    const auto from = QUORATE_TRY(as_input(store::open_store(arguments.from)));
    const auto to = QUORATE_TRY(as_input(store::open_store(arguments.to)));
    const auto result = backup::copy_store(
        *from, *to,
        {.names = arguments.names,
         .takes_plain = arguments.allows_plain || !agent::leaves_in_plain_text(arguments.to, {})});
    if (!result && result.error().cause == FailureCause::needs_consent)
        return bad_input(std::string(agent::would_be_plain) + result.error().where +
                             " is not encrypted; to accept that, add --allow-plain, or name only "
                             "encrypted snapshots",
                         arguments.to);
    if (!result) return std::unexpected(result.error());
    for (const Failure& one : result->left_out)
        warn("not copied: " + text_of(one));
    print_copies(*result, arguments.output);
    if (result->left_out.empty()) return {};
    return failure_of(FailureCause::snapshot,
                      "all else was copied; to see what the copy can restore: quorate backup "
                      "verify " +
                          as_word(arguments.to));
}

}  // namespace

void add_copy(const Verb& backup, NewLocator new_locator) {
    const auto arguments = std::make_shared<CopyArguments>(new_locator);
    const Verb verb = backup.add_verb(
        "copy", "copies snapshots and their changes to another store; needs no private key");
    verb.add_option("from", arguments->from, store_help).required();
    verb.add_option("to", arguments->to, "the store that gets what it lacks; nothing is deleted")
        .required();
    verb.add_option("names", arguments->names, "snapshots, as shown by list; default: all");
    verb.add_flag("--allow-plain", arguments->allows_plain,
                  "also copy snapshots that are not encrypted to a remote store");
    arguments->locator->add_options_beside_paths(verb);
    add_output(verb, arguments->output);
    verb.runs([arguments] { return copy_backups(*arguments); });
}

}  // namespace quorate::cli

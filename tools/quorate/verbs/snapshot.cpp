// The verbs below `backup` that work on the snapshots in a store.
#include "tools/quorate/verbs/snapshot.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iostream>
#include <map>
#include <nlohmann/json.hpp>

#include "adapters/backup/endorsement.hpp"
#include "adapters/backup/local_store.hpp"
#include "adapters/backup/manifest.hpp"
#include "adapters/backup/prune.hpp"
#include "adapters/backup/snapshot.hpp"
#include "adapters/backup/stored_retention.hpp"
#include "adapters/backup/tail.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/json/text.hpp"
#include "adapters/object_store/check.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/seed/private_etcd.hpp"
#include "adapters/seed/stopped_member.hpp"
#include "adapters/seed/verify_snapshot.hpp"
#include "adapters/server/setup/backup_setup.hpp"
#include "adapters/server/setup/setup.hpp"
#include "core/rules/backup/signers.hpp"
#include "core/rules/etcd_versions.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/accept_loss.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/print/output.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/local_backup.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/restore/source.hpp"
#include "tools/quorate/user/acting_user.hpp"
#include "tools/quorate/user/named_files.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

std::string render_surplus(const backup::Surplus& surplus) {
    std::vector<std::vector<std::string>> rows{{"NAME", "CLUSTER", "SIZE", "REASON TO KEEP"}};
    for (const auto& [snapshot, reason] : surplus.kept)
        rows.push_back({snapshot.name, snapshot.origin.name, render_size(snapshot.size), reason});
    for (const backup::Manifest& one : surplus.snapshots)
        rows.push_back({one.name, one.origin.name, render_size(one.size), "- (delete)"});
    for (const std::string& object : surplus.unfinished)
        rows.push_back({object, "", "", "- (delete this unfinished object)"});
    return render_table(rows);
}

using Json = nlohmann::json;
using Words = std::vector<std::string>;
using backup::Manifest;

struct SnapshotArguments {
    std::string output = "text";
    std::string dir;  // of the cluster; empty: the program names none
    std::string store;
    Source source;  // without its place
    std::string to;
    std::string etcd;
    std::vector<std::string> names;
    std::string keep;
    bool force = false;
    bool is_verbose = false;
    MomentArguments moment;
    Consent accepted_losses;
};

std::string render_proof(const Manifest& one, Instant drilled_at) {
    if (drilled_at == Instant{}) return one.proof ? "hash" : "-";
    return one.proof ? "hash, drill" : "drill";
}

std::string render_parent(const Manifest& one) {
    if (one.ancestry.empty()) return "-";
    const Fork& fork = one.ancestry.front();
    return timeline_text(fork.parent.timeline) + " at " + std::to_string(fork.at.value);
}

std::vector<std::string> row_of(const Manifest& one, const std::vector<store::Object>& objects) {
    const auto pieces = backup::pieces_of(objects, one);
    return {one.name,
            utc_text(pieces.empty() ? one.taken_at : pieces.back().complete_at),
            render_size(one.size),
            render_proof(one, backup::drilled_at(objects, one.name)),
            std::to_string(one.content.revision.value) +
                (pieces.empty() ? "" : ".." + std::to_string(pieces.back().last.value)),
            std::to_string(one.content.keys),
            render_size(one.db_size),
            one.encrypted ? "age" : "-",
            one.signer.empty() ? "no" : one.signer.substr(0, 16) + "...",
            one.origin.etcd_version,
            render_parent(one)};
}

// A table for each timeline, in the order of their first snapshots.
std::string render(const backup::Listed& listed, bool is_verbose) {
    const Words titles{"NAME", "LAST SAVED", "SIZE",   "PROVEN", "REVISIONS", "KEYS",
                       "DB",   "ENCRYPTED",  "SIGNED", "ETCD",   "PARENT"};
    constexpr std::size_t brief_columns = 4;
    Words headings;
    std::map<std::string, std::vector<Words>> tables;
    for (const Manifest& one : listed.snapshots) {
        const std::string heading = "cluster " + one.origin.name + ", id " +
                                    one.origin.lineage.value.substr(0, 8) + ", timeline " +
                                    timeline_text(one.origin.etcd_cluster);
        if (tables.try_emplace(heading, 1, titles).second) headings.push_back(heading);
        tables[heading].push_back(row_of(one, listed.objects));
    }
    std::string text;
    for (const std::string& heading : headings) {
        for (Words& row : tables[heading])
            row.resize(is_verbose ? titles.size() : brief_columns);
        text += (text.empty() ? "" : "\n") + heading + "\n" + render_table(tables[heading]);
    }
    return is_verbose
               ? text
               : text +
                     "LAST SAVED includes the changes after a snapshot. For more, add --verbose.\n";
}

Result<void> warn_of_replaced_keys(store::ObjectStore& store, backup::Listed listed,
                                   const Source& source) {
    const Words trusted = trusted_signers({}, source.asker);
    QUORATE_TRY(apply_endorsements(store, trusted, listed));
    const std::vector<StoredBackup> backups = stored_backups(listed);
    for (const StoredBackup& one : backups)
        if (is_replaced(one.owner.signer, backups, trusted))
            warn(
                one.snapshot +
                ": is signed by a key that a lock-out has replaced, and is not endorsed by the new "
                "one; it may be a forgery");
    return {};
}

Result<void> list(const SnapshotArguments& arguments) {
    auto store = QUORATE_TRY(as_input(store::open_store(arguments.store)));
    const auto listed = QUORATE_TRY(backup::list_snapshots(*store));
    for (const Failure& one : listed.damaged)
        warn(text_of(one));
    if (std::ranges::any_of(listed.snapshots, [](auto& one) { return !one.replaced_keys.empty(); }))
        QUORATE_TRY(warn_of_replaced_keys(*store, listed, arguments.source));
    if (arguments.output == "json") {
        Json json = Json::array();
        for (const Manifest& one : listed.snapshots) {
            json.push_back(parse_json(backup::to_json(one)));
            if (const Instant at = backup::drilled_at(listed.objects, one.name); at != Instant{})
                json.back()["drilled_at_us"] = at.us;
        }
        std::cout << json_lines(json) << std::endl;
    } else if (listed.snapshots.empty()) {
        std::cout << "no snapshots found" << std::endl;
    } else {
        std::cout << render(listed, arguments.is_verbose) << std::flush;
    }
    return {};
}

// The snapshot of the state that `source` means.
Result<Manifest> chosen(store::ObjectStore& store, const Source& source) {
    const auto listed = QUORATE_TRY(list_for(store, source));
    Source newest = source;
    newest.moment = {};
    const auto point = find_in_store(store, listed, newest);
    for (const Failure& one : listed.damaged) {
        if (!point && (listed.snapshots.empty() ||
                       (!source.name.empty() && one.where.starts_with(source.name))))
            return failure_of(FailureCause::snapshot, one);
        if (source.name.empty()) warn(text_of(one));
    }
    if (!point) return failure_of(FailureCause::input, point.error());
    return point->snapshot;
}

Source source_of(const SnapshotArguments& arguments) {
    Source source = arguments.source;
    source.place = arguments.store;
    return source;
}

Result<void> print(const std::filesystem::path& file) {
    std::ostream out(unfiltered(std::cout));
    out << std::ifstream(file, std::ios::binary).rdbuf() << std::flush;
    if (!out) return failure_of(FailureCause::other, "cannot write to stdout");
    return {};
}

Result<void> get(const SnapshotArguments& arguments) {
    const bool prints = arguments.to == "-";
    std::error_code error;
    const Scratch copy(scratch_path(std::filesystem::temp_directory_path(error), "snapshot"));
    const NamedOutput output(arguments.to);
    const std::filesystem::path to = prints ? copy.path() : output.path();
    Source source = source_of(arguments);
    source.workplace = std::filesystem::absolute(to).parent_path();
    source.moment = QUORATE_TRY(moment_of(arguments.moment));
    auto store = QUORATE_TRY(as_input(store::open_store(arguments.store)));
    QUORATE_TRY(chosen(*store, source));
    QUORATE_TRY(as_input(check_source(source, warn)));
    if (parse_utc(arguments.to))
        return bad_input("--to " + arguments.to +
                         ": looks like a time; use --at for the time and --to for the output file");
    if (!prints && output.exists()) return bad_input(arguments.to + ": already exists");
    const auto got = fetch_source(source, to, warn);
    if (!got) return unusable(got.error());
    if (auto agreed = check_consent(got->losses, arguments.accepted_losses, arguments.store);
        !agreed) {
        std::filesystem::remove(to, error);
        return agreed;
    }
    if (prints) return print(to);
    const auto file = std::filesystem::absolute(to);
    for (const auto& path : {file, file.parent_path()})
        QUORATE_TRY(sync(path));
    QUORATE_TRY(output.deliver());
    std::cout << got->title << ": written to " << arguments.to
              << "; to create a cluster from it: quorate up --from " << arguments.to
              << "; without Quorate: etcdutl snapshot restore " << arguments.to
              << " (up to etcd 3.5, use etcdctl)" << std::endl;
    return {};
}

// nullopt: the directory has no server, as in a pod and for the plugin.
std::optional<process::EtcdBinary> etcd_of_directory(const std::string& dir) {
    if (dir.empty()) return std::nullopt;
    const auto setup = machine::read_setup(home_at(dir).setup()).value_or(std::nullopt);
    if (!setup) return std::nullopt;
    const auto etcd = process::find_etcd(setup->etcd.string());
    return etcd ? std::optional(*etcd) : std::nullopt;
}

// A restore would run the cluster's own etcd. For the snapshot of another cluster, the release that
// it was taken from comes nearest to that.
Result<process::EtcdBinary> etcd_to_verify(const Manifest& snapshot,
                                           const SnapshotArguments& arguments) {
    const auto own = etcd_of_directory(arguments.dir);
    if (own && !snapshot.signer.empty() && snapshot.signer == arguments.source.asker.signer)
        return *own;
    const Version wanted = parse_version(snapshot.origin.etcd_version);
    if (wanted == Version{}) return own ? *own : process::find_etcd("");
    std::vector<process::EtcdBinary> found = process::bundled_etcds();
    if (own) found.insert(found.begin(), *own);
    if (const auto path = process::in_path("etcd"))
        if (const auto etcd = process::find_etcd(path->string())) found.push_back(*etcd);
    std::erase_if(found, [](const auto& etcd) {
        return !agent::restore_tool(etcd.path, etcd.version).has_value();
    });
    if (found.empty()) return process::find_etcd("");
    // etcd reads the data of an earlier release, and not always that of a later one.
    const auto distance = [&](const process::EtcdBinary& etcd) {
        const int minors = static_cast<int>(etcd.version.minor) - static_cast<int>(wanted.minor);
        return std::tuple(minors < 0, std::abs(minors), etcd.version != wanted);
    };
    const process::EtcdBinary nearest = std::ranges::min(found, {}, distance);
    if (minor_text(nearest.version) != minor_text(wanted))
        warn(snapshot.name + ": is from etcd " + to_text(wanted) + ", and no etcd " +
             minor_text(wanted) + " was found; to verify it with that release, add --etcd PATH");
    return nearest;
}

// Whether the store has the mark now. A reader that may not write can verify all the same.
bool mark_as_verified(store::ObjectStore& store, const std::string& place, const Manifest& snapshot,
                      Instant at, const Json& result) {
    // Only agents write there, since they account for its room.
    if (backup::is_local_backup(place)) return false;
    // A file of root would be closed to a backup that runs as the owner of the directory.
    constexpr std::string_view scheme = "file://";
    const std::string path = place.substr(place.starts_with(scheme) ? scheme.size() : 0);
    Result<void> noted;
    if (struct stat folder{}; ::geteuid() == 0 && ::stat(path.c_str(), &folder) == 0)
        noted = act_as({folder.st_uid, folder.st_gid}, RootRights::given_up);
    if (noted) noted = backup::note_drill(store, snapshot.name, at, json_line(result));
    if (!noted) warn("the store keeps no mark of this verification: " + text_of(noted.error()));
    return noted.has_value();
}

Result<void> verify(const SnapshotArguments& arguments) {
    auto store = QUORATE_TRY(as_input(store::open_store(arguments.store)));
    std::optional<process::EtcdBinary> named;
    if (!arguments.etcd.empty()) named = QUORATE_TRY(as_input(process::find_etcd(arguments.etcd)));
    // Before the choice, since a backup that runs adds to the store meanwhile.
    const auto listed = list_for(*store, arguments.source);
    const auto one = QUORATE_TRY(chosen(*store, source_of(arguments)));
    const auto etcd = named ? *named : QUORATE_TRY(as_input(etcd_to_verify(one, arguments)));
    QUORATE_TRY(as_input(agent::restore_tool(etcd.path, etcd.version)));
    const Revision written = agent::newest_written(QUORATE_TRY(listed), one);
    std::error_code error;
    const auto workplace = std::filesystem::temp_directory_path(error);
    const auto served = agent::verify_snapshot(
        *store, one, {etcd.path, etcd.version, workplace, arguments.source.private_key});
    if (!served) return unusable(served.error());
    const bool passed = !arguments.source.name.empty() || served->revision >= written;
    const Instant now = clock::wall();
    Json result = {{"snapshot", one.name},
                   {"sha256", one.sha256},
                   {"cluster_name", one.origin.name},
                   {"timeline", timeline_text(one.origin.etcd_cluster)},
                   {"revision", served->revision.value},
                   {"keys", served->keys},
                   {"etcd_version", to_text(etcd.version)},
                   {"quorate_version", QUORATE_VERSION},
                   {"verified_at", utc_text(now)},
                   {"verified_at_us", now.us},
                   {"passed", passed}};
    const bool is_marked = passed && mark_as_verified(*store, arguments.store, one, now, result);
    result["marked"] = is_marked;
    if (arguments.output == "json")
        std::cout << json_lines(result) << std::endl;
    else
        std::cout << one.name << ": etcd " << to_text(etcd.version) << " restored it and served "
                  << render_keys(served->keys) << " at revision " << served->revision.value
                  << std::endl;
    if (passed) return {};
    return failure_of(FailureCause::snapshot,
                      "the backup went on to revision " + std::to_string(written.value) +
                          ", but those objects are damaged or missing; take a new snapshot",
                      arguments.store);
}

Result<Outcome> erase(const SnapshotArguments& arguments) {
    auto store = QUORATE_TRY(as_input(store::open_store(arguments.store)));
    const auto objects = QUORATE_TRY(store->objects());
    for (const std::string& name : arguments.names)
        if (std::none_of(objects.begin(), objects.end(), [&](const store::Object& object) {
                return object.name == backup::manifest_object(name);
            }))
            return bad_input(name + ": no such snapshot; see quorate backup list");
    for (const std::string& name : arguments.names) {
        QUORATE_TRY(backup::delete_snapshot(*store, objects, name));
        std::cout << "deleted snapshot " << name << " and the changes after it" << std::endl;
    }
    return changed().with("deleted", arguments.names);
}

Result<Outcome> prune(const SnapshotArguments& arguments) {
    const auto keep = backup::parse_retention(arguments.keep);
    if (!keep) return bad_input("--keep: " + text_of(keep.error()));
    auto store = QUORATE_TRY(as_input(store::open_store(arguments.store)));
    const auto listed = QUORATE_TRY(list_for(*store, arguments.source));
    const backup::Surplus surplus = find_surplus(listed, {*keep, clock::wall()}, warn);
    std::cout << render_surplus(surplus);
    const std::size_t count = surplus.count();
    if (!arguments.force) {
        std::cout << (count == 0 ? "nothing to delete"
                                 : "nothing was deleted; add --force to delete")
                  << std::endl;
        return listing();
    }
    QUORATE_TRY(delete_surplus(*store, listed, surplus, warn));
    return Outcome{count > 0, "deleted " + std::to_string(count)};
}

// Proves the whole way before the first night.
Result<void> check(const SnapshotArguments& arguments) {
    auto store = QUORATE_TRY(as_input(store::open_store(arguments.store)));
    QUORATE_TRY(store::check_store(*store));
    std::cout << "snapshots can be written, listed, read and deleted in this store" << std::endl;
    return {};
}

// The words of a verb that reads one snapshot.
Words words_naming_snapshot(const char* verb, const SnapshotArguments& arguments) {
    Words words{verb, arguments.store};
    if (!arguments.source.name.empty()) words.push_back(arguments.source.name);
    for (std::string& word : choice_words(arguments.source))
        words.push_back(std::move(word));
    return words;
}

// The verbs that need only a store.
void add_store_verbs(const Verb& verb, const std::shared_ptr<Locator>& locator) {
    auto arguments = std::make_shared<SnapshotArguments>();
    const auto add = [&](const char* name, const char* help) {
        const Verb one = verb.add_verb(name, help);
        const Option store = one.add_option("store", arguments->store, store_help);
        if (std::string_view(name) == "delete") store.required();
        locator->add_options_beside_paths(one);
        return one;
    };
    using WordsInPod = std::function<Words(const SnapshotArguments&)>;
    const auto at_store = [&]<class Value>(Result<Value> (*here)(const SnapshotArguments&),
                                           const WordsInPod& words) {
        return [arguments, locator, here, words]() -> Result<Value> {
            if (arguments->store.empty()) arguments->store = QUORATE_TRY(default_store(*locator));
            if (QUORATE_TRY(locator->run_at_store(words(*arguments)))) return {};
            arguments->source.asker.signer = locator->own_signer();
            arguments->dir = locator->directory();
            return here(*arguments);
        };
    };
    const auto runs = [&](const Verb& one, Result<void> (*here)(const SnapshotArguments&),
                          const WordsInPod& words) { one.runs(at_store(here, words)); };
    const Verb listed = add("list", "lists the snapshots of each timeline");
    add_output(listed, arguments->output);
    listed.add_flag("-v,--verbose", arguments->is_verbose,
                    "also show revisions, keys, encryption, signers and parents");
    runs(listed, list, [](const auto& a) {
        Words words{"list", a.store, "--output", a.output};
        if (a.is_verbose) words.push_back("--verbose");
        return words;
    });

    const Verb got = add("get", "exports a snapshot as a plain etcd snapshot file");
    got.add_option("name", arguments->source.name, "snapshot name; default: the newest");
    got.add_option("--to", arguments->to, "output file, or - for stdout").names_output().required();
    add_source_options(got, arguments->source, arguments->moment);
    add_accept_loss(got, arguments->accepted_losses);
    runs(got, get, [](const auto& a) {
        Words words = words_naming_snapshot("get", a);
        if (a.moment.time) words.insert(words.end(), {"--at", *a.moment.time});
        if (a.moment.revision)
            words.insert(words.end(), {"--revision", std::to_string(*a.moment.revision)});
        if (a.moment.deleted_key)
            words.insert(words.end(), {"--before-delete", *a.moment.deleted_key});
        if (!a.accepted_losses.empty())
            words.insert(words.end(), {"--accept-loss", words_of(a.accepted_losses)});
        words.insert(words.end(), {"--to", a.to});
        return words;
    });

    const Verb verified =
        add("verify", "verifies a snapshot by restoring it into a temporary etcd");
    verified.add_option("name", arguments->source.name, "snapshot name; default: the newest");
    verified.add_option(
        "--etcd", arguments->etcd,
        "etcd binary, or a bundled release such as 3.5; default: the cluster's release");
    add_output(verified, arguments->output);
    add_choice_options(verified, arguments->source);
    runs(verified, verify, [](const auto& a) {
        Words words = words_naming_snapshot("verify", a);
        // A pod with an earlier Quorate does not know the option.
        if (a.output != "text") words.insert(words.end(), {"--output", a.output});
        return words;
    });

    const Verb deleted = add("delete", "deletes the named snapshots");
    deleted.add_option("names", arguments->names, "snapshots, as shown by list").required();
    runs_change(deleted, at_store(erase, [](const auto& a) {
                    Words words{"delete", a.store};
                    words.insert(words.end(), a.names.begin(), a.names.end());
                    return words;
                }));

    const Verb pruned = add("prune", "deletes snapshots that the retention rules do not keep");
    pruned
        .add_option(
            "--keep", arguments->keep,
            "retention rules, such as last=3,hourly=24,daily=7,weekly=5,monthly=12,within=2d")
        .required();
    pruned.add_flag("--force", arguments->force,
                    "delete the snapshots; by default they are only listed");
    runs_change(pruned, at_store(prune, [](const auto& a) {
                    Words words{"prune", a.store, "--keep", backup::stored_retention(a.keep)};
                    if (a.force) words.push_back("--force");
                    return words;
                }));

    const Verb checked = add("check", "tests that backups, restores and pruning work in a store");
    runs(checked, check, [](const auto& a) { return Words{"check", a.store}; });
}

}  // namespace

void add_backup_of_pods(const Verb& program, NewLocator new_locator) {
    const Verb verb = program.add_verb("backup", "takes and manages snapshots of etcd");
    add_create(verb, new_locator);
    add_store_verbs(verb, new_locator());
    add_copy(verb, new_locator);
}

void add_snapshot_verbs(const Verb& backup, NewLocator new_locator) {
    add_create_also_of_any_etcd(backup, new_locator);
    add_store_verbs(backup, new_locator());
    add_copy(backup, new_locator);
}

}  // namespace quorate::cli

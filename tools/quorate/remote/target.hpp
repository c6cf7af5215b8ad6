// How a person names the cluster of a verb, and the way from those options to its Remote. Each
// program gives its verbs one kind of Locator.
//
//     void add_abort(const Verb& program, NewLocator new_locator) {
//         auto arguments = std::make_shared<TargetArguments>(new_locator);
//         const Verb verb = program.add_verb("abort", "cancels the running operation");
//         arguments->locator->add_options(verb);
//         verb.runs([arguments] { return abort_operation(*arguments); });
//     }
#pragma once

#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "adapters/config/backup_settings.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/replica_names.hpp"
#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {

// `status` has more formats than other verbs.
enum class Formats { of_results, of_status };

class Locator {
  public:
    virtual ~Locator() = default;

    virtual void add_options(const Verb& verb) = 0;
    // The same for a verb whose subject is a store or a file, and which may need no cluster.
    virtual void add_options_beside_paths(const Verb& verb) = 0;
    // The same for a verb that takes a list of names of its own.
    virtual void add_options_beside_names(const Verb& verb) { add_options_beside_paths(verb); }
    virtual void add_format(const Verb& verb, OutputFormat& format, Formats formats) const = 0;
    // Before add_options(): the default of --request-timeout, where there is that option.
    virtual void set_call_timeout(const char* /*duration*/) {}

    // After add_options() and add_format(): those that name many clusters, where a place has them.
    virtual void add_fleet_options(const Verb& /*verb*/, Formats /*formats*/) {}
    virtual bool names_fleet() const { return false; }
    // Only if names_fleet(). False: a cluster is neither healthy nor paused.
    virtual Result<bool> print_fleet(const OutputFormat& /*format*/) const { return true; }

    // The one that the options name, also if it holds no cluster. Empty: they name none.
    virtual std::string directory() const { return {}; }
    virtual Result<std::unique_ptr<Remote>> find() const = 0;
    // The settings of the cluster's backup, if `store` is its store or empty; otherwise as
    // settings_for_store(). Fails if neither names a store, or if the settings cannot be read.
    virtual Result<agent::BackupSettings> backup_in(const std::string& store) const = 0;
    // The public key that signs the cluster's backups; empty: there is none, or it cannot be read.
    virtual std::string own_signer() const = 0;
    // Runs `quorate backup WORDS` where the store is. False: nothing was run, and this
    // process can use the store now. `words`: the verb, the store, and what follows.
    virtual Result<bool> run_at_store(std::vector<std::string> words) const = 0;
};

using NewLocator = std::unique_ptr<Locator> (*)();

struct TargetArguments {
    explicit TargetArguments(NewLocator new_locator) : locator(new_locator()) {}

    std::shared_ptr<Locator> locator;
    std::optional<std::string> replica;  // its number, or the name of its server or pod
    OutputFormat format;

    Option add_replica(const Verb& verb, const std::string& help);
    void add_format(const Verb& verb, Formats formats = Formats::of_results);
};

enum class Needs { files, agents };
// Also checks that the cluster has the replica of --replica.
Result<std::unique_ptr<Remote>> find_remote(const TargetArguments& arguments, Needs needs);

// For a verb that reads whole journals, of up to 64 MiB each.
inline constexpr const char* journal_call_timeout = "5m";

// The one that --replica names, or else all.
std::vector<Replica> chosen_replicas(const Remote& target, const TargetArguments& arguments);

// From now on, output names the replicas by the pods of this StatefulSet.
void name_pods(const std::string& statefulset);
ReplicaNames names_of_pods(const std::string& statefulset);

// As --replica takes them: "b", and "a, b, c".
std::string word_for_replica(const Replica& replica);
std::string words_for(const std::vector<Replica>& replicas);

// Prints JSON or YAML when that was requested. False: the caller prints text for people.
bool printed(const OutputFormat& format, const nlohmann::json& json);

}  // namespace quorate::cli

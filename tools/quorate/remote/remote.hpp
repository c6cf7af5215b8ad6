// A cluster as a command sees it, wherever it runs: on servers, around this pod, or behind kubectl
// (tools/quorate/places). A verb that is written against a Remote works in
// all of them. It asks the agent or the volume of a replica with ask()
// (adapters/questions/questions.hpp). What only some verbs need is in parts of its own:
// certificates.hpp, tools/quorate/restore/restores.hpp and tools/quorate/clients/clients.hpp.
//
//     const auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
//     const ClusterStatus status = QUORATE_TRY(target->status());
#pragma once

#include <filesystem>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/questions/line.hpp"
#include "adapters/status/prompt.hpp"
#include "tools/cli/failure.hpp"
#include "tools/quorate/remote/agents.hpp"

namespace quorate::backup {
struct ServingMember;
}

namespace quorate::cli {

class CaStore;
class Clients;
class Restores;
struct MigrationReport;
using backup::ServingMember;

struct Replica {
    Ordinal ordinal;
    std::string name;       // for people: "server b", or the name of its pod
    std::string host = {};  // the name of its server or pod alone; empty: it has none
};

enum class MemberChoice {
    any,     // the one on this machine, if it serves
    leader,  // for a caller that writes much; a follower while the leader is not known
};

struct OutputFormat {
    std::string name;  // "json", "yaml", "wide"; "text" or empty: for people
    bool is_verbose = false;
    bool is_live = false;  // status --watch
};

class Remote {
  public:
    virtual ~Remote() = default;

    virtual std::string name() const = 0;
    virtual std::string title() const = 0;  // the cluster's name in a report
    // Those that can be reached from here.
    virtual std::vector<Replica> replicas() const = 0;
    // The next step to reach the others. Empty: replicas() has all.
    virtual std::string how_to_reach_others() const { return {}; }
    // Whether the volume of this replica is on this machine.
    virtual bool is_here(Ordinal) const { return false; }
    // etcd's --data-dir; empty: that of this replica cannot be read from here.
    virtual std::filesystem::path data_of(Ordinal) const { return {}; }
    // Unavailable: nothing starts the agents any more, so it is useless to wait for them.
    virtual Result<void> check_running() const { return {}; }
    // Refused: files that this user writes would lock the cluster's owner out.
    virtual Result<void> check_owner() const { return {}; }
    // Refused: something else must be mended before agents can rebuild the cluster. Several threads
    // may call.
    virtual Result<void> check_may_rebuild() const { return {}; }
    // The servers that a take-over here would give up. Empty: a majority of the servers answers,
    // they must not be given up, or this server has no site.
    virtual std::vector<std::string> servers_to_give_up() { return {}; }
    // Refused unless exactly these are missing. False: they were given up already.
    virtual Result<bool> give_up(const std::vector<std::string>&) { return false; }
    // How long to pause between two questions, after having waited for this long.
    virtual Span polling_pause(Span waited) const = 0;
    // A folder of the cluster on this machine with room for a database. nullopt: it has none.
    virtual std::optional<std::filesystem::path> own_folder() const { return std::nullopt; }

    // As it is now, also of replicas that were created since the cluster was found.
    virtual Result<ClusterStatus> status() = 0;
    // Prints all of `quorate status`.
    virtual Result<void> print_status(const OutputFormat& format) = 0;
    // Into this cluster (tools/quorate/migration/report.hpp). nullopt: none is known to run, or to
    // wait for a person.
    virtual std::optional<MigrationReport> unfinished_migration() const = 0;

    // Lines about causes that no journal has. May be empty.
    virtual std::string causes_outside() const { return {}; }
    // Its values are then not those of a Helm release of its own.
    virtual bool is_in_vcluster() const { return false; }

    // It must not outlive this object. Several threads may call, each for its own replica.
    virtual Result<std::unique_ptr<questions::Line>> line_to(Ordinal replica) const = 0;
    template <class Question>
    Result<typename Question::Answer> ask(Ordinal replica, const Question& question) const {
        const auto line = QUORATE_TRY(line_to(replica));
        return questions::ask(*line, question);
    }

    // A client of a member that serves. It must not outlive this object. Refused: none serves.
    // Unavailable: that is not known.
    virtual Result<ServingMember> member(MemberChoice choice) = 0;

    // These must not outlive this object either. Refused: this user may not change the cluster, or
    // not from here; the message names where to run `verb` instead.
    virtual Result<std::unique_ptr<CaStore>> ca_store(const std::string& verb) = 0;
    virtual Result<std::unique_ptr<Clients>> clients(const std::string& verb) = 0;
    virtual Result<std::unique_ptr<Restores>> restores(const std::string& verb) const = 0;

    // Where the person types commands; it spells next steps (adapters/status/prompt.hpp).
    virtual agent::Prompt prompt() const = 0;
    // A command for this cluster that works as it is printed. `flags` begins with a space.
    std::string command(const std::string& verb, const std::string& flags = "") const {
        agent::ShellWords words{verb};
        if (!flags.empty()) words.push_back(flags.substr(1));
        return command_line(prompt(), agent::verb_action(std::move(words)));
    }
    // Of a request that an agent has got and not confirmed.
    virtual FailureCause cause_of_unconfirmed_request() const { return FailureCause::unreachable; }
};

// For copies of a database: the cluster's own folder, or else $TMPDIR, which is often small.
std::filesystem::path workplace_of(const Remote& target);

// The failure of a question, with the name of the replica before its place.
std::unexpected<Failure> failure_on(const Replica& replica, Failure failure);

template <class Answer>
struct Reply {
    Replica replica;
    Result<Answer> answer;
};

// Asks in parallel, so that replicas that hang delay this by one deadline, not by one each.
template <class Answer, class Question>
std::vector<Reply<Answer>> ask_each(const std::vector<Replica>& replicas,
                                    const Question& question) {
    std::vector<std::future<Result<Answer>>> asked;
    for (const Replica& replica : replicas)
        asked.push_back(std::async(std::launch::async, question, replica.ordinal));
    std::vector<Reply<Answer>> replies;
    for (std::size_t i = 0; i < replicas.size(); ++i)
        replies.push_back({replicas[i], asked[i].get()});
    return replies;
}

template <class Question>
std::vector<Reply<typename Question::Answer>> ask_each(const Remote& target,
                                                       const std::vector<Replica>& replicas,
                                                       const Question& question) {
    return ask_each<typename Question::Answer>(
        replicas, [&](Ordinal replica) { return target.ask(replica, question); });
}

template <class Answer>
bool any_answered(const std::vector<Reply<Answer>>& replies) {
    for (const Reply<Answer>& reply : replies)
        if (reply.answer) return true;
    return false;
}

}  // namespace quorate::cli

// How a command reaches the agents of a cluster: over their sockets for `quorate` (local.hpp),
// through kubectl for `kubectl quorate` (by_kubectl.hpp). A verb that is written against a Remote
// works in both programs.
//
//     const auto target = find_remote(arguments, Needs::agents);
//     if (!target) return target.error();
//     const auto status = target->status();
#pragma once

#include <functional>
#include <memory>

#include "tools/quorate/home.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/cluster.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {

struct TargetArguments : kubectl::CommonArguments {
    Reach reach = Reach::locally;
    std::string dir = default_dir();
    std::optional<std::uint32_t> replica;  // Remote::ask skips the others

    void add_cluster(const Verb& verb, Reach how);  // --dir, or NAME and the flags of kubectl
    void add_replica(const Verb& verb, const std::string& help);
    // After add_cluster: the formats depend on the program.
    void add_format(const Verb& verb, kubectl::Formats formats = kubectl::Formats::machine);
};

// Locally its `pod` has only an ordinal and a name.
using Reply = kubectl::PodReply;

class Remote {
  public:
    virtual ~Remote() = default;

    // For the few steps that need a person's own rights. Exactly one of these is not null.
    virtual const machine::Layout* home() const { return nullptr; }
    virtual const kubectl::Cluster* cluster() const { return nullptr; }

    // As it is now, also of replicas that were created since the cluster was found.
    virtual Result<ClusterStatus> status() = 0;
    // All of `status`, in the format that `output` names. Returns its exit code.
    virtual Exit print_status(const kubectl::CommonArguments& output) const = 0;
    // What `explain` prints after the decisions, about causes that no journal has. May be empty.
    virtual std::string causes_outside() const = 0;

    // Hands a request (adapters/status/status_json.hpp) or a cancellation to one agent. Returns its
    // refusal; empty: the record has it.
    virtual Result<std::string> request(Ordinal agent, const std::string& operation) const = 0;
    virtual Result<std::string> cancel(Ordinal agent, OperationId operation) const = 0;

    // Those that can be reached from here, or only the one that select() has named.
    std::vector<kubectl::Pod> replicas() const;
    void select(std::optional<std::uint32_t> replica) { selected_ = replica; }
    // Asks these replicas in parallel: locally by calling `here`, through kubectl by running
    // `in_pod`, a command of quorate that prints the same.
    using Here = std::function<Result<std::string>(const machine::Layout&, Ordinal)>;
    std::vector<Reply> ask(const kubectl::Words& in_pod, const Here& here) const;

    // How long to pause between two questions, after having waited for this long.
    virtual Span polling_pause(Span waited) const = 0;
    // Nothing starts the agents any more, so it is useless to wait for them.
    virtual bool has_stopped() const = 0;

    virtual std::string name() const = 0;
    // A command for this cluster that works as it is printed. `flags` begins with a space.
    std::string command(const std::string& verb, const std::string& flags = "") const {
        return spell(verb, flags);
    }
    // A text of an agent, with the commands of the program that the person uses.
    virtual std::string reworded(const std::string& text) const = 0;
    virtual Exit print_failure(const Failure& failure) const = 0;

  private:
    virtual std::vector<kubectl::Pod> all_replicas() const = 0;
    virtual Result<std::string> ask_one(const kubectl::Pod& replica, const kubectl::Words& in_pod,
                                        const Here& here) const = 0;
    virtual std::string spell(const std::string& verb, const std::string& flags) const = 0;

    std::optional<std::uint32_t> selected_;
};

// A Remote, or the exit code after its error was printed.
class FoundRemote {
  public:
    FoundRemote(std::unique_ptr<Remote> remote) : remote_(std::move(remote)) {}
    FoundRemote(Exit error) : error_(error) {}

    explicit operator bool() const { return remote_ != nullptr; }
    Remote& operator*() const { return *remote_; }
    Remote* operator->() const { return remote_.get(); }
    Exit error() const { return error_; }

  private:
    std::unique_ptr<Remote> remote_;
    Exit error_ = Exit::ok;
};

enum class Needs { files, agents };
FoundRemote find_remote(const TargetArguments& arguments, Needs needs);

bool any_answered(const std::vector<Reply>& replies);

}  // namespace quorate::cli

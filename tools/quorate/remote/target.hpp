// The cluster that a verb addresses: a directory for `quorate`, a StatefulSet for `kubectl
// quorate`. A verb that is written against it works in both programs.
#pragma once

#include "tools/quorate/home.hpp"
#include "tools/quorate/kubernetes/picture.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/cluster.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {

struct TargetArguments : kubectl::CommonArguments {
    Reach reach = Reach::locally;
    std::string dir = default_dir();
    std::optional<std::uint32_t> replica;  // Target::ask skips the others

    void add_cluster(const Verb& verb, Reach how);  // --dir, or NAME and the flags of kubectl
    void add_replica(const Verb& verb, const std::string& help);
    // After add_cluster: the formats depend on the program.
    void add_format(const Verb& verb, kubectl::Formats formats = kubectl::Formats::machine);
};

// Locally its `pod` has only an ordinal and a name.
using Reply = kubectl::PodReply;

class Target {
  public:
    enum class Needs { files, agents };
    // On failure prints the error and returns the exit code.
    static tl::expected<Target, Exit> find(const TargetArguments& arguments, Needs needs);
    explicit Target(machine::Layout layout) : home_(std::move(layout)) {}

    // Exactly one of these has a value.
    const std::optional<machine::Layout>& home() const { return home_; }
    const std::optional<kubectl::Cluster>& cluster() const { return cluster_; }

    std::vector<kubectl::Pod> replicas() const;
    // Asks these replicas in parallel: locally by calling `here`, through kubectl by running
    // `in_pod`, a command of quorate that prints the same.
    using Here = std::function<Result<std::string>(const machine::Layout&, Ordinal)>;
    std::vector<Reply> ask(const kubectl::Words& in_pod, const Here& here) const;

    // Hands a request (adapters/status/status_json.hpp) or a cancellation to one agent. Returns
    // its refusal; empty: the record has it.
    Result<std::string> request(Ordinal agent, const std::string& operation) const;
    Result<std::string> cancel(Ordinal agent, OperationId operation) const;

    // The merged status (merge.hpp) as it is now, also of pods that were created since `find`.
    Result<ClusterStatus> status();
    kubectl::Picture picture() const;  // only through kubectl

    // A command for this cluster that works as it is printed. `flags` begins with a space.
    std::string command(const std::string& verb, const std::string& flags = "") const;
    // The text with the commands of the program that the person uses.
    std::string reworded(const std::string& text) const;
    Exit print_failure(const Failure& failure) const;

  private:
    explicit Target(kubectl::Cluster found) : cluster_(std::move(found)) {}
    Result<std::string> relay(Ordinal agent, const char* option, const std::string& value) const;

    std::optional<machine::Layout> home_;
    std::optional<kubectl::Cluster> cluster_;
    std::optional<std::uint32_t> only_;
};

bool any_answered(const std::vector<Reply>& replies);

}  // namespace quorate::cli

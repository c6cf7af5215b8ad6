// One StatefulSet of Quorate, reached through kubectl with the caller's rights and kubeconfig:
// objects by `kubectl get`, agents by `kubectl exec` of the verbs in the image.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "adapters/questions/line.hpp"
#include "adapters/status/agent_status.hpp"
#include "core/base/ids.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/quorate/print/kubectl_words.hpp"
#include "tools/quorate/remote/child.hpp"
#include "tools/quorate/remote/forward.hpp"

namespace quorate::cli::kubectl {

using Json = nlohmann::json;
using Words = std::vector<std::string>;

// Arguments of every verb: the StatefulSet, and how to reach it.
struct CommonArguments {
    std::string name;     // of the StatefulSet; empty: the only one of the namespace
    std::string program;  // kubectl; empty: $KUBECTL, or the one in PATH
    Duration request_timeout = "20s";
    std::vector<std::pair<std::string, std::string>> passed;  // flags that kubectl gets as they are
};

// NAME, and the flags of kubectl that lead to another cluster, user or namespace.
void add_target(const Verb& verb, CommonArguments& arguments);
// The same with --statefulset NAME, for a verb with other names.
void add_target_by_flag(const Verb& verb, CommonArguments& arguments);

struct Pod {
    Ordinal ordinal;
    std::string name;
    Json object;  // null: there is none
};

// The status of the agent in one pod, or why there is none.
struct PodReply {
    Pod pod;
    Result<agent::AgentStatus> status;
};

class Cluster {
  public:
    // Finds the StatefulSet and its pods.
    enum class Among { quorates, all };
    static Result<Cluster> find(const CommonArguments& arguments, Among among = Among::quorates);
    // Without a StatefulSet: only kubectl() and get() may be used.
    static Cluster none(const CommonArguments& arguments);

    const std::string& name() const { return name_; }
    const Json& statefulset() const { return statefulset_; }
    // Its deletion has begun, or is over. In that case statefulset() is the object that an
    // interrupted `resize` or `policy` has to create.
    bool statefulset_is_deleted() const;
    std::string space() const { return statefulset_["metadata"]["namespace"]; }
    std::uint32_t replicas() const;
    // One for every replica that is desired or has a pod.
    const std::vector<Pod>& pods() const { return pods_; }
    Pod pod(Ordinal replica) const;  // without an object if it is not among those
    const Spoken& spoken() const { return spoken_; }
    std::string command(const std::string& verb) const {
        return "kubectl quorate " + verb + " " + name_ + spoken_.flags;
    }

    bool is_in_vcluster() const;  // its agents are sidecars in the pods of vCluster's chart

    Result<Json> get(Words words) const;
    // The text of a file that the chart gives to the agents, such as backup.json. Empty: none.
    Result<std::string> config_file(const std::string& name) const;
    Result<std::optional<ClusterRecord>> record() const;  // nullopt: there is none
    Result<std::string> kubectl(Words words, const std::string& input = {}) const;
    // Runs a program of the image in the agent's container. Its stdout goes to `out`, if that is
    // given.
    Result<std::string> exec(const Pod& pod, const Words& command, int out = -1) const;
    // To `quorate answer` in the agent's container.
    Result<std::unique_ptr<questions::Line>> line_to(const Pod& pod) const;
    // Becomes the `kubectl exec` of it, which passes on all output and the exit code. Returns only
    // when that is not possible. The program reads `input`, which is in no file and no argument.
    Failure become(const Pod& pod, const Words& command, const std::string& input = {}) const;
    // The whole command line of an exec that passes on its standard input.
    Words exec_command(const Pod& pod, const Words& command) const;
    // As exec; the program reads the file as its standard input, and has this much time. A
    // failure has the cause of the program's exit code.
    Result<std::string> send(const Pod& pod, const Words& command,
                             const std::filesystem::path& file, Span deadline) const;
    // A port of a pod on this machine, as long as the object exists.
    Result<std::unique_ptr<Forward>> forward(const Pod& pod, std::uint16_t port) const;
    // Sets the number of replicas and these annotations in one step. Refused: the spec was
    // changed since `statefulset` was read. Returns the StatefulSet as it is then.
    Result<Json> scale(const Json& statefulset, std::uint32_t replicas,
                       const Json& annotations) const;
    // The agents of all pods, in parallel.
    std::vector<PodReply> ask_agents() const;
    // Reads the objects again. Null: there is no such object.
    Result<Json> statefulset_now() const;
    Result<std::vector<Pod>> pods_now() const;
    Result<void> refresh();  // updates statefulset() and pods()

  private:
    Cluster() = default;
    Result<Ran> run(Words words, const std::string& input, int out) const;
    Words exec_words(const Pod& pod, const Words& command, bool reads) const;

    Words kubectl_;  // with the flags that are passed on
    Span timeout_{};
    Json statefulset_;
    bool statefulset_is_missing_ = false;
    std::string name_;
    Spoken spoken_;
    std::vector<Pod> pods_;
};

}  // namespace quorate::cli::kubectl

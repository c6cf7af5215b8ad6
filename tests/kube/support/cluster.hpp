// A release of the chart in a namespace of its own. helm installs it, and tests read its state from
// its pods' pages, its objects and etcd itself.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "adapters/etcd/client.hpp"
#include "core/model/record.hpp"
#include "tests/e2e/support/writer.hpp"
#include "tests/kube/support/lab.hpp"
#include "tests/support/environment.hpp"

namespace quorate::kube_e2e {

class Cluster {
  public:
    struct Options {
        int replicas = 3;
        std::string policy = "Parallel";
        Words set = {};            // KEY=VALUE of the chart, in addition to the defaults
        Words labels = {};         // KEY=VALUE of the namespace
        std::string objects = {};  // YAML that is applied before the chart
        // As by a GitOps tool: `helm template`, then `kubectl apply --prune`.
        bool is_only_rendered = false;
        std::string chart = {};  // another than Quorate's own; it gets only `set`
        // In the pods of tests/kube/vcluster-chart, with the values that deploy/vcluster makes of
        // `set`. QUORATE_KUBE_IN_VCLUSTER=1 makes this the default of all cases.
        bool is_in_vcluster = !variable("QUORATE_KUBE_IN_VCLUSTER").empty();
    };

    // Returns when helm has finished. await_steady() returns when the cluster has formed.
    Cluster(const std::string& name, Options options);
    ~Cluster();  // deletes the namespace without waiting
    Cluster(const Cluster&) = delete;
    Cluster& operator=(const Cluster&) = delete;

    // --- Queries ------------------------------------------------------------------------------
    const std::string& space() const { return space_; }
    bool is_in_vcluster() const { return options_.is_in_vcluster; }
    Json pod(int ordinal) const;  // null: there is none
    std::string pod_uid(int ordinal) const;
    std::string pod_address(int ordinal) const;
    std::string image_of(int ordinal) const;  // of the agent's container
    std::string node_of(int ordinal) const;
    int restarts(int ordinal) const;  // of all its containers
    bool pod_is_ready(int ordinal) const;
    Json claim(int ordinal) const;
    Json lease() const;
    Json status(int ordinal) const;  // the page; null while no agent answers
    ClusterRecord record() const;    // throws if there is none
    bool has_record() const;
    std::string member_id(int ordinal) const;  // from the record, in hex; empty: it has none
    Words member_ids(int replicas) const;
    int leader(int replicas) const;  // waits until there is one
    std::string logs(int ordinal, bool previous = false) const;
    // The process that quorate started there; 0: it does not run.
    pid_t process_in(int ordinal, const std::string& name,
                     const std::string& container = "quorate") const;
    pid_t agent(int ordinal) const;  // 0: none runs; faster than process_in(), and never throws
    std::vector<std::string> set_aside(int ordinal) const;
    std::filesystem::path volume(int ordinal) const;  // the agent's /data, in its claim
    std::string picture() const;                      // for failures

    // Throws with the picture if the condition does not become true.
    void await(const std::string& what, const std::function<bool()>& condition) const;
    // `replicas` pods that are ready, agree on as many voters, and have nothing to do.
    void await_steady(int replicas) const;
    // The replica is a member again, under another identity.
    void await_replaced(int ordinal, const std::string& old_id) const;
    void await_no_pods() const;

    // --- Changes ------------------------------------------------------------------------------
    std::string must_kubectl(Words words) const;  // in its namespace
    Ran kubectl(Words words) const;
    Words plugin(Words words) const;  // the command line of `kubectl quorate WORDS` for it
    std::string etcdctl(int ordinal, Words words) const;  // in that pod; returns the output
    void scale(int replicas) const;
    void delete_pod(int ordinal, Words how = {}) const;  // does not wait
    void delete_pod_and_claim(int ordinal) const;
    void empty_volumes() const;            // scales to zero first
    void delete_record() const;            // and the lease
    void upgrade(const Words& set) const;  // helm upgrade with these KEY=VALUE as well
    void change_chart(const std::string& chart, const Words& set) const;  // keeps no values
    void install() const;                // again, with the existing claims
    void install_over_its_data() const;  // in vCluster's pods, a person must choose that
    void end() const;                    // returns when pods and release are gone; claims stay
    void uninstall() const;              // only `helm uninstall`, as a person does it

    std::unique_ptr<etcd::Client> client(int ordinal) const;
    e2e::Writer::Clients clients(int replicas) const;
    void forget_certificates() const;  // the next client reads the authority's Secret again

    // Replays a copy of the journal of every claim, and returns the errors.
    std::string unreplayable() const;
    // Prints a journal that is still written to, event by event and decision by decision.
    std::string replay_output(int ordinal) const;

  private:
    void apply_rendered() const;
    void apply_in_vcluster() const;
    Ran replay(int ordinal, const Words& how) const;
    std::string pod_name(int ordinal) const;
    kube::Resource resource(const std::string& group, const std::string& kind,
                            const std::string& name) const;

    const Options options_;
    mutable Words set_ = options_.set;  // with those of each upgrade, if Helm does not keep them
    const std::string space_;
    const TempDir pki_;  // a client's certificate of the cluster's authority
    const TempDir programs_;
};

// Follows the log of a pod that is about to end, because its last lines are deleted with the pod.
class FollowedLog {
  public:
    FollowedLog(const Cluster& cluster, int ordinal);  // returns when the log has begun

    std::string until_end();  // waits for the end of the container

  private:
    TempDir dir_;
    std::filesystem::path file_ = dir_ / "log";
    Process follower_;
};

}  // namespace quorate::kube_e2e

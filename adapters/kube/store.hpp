// The store of a cluster in Kubernetes: the StatefulSet has the number of desired replicas, a
// ConfigMap is the cluster record, a Lease is authority over the membership. The agents create the
// last two, and no program deletes them: a release that is installed again over its old claims
// continues with them.
//
//     statefulsets NAME             spec.replicas, spec.podManagementPolicy
//     configmaps   NAME-record      data."record.json", signed (adapters/machine/seal.hpp)
//     leases       NAME-authority   holderIdentity is the pod, leaseTransitions the fence
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "adapters/kube/client.hpp"
#include "adapters/kube/seen_record.hpp"
#include "adapters/machine/seal.hpp"
#include "adapters/ports/record_store.hpp"

namespace quorate::kube {

struct Names {
    std::string statefulset;
    std::string space;
    // The agent's pod is not one of the StatefulSet, and runs replica 0 while that has no replicas.
    bool runs_while_paused = false;
};

// Name, namespace and labels of an object that the agents create.
Json metadata_of(const Resource& resource, const Names& names);
std::string micro_time(Instant wall);  // metav1.MicroTime; metav1.Time is read from it too

Resource statefulset_of(const Names& names);
Resource record_of(const Names& names);
Resource authority_of(const Names& names);

// Reads the objects. A Failure names the object and the field that cannot be read.
Result<Desired> desired_in(const Json& statefulset, const Names& names);
Result<std::optional<ClusterRecord>> record_in(const Json& config_map, const Names& names,
                                               const machine::Seal& seal = {});

class ApiStore final : public RecordStore {
  public:
    // `deadline`: of one call to the API.
    ApiStore(std::shared_ptr<const Client> client, Names names, Ordinal self,
             Span deadline = seconds(2), machine::Seal seal = {});

    Result<std::optional<Desired>> desired() override;
    Result<std::optional<ClusterRecord>> record() override;
    // Compares the fence with the lease first. Between that and the write, only the record's own
    // version protects it: an agent that took authority meanwhile and wrote, wins.
    Result<Swapped> swap(const WriteRecord& write) override;
    // The lease of another agent expires when it has not changed for its duration. Only this
    // agent's clock counts, from when it first saw that version: clocks of two nodes differ.
    Result<Fence> acquire(Span ttl) override;
    Result<void> renew(Fence fence, Span ttl) override;
    Result<void> release(Fence fence) override;
    Result<bool> holds(Fence fence, Span margin) override;
    std::optional<Ordinal> holder() override;

    // Takes the record's object as another part of this agent received it (null: there is none),
    // and returns the record in it. The next write starts from it without a read. Any thread may
    // call.
    Result<std::optional<ClusterRecord>> saw(const Json& object);

  private:
    struct Lease {
        Json object;  // null: there is none
        std::string holder;
        Fence fence;
        Span ttl;
    };
    // A conflict contains the present record.
    Result<Swapped> write_over(Json object, const WriteRecord& write);
    Result<Lease> read_lease();
    Result<void> write_lease(const Lease& before, const std::string& holder, Fence fence, Span ttl,
                             bool taken);
    bool has_run_out(const Lease& lease, Span own_ttl);
    std::string own_name() const;
    std::optional<Ordinal> ordinal_of(const std::string& pod) const;
    void saw_holder(const std::string& pod);

    const std::shared_ptr<const Client> client_;
    const Names names_;
    const Ordinal self_;
    const Span deadline_;
    const machine::Seal seal_;

    SeenRecord seen_;

    std::mutex mutex_;
    std::string seen_version_;  // of the lease, since `seen_at_`
    Instant seen_at_;
    Fence held_;
    Instant held_until_;
    std::string holder_;
};

}  // namespace quorate::kube

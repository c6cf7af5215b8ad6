// The agents of a StatefulSet, reached by `kubectl exec` of the program in their pods.
#pragma once

#include "tools/quorate/kubernetes/picture.hpp"
#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {

class KubectlRemote final : public Remote {
  public:
    explicit KubectlRemote(kubectl::Cluster found) : cluster_(std::move(found)) {}

    const kubectl::Cluster* cluster() const override { return &cluster_; }
    Result<ClusterStatus> status() override;
    Exit print_status(const kubectl::CommonArguments& output) const override;
    std::string causes_outside() const override;
    Result<std::string> request(Ordinal agent, const std::string& operation) const override;
    Result<std::string> cancel(Ordinal agent, OperationId operation) const override;
    Span polling_pause(Span waited) const override;
    bool has_stopped() const override;
    std::string name() const override;
    std::string reworded(const std::string& text) const override;
    Exit print_failure(const Failure& failure) const override;

  private:
    std::vector<kubectl::Pod> all_replicas() const override;
    Result<std::string> ask_one(const kubectl::Pod& replica, const kubectl::Words& in_pod,
                                const Here& here) const override;
    std::string spell(const std::string& verb, const std::string& flags) const override;
    kubectl::Picture picture() const;
    Result<std::string> relay(Ordinal agent, const char* option, const std::string& value) const;

    kubectl::Cluster cluster_;
};

}  // namespace quorate::cli

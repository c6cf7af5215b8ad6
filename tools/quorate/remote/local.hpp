// The agents of a cluster's directory, or the agent of this pod, reached over their sockets.
#pragma once

#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {

class LocalRemote final : public Remote {
  public:
    explicit LocalRemote(machine::Layout layout) : layout_(std::move(layout)) {}

    const machine::Layout* home() const override { return &layout_; }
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

    machine::Layout layout_;
};

}  // namespace quorate::cli

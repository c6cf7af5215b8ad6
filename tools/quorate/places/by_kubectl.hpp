// The cluster of a StatefulSet, reached with the person's kubectl: its objects by `kubectl get`,
// its agents and volumes by `kubectl exec` of `quorate` in the pods (pod.hpp).
#pragma once

#include "adapters/base/scratch.hpp"
#include "tools/quorate/remote/cluster.hpp"
#include "tools/quorate/remote/target.hpp"

namespace quorate::cli {

class KubectlRemote final : public Remote {
  public:
    explicit KubectlRemote(kubectl::Cluster found) : cluster_(std::move(found)) {
        name_pods(name());
    }

    std::string name() const override { return cluster_.name(); }
    std::string title() const override { return cluster_.space() + "/" + cluster_.name(); }
    std::vector<Replica> replicas() const override;
    Span polling_pause(Span waited) const override;
    Result<ClusterStatus> status() override;
    Result<void> print_status(const OutputFormat& format) override;
    Result<ServingMember> member(MemberChoice choice) override;
    std::optional<MigrationReport> unfinished_migration() const override;
    std::string causes_outside() const override;
    bool is_in_vcluster() const override { return cluster_.is_in_vcluster(); }
    Result<std::unique_ptr<questions::Line>> line_to(Ordinal replica) const override;
    Result<std::unique_ptr<CaStore>> ca_store(const std::string& verb) override;
    Result<std::unique_ptr<Clients>> clients(const std::string& verb) override;
    Result<std::unique_ptr<Restores>> restores(const std::string& verb) const override;
    agent::Prompt prompt() const override;
    FailureCause cause_of_unconfirmed_request() const override { return FailureCause::other; }

  private:
    kubectl::Cluster cluster_;
    std::optional<Scratch> client_keys_;  // of member()
};

// Names a cluster by its StatefulSet and the flags of kubectl.
class KubectlLocator final : public Locator {
  public:
    void add_options(const Verb& verb) override;
    void add_options_beside_paths(const Verb& verb) override;
    void add_format(const Verb& verb, OutputFormat& format, Formats formats) const override;
    void set_call_timeout(const char* duration) override { arguments_.request_timeout = duration; }
    void add_fleet_options(const Verb& verb, Formats formats) override;
    bool names_fleet() const override { return all_namespaces_; }
    Result<bool> print_fleet(const OutputFormat& format) const override;
    Result<std::unique_ptr<Remote>> find() const override;
    Result<agent::BackupSettings> backup_in(const std::string& store) const override;
    std::string own_signer() const override;
    Result<bool> run_at_store(std::vector<std::string> words) const override;

  private:
    kubectl::CommonArguments arguments_;
    bool all_namespaces_ = false;
    std::string selector_;
    bool only_problems_ = false;
};

std::unique_ptr<Locator> kubectl_locator();

}  // namespace quorate::cli

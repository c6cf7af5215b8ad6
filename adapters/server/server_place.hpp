// The place of an agent that `quorate server` starts. The other replicas have servers of their own.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "adapters/machine/layout.hpp"
#include "adapters/places/place.hpp"
#include "adapters/server/peers/local_files.hpp"

namespace quorate::servers {

// The hosts that etcd's certificate must name now.
std::vector<std::string> certificate_names(const machine::Layout& layout,
                                           const LocalServer& server);
// Issues those of the server's certificates that are missing, due, without one of these names, or
// signed by a CA that is no longer trusted.
Result<void> ensure_certificates(const machine::Layout& layout, const LocalServer& server);

class ServerPlace final : public agent::Place {
  public:
    // Refused: the directory holds no server, or its etcd cannot be used.
    static Result<std::unique_ptr<agent::Place>> open(const machine::Layout& layout,
                                                      std::shared_ptr<Notices> notices = nullptr);
    ServerPlace(machine::Layout layout, agent::AgentConfig config,
                std::shared_ptr<Notices> notices = nullptr);

    agent::AgentConfig config() const override { return config_; }
    agent::AgentResult prepare(agent::AgentConfig& config) override;
    agent::AgentResult finish(agent::AgentResult ended) override;

    std::shared_ptr<RecordStore> store() const override { return store_; }
    std::unique_ptr<StoreWatch> watch(Loop& loop) const override;

    Result<StopTerms> stop_terms() override;
    bool has_long_grace() const override { return false; }

    std::vector<PlaceCheck> checks() const override;

    std::shared_ptr<Notices> notices() const override { return notices_; }
    std::shared_ptr<Conditions> conditions() const override { return nullptr; }

  private:
    const machine::Layout layout_;
    const agent::AgentConfig config_;
    const std::shared_ptr<RecordStore> store_;
    const std::shared_ptr<Notices> notices_;
    std::filesystem::path pages_socket_;  // empty unless this agent has had the lock
};

}  // namespace quorate::servers

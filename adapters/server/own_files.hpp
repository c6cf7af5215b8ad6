// Keeps the files of a running server current: the copies of the shared state, its certificate, the
// hosts file, client.env, and what it needs to join again. A write that fails is reported, and is
// tried again at the next call.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/server/replication.hpp"
#include "adapters/server/surroundings.hpp"

namespace quorate::servers {

class OwnFiles {
  public:
    struct Hooks {
        std::function<void()> settings_changed;
        Warn warn;
    };

    OwnFiles(machine::Layout layout, LocalServer local, Surroundings surroundings,
             Replication& replication, Hooks hooks);

    // Before the door opens, which needs a certificate with this machine's addresses.
    void prepare();
    // After each input of the server's step. Gives the step the input Published.
    void follow();
    // Once a second, for what changes outside of the step.
    void refresh();
    // Proposes the changes of the shared files that are due once this server's member serves.
    void complete_shared_files();

  private:
    Result<void> follow_network();
    Result<void> follow_membership();
    Result<void> follow_addresses();
    Result<void> follow_endpoints();
    Result<void> follow_adopted_endpoints(const consensus::ServerView& view);
    Result<void> follow_state();
    void close_token_use(const consensus::SharedState& state);
    void report(const Result<void>& followed) const;

    const machine::Layout layout_;
    const Surroundings surroundings_;
    Replication& replication_;
    const Hooks hooks_;
    LocalServer local_;  // as it is on the disk
    const bool tls_;
    bool has_followed_ = false;
    bool is_following_ = false;
    bool is_closing_token_use_ = false;
    std::optional<consensus::SharedState> copied_;
    std::vector<ReplicaAddress> adopted_;  // as on the disk
    std::uint64_t members_revision_ = 0;   // server::AgentStart::members_revision
    std::vector<std::string> certified_;
    std::optional<std::uint64_t> completed_revision_;  // of the shared files
    std::vector<pki::NamedClient> clients_;            // as they are remembered
    std::string endpoints_;                            // in client.env
};

}  // namespace quorate::servers

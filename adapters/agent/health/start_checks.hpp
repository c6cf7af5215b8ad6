// The checks of the claim "it starts again" that are the same in both places. They look at what the
// next start of this replica would find, while its etcd still runs. Each may block with the disk.
#pragma once

#include <sys/types.h>

#include <optional>
#include <vector>

#include "adapters/base/file_stamps.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/ports/checks.hpp"
#include "adapters/process/etcd_binary.hpp"

namespace quorate::agent {

CheckOutcome check_own_disk(const AgentConfig& config);
CheckOutcome check_data_disk(const AgentConfig& config);
// `lineage`: that the identity of the volume must have; nullopt: it need not have one.
CheckOutcome check_data_files(const AgentConfig& config, pid_t etcd,
                              const std::optional<Lineage>& lineage);
CheckOutcome check_addresses(const AgentConfig& config);
// Fails if the options of an adopted etcd have it listen only where its own agent does not connect.
CheckOutcome check_listens_for_clients(const AgentConfig& config);
// Only that they can be read, and that the keys of --auth-token are whole. A new connection shows
// whether they work.
CheckOutcome check_certificate_files(const AgentConfig& config);
// After etcd has failed to start: those of these checks that need neither etcd nor its data.
CheckOutcome check_failed_start(const AgentConfig& config);

// Asks each program for its version only when its file has changed. For one thread at a time.
class ProgramsCheck {
  public:
    explicit ProgramsCheck(const AgentConfig& config);
    CheckOutcome run(Version running);

  private:
    const AgentConfig& config_;
    std::vector<FileStamp> sound_quorate_;  // of the last file that was seen to run
    std::vector<FileStamp> stamps_;
    Result<process::EtcdBinary> found_;
};

}  // namespace quorate::agent

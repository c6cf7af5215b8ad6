// The words and the next step for each problem that an agent finds on its own replica.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "adapters/config/agent_config.hpp"
#include "adapters/ports/checks.hpp"
#include "adapters/process/usage.hpp"
#include "core/findings.hpp"
#include "core/model/child.hpp"
#include "core/rules/backup/read_back.hpp"

namespace quorate::agent::causes {

Finding agent_is_stuck(const AgentConfig& config);
Finding disk_hangs(const AgentConfig& config);
Finding disk_fails(const AgentConfig& config, int error);
// `open_db`: where the deleted database can still be read; may be empty.
Finding data_is_gone(const AgentConfig& config, const std::filesystem::path& missing,
                     const std::filesystem::path& open_db, bool others_serve);
Finding no_new_connections(const AgentConfig& config, const std::string& error,
                           process::OpenFiles files);
Finding writes_are_refused(const AgentConfig& config, const std::string& error);
Finding agents_are_refused(const AgentConfig& config);
Finding out_of_memory(const AgentConfig& config, const std::optional<process::MemoryLimit>& limit,
                      PodManagement policy);
Finding etcd_exited(const AgentConfig& config, const ChildExit& exit);
Finding start_is_refused(const AgentConfig& config, const Refused& refusal);

CheckOutcome own_certificates_fail(const std::string& error);
CheckOutcome backup_is_unreadable(const std::string& store, const Failure& cause);
CheckOutcome backup_is_ahead(const std::string& store, const VerifiedBackup& seen);
CheckOutcome backup_is_not_shared(const std::string& store, const VerifiedBackup& seen);

}  // namespace quorate::agent::causes

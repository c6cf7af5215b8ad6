#include "tools/quorate/remote/agents.hpp"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

#include "adapters/base/files.hpp"
#include "adapters/server/setup/backup_setup.hpp"
#include "adapters/status/status_json.hpp"
#include "tools/quorate/home.hpp"

namespace quorate::cli {

namespace {

// While no agent answers, the file still says whether there is a backup.
agent::BackupReport backup_by_file(const machine::Layout& layout) {
    const auto read = agent::read_backup_settings(backup_settings_file(layout));
    if (!read) return {};
    const agent::BackupSettings settings = read->value_or(agent::BackupSettings());
    return {.known = true,
            .store = settings.enabled ? settings.store : "",
            .continuous = settings.continuous,
            .encrypted = is_encrypted(settings)};
}

// An agent whose disk fails can neither run nor log why. Only its absence makes it safe to touch
// that disk: on one that hangs, the agent would still hold its lock.
int error_of_disk(const machine::Layout& any, Ordinal replica) {
    const machine::Layout layout = any.of_replica(replica);
    if (is_held(layout.agent_lock(replica))) return 0;
    const FileDescriptor log(::open(layout.agent_log(replica).c_str(), O_WRONLY | O_CLOEXEC));
    const int error = log.get() < 0 ? errno : 0;
    return error == EIO || error == EROFS || error == ESTALE || error == ENOTCONN ? error : 0;
}

}  // namespace

bool name_failing_disk(Finding& problem, const machine::Layout& layout) {
    if (problem.topic != Topic::agent || !problem.replica) return false;
    const Ordinal replica = *problem.replica;
    const int error = error_of_disk(layout, replica);
    if (error == 0) return false;
    problem.what = "its agent cannot start, because the disk of " +
                   layout.of_replica(replica).replica(replica).string() +
                   " fails: " + std::generic_category().message(error);
    problem.doing = "keeps trying to start the agent";
    problem.next_step = {
        "repair and remount the disk, or mount an empty one; the kernel's log has the cause",
        agent::program_action({"dmesg"})};
    return true;
}

ClusterStatus cluster_status(const machine::Layout& layout, const agent::Prompt& prompt,
                             const agent::Known& known, const std::vector<AgentStatus>& answers) {
    ClusterStatus status = merge(known, answers);
    status.prompt = prompt;
    status.backup_step =
        "to turn it on: " + command_line(prompt, agent::verb_action({"backup", "enable", "STORE"}));
    if (!status.backup.known) status.backup = backup_by_file(layout);
    return status;
}

bool trusts_others(const MemberReport& self, const std::vector<std::string>& trusted) {
    return self.agent && !self.agent->etcd_trusts.empty() &&
           !std::ranges::is_permutation(self.agent->etcd_trusts, trusted);
}

}  // namespace quorate::cli

#include "tools/quorate/remote/agents.hpp"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

#include "adapters/base/files.hpp"
#include "adapters/machine/desired.hpp"
#include "adapters/machine/lease.hpp"
#include "adapters/machine/record.hpp"
#include "adapters/places/machine/backup_setup.hpp"
#include "adapters/places/machine/beginning.hpp"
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

// Once every volume is empty, a new beginning also restores the changes that wait in the spool.
void prefer_new_beginning(ClusterStatus& status, const machine::Layout& layout) {
    for (NextStep* step : next_steps_in(status))
        if (step->is(ActionKind::plan_restore) && check_volumes_are_empty(layout))
            step->action->kind = ActionKind::begin_from_snapshot;
}

// An agent whose disk fails can neither run nor log why. Only its absence makes it safe to touch
// that disk: on one that hangs, the agent would still be there.
void name_failing_disk(Finding& problem, const machine::Layout& layout, const agent::Known& known) {
    if (problem.topic != Topic::agent || !problem.replica) return;
    const Ordinal replica = *problem.replica;
    if (std::ranges::count(known.agents, replica) > 0) return;
    const FileDescriptor log(::open(layout.agent_log(replica).c_str(), O_WRONLY | O_CLOEXEC));
    const int error = log.get() < 0 ? errno : 0;
    if (error != EIO && error != EROFS && error != ESTALE && error != ENOTCONN) return;
    problem.what = "its agent cannot start, because the disk of " +
                   layout.replica(replica).string() +
                   " fails: " + std::generic_category().message(error);
    problem.doing = "keeps trying to start the agent";
    problem.next_step = {
        "repair and remount the disk, or mount an empty one; the kernel's log has the cause",
        agent::program_action({"dmesg"})};
}

}  // namespace

ClusterStatus cluster_status(const machine::Layout& layout) {
    agent::Known known;
    if (const auto desired = machine::read_desired(layout.desired()); desired && *desired)
        known.desired = (*desired)->replicas;
    if (const auto holder = machine::Lease(layout.lease(), Ordinal{0}).holder(); holder)
        known.authority = *holder;
    if (const auto record = machine::read_record(layout.record()); record) known.record = *record;
    std::error_code error;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i)
        if (std::filesystem::exists(layout.agent_pid(Ordinal{i}), error))
            known.agents.push_back(Ordinal{i});
    ClusterStatus status = cluster_status(layout, known, ask_status(layout));
    prefer_new_beginning(status, layout);
    return status;
}

ClusterStatus cluster_status(const machine::Layout& layout, const agent::Known& known,
                             const std::vector<AgentStatus>& answers) {
    ClusterStatus status = merge(known, answers);
    status.prompt = agent::prompt_on_machine(layout.root());
    status.backup_step = "to turn it on: quorate backup enable STORE" + in_dir(layout);
    if (!status.backup.known) status.backup = backup_by_file(layout);
    for (Finding& problem : status.problems)
        name_failing_disk(problem, layout, known);
    return status;
}

bool trusts_others(const MemberReport& self, const std::vector<std::string>& trusted) {
    return self.agent && !self.agent->etcd_trusts.empty() &&
           !std::ranges::is_permutation(self.agent->etcd_trusts, trusted);
}

}  // namespace quorate::cli

// The verbs of the program, one file each.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "tools/cli/command_line.hpp"

namespace quorate::cli {

// How a verb of both programs reaches the agents (remote/remote.hpp).
enum class Reach { locally, by_kubectl };

void add_up(const Verb& program);
void add_down(const Verb& program);
void add_scale(const Verb& program);
void add_status(const Verb& program, Reach reach);
void add_wait(const Verb& program, Reach reach);
void add_abort(const Verb& parent, Reach reach);
void add_relay(const Verb& program);
void add_explain(const Verb& program, Reach reach);
void add_report(const Verb& program, Reach reach);
void add_log(const Verb& program, Reach reach);
void add_journal(const Verb& program, Reach reach);
void add_replay(const Verb& program);
void add_recover(const Verb& program, Reach reach);
void add_set_aside(const Verb& program);
void add_backup_pod_verbs(const Verb& backup);  // below `backup`
void add_backup(const Verb& program);
void add_snapshot(const Verb& program);
// Runs verbs of `snapshot` where their store is.
struct Elsewhere {
    std::function<void(const Verb&)> add_options;  // that lead there
    // The verb, the store, and what follows. nullopt: the store can be reached from here.
    std::function<std::optional<Exit>(const std::vector<std::string>& words)> run;
};
// Those below `snapshot` that need a store of snapshots alone.
void add_snapshots_of_store(const Verb& snapshot, const Elsewhere& elsewhere);
void add_restore(const Verb& program);
void add_migrate(const Verb& program);
void add_migrate_back(const Verb& migrate);
void add_config(const Verb& program);
void add_sim(const Verb& program);
void add_upgrade(const Verb& program, Reach reach);
void add_set(const Verb& program, Reach reach);
void add_run(const Verb& program);
void add_certificates(const Verb& program, Reach reach);
void add_control_plane(const Verb& program);
void add_delete_stuck_pods(const Verb& program);
void add_version(const Verb& program);

}  // namespace quorate::cli

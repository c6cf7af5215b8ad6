// The verbs of both programs, one file each. Those that take a NewLocator work wherever the cluster
// runs (remote/target.hpp). Where two functions add one verb, they differ only in its options.
#pragma once

#include "tools/cli/command_line.hpp"
#include "tools/quorate/remote/target.hpp"

namespace quorate::cli {

void add_status(const Verb& program, NewLocator new_locator);
void add_wait(const Verb& program, NewLocator new_locator);
void add_check(const Verb& program, NewLocator new_locator);
void add_check_also_of_any_etcd(const Verb& program, NewLocator new_locator);
void add_usage(const Verb& program, NewLocator new_locator);
void add_usage_also_of_any_etcd(const Verb& program, NewLocator new_locator);
void add_history(const Verb& program, NewLocator new_locator);
void add_history_also_of_any_etcd(const Verb& program, NewLocator new_locator);
void add_abort(const Verb& program, NewLocator new_locator);
void add_repair(const Verb& program, NewLocator new_locator);
void add_maintenance(const Verb& program, NewLocator new_locator);
void add_log(const Verb& program, NewLocator new_locator);
void add_certificates(const Verb& program, NewLocator new_locator);
void add_lock_out_of_servers(const Verb& program, NewLocator new_locator);
void add_lock_out_of_volumes(const Verb& program, NewLocator new_locator);
void add_client(const Verb& program, NewLocator new_locator);
void add_auth(const Verb& program, NewLocator new_locator);
void add_explain(const Verb& program, NewLocator new_locator);
void add_explain_also_of_files(const Verb& program, NewLocator new_locator);
void add_report(const Verb& program, NewLocator new_locator);
void add_report_also_of_files(const Verb& program);
void add_backup_of_pods(const Verb& program, NewLocator new_locator);  // Helm turns it on and off
void add_snapshot_verbs(const Verb& backup, NewLocator new_locator);
// `apply` repeats the options of `plan`; with a kept plan it needs only the token.
void add_restore(const Verb& program, NewLocator new_locator);
Verb add_restore_with_kept_plan(const Verb& program, NewLocator new_locator);
void add_recover(const Verb& program, NewLocator new_locator);
void add_set_aside(const Verb& program, NewLocator new_locator);
// The caller adds one kind of `export`: of a journal on this machine, or of a cluster's journals.
Verb add_journal(const Verb& program);
void add_journal_export(const Verb& journal);
void add_journal_download(const Verb& journal, NewLocator new_locator);

// These need no cluster.
void add_replay(const Verb& program);
void add_migrate_values(const Verb& migrate);
void add_sim(const Verb& program);
void add_version(const Verb& program);

// These need the directory of a cluster.
void add_up(const Verb& program);
void add_server(const Verb& program);
void add_adopt(const Verb& program);
void add_token(const Verb& program);
void add_down(const Verb& program);
void add_scale(const Verb& program);
void add_backup_follow(const Verb& backup);
void add_backup_reach(const Verb& backup);
void add_internal_backup_verbs(const Verb& backup);  // below `backup`
Verb add_backup(const Verb& program);
void add_migrate(const Verb& program);
void add_migrate_back(const Verb& migrate);
void add_upgrade(const Verb& program);
void add_set(const Verb& program);

void add_helm_upgrade(const Verb& program, NewLocator new_locator);

// What replaces `upgrade` and `set` in Kubernetes.
inline constexpr const char* upgrade_with_helm =
    "in Kubernetes, change the image: helm upgrade RELEASE CHART --reuse-values --set "
    "quorate.image.tag=TAG; for another minor release of etcd, run kubectl quorate upgrade --etcd "
    "3.7";
inline constexpr const char* set_with_helm =
    "in Kubernetes, settings are values of the chart: helm upgrade RELEASE CHART --reuse-values "
    "--set quorate.settings.KEY=VALUE; for a larger quota, run kubectl quorate resize --storage "
    "SIZE, or set --quota-backend-bytes in controlPlane.backingStore.etcd.embedded.extraArgs";

// Programs call these: `quorate up`, a server, the chart, or kubectl quorate.
void add_run(const Verb& program);
void add_control_plane(const Verb& program);
void add_delete_stuck_pods(const Verb& program);
void add_answer(const Verb& program);
void add_break_tie(const Verb& program);
void add_restore_receive(const Verb& restore);

}  // namespace quorate::cli

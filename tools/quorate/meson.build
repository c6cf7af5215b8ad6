# Everything but main, so that tests can link it.
quorate_cli = static_library('quorate_cli',
  'remote/agents.cpp', 'remote/await.cpp', 'begin_in_pod.cpp', 'verbs/certificates.cpp', 'checks.cpp', 'client_env.cpp', 'verbs/config.cpp', 'verbs/control_plane.cpp', 'create_snapshot.cpp',
  'verbs/down.cpp', 'drill.cpp', 'verbs/explain.cpp', 'verbs/follow.cpp', 'from_snapshot.cpp', 'home.cpp', 'interrupted.cpp', 'verbs/journal.cpp', 'print/json_text.cpp',
  'remote/child.cpp', 'remote/cluster.cpp', 'remote/forward.cpp', 'remote/forwarded_member.cpp', 'kubernetes/members.cpp',
  'kubernetes/pause.cpp', 'kubernetes/picture.cpp', 'kubernetes/plugin.cpp', 'kubernetes/policy.cpp', 'kubernetes/policy_verb.cpp',
  'kubernetes/restore.cpp', 'kubernetes/roster.cpp', 'kubernetes/snapshot.cpp', 'remote/words.cpp',
  'print/live.cpp', 'verbs/log.cpp', 'remote/member.cpp', 'merge.cpp', 'verbs/migrate.cpp', 'verbs/migrate_back.cpp', 'migrate_in_pod.cpp', 'migration_source.cpp', 'migration_state.cpp', 'ordered_restore.cpp', 'pod.cpp', 'prune.cpp', 'print/records.cpp', 'verbs/recover.cpp',
  'print/render.cpp', 'replace_content.cpp', 'verbs/replay.cpp', 'verbs/restore.cpp', 'restore_plan.cpp', 'restore_preview.cpp', 'restored_volume.cpp', 'verbs/run.cpp', 'verbs/scale.cpp', 'verbs/set_aside.cpp', 'setup.cpp', 'verbs/simulator.cpp', 'verbs/snapshot.cpp', 'verbs/status.cpp',
  'supervisor.cpp', 'verbs/up.cpp', 'verbs/upgrade.cpp', 'verbs/version.cpp', 'verbs/wait.cpp', 'migration_run.cpp', 'verbs/migrate_plan.cpp', 'stopped_etcd.cpp', 'remote/target.cpp',
  'kubernetes/causes.cpp', 'kubernetes/replace.cpp', 'kubernetes/resize.cpp', 'verbs/report.cpp',
  'give_up.cpp',
  'kubernetes/restore_order.cpp',
  'verbs/backup.cpp', 'backup_setup.cpp', 'backup_in_pod.cpp', 'kubernetes/backup_store.cpp',
  'await_backup.cpp', 'partial_restore.cpp',
  'backup_file.cpp', 'print/restore_changes.cpp',
  'continuous_backup.cpp', 'print/follow_report.cpp',
  'log_replay.cpp', 'volume_survey.cpp', 'salvage.cpp', 'salvage_plan.cpp',
  'restore/prepare.cpp',
  'remote/operation.cpp', 'remote/last_words.cpp', 'verbs/operation.cpp',
  'rollout/ca_rotation.cpp', 'rollout/generations.cpp', 'rollout/in_pod.cpp', 'rollout/request.cpp', 'verbs/set.cpp',
  'verbs/delete_stuck_pods.cpp', 'kubernetes/unfinished_change.cpp', 'kubernetes/pod_rollout.cpp',
  include_directories: root,
  cpp_args: '-DQUORATE_VERSION="' + meson.project_version() + '"',
  link_with: [cli_lib, adapters_agent, adapters_http, adapters_pod, adapters_migration, adapters_vcluster, adapters_api, adapters_journal, adapters_machine, adapters_pki,
    adapters_process, core, core_wire, replay_lib, incident_lib],
  dependencies: [json, boost, threads],
  override_options: wait_for_others + together)

quorate = executable('quorate', 'main.cpp',
  include_directories: root,
  link_with: quorate_cli,
  build_by_default: true)

# Beside quorate, where `quorate sim` looks for it.
quorate_sim = executable('quorate-sim', '../simulator/main.cpp',
  include_directories: root,
  link_with: simulator_lib,
  build_by_default: true)

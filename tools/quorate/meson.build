# Everything but main, so that tests can link it.
quorate_cli = static_library('quorate_cli',
  'agents.cpp', 'await.cpp', 'begin_in_pod.cpp', 'certificates.cpp', 'checks.cpp', 'client_env.cpp', 'config.cpp', 'control_plane.cpp', 'create_snapshot.cpp',
  'down.cpp', 'drill.cpp', 'explain.cpp', 'follow.cpp', 'from_snapshot.cpp', 'home.cpp', 'interrupted.cpp', 'journal.cpp', 'json_text.cpp',
  'kubectl/child.cpp', 'kubectl/cluster.cpp', 'kubectl/forward.cpp', 'kubectl/forwarded_member.cpp', 'kubectl/members.cpp',
  'kubectl/pause.cpp', 'kubectl/picture.cpp', 'kubectl/plugin.cpp', 'kubectl/policy.cpp', 'kubectl/policy_verb.cpp',
  'kubectl/restore.cpp', 'kubectl/roster.cpp', 'kubectl/snapshot.cpp', 'kubectl/words.cpp',
  'live.cpp', 'log.cpp', 'member.cpp', 'merge.cpp', 'migrate.cpp', 'migrate_back.cpp', 'migrate_in_pod.cpp', 'migration_source.cpp', 'migration_state.cpp', 'ordered_restore.cpp', 'pod.cpp', 'prune.cpp', 'records.cpp', 'recover.cpp',
  'render.cpp', 'replace_content.cpp', 'replace_authority.cpp', 'replay.cpp', 'restart.cpp', 'restore.cpp', 'restore_plan.cpp', 'restore_preview.cpp', 'restored_volume.cpp', 'run.cpp', 'scale.cpp', 'set_aside.cpp', 'setup.cpp', 'simulator.cpp', 'snapshot.cpp', 'status.cpp',
  'supervisor.cpp', 'up.cpp', 'upgrade.cpp', 'version.cpp', 'wait.cpp', 'migration_run.cpp', 'migrate_plan.cpp', 'stopped_etcd.cpp', 'target.cpp',
  'kubectl/causes.cpp', 'kubectl/replace.cpp', 'kubectl/resize.cpp', 'report.cpp',
  'give_up.cpp',
  'kubectl/restore_order.cpp',
  'backup.cpp', 'backup_setup.cpp', 'backup_in_pod.cpp', 'kubectl/backup_store.cpp',
  'await_backup.cpp', 'partial_restore.cpp',
  'backup_file.cpp', 'restore_changes.cpp',
  'continuous_backup.cpp', 'follow_report.cpp',
  'log_replay.cpp', 'volume_survey.cpp', 'salvage.cpp', 'salvage_plan.cpp',
  include_directories: root,
  cpp_args: '-DQUORATE_VERSION="' + meson.project_version() + '"',
  link_with: [cli_lib, adapters_host, adapters_http, adapters_kube, adapters_migration, adapters_vcluster, adapters_api, adapters_journal, adapters_local, adapters_pki,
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

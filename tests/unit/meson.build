# docs/development/testing.md explains the marks `short` and `watched`.
test('wire_frame', executable('wire_frame_test', 'core/wire/frame_test.cpp',
  include_directories: root, link_with: core_wire_frame, dependencies: gtest_main), suite: ['unit', 'short', 'watched'])

# The pure core: decision tables, planners, folding, and every rule of every lifecycle.
test('core', executable('core_test',
  'core/lifecycles/alarm_test.cpp', 'core/lifecycles/backup_test.cpp',
  'core/lifecycles/lease_test.cpp', 'core/lifecycles/cluster_test.cpp',
  'core/facts/doubts_test.cpp', 'core/effects_test.cpp', 'core/engine/engine_test.cpp',
  'core/rules/etcd_versions_test.cpp', 'core/explain_test.cpp', 'core/facts/fold_hashes_test.cpp',
  'core/facts/fold_record_test.cpp', 'core/facts/fold_test.cpp', 'core/rules/identity_test.cpp',
  'core/rules/intent_test.cpp', 'core/rules/looking_test.cpp', 'core/lifecycles/member_test.cpp',
  'core/facts/memory_test.cpp', 'core/rules/membership_plan_test.cpp', 'core/parked_test.cpp',
  'core/lifecycles/process_test.cpp', 'core/rules/readiness_test.cpp',
  'core/rules/sites_test.cpp', 'core/rules/tiebreak_test.cpp',
  'core/rules/record_edits_test.cpp', 'core/rules/recovery_plan_test.cpp',
  'core/rules/recovery_table_test.cpp', 'core/lifecycles/membership_change_test.cpp',
  'core/lifecycles/replica_test.cpp', 'core/lifecycles/space_test.cpp', 'core/step_test.cpp',
  'core/lifecycles/care_test.cpp', 'core/facts/history_test.cpp', 'core/lifecycles/retention_test.cpp',
  'core/lifecycles/downgrade_test.cpp',
  'core/lifecycles/features_test.cpp',
  'core/facts/strength_test.cpp', 'core/lifecycles/version_gate_test.cpp',
  'core/rules/volume_table_test.cpp', 'core/lifecycles/volume_test.cpp',
  'core/lifecycles/migration_test.cpp', 'core/rules/losses_test.cpp',
  'core/rules/deletion_test.cpp', 'core/rules/backup_choice_test.cpp',
  'core/rules/backup_health_test.cpp', 'core/rules/partial_restore_test.cpp',
  'core/rules/found_etcd_test.cpp', 'core/rules/slow_disks_test.cpp', 'core/rules/checkup_test.cpp',
  'core/rules/adoption_test.cpp',
  'core/rules/pod_adoption_test.cpp', 'core/rules/membership_repair_test.cpp', 'core/rules/damage_test.cpp',
  include_directories: root, override_options: in_eights, link_with: [core_engine, core_checkup], dependencies: gtest_main), suite: ['unit', 'short'])

test('core_consensus', executable('core_consensus_test', 'core/consensus/participant_test.cpp',
  'core/consensus/servers_test.cpp', 'core/consensus/set_claim_test.cpp', 'core/consensus/give_up_test.cpp',
  'core/consensus/scaling_test.cpp', 'core/consensus/lock_out_test.cpp',
  include_directories: root, link_with: [core_consensus, core_wire], dependencies: gtest_main), suite: ['unit', 'short'])

test('core_operations', executable('core_operations_test', 'core/lifecycles/operations_test.cpp',
  include_directories: root, link_with: core, dependencies: gtest_main), suite: ['unit', 'short'])

test('core_backup_run', executable('core_backup_run_test', 'core/lifecycles/backup_run_test.cpp',
  include_directories: root, link_with: core, dependencies: gtest_main), suite: ['unit', 'short'])

# Events, decisions, states and records as bytes.
test('wire_messages', executable('wire_messages_test',
  'core/wire/messages_test.cpp', 'core/wire/releases_test.cpp', 'core/wire/schema_test.cpp',
  include_directories: root, override_options: in_eights, link_with: core_wire,
  dependencies: [gtest_main, boost, protobuf]),
  env: {'QUORATE_GOLDEN': meson.project_source_root() / 'tests/golden'}, suite: ['unit', 'short', 'watched'])

test('salvage_ranking', executable('salvage_ranking_test', 'core/rules/salvage_ranking_test.cpp',
  include_directories: root, link_with: core_rules, dependencies: gtest_main), suite: ['unit', 'short'])

test('local_backup', executable('local_backup_test', 'core/rules/local_backup_test.cpp',
  include_directories: root, link_with: core_rules, dependencies: gtest_main), suite: ['unit', 'short'])

test('backup_queue', executable('backup_queue_test', 'core/rules/backup_queue_test.cpp',
  include_directories: root, dependencies: gtest_main), suite: ['unit', 'short'])

test('former_store', executable('former_store_test', 'core/rules/former_store_test.cpp',
  include_directories: root, dependencies: gtest_main), suite: ['unit', 'short'])

test('pod_start', executable('pod_start_test', 'core/rules/pod_start_test.cpp',
  include_directories: root, link_with: core_rules, dependencies: gtest_main), suite: ['unit', 'short'])

test('processes', executable('processes_test', 'core/rules/processes_test.cpp',
  include_directories: root, link_with: core_process, dependencies: gtest_main), suite: ['unit', 'short'])

test('replay', executable('replay_test', 'replay/replay_test.cpp',
  include_directories: root, link_with: replay_lib, dependencies: gtest_main), suite: ['unit', 'short'])

test('sim_report', executable('sim_report_test', 'sim/lanes_test.cpp',
  include_directories: root, link_with: sim_lib, dependencies: gtest_main), suite: ['unit', 'short'])
subdir('core/server')

test('merging', executable('merging_test', 'core/rules/merging_test.cpp',
  include_directories: root, link_with: core_merging, dependencies: gtest_main), suite: ['unit', 'short'])

test('repairs', executable('repairs_test', 'core/rules/repairs_test.cpp',
  include_directories: root, link_with: core, dependencies: gtest_main), suite: ['unit', 'short'])

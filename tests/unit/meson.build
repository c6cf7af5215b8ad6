# tools/test runs the programs of suite `watched` with sanitizers for memory and undefined behaviour.
test('wire_frame', executable('wire_frame_test', 'wire_frame_test.cpp',
  include_directories: root, link_with: core_wire_frame, dependencies: gtest_main), suite: ['unit', 'watched'])

# The pure core: decision tables, planners, folding, and every rule of every lifecycle.
test('core', executable('core_test',
  'core_alarm_test.cpp', 'core_backup_test.cpp', 'core_lease_test.cpp', 'core_cluster_test.cpp', 'core_doubts_test.cpp', 'core_effects_test.cpp',
  'core_engine_test.cpp', 'core_etcd_versions_test.cpp', 'core_explain_test.cpp',
  'core_fold_hashes_test.cpp', 'core_fold_record_test.cpp', 'core_fold_test.cpp',
  'core_identity_test.cpp', 'core_intent_test.cpp', 'core_looking_test.cpp', 'core_member_test.cpp',
  'core_memory_test.cpp', 'core_membership_plan_test.cpp', 'core_parked_test.cpp', 'core_process_test.cpp', 'core_readiness_test.cpp',
  'core_record_edits_test.cpp',
  'core_recovery_plan_test.cpp', 'core_recovery_table_test.cpp', 'core_membership_change_test.cpp',
  'core_replica_test.cpp', 'core_space_test.cpp', 'core_step_test.cpp', 'core_strength_test.cpp',
  'core_version_gate_test.cpp', 'core_volume_table_test.cpp', 'core_volume_test.cpp', 'core_migration_test.cpp',
  'core_losses_test.cpp',
  'core_deletion_test.cpp',
  'core_backup_choice_test.cpp', 'core_backup_health_test.cpp',
  'core_partial_restore_test.cpp',
  'core_adoption_test.cpp',
  include_directories: root, override_options: together, link_with: core_engine, dependencies: gtest_main), suite: ['unit', 'watched'])

test('core_operations', executable('core_operations_test', 'core_operations_test.cpp',
  include_directories: root, link_with: core, dependencies: gtest_main), suite: ['unit', 'watched'])

test('core_backup_run', executable('core_backup_run_test', 'core_backup_run_test.cpp',
  include_directories: root, link_with: core, dependencies: gtest_main), suite: ['unit', 'watched'])

# Events, decisions, states and records as bytes.
test('wire_messages', executable('wire_messages_test',
  'wire_messages_test.cpp', 'wire_releases_test.cpp', 'wire_schema_test.cpp',
  include_directories: root, override_options: together, link_with: core_wire,
  dependencies: [gtest_main, boost, protobuf]),
  env: {'QUORATE_GOLDEN': meson.project_source_root() / 'tests/golden'}, suite: ['unit', 'watched'])

test('salvage_ranking', executable('salvage_ranking_test', 'core_salvage_ranking_test.cpp',
  include_directories: root, link_with: core_rules, dependencies: gtest_main), suite: ['unit', 'watched'])

test('replay', executable('replay_test', 'replay_test.cpp',
  include_directories: root, link_with: replay_lib, dependencies: gtest_main), suite: ['unit', 'watched'])

test('sim_report', executable('sim_report_test', 'sim_lanes_test.cpp',
  include_directories: root, link_with: sim_lib, dependencies: gtest_main), suite: 'unit')

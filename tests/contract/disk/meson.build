disk_tests = executable('disk',
  'move_in_test.cpp', 'separate_wal_test.cpp', 'bbolt_test.cpp', 'before_upgrade_test.cpp', 'damage_test.cpp', 'files.cpp', 'fuzz_test.cpp',
  'membership_test.cpp', 'report_test.cpp', 'set_aside_test.cpp', 'stamp_test.cpp', 'wal_test.cpp', 'witness.cpp',
  'owners_disks_test.cpp',
  include_directories: root, override_options: together,
  link_with: [adapters_disk, test_etcd],
  dependencies: [gtest_main_optimized, gmock, threads])
test('disk', disk_tests, suite: 'contract', timeout: 300)
test('disk_rules', executable('disk_rules', 'files.cpp', 'rules_test.cpp', '../etcd/forms.cpp',
  include_directories: root, override_options: together,
  link_with: [adapters_disk, test_etcd, adapters_process, sim_lib],
  dependencies: [gtest_main_optimized, gmock, openssl, threads]), suite: 'contract', timeout: 300)
test('wal_salvage', executable('wal_salvage', 'files.cpp', 'wal_salvage_test.cpp',
  include_directories: root, override_options: together,
  link_with: adapters_disk, dependencies: [gtest_main, gmock]), suite: 'contract')

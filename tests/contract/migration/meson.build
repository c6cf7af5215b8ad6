test('migration', executable('migration', 'repeater_test.cpp', 'servers_test.cpp',
  include_directories: root, override_options: together,
  link_with: [adapters_migration, test_databases, test_etcd, test_kine], dependencies: [gtest_main]), suite: 'contract', timeout: 300)

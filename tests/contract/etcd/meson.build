etcd_tests = executable('etcd_contract',
  'changes_test.cpp', 'compaction_test.cpp',
  'client_test.cpp',
  'cluster_test.cpp',
  'errors_test.cpp',
  'publication_test.cpp',
  'snapshot_file_test.cpp',
  include_directories: root, override_options: together,
  link_with: test_etcd,
  dependencies: [gtest_main, gmock, openssl])

test('etcd', etcd_tests, suite: 'contract', timeout: 300)

test('etcd_rules', executable('etcd_rules', 'forms.cpp', 'rules_test.cpp',
  include_directories: root, override_options: together,
  link_with: [test_etcd, adapters_process, sim_lib],
  dependencies: [gtest_main, gmock, openssl]), suite: 'contract', timeout: 600,
  priority: 3)  # it waits for most of its time, so others run beside it

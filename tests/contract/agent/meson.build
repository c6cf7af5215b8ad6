host_test = executable('host_test', 'certificates_test.cpp', 'conditions_test.cpp', 'keeper_test.cpp', 'names_test.cpp',
  'notices_test.cpp', 'outbox_test.cpp', 'prober_test.cpp', 'quota_test.cpp', 'causes_test.cpp',
  'etcd_arguments_test.cpp', 'owners_etcd_test.cpp', 'candidates_test.cpp', 'check_runner_test.cpp',
  'owners_options_check_test.cpp', 'loopback_proxy_test.cpp',
  include_directories: root, override_options: together, link_with: [adapters_pod_place, adapters_server_place, test_etcd, test_file_place],
  dependencies: [gtest_main, gmock, boost, threads])
test('host', host_test, suite: 'contract', timeout: 600)

test('agent', executable('agent_test', 'agent_test.cpp', '../../e2e/support/ports.cpp',
  include_directories: root, link_with: [test_file_place, test_process], dependencies: [gtest_main, boost, threads]),
  suite: 'contract', timeout: 300)

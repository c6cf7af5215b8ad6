test('questions', executable('questions_test', 'questions_test.cpp',
  include_directories: root,
  link_with: [adapters_questions, adapters_machine_place, test_etcd], dependencies: [gtest_main, gmock, threads]),
  env: {'QUORATE_BINARY': quorate.full_path()}, depends: quorate, suite: 'contract', timeout: 600)

test('agent_socket', executable('agent_socket_test', 'agent_socket_test.cpp',
  include_directories: root, link_with: adapters_questions, dependencies: [gtest_main, gmock, threads]),
  suite: 'contract')

test('core_server', executable('core_server_test', 'standing_test.cpp', 'calls_test.cpp',
  include_directories: root, link_with: [core_server, core_wire], cpp_args: consensus_args, dependencies: gtest_main),
  suite: ['unit', 'short'])

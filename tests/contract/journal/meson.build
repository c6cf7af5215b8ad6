test('journal', executable('journal_test', 'files_test.cpp', 'views_test.cpp', 'exports_test.cpp',
  'server_journal_test.cpp',
  include_directories: root, override_options: together,
  link_with: [adapters_journal, test_process], dependencies: gtest), suite: 'contract', timeout: 300)
test('journal_releases', executable('journal_releases_test', 'releases_test.cpp',
  '../../../adapters/agent/journaling.cpp', include_directories: root,
  link_with: [adapters_journal, adapters_clock, replay_lib], dependencies: gtest_main),
  env: {'QUORATE_GOLDEN': meson.project_source_root() / 'tests/golden/journals'}, suite: 'contract')
test('journal_full_disk', executable('journal_full_disk_test', 'full_disk_test.cpp',
  include_directories: root, link_with: adapters_agent, dependencies: gtest_main), suite: 'contract')
test('journal_port', executable('journal_port_test', 'port_test.cpp', include_directories: root,
  link_with: [adapters_agent, sim_lib], dependencies: gtest_main), suite: 'contract')

test('local', executable('local_test', 'local_test.cpp',
  include_directories: root, link_with: [adapters_machine, test_process], dependencies: gtest_main),
  env: {'QUORATE_GOLDEN_RECORDS': meson.project_source_root() / 'tests/golden/records'}, suite: 'contract')

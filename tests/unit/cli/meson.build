test('cli', executable('cli_test', 'generations_test.cpp', 'shared_config_test.cpp', 'kubectl_test.cpp', 'merge_test.cpp', 'claims_test.cpp', 'printable_test.cpp', 'records_test.cpp', 'scratch_test.cpp', 'settings_test.cpp', 'status_test.cpp', 'swarm_test.cpp', 'verdict_test.cpp', 'findings_test.cpp',
  'operation_status_test.cpp', 'status_json_test.cpp', 'terminal_test.cpp', 'job_test.cpp', 'release_change_test.cpp', 'failure_test.cpp', 'json_codec_test.cpp', 'replica_names_test.cpp',
  'outside_checks_test.cpp', 'kubeadm_test.cpp', 'sites_test.cpp',
  include_directories: root, override_options: together, link_with: [quorate_cli, simulator_lib], dependencies: [gtest_main, gmock, json]),
  env: {'QUORATE_GOLDEN': meson.project_source_root() / 'tests/golden',
    'QUORATE_COMMANDS_PAGE': meson.project_source_root() / 'docs/reference/commands.md',
    'QUORATE_SETTINGS_PAGE': meson.project_source_root() / 'docs/reference/settings.md'},
  suite: 'unit')

test('fleet', executable('fleet_test', 'fleet_test.cpp',
  include_directories: root, link_with: quorate_cli, dependencies: [gtest_main, gmock, json]), suite: 'unit')

test('history_text', executable('history_text_test', 'history_test.cpp',
  include_directories: root, link_with: quorate_cli, dependencies: [gtest_main, gmock, json]), suite: 'unit')

test('settings_file', executable('settings_file_test', 'settings_file_test.cpp',
  include_directories: root, link_with: quorate_cli, dependencies: [gtest_main, gmock]), suite: 'unit')

test('typed_input', executable('typed_input_test', 'typed_input_test.cpp',
  include_directories: root, link_with: quorate_cli, dependencies: [gtest_main, gmock, json, yaml]), suite: 'unit')

test('client_files', executable('client_files_test', 'client_files_test.cpp',
  include_directories: root, link_with: quorate_cli, dependencies: [gtest_main, gmock, json]), suite: 'unit')

test('pages', executable('pages_test', 'pages_test.cpp',
  include_directories: root, link_with: adapters_status, dependencies: gtest_main), suite: 'unit')

test('tokens', executable('tokens_test', 'tokens_test.cpp', include_directories: root,
  link_with: adapters_servers, dependencies: [gtest_main, gmock]), suite: ['unit'])

test('monitoring', executable('monitoring_test', 'monitoring_test.cpp',
  include_directories: root, link_with: quorate_cli, dependencies: [gtest_main, gmock, json, threads]), suite: 'unit')

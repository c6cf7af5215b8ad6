# Tests of the program from outside, verb by verb.
verbs_test = executable('verbs_test', 'bad_input_test.cpp', 'certificates_test.cpp', 'pod_test.cpp', 'sim_verbs_test.cpp',
  '../../e2e/support/ports.cpp',
  include_directories: root, override_options: together,
  link_with: [adapters_server_place, adapters_pki, test_process], dependencies: [gtest_main, gmock, threads])
foreach name, cases : {'bad_input': 'BadInput.*', 'verbs': '-BadInput.*'}
  test(name, verbs_test,
    args: '--gtest_filter=' + cases,
    env: {'QUORATE_BINARY': quorate.full_path()},
    depends: [quorate, quorate_sim],
    suite: 'contract', timeout: 600)
endforeach

foreach name : ['help', 'old_backups', 'steps']
  test(name, find_program(name + '_test.py'), args: [meson.project_source_root(), quorate], suite: 'contract')
endforeach

test('any_etcd', find_program('any_etcd_test.py'), args: [meson.project_source_root(), quorate], suite: 'contract', timeout: 600)

test('outcome', find_program('outcome_test.py'), args: [meson.project_source_root(), quorate], suite: 'contract', timeout: 300)

test('sudo', find_program('sudo_test.py'), args: [meson.project_source_root(), quorate], suite: 'contract', timeout: 600)

migrating_replica = executable('migrating_replica', 'migrating_replica.cpp',
  include_directories: root, link_with: [cli_lib, test_file_place, adapters_pod_place], dependencies: [optimized, json, threads])
migrate_in_pod = executable('migrate_in_pod', 'migrate_in_pod_test.cpp', '../../e2e/support/writer.cpp', '../../e2e/support/ports.cpp',
  'stopped_etcd_test.cpp', 'restored_data_test.cpp',
  include_directories: root, override_options: together,
  link_with: [quorate_cli, adapters_machine, test_databases, test_etcd, test_kine], dependencies: [gtest_main, gmock, json, threads])
foreach name, how : {'migrate_in_pod': ['-Long*', 'contract'], 'migrate_in_pod-long': ['Long*', ['contract', 'long']]}
  test(name, migrate_in_pod,
    args: '--gtest_filter=' + how[0],
    env: {'QUORATE_BINARY': quorate.full_path()},
    depends: [quorate, migrating_replica],
    suite: how[1], timeout: 600)
endforeach

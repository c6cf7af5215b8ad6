api_server = static_library('api_server', 'api_server.cpp', include_directories: root,
  link_with: [test_etcd, adapters_kube], dependencies: gtest_main)

test('kube_client', executable('kube_test', 'backup_key_test.cpp', 'client_test.cpp', 'conditions_test.cpp', 'events_test.cpp', 'store_test.cpp',
  'termination_test.cpp', 'watch_test.cpp',
  include_directories: root, override_options: together,
  link_with: api_server,
  dependencies: [gtest_main, gmock, boost, json, threads]), suite: 'contract', timeout: 600)

test('kubectl', executable('kubectl_test', 'admission_test.cpp', 'kubectl_test.cpp', include_directories: root,
  link_with: api_server,
  dependencies: [gtest_main, gmock, json, threads]),
  env: {'QUORATE_BINARY': quorate.full_path(), 'QUORATE_ROOT': source_root},
  depends: quorate,
  suite: 'contract', timeout: 600)

test('helm-release', executable('release_test', 'release_test.cpp', include_directories: root,
  link_with: api_server,
  dependencies: [gtest_main, gmock, json, threads]),
  env: {'QUORATE_BINARY': quorate.full_path(), 'QUORATE_ROOT': source_root},
  depends: quorate,
  suite: 'contract', timeout: 600)

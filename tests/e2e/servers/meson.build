servers_tests = executable('servers',
  'machines.cpp',
  'claims_test.cpp',
  'joining_test.cpp',
  'failures_test.cpp',
  'operations_test.cpp',
  'migration_test.cpp',
  'thief_test.cpp',
  include_directories: root, override_options: together,
  cpp_args: '-DQUORATE_SHIFTED_CLOCK="' + shifted_clock.full_path() + '"',
  link_depends: shifted_clock,
  link_with: [e2e_support, adapters_server_place],
  dependencies: [gtest_main_light, gmock, json, threads])

foreach part : range(2)
  test('e2e-servers-@0@'.format(part), servers_tests, suite: 'e2e', args: '--gtest_filter=-Long*',
    env: {'QUORATE_E2E_ETCD': ['3.4', '3.6'][part], 'QUORATE_BINARY': quorate.full_path(),
      'GTEST_TOTAL_SHARDS': '2', 'GTEST_SHARD_INDEX': part.to_string()},
    depends: quorate, priority: 1, timeout: 1500)
endforeach

# Each release of etcd resolves the names of its peers in its own way.
foreach release : ['3.4', '3.5', '3.6', '3.7']
  test('e2e-servers-all-' + release, servers_tests, suite: ['e2e', 'long'],
    args: release == '3.6' ? [] : ['--gtest_filter=*Addresses*:*Ipv6*:*Upgrade*:*Patroni*:*WithoutTls*'],
    env: {'QUORATE_E2E_ETCD': release, 'QUORATE_BINARY': quorate.full_path()},
    depends: quorate, timeout: 5400)
endforeach

servers_tests = executable('servers',
  'machines.cpp',
  'claims_test.cpp',
  'joining_test.cpp',
  'failures_test.cpp',
  'operations_test.cpp',
  'migration_test.cpp',
  'stores_test.cpp',
  'thief_test.cpp',
  'limits_test.cpp',
  'clients_test.cpp',
  'holds_test.cpp',
  'sites_test.cpp',
  'tiebreak_test.cpp',
  include_directories: root, override_options: together,
  cpp_args: '-DQUORATE_SHIFTED_CLOCK="' + shifted_clock.full_path() + '"',
  link_depends: shifted_clock,
  link_with: [e2e_support, adapters_server_place],
  dependencies: [gtest_main_light, gmock, json, threads])

# As `slow_cases` in ../meson.build.
slow_on_servers = ':'.join([
  'ClaimsOfServers.FailWhileOneServer*', 'ClaimsOfServers.FailWhileAPort*', 'ClaimsOfServers.FailWhileThePath*',
  'ClaimsOfAHarmedStore.*IfItWasEmptied', 'HeldServers.KeepTheirMember*', 'OperatedServers.SalvageTheBestCopy*',
])

# This case does not apply to etcd 3.4, which one of the two shards runs.
with_etcdutl = 'ClaimsOfServers.FailWhileARestoreWouldLackEtcdutl'
foreach part : range(2)
  test('e2e-servers-@0@'.format(part), servers_tests, suite: 'e2e', args: f'--gtest_filter=-Long*:@with_etcdutl@:@slow_on_servers@',
    env: {'QUORATE_E2E_ETCD': ['3.4', '3.6'][part], 'QUORATE_BINARY': quorate.full_path(),
      'GTEST_TOTAL_SHARDS': '2', 'GTEST_SHARD_INDEX': part.to_string()},
    depends: quorate, priority: 1, timeout: 1500)
endforeach

# In this split both sides take writes, and one side must stop when the network heals.
split = 'LongFailingServers.StopWhenTheyWereGivenUpAndKeepTheirData'
test('e2e-servers-chosen', servers_tests, suite: 'e2e', args: f'--gtest_filter=@split@:@with_etcdutl@',
  env: {'QUORATE_E2E_ETCD': '3.6', 'QUORATE_BINARY': quorate.full_path()}, depends: quorate, timeout: 900)

foreach shard : range(4)
  test(f'e2e-servers-long-@shard@', servers_tests, suite: ['e2e', 'long'],
    env: {'QUORATE_E2E_ETCD': '3.6', 'QUORATE_BINARY': quorate.full_path(),
      'GTEST_TOTAL_SHARDS': '4', 'GTEST_SHARD_INDEX': shard.to_string()},
    depends: quorate, timeout: 5400)
endforeach

# Each release of etcd resolves the names of its peers in its own way.
foreach release : ['3.4', '3.5', '3.7']
  test('e2e-servers-on-' + release, servers_tests, suite: ['e2e', 'long'],
    args: '--gtest_filter=*Addresses*:*Ipv6*:*Upgrade*:*Patroni*:*WithoutTls*:Sites.*:Tiebreak.*',
    env: {'QUORATE_E2E_ETCD': release, 'QUORATE_BINARY': quorate.full_path()},
    depends: quorate, timeout: 5400)
endforeach

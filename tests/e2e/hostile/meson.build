# Strangers and accidents affect a running cluster while a client writes.
hostile_tests = executable('hostile', 'certificates_test.cpp', 'copies_test.cpp', 'network_test.cpp', 'reports_test.cpp',
  'full_disk_test.cpp', 'storage_test.cpp', 'migration_test.cpp',
  'health_test.cpp', 'start_claim_test.cpp',
  include_directories: root, override_options: together, link_with: [e2e_support, adapters_agent, adapters_pki],
  dependencies: [gtest_main_light, json, threads])

# As `slow_cases` in ../meson.build.
slow_hostile = ':'.join([
  'Copies.ThatStartedWhileTheStoreWasAway*', 'Copies.ThatHavePassedTheBackup*', 'Copies.*RebuiltFromOnlyAfterAWarning',
  'FalseReports.AreRefuted*', 'FullDisk.OfAVolumeKeepsTodaysData*', 'OwnDisk.OneThatIsFullOfLeftovers*',
  'Volume/FrozenDisk.IsNotReady*', 'StalledDisk.*',
])

# Two tests run in parallel, and each case belongs to one of them.
foreach name, cases : {'storage': 'FullDisk.*:Locks.*:OwnDisk*:PowerCut.*-', 'others': '-FullDisk.*:Locks.*:OwnDisk*:PowerCut.*:Long*:'}
  test('hostile-' + name, hostile_tests,
    suite: 'e2e',
    args: '--gtest_filter=' + cases + slow_hostile,
    env: {'QUORATE_BINARY': quorate.full_path()},
    depends: quorate,
    is_parallel: true,
    priority: 2,  # they take longest, and would otherwise start last
    timeout: 900)
endforeach

test('hostile-long', hostile_tests,
  suite: ['e2e', 'long'],
  args: '--gtest_filter=Long*:' + slow_hostile,
  env: {'QUORATE_BINARY': quorate.full_path()},
  depends: quorate,
  timeout: 900)

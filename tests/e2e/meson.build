shifted_clock = shared_library('shifted_clock', 'support/shifted_clock.cpp')
shared_library('slow_syncs', 'support/slow_syncs.cpp')

# A cluster, a client that writes, and helpers that change the cluster.
e2e_cluster = static_library('e2e_cluster',
  'support/cluster.cpp', 'support/lifecycle.cpp', 'support/ports.cpp', 'support/writer.cpp',
  include_directories: root, override_options: together,
  link_with: [adapters_etcd, adapters_machine, adapters_peer, adapters_journal, adapters_disk, adapters_process, adapters_servers, cli_lib, test_process, xv_releases],
  dependencies: [gtest_main_light, json, threads])
# The same with kine, its databases and a control plane.
e2e_support = static_library('e2e_support',
  'support/control_plane.cpp',
  'support/migration.cpp',
  include_directories: root, override_options: together,
  link_with: [e2e_cluster, test_databases, test_kine],
  dependencies: [gtest_main_light, json, threads])

e2e_tests = executable('e2e',
  'backup_test.cpp',
  'clock_test.cpp',
  'control_plane_test.cpp',
  'damage_test.cpp',
  'death_test.cpp',
  'discontinuity_test.cpp',
  'forming_test.cpp',
  'journal_test.cpp',
  'live_test.cpp',
  'migration_test.cpp',
  'peers_test.cpp',
  'public_cases_test.cpp',
  'quorum_loss_test.cpp',
  'record_test.cpp',
  'restore_test.cpp',
  'scaling_test.cpp',
  'snapshot_test.cpp',
  'space_test.cpp',
  'upgrade_test.cpp',
  '../contract/disk/files.cpp',
  'migration_sources_test.cpp',
  'migration_faults_test.cpp',
  'backup_state_test.cpp',
  'right_backup_test.cpp',
  'outliving_test.cpp',
  'one_store_test.cpp',
  include_directories: root, override_options: together,
  cpp_args: '-DQUORATE_SHIFTED_CLOCK="' + shifted_clock.full_path() + '"',
  link_depends: shifted_clock,
  link_with: [e2e_support, adapters_agent, adapters_sql],
  dependencies: [gtest_main_light, json, threads])

# Cases that only `tools/test --long` runs, each with the cases of `--full` that prove the same.
proven_elsewhere = {
  'Damage.ADeletedVolumeIsFilledAgainAlsoThatOfReplicaZero': 'Returning.AServerThatLosesItsDirectoryIsReplacedAlsoTheFirst',
  'Damage.AMissingWalWithItsDbKeptIsSetAside': 'Health.DeletedDataComesBackFromTheOthers',
  'Damage.ATruncatedDbIsSetAside': 'Promise.AnUnusableDatabaseIsKeptByteForByte',
  'Damage.AnEtcdDirectoryEmptiedUnderARunningEtcdIsFilledAgain': 'Health.ANewMemberDoesNotWaitForTheCrashesOfTheFormerOne',
  'Damage.ValueBytesChangedInsideTheDbAreFoundByComparison': 'Large.AVoterWhoseAgentHangsHashesItsOwnContent',
  'Death.AKilledEtcdIsStartedAgain': 'Journals.AReportNamesAKillWhileTheClusterRunsAndAfterItStopped',
  'Death.AllKilledAtOnceComeBackWithEverything': 'Death.UpAndAllKilledThenUpAgain',
  'Etcd/Snapshots.*/v3_5': 'the same cases on 3.4, 3.6 and 3.7',
  'Etcd/SnapshotsOfOneRelease.AreFollowedByEveryChange/*': 'BackupOfAgents.GoesOnWithTheNextLeaderAndBringsEverythingBack',
  'Forecast.NamesThePrefixThatGrows': 'Forecast.NamesTheControlPlaneThatGrows',
  'Forming.OneReplicaForms': 'each case with one replica',
  'From/Migration.EveryRevisionOfKineStaysWhileClientsWrite/MariaDB': 'the same case from PostgreSQL, and Of/Servers.* of tests/contract/migration',
  'Journals.ADeletedOneIsBegunAnew': 'Journals.OneDeletedUnderARunningAgentGoesOnAfterWhatItKnows',
  'Journals.ATornTailIsCut': 'JournalFiles.ATornTailIsCutThere, and Journals.ADamagedOneIsSetAsideWithAReason',
  'Journals.AnotherReplicasOneIsSetAside': 'JournalFiles.AnotherOwnersJournalIsSetAside, and Promise.ACloneOfAnotherReplicasVolumeIsSetAside',
  'Outliving.TenKillsOfAllAgentsRestartNoEtcdAndFailNoRequest': 'the step kill-agents of the test history',
  'Peers.RememberEachOtherThroughADeathAndAWipedVolume': 'Discontinuity.AVolumeRolledBackWithinOneStartIsFoundByAPeersMemory',
  'PublicCases.EtcdOperator1051*': 'Health.AuthenticationGetsTheUserOfTheAgents, and Snapshots.OfFilesNeedNoUserOfEtcd',
  'PublicCases.Kubernetes89595*': 'SnapshotsOfOneRelease.BringBackAClusterThatLostAllItsVolumes',
  'PublicCases.Omni3300*': 'SnapshotsOfOneRelease.AreBegunWithAgainAfterAKill',
  'PublicCases.Rancher42472OnlyThePlannedContentIsRestored': 'RightBackup.IsTheOneThatWasPlanned',
  'Scaling.GrowsByLearnersFromOneToFiveAndShrinksAgain': 'Scaling.RetainedVolumesAreSetAsideAndNeverJoinAgain',
  'Scaling.ThreeToOneInOneStep': 'Task.ScaleRemovesMembersAndKeepsAllWrites',
  'Space.ADatabaseFullOfOldRevisionsGetsRoomAgain': 'Space.AFullDatabaseGetsRoomWhileAMemberStaysAway',
}

# Cases that wait or write for a minute or more on a slow machine. With them, `--full` would take over 90 minutes
# there. `--full` keeps other cases of each subject.
slow_cases = [
  'Damage.ACorruptAlarmEnds*', 'Damage.AFlippedBitUnderARunningEtcd*', 'Damage.AMissingDbWhoseLogWasCompacted*',
  'Damage.AnEmptiedVolumeIsFilledAgainWhileNothing*', 'Damage.DataOnWhichEtcdKeepsExiting*',
  'Death.*ThatStandsStillBeyondTheLimit*', 'Discontinuity.VolumesThatAreMountedTooLate*',
  'Etcd/Snapshots.AreRestoredByEtcdsOwnTools/v3_4', 'QuorumLoss.TwoWipedWhileTheThirdIsDown*',
  'Record.CopiesThatAreLostOrForged*', 'Record.ThatWentBackOnAllServers*', 'Restore.EndsWithoutItsCommand*',
  'Returning.AMajorityOfLostDirectories*', 'Scaling.AStuckLearner*', 'Scaling.AVoterOfNoReplica*',
  'Space.EachMemberIsDefragmented*', 'Space.HistoryIsCompactedBefore*',
]

# `--full` takes each other case once, a quarter of them on each of four releases. Where etcd itself differs between
# releases, the suite xv tests each of them.
foreach shard : range(8)
  release = ['3.4', '3.5', '3.6', '3.7'][shard % 4]
  test(f'e2e-@release@-@shard@', e2e_tests,
    suite: 'e2e',
    args: '--gtest_filter=-Upgrade*:Long*:' + ':'.join(proven_elsewhere.keys() + slow_cases),
    env: {'QUORATE_E2E_ETCD': release, 'QUORATE_BINARY': quorate.full_path(),
      'GTEST_TOTAL_SHARDS': '8', 'GTEST_SHARD_INDEX': shard.to_string()},
    depends: quorate,
    priority: 1,  # the short programs below fill the gaps at the end
    timeout: 1500)
endforeach

# Every case on every supported etcd: Debian's own, the newest of each line, and the releases below the membership
# boundary.
foreach release : ['3.4', '3.5', '3.6', '3.7', '3.5.23', '3.6.10']
  foreach shard : range(4)
    test(f'e2e-@shard@-on-@release@', e2e_tests,
      suite: ['e2e', 'long'],
      args: '--gtest_filter=-Upgrade*:Long*',
      env: {'QUORATE_E2E_ETCD': release, 'QUORATE_BINARY': quorate.full_path(),
        'GTEST_TOTAL_SHARDS': '4', 'GTEST_SHARD_INDEX': shard.to_string()},
      depends: quorate,
      priority: 1,
      timeout: 3000)
  endforeach
endforeach

# Some keys return into a running cluster. The long cases need Kubernetes, or wait for a backup in vain.
partial_restore_tests = executable('partial_restore', 'partial_restore_test.cpp',
  cpp_args: '-DQUORATE_E2E_SUPPORT="' + meson.current_source_dir() + '/support"',
  include_directories: root, link_with: [e2e_support, adapters_agent],
  dependencies: [gtest_main_light, json, threads])
foreach name, cases : {'partial-restore': '-Long*', 'partial-restore-long': 'Long*'}
  test('e2e-' + name, partial_restore_tests,
    suite: cases == 'Long*' ? ['e2e', 'long'] : ['e2e'],
    args: '--gtest_filter=' + cases,
    env: {'QUORATE_E2E_ETCD': '3.6', 'QUORATE_BINARY': quorate.full_path()},
    depends: quorate,
    timeout: 900)
endforeach

test('e2e-history', executable('history', 'history_test.cpp',
    include_directories: root, link_with: [e2e_cluster, adapters_backup], dependencies: [gtest_main_light, gmock, json, threads]),
  suite: 'e2e', env: {'QUORATE_E2E_ETCD': '3.6', 'QUORATE_BINARY': quorate.full_path()}, depends: quorate, timeout: 900)

# The backup on the replicas' own disks. The case with a small disk mounts one, so it has a process of its own.
local_backup_tests = executable('local_backup', 'local_backup_test.cpp',
  include_directories: root, link_with: e2e_cluster, dependencies: [gtest_main_light, json, threads])
slow_local_backup = 'LocalBackup.StaysWithinItsShare*'
foreach name, cases : {'local-backup': 'LocalBackup.*-' + slow_local_backup, 'local-backup-small-disk': 'SmallDisk.*',
    'local-backup-long': 'Long*:' + slow_local_backup}
  test('e2e-' + name, local_backup_tests,
    suite: name.endswith('-long') ? ['e2e', 'long'] : ['e2e'],
    args: '--gtest_filter=' + cases,
    env: {'QUORATE_E2E_ETCD': '3.6', 'QUORATE_BINARY': quorate.full_path()},
    depends: quorate,
    timeout: 900)
endforeach

# Several control planes in one cluster. It needs Kubernetes.
test('e2e-tenants', executable('tenants', 'tenants_test.cpp',
    include_directories: root, link_with: e2e_support, dependencies: [gtest_main_light, json, threads]),
  suite: ['e2e', 'long'], env: {'QUORATE_E2E_ETCD': '3.6', 'QUORATE_BINARY': quorate.full_path()}, depends: quorate, timeout: 1800)

# What takes long, and is proven in other ways as well.
foreach name, cases : {'long': 'Long*:-Long/Migration*', 'migration-faults': 'Long/Migration*'}
  foreach shard : range(4)
    test(f'e2e-@name@-@shard@', e2e_tests,
      suite: ['e2e', 'long'],
      args: '--gtest_filter=' + cases,
      env: {'QUORATE_E2E_ETCD': '3.6', 'QUORATE_BINARY': quorate.full_path(),
        'GTEST_TOTAL_SHARDS': '4', 'GTEST_SHARD_INDEX': shard.to_string()},
      depends: quorate,
      timeout: 5400)
  endforeach
endforeach

# These go from one release to the next, so they need several. Only `--long` builds the old release of 3.5.
# Upgrade.MembersThatTheDatabaseMarksAsRemovedReach36 also takes all members from 3.5 to 3.6 at once.
long_upgrades = ':'.join([
  'UpgradeFromOldRelease.*', 'Upgrade.AllAtOnceFrom35To36', 'Upgrade.OneCommandGoesBackFrom36To35*',
  'Upgrade.ALogThat35Began*', 'Upgrade.ReplicasWithoutAQuorum*', 'Upgrade.AQuestionAboutUsers*',
])
foreach name, cases : {'upgrade': 'Upgrade*-' + long_upgrades, 'upgrade-long': long_upgrades}
  test('e2e-' + name, e2e_tests,
    suite: name == 'upgrade' ? ['e2e'] : ['e2e', 'long'],
    args: '--gtest_filter=' + cases,
    env: {'QUORATE_BINARY': quorate.full_path()},
    depends: quorate,
    priority: 2,  # it takes longest
    timeout: 1500)
endforeach

# The rolling restart of `set`, `upgrade` and the CA rotation.
rollout_tests = executable('rollout', 'rollout_test.cpp',
  include_directories: root, link_with: [e2e_support, adapters_pki], dependencies: [gtest_main_light, json, threads])
rollout_env = {'QUORATE_E2E_ETCD': '3.6', 'QUORATE_BINARY': quorate.full_path()}
test('e2e-rollout', rollout_tests, suite: 'e2e', args: '--gtest_filter=-Long*', env: rollout_env, depends: quorate,
  timeout: 5400)
foreach shard : range(3)
  test(f'e2e-rollout-long-@shard@', rollout_tests, suite: ['e2e', 'long'], args: '--gtest_filter=Long*',
    env: rollout_env + {'GTEST_TOTAL_SHARDS': '3', 'GTEST_SHARD_INDEX': shard.to_string()}, depends: quorate,
    priority: 1, timeout: 5400)
endforeach

# Users, v2 keys and logs on every path by which data moves.
whole_data = executable('whole_data', 'whole_data_test.cpp',
  include_directories: root, link_with: [e2e_support, adapters_agent], dependencies: [gtest_main_light, json, threads])
foreach release : ['3.4', '3.5', '3.6', '3.7']
  test('e2e-whole-data-' + release, whole_data,
    suite: release == '3.6' ? ['e2e'] : ['e2e', 'long'],
    env: {'QUORATE_E2E_ETCD': release, 'QUORATE_BINARY': quorate.full_path()},
    depends: quorate,
    timeout: 900)
endforeach

# Named clients and authentication. Releases of etcd differ in what needs a login.
clients_tests = executable('clients', 'clients_test.cpp',
  include_directories: root, link_with: e2e_support, dependencies: [gtest_main_light, json, threads])
foreach release : ['3.4', '3.5', '3.6', '3.7']
  test('e2e-clients-all-' + release, clients_tests, suite: ['e2e', 'long'],
    env: {'QUORATE_E2E_ETCD': release, 'QUORATE_BINARY': quorate.full_path()}, depends: quorate, timeout: 900)
endforeach
test('e2e-clients', clients_tests, suite: 'e2e', args: '--gtest_filter=-Long*',
  env: {'QUORATE_E2E_ETCD': '3.4', 'QUORATE_BINARY': quorate.full_path()}, depends: quorate, timeout: 900)

backup_run_tests = executable('backup_run', 'backup_run_test.cpp',
  include_directories: root, link_with: [e2e_support, adapters_backup, adapters_import],
  dependencies: [gtest_main_light, json, threads])
test('e2e-backup-run', backup_run_tests, suite: 'e2e', args: '--gtest_filter=-Long*',
  env: {'QUORATE_E2E_ETCD': '3.4', 'QUORATE_BINARY': quorate.full_path()}, depends: quorate, timeout: 600)
test('e2e-backup-run-long', backup_run_tests, suite: ['e2e', 'long'], args: '--gtest_filter=*RunningBackup.*',
  env: {'QUORATE_E2E_ETCD': '3.6', 'QUORATE_BINARY': quorate.full_path()}, depends: quorate, timeout: 900)

# Every copy is damaged. `--full` takes one case on the oldest release.
salvage_tests = executable('salvage', 'salvage_test.cpp', '../contract/disk/files.cpp',
  include_directories: root, override_options: together,
  cpp_args: '-DQUORATE_E2E_SUPPORT="' + meson.current_source_dir() + '/support"',
  link_with: [e2e_support, adapters_agent], dependencies: [gtest_main, gmock, json, threads])
foreach release : ['3.4', '3.5', '3.6', '3.7']
  test('e2e-salvage-all-' + release, salvage_tests,
    suite: ['e2e', 'long'],
    env: {'QUORATE_E2E_ETCD': release, 'QUORATE_BINARY': quorate.full_path()},
    depends: quorate,
    timeout: 5400)
endforeach
test('e2e-salvage', salvage_tests,
  suite: 'e2e',
  args: '--gtest_filter=-Long*',
  env: {'QUORATE_E2E_ETCD': '3.4', 'QUORATE_BINARY': quorate.full_path()},
  depends: quorate,
  timeout: 900)

test('e2e-identity', executable('identity', 'identity_test.cpp',
    include_directories: root, link_with: e2e_cluster, dependencies: [gtest_main_light, gmock, json, threads]),
  suite: 'e2e', env: {'QUORATE_E2E_ETCD': '3.6', 'QUORATE_BINARY': quorate.full_path()}, depends: quorate, timeout: 900)

test('e2e-backup-defaults', executable('backup_defaults', 'backup_defaults_test.cpp',
    include_directories: root, link_with: [e2e_cluster, adapters_server_place],
    dependencies: [gtest_main_light, gmock, json, threads]),
  suite: 'e2e', env: {'QUORATE_E2E_ETCD': '3.6', 'QUORATE_BINARY': quorate.full_path()}, depends: quorate, timeout: 900)

test('e2e-backup-stores', executable('backup_stores', 'backup_stores_test.cpp',
    include_directories: root, link_with: [e2e_cluster, adapters_server_place],
    dependencies: [gtest_main_light, gmock, json, threads]),
  suite: 'e2e', env: {'QUORATE_E2E_ETCD': '3.6', 'QUORATE_BINARY': quorate.full_path()}, depends: quorate, timeout: 900)

large_tests = executable('large', 'large_test.cpp', '../contract/disk/files.cpp',
  include_directories: root, override_options: together, link_with: e2e_support,
  dependencies: [gtest_main_light, json, threads])
foreach name, cases : {'large': '-Long*', 'large-long': 'Long*'}
  test('e2e-' + name, large_tests, suite: cases == 'Long*' ? ['e2e', 'long'] : ['e2e'], args: '--gtest_filter=' + cases,
    env: {'QUORATE_E2E_ETCD': '3.6', 'QUORATE_BINARY': quorate.full_path()}, depends: quorate, timeout: 900)
endforeach

test('e2e-usage', executable('usage', 'usage_test.cpp',
    include_directories: root, link_with: [e2e_support, test_etcd],
    dependencies: [gtest_main_light, json, threads]),
  suite: 'e2e', env: {'QUORATE_E2E_ETCD': '3.6', 'QUORATE_BINARY': quorate.full_path()}, depends: quorate, timeout: 900)

test('e2e-check', executable('check', 'check_test.cpp', 'support/ports.cpp',
    include_directories: root, link_with: test_etcd,
    dependencies: [gtest_main_light, json, threads]),
  suite: 'e2e', env: {'QUORATE_BINARY': quorate.full_path()}, depends: quorate, timeout: 900)

subdir('hostile')
subdir('readme')
subdir('servers')

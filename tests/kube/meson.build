# The files with the cases of `--full`, which compiles only these.
files_in_full_runs = [
  'adoption_test.cpp',
  'backup_test.cpp',
  'damage_test.cpp',
  'kubectl_test.cpp',
  'local_backup_test.cpp',
  'vcluster_test.cpp',
  'waiting_pods_test.cpp',
  'support/cluster.cpp',
  'support/lab.cpp',
  'support/lifecycle.cpp',
  'support/random_kills.cpp',
  '../e2e/support/writer.cpp',
]
other_files = [
  'api_test.cpp',
  'conditions_test.cpp',
  'control_plane_test.cpp',
  'deployed_etcd_test.cpp',
  'dns_test.cpp',
  'forming_test.cpp',
  'journals_test.cpp',
  'killed_changes_test.cpp',
  'killed_operations_test.cpp',
  'migration_test.cpp',
  'network_policy_test.cpp',
  'nodes_test.cpp',
  'partitions_test.cpp',
  'restarts_test.cpp',
  'rollouts_test.cpp',
  'scaling_test.cpp',
  'security_test.cpp',
  'simulator_test.cpp',
  'statefulset_test.cpp',
  'strict_cluster_test.cpp',
]
kube_program = {
  'include_directories': root, 'override_options': together,
  'cpp_args': '-DQUORATE_SOURCE_ROOT="' + source_root + '"',
  'link_with': [adapters_etcd, adapters_kube, adapters_pki, test_kine, test_process],
  'dependencies': [gtest_main, gmock, json, curl, threads],
}
kube_e2e = executable('kube_e2e', files_in_full_runs, other_files, kwargs: kube_program)
kube_chosen = executable('kube_chosen', files_in_full_runs, kwargs: kube_program)

# Each case creates a cluster with the chart and removes it. These are the cases of `--full`: clusters form under
# both policies, are repaired, shrink and roll, and kubectl and a pod report them. The other cases take minutes, or disturb
# what all clusters share.
cases_in_full_runs = [
  'Adoption.*',
  'Backup.*',
  'Damage.ADeletedClaim*UnderOrderedReady',
  'Kubectl.StatusExplainAndMembersDescribeALiveCluster',
  'LocalBackup.*',
  'InVCluster.MovesInFromSQLiteAndHeals',
  'InVCluster.NewValuesThatScaleDownLoseNoWrite',
  'WaitingPods.AnUpgradeWaitsForAPodThatIsDown',
]
kube_cases = ':'.join(cases_in_full_runs)
kube_runs = {
  'kube': [kube_cases, '--jobs', '2'],
  'kube-ipv6': ['StrictCluster.*', '--ip', '6', '--domain', 'corp.example'],
  'kube-1.35': [kube_cases, '--kube', '1.35'],
}

# The other cases, by what they guard. `kube-others` has each case that is not named here.
topics = {
  'adoption': 'LongAdoption.*',
  'api': 'Api.*:Conditions.*:Dns.*:NetworkPolicy.*:Partitions.*',
  'kills': 'LongBackup.*:LongDeployedEtcd.*:LongKilled*:LongMigration.*',
  'migration': 'DeployedEtcd.*:InVCluster.*:Migration.*:VirtualCluster.*',
  'nodes': 'Damage.*:Nodes.*:Restarts.*:Scaling.*',
  'plugin': 'Kubectl.*',
  'rollouts': 'DeletedNamespace.*:Rollouts.*:StatefulSet/*:WaitingPods.*',
}
named_cases = kube_cases
foreach topic, cases : topics
  kube_runs += {'kube-' + topic: [f'@cases@-@kube_cases@']}
  named_cases += ':' + cases
endforeach
kube_runs += {'kube-others': ['-' + named_cases]}

# In pods like vCluster's. Left out are the cases that need OrderedReady, a pod that waits for the quorum, an object
# or a right of Quorate's own chart, or a chart of their own.
not_in_vcluster = ':'.join([
  '*Order*', '*Policy*', '*ReplicaCountIsSetBack', 'Forming.TheQuota*', 'Forming.ASecondRelease*', '*RestrictedProfile',
  '*DeletedCaSecret*',
])
foreach topic, cases : {
  'api': 'Api.*:Conditions.*:Dns.*:Partitions.*',
  'nodes': 'Damage.*:Forming.*:Nodes.*:Restarts.*:Scaling.*',
  'plugin': 'Backup.Brings*:Journals.*:Kubectl.*:Rollouts.*:Security.*',
}
  kube_runs += {'vcluster-' + topic: [f'@cases@-@not_in_vcluster@']}
endforeach

foreach name, what : kube_runs
  program = name == 'kube' ? kube_chosen : kube_e2e
  test(name, find_program(source_root / 'tools/e2e-kube'),
    suite: name == 'kube' ? ['kube'] : ['kube', 'long'],
    args: ['test'] + what,
    env: {'QUORATE_BINARY': quorate.full_path(), 'QUORATE_KUBE_CASES': program.full_path(),
          'QUORATE_KUBE_IN_VCLUSTER': name.startswith('vcluster-') ? '1' : ''},
    depends: [quorate, quorate_sim, program],
    is_parallel: false,
    timeout: name == 'kube' ? 1500 : 7200)
endforeach

# Quorate's own upgrade. A program of its own, so that only this part compiles it.
kube_upgrade = executable('kube_upgrade',
  'upgrade_test.cpp', 'support/cluster.cpp', 'support/lab.cpp', 'support/lifecycle.cpp', '../e2e/support/writer.cpp',
  include_directories: root, override_options: together,
  cpp_args: '-DQUORATE_SOURCE_ROOT="' + source_root + '"',
  link_with: [adapters_etcd, adapters_kube, adapters_pki, test_process],
  dependencies: [gtest_main, gmock, json, curl, threads])
test('kube-upgrade', find_program(source_root / 'tools/e2e-kube'), args: 'test', suite: ['kube', 'long', 'upgrade'],
  env: {'QUORATE_BINARY': quorate.full_path(), 'QUORATE_KUBE_CASES': kube_upgrade.full_path()},
  depends: [quorate, kube_upgrade], is_parallel: false, timeout: 3000)

test('kube-guides', find_program(source_root / 'tools/e2e-kube'), args: 'test', suite: ['kube', 'long'],
  env: {'QUORATE_BINARY': quorate.full_path(), 'QUORATE_KUBE_CASES': meson.current_source_dir() / 'guides_test.py',
        'PYTHONDONTWRITEBYTECODE': '1'},
  depends: quorate, is_parallel: false, timeout: 3000)

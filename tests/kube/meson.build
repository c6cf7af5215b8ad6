kube_e2e = executable('kube_e2e',
  'adoption_test.cpp',
  'api_test.cpp',
  'backup_test.cpp',
  'conditions_test.cpp',
  'control_plane_test.cpp',
  'damage_test.cpp',
  'deployed_etcd_test.cpp',
  'dns_test.cpp',
  'forming_test.cpp',
  'journals_test.cpp',
  'kubectl_test.cpp',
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
  'vcluster_test.cpp',
  'waiting_pods_test.cpp',
  'killed_changes_test.cpp',
  'support/cluster.cpp',
  'support/lab.cpp',
  'support/lifecycle.cpp',
  '../e2e/support/writer.cpp',
  'killed_operations_test.cpp',
  'support/random_kills.cpp',
  include_directories: root, override_options: together,
  cpp_args: '-DQUORATE_SOURCE_ROOT="' + source_root + '"',
  link_with: [adapters_etcd, adapters_kube, adapters_pki, test_kine, test_process],
  dependencies: [gtest_main, gmock, json, curl, threads])

# Each case creates a cluster with the chart and removes it. These are the cases of `--full`: clusters form under
# both policies, are repaired, shrink and roll, and kubectl and a pod report them. The other cases take minutes, or disturb
# what all clusters share.
cases_in_full_runs = [
  'Adoption.*',
  'Backup.*',
  'Damage.ADeletedClaim*UnderOrderedReady',
  'Kubectl.StatusExplainAndMembersDescribeALiveCluster',
  'InVCluster.MovesInFromSQLiteAndHeals',
  'WaitingPods.AnUpgradeWaitsForAPodThatIsDown',
]
kube_cases = ':'.join(cases_in_full_runs)
# In pods like vCluster's. Left out are the cases that need OrderedReady, a pod that waits for the quorum, an object
# or a right of Quorate's own chart, or a chart of their own.
cases_in_vcluster = ':'.join([
  'Api.*', 'Backup.Brings*', 'Conditions.*', 'Damage.*', 'Dns.*', 'Forming.*', 'Journals.*', 'Kubectl.*', 'Nodes.*',
  'Partitions.*', 'Restarts.*', 'Rollouts.*', 'Scaling.*', 'Security.*',
]) + '-' + ':'.join([
  '*Order*', '*Policy*', '*ReplicaCountIsSetBack', 'Forming.TheQuota*', 'Forming.ASecondRelease*', '*RestrictedProfile',
  '*DeletedCaSecret*',
])
kube_runs = {
  'kube': [kube_cases, '--jobs', '2'],
  'kube-long': ['-' + kube_cases],
  'kube-vcluster-long': [cases_in_vcluster],
  'kube-ipv6-long': ['StrictCluster.*', '--ip', '6', '--domain', 'corp.example'],
  'kube-1.35-long': [kube_cases, '--kube', '1.35'],
}
foreach name, what : kube_runs
  test(name, find_program(source_root / 'tools/e2e-kube'),
    suite: name == 'kube' ? ['kube'] : ['kube', 'long'],
    args: ['test'] + what,
    env: {'QUORATE_BINARY': quorate.full_path(), 'QUORATE_KUBE_CASES': kube_e2e.full_path(),
          'QUORATE_KUBE_IN_VCLUSTER': name == 'kube-vcluster-long' ? '1' : ''},
    depends: [quorate, quorate_sim, kube_e2e],
    is_parallel: false,
    timeout: name == 'kube' ? 1500 : 14400)
endforeach

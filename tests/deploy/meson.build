# What users install: the container image, the Helm chart and the other files of a release.
test('image', python, args: [files('image_test.py'), source_root, quorate], depends: quorate,
  env: quiet, suite: 'deploy', timeout: 120)
test('up', python, args: [files('up_test.py'), source_root], env: quiet, suite: 'deploy')
test('chart', python, args: [files('chart_test.py'), source_root], env: quiet, suite: 'deploy', timeout: 120)
test('backup-chart', python, args: [files('backup_chart_test.py'), source_root], env: quiet, suite: 'deploy', timeout: 120)
test('etcd-chart', python, args: [files('etcd_chart_test.py'), source_root], env: quiet, suite: 'deploy', timeout: 120)
test('vcluster-chart', find_program('/usr/bin/python3'), args: [files('vcluster_chart_test.py'), source_root], env: quiet, suite: 'deploy', timeout: 120)
test('alerts', python, args: [files('alerts_test.py'), source_root, quorate], depends: quorate, env: quiet, suite: 'deploy', timeout: 120)
test('release', python, args: [files('release_test.py'), source_root, quorate, 'Release'], depends: [quorate, quorate_sim],
  env: quiet, suite: 'deploy', timeout: 600)
test('release-twice', python, args: [files('release_test.py'), source_root, quorate, 'SecondRelease'],
  depends: [quorate, quorate_sim], env: quiet, suite: ['deploy', 'long'], timeout: 600)
test('distributions', python, args: [files('distributions_test.py'), source_root, quorate], depends: quorate,
  env: quiet, suite: 'deploy', timeout: 600)

# On machines that boot systemd. `--full` takes the three cases that installed_test.py names.
test('installed', python, args: [files('installed_test.py'), source_root, quorate], depends: [quorate, quorate_sim],
  env: quiet, suite: 'deploy', timeout: 900,
  priority: 4)  # it takes longest, and waits for most of its time
foreach name, shards : {'k3s': 1, 'systemd': 1, 'adoption': 2, 'kubeadm': 3, 'ansible': 1, 'sites': 1,
    'two_machines': 1, 'migration_guide': 1}
  foreach shard : range(shards)
    test(shards == 1 ? name : '@0@-@1@'.format(name, shard + 1), python, args: [files(name + '_test.py'), source_root, quorate],
      depends: [quorate, quorate_sim], env: {'PYTHONDONTWRITEBYTECODE': '1', 'QUORATE_SHARD': f'@shard@/@shards@'},
      suite: ['deploy', 'long'], timeout: 3000)
  endforeach
endforeach

# Quorate's own upgrade. The long test builds the last release, and this checkout with a further field in the record.
test('upgrade', python, args: [files('upgrade_test.py'), source_root, quorate], depends: [quorate, quorate_sim],
  env: quiet, suite: ['deploy', 'long', 'upgrade'], timeout: 3000)
test('next-release-fits', python, args: [files('../upgrade/next_release.py'), '--check'], env: quiet, suite: 'deploy')

# Monitoring. The long test has the package, systemd and a real Prometheus.
test('scrape', python, args: [files('scrape_test.py'), source_root, quorate], depends: quorate,
  env: quiet, suite: 'deploy', timeout: 600)
test('prometheus', python, args: [files('prometheus_test.py'), source_root, quorate], depends: [quorate, quorate_sim],
  env: quiet, suite: ['deploy', 'long'], timeout: 1500)

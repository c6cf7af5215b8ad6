# What users install: the container image, the Helm chart and the other files of a release.
test('image', python, args: [files('image_test.py'), source_root, quorate], depends: quorate,
  env: quiet, suite: 'deploy', timeout: 120)
test('up', python, args: [files('up_test.py'), source_root], env: quiet, suite: 'deploy')
test('chart', python, args: [files('chart_test.py'), source_root], env: quiet, suite: 'deploy', timeout: 120)
test('etcd-chart', python, args: [files('etcd_chart_test.py'), source_root], env: quiet, suite: 'deploy', timeout: 120)
test('vcluster-chart', find_program('/usr/bin/python3'), args: [files('vcluster_chart_test.py'), source_root], env: quiet, suite: 'deploy', timeout: 120)
test('alerts', python, args: [files('alerts_test.py'), source_root], env: quiet, suite: 'deploy', timeout: 120)
test('release', python, args: [files('release_test.py'), source_root, quorate], depends: [quorate, quorate_sim],
  env: quiet, suite: 'deploy', timeout: 600)
test('distributions', python, args: [files('distributions_test.py'), source_root, quorate], depends: quorate,
  env: quiet, suite: 'deploy', timeout: 600)
test('k3s', python, args: [files('k3s_test.py'), source_root, quorate], depends: [quorate, quorate_sim],
  env: quiet, suite: ['deploy', 'long'], timeout: 3000)
test('systemd', python, args: [files('systemd_test.py'), source_root, quorate], depends: [quorate, quorate_sim],
  env: quiet, suite: ['deploy', 'long'], timeout: 1500)
test('adoption', python, args: [files('adoption_test.py'), source_root, quorate], depends: [quorate, quorate_sim],
  env: quiet, suite: ['deploy', 'long'], timeout: 3000)
test('kubeadm', python, args: [files('kubeadm_test.py'), source_root, quorate], depends: [quorate, quorate_sim],
  env: quiet, suite: ['deploy', 'long'], timeout: 7200)

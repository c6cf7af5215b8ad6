xv_tests = executable('xv', 'xv_test.cpp',
  include_directories: root, link_with: simulator_lib, dependencies: gtest_main_light)

# The releases run in parallel, because clusters of real etcd wait most of the time. `--full` takes the bundled
# default. For the other releases it compares the model with the stored results of real etcd, in the suite scenario.
foreach release : ['3.4', '3.5', '3.6', '3.7', '3.5.23', '3.6.10']
  test('xv-' + release, xv_tests,
    suite: release == '3.6' ? ['xv'] : ['xv', 'long'],
    env: {'QUORATE_XV_ETCD': release,
      'QUORATE_SCENARIOS': meson.project_source_root() / 'scenarios'},
    priority: 2,  # it waits for most of its time, so others run beside it
    timeout: 900)
endforeach

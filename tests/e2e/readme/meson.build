readme_tests = executable('readme', 'promises_test.cpp', 'tasks_test.cpp', 'servers_test.cpp',
  include_directories: root, override_options: together, link_with: e2e_cluster,
  dependencies: [gtest_main_light, json, threads])
readme_env = {'QUORATE_BINARY': quorate.full_path(), 'QUORATE_README': source_root / 'README.md'}

foreach part : range(4)
  test('e2e-readme-@0@'.format(part), readme_tests, suite: ['e2e', 'short-up'],
    env: readme_env + {'QUORATE_E2E_ETCD': '3.4', 'GTEST_TOTAL_SHARDS': '4', 'GTEST_SHARD_INDEX': part.to_string()},
    depends: quorate, timeout: 900)
endforeach
foreach release : ['3.5', '3.6', '3.7', '3.5.23', '3.6.10']
  test('e2e-readme-on-' + release, readme_tests, suite: ['e2e', 'long'],
    env: readme_env + {'QUORATE_E2E_ETCD': release}, depends: quorate, timeout: 1500)
endforeach

test('e2e-guides-on-3.4', find_program('python3'), args: [files('guides_test.py'), source_root, quorate],
  suite: ['e2e', 'long'], timeout: 900)

test('format-fields', executable('format_fields', 'fields_test.cpp',
    include_directories: root, link_with: adapters_machine_place, dependencies: [gtest_main, json, threads]),
  suite: 'contract')

kill_at_change = shared_library('kill_at_change', 'kill_at_change.cpp')
foreach name, how : {'formats': [['Opening', 'Refusals'], ['e2e']],
                     'formats-crashes': [['Crashes'], ['e2e', 'long', 'upgrade']]}
  test(name, python, args: [files('formats_test.py'), source_root, quorate, kill_at_change, how[0]],
    env: quiet, suite: how[1], timeout: 900)
endforeach

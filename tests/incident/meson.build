test('incident', executable('incident_test', 'incident_test.cpp',
  include_directories: root, link_with: incident_lib, dependencies: gtest_main), suite: 'unit')

hostile_page = executable('hostile_page', 'hostile_page.cpp', include_directories: root, link_with: incident_lib,
  dependencies: light)
# Debian's own Python, which has python3-selenium. Chromium and its driver have time limits of their own, which a
# busy machine may break. So the test runs alone, after the other tests of its suite.
test('incident_page', find_program('/usr/bin/python3'), args: [files('page_test.py'), source_root, quorate, hostile_page],
  depends: [quorate, quorate_sim, hostile_page], env: quiet, suite: 'contract', is_parallel: false, priority: -1,
  timeout: 600)

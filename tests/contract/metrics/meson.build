test('metrics', executable('metrics_test', 'metrics_test.cpp', 'page_test.cpp', include_directories: root,
  cpp_args: '-DQUORATE_METRICS_PAGE="@0@"'.format(meson.project_source_root() / 'docs/reference/metrics.md'),
  override_options: together, link_with: adapters_metrics, dependencies: [gtest_main, gmock]), suite: 'contract')

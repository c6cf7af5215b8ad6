adapters_metrics = static_library('adapters_metrics', 'backup.cpp', 'metrics.cpp', include_directories: root,
  link_with: core,
  dependencies: [light, dependency('prometheus-cpp-core', include_type: 'system')], override_options: together)

adapters_log = static_library('adapters_log', 'log.cpp', include_directories: root,
  dependencies: [light, dependency('spdlog', include_type: 'system')])

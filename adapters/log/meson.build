adapters_log = static_library('adapters_log', 'log.cpp', 'systemd_notices.cpp', include_directories: root,
  link_with: adapters_clock,
  dependencies: [light, dependency('spdlog', include_type: 'system')])

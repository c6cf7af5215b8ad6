adapters_clock = static_library('adapters_clock', 'clock.cpp', include_directories: root,
  link_with: core_engine, dependencies: light)

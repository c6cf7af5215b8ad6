replay_lib = static_library('replay', 'replay.cpp', 'timeline.cpp',
  include_directories: root, link_with: [core, core_wire], override_options: together,
  dependencies: optimized)

core_server = static_library('core_server',
  'calls.cpp', 'journal.cpp', 'sending.cpp', 'standing.cpp', 'step.cpp', 'view.cpp',
  include_directories: root, link_with: core_consensus, override_options: in_eights, cpp_args: consensus_args,
  dependencies: pure)

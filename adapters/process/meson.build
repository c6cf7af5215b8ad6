adapters_process = static_library('adapters_process',
  'child.cpp', 'classify.cpp', 'init.cpp', 'log_file.cpp', 'open_files.cpp', 'pid_file.cpp',
  'ready_socket.cpp', 'relay.cpp', 'tail.cpp', 'usage.cpp', 'output_spool.cpp', 'recorded_process.cpp', 'etcd_binary.cpp',
  'keeper.cpp', 'port_users.cpp',
  include_directories: root, link_with: [adapters_base, adapters_clock, adapters_files, core_rules], dependencies: [light, json], override_options: together)

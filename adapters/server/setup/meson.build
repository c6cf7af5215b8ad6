adapters_machine_place = static_library('adapters_machine_place',
  'backup_setup.cpp', 'beginning.cpp', 'client_env.cpp', 'generations.cpp', 'setup.cpp', 'shared_config.cpp',
  'starting_config.cpp',
  # Not in adapters_machine, which also serves programs that have no loop.
  '../../machine/file_watch.cpp',
  include_directories: root, link_with: [adapters_agent, adapters_kubeadm, adapters_migration, adapters_servers],
  dependencies: [light, json, threads], override_options: together)

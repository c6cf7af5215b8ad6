adapters_machine_place = static_library('adapters_machine_place',
  'backup_setup.cpp', 'beginning.cpp', 'client_env.cpp', 'generations.cpp', 'setup.cpp', 'supervisor.cpp',
  include_directories: root, link_with: [adapters_agent, adapters_migration],
  dependencies: [json, threads], override_options: light + together)

adapters_checkup = static_library('adapters_checkup', 'cluster.cpp', 'survey.cpp',
  include_directories: root, link_with: [adapters_backup_run, adapters_status, core_checkup],
  dependencies: [light, openssl], override_options: together)

# Also for programs that run no agent: how durations, sizes and settings are written.
adapters_settings = static_library('adapters_settings', 'settings.cpp', 'yaml_reader.cpp',
  include_directories: root, link_with: [core_model, adapters_files], dependencies: [optimized, yaml], override_options: together)

adapters_config = static_library('adapters_config',
  'backup_settings.cpp', 'plain_backup.cpp', 'etcd_arguments.cpp', 'agent_config.cpp', 'quota.cpp', 'owners_etcd.cpp', 'systemd_syntax.cpp', 'etcd_file.cpp',
  include_directories: root,
  link_with: [adapters_settings, adapters_machine, adapters_peer, adapters_etcd, core_rules],
  dependencies: [light, json, yaml], override_options: together)

subdir('vcluster')

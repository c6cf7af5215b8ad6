adapters_migration = static_library('adapters_migration', 'etcd_source.cpp', 'kine_source.cpp', 'repeater.cpp', 'survey.cpp',
  'open_source.cpp', 'run.cpp', 'state.cpp', 'stopped_etcd.cpp', 'client_switch.cpp', 'source_files.cpp', 'former_store.cpp',
  include_directories: root, link_with: [adapters_clock, adapters_disk, adapters_etcd, adapters_formats, adapters_import, adapters_seed, adapters_sql, core_engine],
  dependencies: [optimized, json], override_options: together)

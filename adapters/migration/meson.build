adapters_migration = static_library('adapters_migration', 'etcd_source.cpp', 'kine_source.cpp', 'repeater.cpp', 'survey.cpp',
  include_directories: root, link_with: [adapters_clock, adapters_disk, adapters_etcd, adapters_import, adapters_sql, core_rules],
  override_options: together)

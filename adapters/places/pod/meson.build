adapters_pod_place = static_library('adapters_pod_place',
  'adoption.cpp', 'backup.cpp', 'beginning.cpp', 'certificates.cpp', 'control_plane.cpp', 'first_process.cpp',
  'generation.cpp', 'identity.cpp', 'migration.cpp', 'pod_checks.cpp', 'pod_place.cpp', 'vcluster.cpp',
  'backup_identity.cpp', 'installation.cpp', 'used_beginning.cpp', 'vcluster_restore.cpp', 'external_database.cpp',
  include_directories: root,
  link_with: [adapters_agent, adapters_kube, adapters_log, adapters_migration, adapters_vcluster],
  dependencies: [light, json, threads], override_options: together)

adapters_revisions = static_library('adapters_revisions',
  'compact.cpp', 'content.cpp', 'kube_object.cpp', 'log_hash.cpp', 'membership_repair.cpp', 'merge.cpp',
  'partial_restore.cpp', 'record.cpp', 'snapshot_writer.cpp', 'trailer.cpp', 'users.cpp', 'usage.cpp',
  'kube_roots.cpp', 'running_db.cpp', 'lost_keys.cpp', 'newest_changes.cpp',
  include_directories: root,
  link_with: [adapters_clock, adapters_disk, adapters_etcd, adapters_pki, core_rules],
  dependencies: [optimized, json], override_options: together)

subdir('import')

adapters_revisions = static_library('adapters_revisions', 'archive.cpp', 'compact.cpp', 'content.cpp', 'deltas.cpp', 'kine.cpp', 'kine_log.cpp', 'kine_writer.cpp', 'log_hash.cpp', 'manifest.cpp', 'merge.cpp', 'packed.cpp',
  'record.cpp', 'retention.cpp', 'schedule.cpp', 'snapshot.cpp', 'snapshot_writer.cpp', 'spool.cpp', 'tail.cpp', 'tail_writer.cpp', 'tar_reader.cpp', 'trailer.cpp',
  'deletion.cpp', 'kube_object.cpp', 'candidates.cpp',
  'partial_restore.cpp',
  'users.cpp', 'zip_reader.cpp',
  include_directories: root, link_with: [adapters_clock, adapters_disk, adapters_etcd, adapters_pki, adapters_sql, adapters_object_store, core_rules],
  dependencies: json, override_options: together)

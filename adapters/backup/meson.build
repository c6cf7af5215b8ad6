adapters_backup = static_library('adapters_backup',
  'candidates.cpp', 'deletion.cpp', 'endorsement.cpp', 'manifest.cpp', 'packed.cpp', 'read_back.cpp', 'retention.cpp', 'schedule.cpp',
  'local_copy.cpp', 'local_store.cpp', 'snapshot.cpp', 'spool.cpp', 'tail.cpp', 'tail_writer.cpp',
  'chain_reader.cpp', 'entries.cpp', 'history.cpp', 'merger.cpp', 'point.cpp',
  include_directories: root,
  link_with: [adapters_object_store, adapters_pki, adapters_revisions, core_merging],
  dependencies: [optimized, json, threads], override_options: together)

# What reads from a running etcd; programs that only read a store do without it.
adapters_backup_run = static_library('adapters_backup_run',
  'continuous_backup.cpp', 'drill.cpp', 'run_reporter.cpp', 'member.cpp', 'prune.cpp', 'default_retention.cpp',
  'unchecked_start.cpp',
  'store_copy.cpp',
  include_directories: root,
  link_with: [adapters_backup, adapters_metrics, adapters_process, core_engine],
  dependencies: [light, json, threads], override_options: together)

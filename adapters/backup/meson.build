adapters_backup = static_library('adapters_backup',
  'candidates.cpp', 'deletion.cpp', 'manifest.cpp', 'packed.cpp', 'retention.cpp', 'schedule.cpp',
  'snapshot.cpp', 'spool.cpp', 'tail.cpp', 'tail_writer.cpp',
  include_directories: root,
  link_with: [adapters_object_store, adapters_pki, adapters_revisions],
  dependencies: json, override_options: ['unity=on', 'unity_size=10'])

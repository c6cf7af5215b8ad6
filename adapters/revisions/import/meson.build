adapters_import = static_library('adapters_import',
  'archive.cpp', 'deltas.cpp', 'kine.cpp', 'kine_log.cpp', 'kine_writer.cpp', 'tar_reader.cpp',
  'zip_reader.cpp',
  include_directories: root,
  link_with: [adapters_object_store, adapters_revisions, adapters_sql],
  dependencies: [optimized, json], override_options: together)

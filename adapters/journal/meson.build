adapters_journal = static_library('adapters_journal',
  'export.cpp', 'journal.cpp', 'opening.cpp', 'overflow.cpp', 'server_journal.cpp', 'store.cpp',
  include_directories: root, link_with: [adapters_files, core_base, core_wire], dependencies: [optimized, rocksdb], override_options: together)

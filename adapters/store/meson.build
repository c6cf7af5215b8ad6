adapters_store = static_library('adapters_store', 'directory.cpp', 'inflater.cpp', 'open.cpp', 'packing.cpp', 'patient_client.cpp', 'program_filter.cpp', 'registry.cpp', 'registry_access.cpp', 's3.cpp', 's3_access.cpp', 'check.cpp', 'remote.cpp',
  include_directories: root, link_with: [adapters_files, adapters_http], dependencies: rocksdb, override_options: light)

adapters_object_store = static_library('adapters_object_store', 'directory.cpp', 'inflater.cpp', 'open.cpp', 'packing.cpp', 'program_filter.cpp', 'registry.cpp', 'registry_access.cpp', 'retrying_client.cpp', 's3.cpp', 's3_access.cpp', 'check.cpp',
  'origin.cpp', 'rclone.cpp', 'registry_repository.cpp', 's3_bucket.cpp', 's3_credentials.cpp', 's3_error.cpp', 'variables.cpp', 'xml.cpp', 'remote.cpp',
  'aws_profiles.cpp', 'registry_artifact.cpp', 'watchdog.cpp', 'tiebreak.cpp',
  include_directories: root, link_with: [adapters_clock, adapters_files, adapters_http],
  dependencies: [light, dependency('expat'), openssl, rocksdb, threads], override_options: together)

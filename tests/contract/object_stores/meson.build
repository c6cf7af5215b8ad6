test('object_stores', executable('object_stores', 'rclone_test.cpp', 'registry_test.cpp', 's3_answers_test.cpp', 's3_credentials_test.cpp', 's3_test.cpp', 'scripted_server.cpp', 'urls_test.cpp', 'program_test.cpp',
  'reading_test.cpp', 'registry_services_test.cpp', 'tiebreak_test.cpp',
  include_directories: root, override_options: together,
  link_with: [adapters_pki, adapters_object_store, test_process], dependencies: [gtest_main, gmock, threads]),
  env: {'QUORATE_SWIFT': meson.current_source_dir() / 'run_swift.py', 'QUORATE_BINARY': quorate.full_path()},
  depends: quorate, suite: 'contract', timeout: 180)

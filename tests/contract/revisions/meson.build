test('revisions', executable('revisions', 'archive_test.cpp', 'deltas_test.cpp', 'kine_test.cpp', 'kine_writer_test.cpp', 'filter_test.cpp', 'packing_test.cpp', 'retention_test.cpp', 's3_test.cpp', 'schedule_test.cpp', 'snapshot_test.cpp', 'tail_test.cpp', 'prune_test.cpp',
  'went_back_test.cpp', 'running_db_test.cpp', '../disk/files.cpp',
  include_directories: root, override_options: together,
  link_with: [adapters_pki, adapters_backup_run, adapters_import, test_etcd, test_kine], dependencies: [gtest_main]),
  env: {'QUORATE_BINARY': quorate.full_path()}, depends: quorate, suite: 'contract', timeout: 150,
  priority: 3)  # it waits for most of its time, so others run beside it

test('store-copy', executable('store_copy', 'store_copy_test.cpp',
  include_directories: root, link_with: adapters_backup_run, dependencies: [gtest_main, threads]), suite: 'contract')

test('backup-history', executable('backup_history', 'history_test.cpp', 'merger_test.cpp',
  include_directories: root, override_options: together,
  link_with: [adapters_backup, test_etcd], dependencies: [gtest_main]), suite: 'contract', timeout: 150)

test('local-store', executable('local_store', 'local_store_test.cpp',
  include_directories: root, link_with: adapters_backup, dependencies: [gtest_main]), suite: 'contract')

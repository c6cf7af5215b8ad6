# What the tests of several programs start and wait for. It is compiled once.
test_process = static_library('test_process', 'process.cpp', include_directories: root,
  dependencies: light)
test_etcd = static_library('test_etcd', 'etcd.cpp', include_directories: root,
  link_with: [test_process, adapters_etcd, adapters_pki], dependencies: light)
test_kine = static_library('test_kine', 'kine.cpp', include_directories: root,
  link_with: [test_process, adapters_files], dependencies: [light, json])
test_databases = static_library('test_databases', 'databases.cpp', include_directories: root,
  link_with: [adapters_sql, test_kine], dependencies: light)
test_file_place = static_library('test_file_place', 'file_place.cpp', include_directories: root,
  link_with: [adapters_machine_place, adapters_servers], dependencies: light)

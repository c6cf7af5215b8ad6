test('store', executable('store_test', 'store_test.cpp', 'place_test.cpp', 'door_test.cpp', include_directories: root,
  link_with: [api_server, test_file_place, adapters_pod_place, adapters_server_place, sim_lib],
  dependencies: [gtest_main, json, threads]), suite: 'contract')

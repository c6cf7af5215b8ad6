test('pki', executable('pki_test', 'ca_test.cpp', 'pki_test.cpp', include_directories: root, override_options: together,
  link_with: adapters_pki, dependencies: [gtest_main, gmock, openssl]), suite: 'contract')

adapters_pki = static_library('adapters_pki',
  'ca.cpp', 'file_set.cpp', 'identity.cpp', 'pki.cpp', 'x509.cpp', 'credentials.cpp', 'signing_key.cpp', 'ca_rotation.cpp',
  'clients.cpp', 'server_key.cpp', 'owners_ca.cpp', 'client_files.cpp', 'password_digest.cpp',
  include_directories: root, link_with: [adapters_clock, adapters_machine],
  dependencies: [light, openssl, json], override_options: together)

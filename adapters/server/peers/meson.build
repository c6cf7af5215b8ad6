adapters_servers = static_library('adapters_servers',
  'calls.cpp', 'hosts_file.cpp', 'local_files.cpp', 'network.cpp', 'store.cpp', 'token.cpp',
  'other_servers.cpp', 'token_uses.cpp', 'batches.cpp',
  include_directories: root, link_with: [core_server, adapters_formats, adapters_machine, adapters_peer, adapters_process],
  dependencies: [light, json, openssl, threads], override_options: together)

curl = dependency('libcurl', version: '>= 7.85')

adapters_http = static_library('adapters_http', 'client.cpp', 's3_signature.cpp', 'server.cpp', 'stream.cpp', include_directories: root,
  link_with: [adapters_base, adapters_clock, adapters_files], dependencies: [light, boost, curl, openssl, threads], override_options: together)

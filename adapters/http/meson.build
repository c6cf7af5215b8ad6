curl = dependency('libcurl', version: '>= 7.85')

adapters_http = static_library('adapters_http', 'client.cpp', 'server.cpp', 'stream.cpp', include_directories: root,
  link_with: [adapters_base, adapters_clock], dependencies: [light, boost, curl, openssl, threads], override_options: together)

curl = dependency('libcurl', version: '>= 7.85')

adapters_http = static_library('adapters_http', 'client.cpp', 'server.cpp', 'stream.cpp', include_directories: root,
  link_with: adapters_base, dependencies: [boost, curl, openssl, threads], cpp_args: together_args, override_options: light + together)

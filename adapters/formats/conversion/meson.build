adapters_conversion = static_library('adapters_conversion',
  'config_directory.cpp', 'former_settings.cpp', 'key_exchange.cpp', 'server_directory.cpp', 'survey.cpp',
  'up_directory.cpp',
  include_directories: root, link_with: [adapters_formats, adapters_server_place],
  dependencies: [light, json, threads], override_options: together)

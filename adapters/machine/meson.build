adapters_machine = static_library('adapters_machine',
  'desired.cpp', 'file_lock.cpp', 'layout.cpp', 'record.cpp', 'record_json.cpp', 'seal.cpp', 'sockets.cpp', 'home.cpp',
  include_directories: root, link_with: [adapters_clock, adapters_files, core_wire],
  dependencies: [light, json, openssl], override_options: together)

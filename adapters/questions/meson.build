adapters_questions = static_library('adapters_questions',
  'answerer.cpp', 'door_line.cpp', 'downloads.cpp', 'line.cpp', 'program_line.cpp', 'records.cpp',
  'agent_socket.cpp', 'ask_status.cpp',
  include_directories: root,
  link_with: [adapters_http, adapters_journal, adapters_migration, adapters_status, core_server, core_wire],
  dependencies: [light, json, threads], override_options: together)

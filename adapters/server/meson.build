adapters_server_place = static_library('adapters_server_place',
  'agent_keeper.cpp', 'directory.cpp', 'door.cpp', 'joining.cpp', 'replication.cpp', 'server.cpp',
  'server_checks.cpp', 'server_place.cpp', 'shared_files.cpp', 'adopting.cpp', 'loopback.cpp',
  'owners_options_check.cpp', 'kubeadm_watch.cpp', 'own_files.cpp', 'announcements.cpp',
  'pages_port.cpp',
  'waiting_stop.cpp',
  include_directories: root, link_with: [adapters_machine_place, adapters_questions, adapters_servers],
  dependencies: [light, json, threads], override_options: together)

adapters_agent = static_library('adapters_agent',
  'agent.cpp', 'backup.cpp', 'certificates.cpp', 'health/disk_probe.cpp', 'health/health.cpp',
  'comparison.cpp', 'journaling.cpp', 'members.cpp', 'names.cpp', 'outbox.cpp', 'peers.cpp', 'prober.cpp',
  'service.cpp', 'store_feed.cpp', 'etcd_start.cpp',
  'stop_request.cpp',
  'etcd_stop.cpp', 'control_plane.cpp', 'inbox.cpp', 'health/replica_health.cpp', 'reporter.cpp',
  include_directories: root,
  link_with: [core_engine, core_wire, adapters_journal, adapters_log, adapters_questions, adapters_status, replay_lib],
  dependencies: [light, boost, json, threads], override_options: together)

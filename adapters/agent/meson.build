# Apart, so that a change of the agent does not compile Asio again.
adapters_loopback_proxy = static_library('adapters_loopback_proxy', 'loopback_proxy.cpp', include_directories: root,
  link_with: core_engine, dependencies: [light, boost, threads])

adapters_agent = static_library('adapters_agent',
  'agent.cpp', 'backup.cpp', 'certificates.cpp', 'health/disk_probe.cpp', 'health/health.cpp',
  'comparison.cpp', 'db_reader.cpp', 'downgrade.cpp', 'journaling.cpp', 'members.cpp', 'names.cpp', 'outbox.cpp', 'peers.cpp', 'prober.cpp',
  'service.cpp', 'store_feed.cpp', 'etcd_command.cpp', 'etcd_start.cpp',
  'stop_request.cpp', 'local_backup.cpp',
  'etcd_stop.cpp', 'control_plane.cpp', 'inbox.cpp', 'health/replica_health.cpp', 'reporter.cpp',
  'health/backup_reader.cpp', 'health/check_runner.cpp', 'health/claim_checks.cpp', 'health/start_checks.cpp',
  'health/scrub.cpp', 'etcd_metrics.cpp', 'problem_ends.cpp', 'failover.cpp', 'tiebreaker.cpp',
  include_directories: root,
  link_with: [adapters_loopback_proxy, core_engine, core_process, core_wire, adapters_journal, adapters_log, adapters_questions, adapters_status, replay_lib],
  dependencies: [light, boost, json, threads], override_options: together)

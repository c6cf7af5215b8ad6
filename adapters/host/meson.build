# Also for programs that run no agent: how durations, sizes and settings are written.
adapters_settings = static_library('adapters_settings', 'settings.cpp', 'yaml_reader.cpp',
  include_directories: root, link_with: [core_model, adapters_files], dependencies: yaml)

adapters_host = static_library('adapters_host',
  'agent.cpp', 'backup.cpp', 'certificates.cpp', 'conditions_of.cpp', 'etcd_arguments.cpp', 'explained_of.cpp',
  'file_watch.cpp', 'former_data.cpp', 'journaling.cpp', 'members.cpp', 'names.cpp', 'notices_of.cpp', 'outbox.cpp', 'peers.cpp', 'places.cpp',
  'pages.cpp', 'private_etcd.cpp', 'prober.cpp', 'quota.cpp', 'rebuild.cpp', 'service.cpp', 'side_program.cpp', 'status.cpp', 'unresolved.cpp', 'verify_snapshot.cpp', 'findings.cpp',
  'causes.cpp', 'disk_probe.cpp', 'health.cpp', 'store_feed.cpp', 'backup_report.cpp', 'backup_settings.cpp',
  include_directories: root,
  link_with: [adapters_settings, core_engine, core_wire, adapters_base, adapters_clock, adapters_disk, adapters_process,
    adapters_journal, adapters_local, adapters_pki, adapters_etcd, adapters_revisions, adapters_api, adapters_peer,
    adapters_http, adapters_log, adapters_metrics],
  dependencies: [boost, json, threads], override_options: light + together)

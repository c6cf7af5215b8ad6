adapters_seed = static_library('adapters_seed',
  'former_data.cpp', 'private_etcd.cpp', 'rebuild.cpp', 'verify_snapshot.cpp',
  'consent.cpp', 'staged_source.cpp', 'restored_data.cpp', 'restorer.cpp',
  'backup_file.cpp', 'log_replay.cpp', 'log_start.cpp', 'restore_source.cpp', 'stopped_member.cpp', 'volume_survey.cpp', 'former_identity.cpp',
  'member_salvage.cpp',
  include_directories: root,
  link_with: [adapters_base, adapters_clock, adapters_config, adapters_disk, adapters_etcd,
    adapters_machine, adapters_pki, adapters_process, adapters_backup_run, adapters_import],
  dependencies: [light, json], override_options: together)

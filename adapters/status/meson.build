adapters_status = static_library('adapters_status',
  'backup_report.cpp', 'second_store.cpp', 'causes.cpp', 'claims.cpp', 'conditions_of.cpp', 'explained_of.cpp', 'findings.cpp',
  'losses.cpp', 'notices_of.cpp', 'pages.cpp', 'status.cpp', 'unresolved.cpp',
  'operation_report.cpp', 'status_json.cpp', 'merge.cpp', 'prompt.cpp', 'tolerance.cpp', 'health_conditions.cpp',
  'split_note.cpp', 'repairs.cpp', 'sites.cpp', 'tiebreak.cpp',
  include_directories: root,
  link_with: [core, core_claims, adapters_config, adapters_http, adapters_metrics, adapters_seed],
  dependencies: [light, json], override_options: together)

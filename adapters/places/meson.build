adapters_places = static_library('adapters_places', 'machine_place.cpp', 'pod_place.cpp',
  # Not in adapters_machine, which also serves programs that have no loop.
  '../machine/file_watch.cpp',
  include_directories: root,
  link_with: [adapters_base, adapters_config, adapters_machine, adapters_kube],
  dependencies: [json, threads], override_options: light + together)

adapters_kube = static_library('adapters_kube',
  'access.cpp', 'client.cpp', 'conditions.cpp', 'events.cpp', 'objects.cpp', 'own_secret.cpp', 'pki.cpp', 'store.cpp', 'watch.cpp', 'client_secret.cpp', 'backup_secrets.cpp',
  'termination.cpp', 'stuck_pods.cpp', 'follower.cpp', 'object_cache.cpp', 'vcluster.cpp',
  'secret_copy.cpp',
  include_directories: root, link_with: [core_wire, adapters_base, adapters_clock, adapters_machine, adapters_pki],
  dependencies: [light, curl, json, threads], override_options: together)

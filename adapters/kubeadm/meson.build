adapters_kubeadm = static_library('adapters_kubeadm',
  'cluster_configuration.cpp', 'node.cpp', 'shared_settings.cpp', 'static_pod.cpp',
  include_directories: root, link_with: [adapters_config, adapters_pki, core_rules],
  dependencies: [light, json, yaml, openssl], override_options: together)

xv_lib = static_library('xv',
  'damage.cpp', 'flags.cpp', 'port_range.cpp', 'proxies.cpp', 'real.cpp', 'releases.cpp', etcd_headers,
  include_directories: root, override_options: together,
  cpp_args: ['-isystem', meson.project_build_root()],
  link_with: [adapters_disk, adapters_etcd, adapters_machine, adapters_process, sim_lib],
  dependencies: [optimized, boost, protobuf, grpcpp, threads])

# Also for tests that need no simulator.
xv_releases = static_library('xv_releases', 'releases.cpp',
  include_directories: root, link_with: adapters_process, dependencies: light)

xv_lib = static_library('xv',
  'damage.cpp', 'flags.cpp', 'port_range.cpp', 'proxies.cpp', 'real.cpp', etcd_headers,
  include_directories: root, override_options: together,
  cpp_args: ['-isystem', meson.project_build_root()],
  link_with: [adapters_disk, adapters_etcd, adapters_machine, adapters_process, sim_lib, xv_releases],
  dependencies: [optimized, boost, protobuf, grpcpp, threads])

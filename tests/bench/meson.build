# Not part of any test suite: run `meson compile bench`, then tests/bench/*_bench, with --benchmark_format=json for
# programs. Only the numbers of a release build are meaningful.
benchmark = dependency('benchmark', required: false, include_type: 'system')
if benchmark.found()
  core_bench = executable('core_bench', 'core_bench.cpp', include_directories: root,
    link_with: [core_engine, core_wire], dependencies: [optimized, benchmark], build_by_default: false)
  replay_bench = executable('replay_bench', 'replay_bench.cpp', include_directories: root,
    link_with: [replay_lib, sim_lib], dependencies: [optimized, benchmark], build_by_default: false)
  sim_bench = executable('sim_bench', 'sim_bench.cpp', 'heap.cpp', include_directories: root,
    link_with: sim_lib, dependencies: [optimized, benchmark], build_by_default: false)
  fleet_bench = executable('fleet_bench', 'fleet_bench.cpp', include_directories: root,
    link_with: [sim_lib, core_wire], dependencies: [optimized, dependency('nlohmann_json', include_type: 'system')],
    build_by_default: false)
  alias_target('bench', core_bench, fleet_bench, replay_bench, sim_bench)
endif
if get_option('product')
  executable('migration_client', 'migration_client.cpp', include_directories: root, link_with: [adapters_backup, adapters_import],
    build_by_default: false, dependencies: optimized)
  executable('load_client', 'load_client.cpp', include_directories: root, link_with: adapters_etcd,
    build_by_default: false, dependencies: optimized)
endif

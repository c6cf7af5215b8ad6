# Not part of any test suite: run `meson compile bench`, then tests/bench/*_bench, with --benchmark_format=json for
# programs. Only the numbers of a release build are meaningful.
benchmark = dependency('benchmark', required: false, include_type: 'system')
if benchmark.found()
  sim_bench = executable('sim_bench', 'sim_bench.cpp', 'heap.cpp', include_directories: root,
    link_with: sim_lib, dependencies: [optimized, benchmark], build_by_default: false)
  alias_target('bench', sim_bench)
endif
if get_option('product')
  executable('migration_client', 'migration_client.cpp', include_directories: root, link_with: [adapters_backup, adapters_import],
    build_by_default: false, dependencies: optimized)
  executable('load_client', 'load_client.cpp', include_directories: root, link_with: adapters_etcd,
    build_by_default: false, dependencies: optimized)
endif

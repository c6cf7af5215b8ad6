# Lives of whole clusters, and the simulator that runs them.
sim_tests = executable('sim_tests', 'sim_apart_test.cpp', 'sim_boundaries_test.cpp', 'sim_host_test.cpp', 'sim_leap_laws.cpp',
  'sim_lives_test.cpp', 'sim_oracle_bites.cpp', 'sim_properties.cpp', 'sim_tape_test.cpp', 'sim_twice_test.cpp',
  '../../tools/simulator/apart.cpp', 'sim_migration_test.cpp', 'sim_lock_out_test.cpp', 'sim_kubeadm_test.cpp', 'sim_findings_test.cpp', 'sim_excuses_test.cpp',
  include_directories: root, override_options: together, link_with: sim_lib, dependencies: gtest_main_optimized)

# Seeds 1 to 300, and those in covering_seeds.txt. The long ones start first, so that no core is idle at the end.
test('sim_lives', sim_tests, args: '--gtest_filter=Lives.*',
  env: {'QUORATE_WAIVERS': meson.current_source_dir() / 'coverage_waivers.txt',
    'QUORATE_COVERING_SEEDS': meson.current_source_dir() / 'covering_seeds.txt'},
  suite: ['property', 'short'], priority: 2, timeout: 3600)
test('sim_fresh_lives', sim_tests, args: '--gtest_filter=LongLives.*', suite: ['property', 'long'], timeout: 3600)

# Each fault at each command of each reference, and in long runs each pair of a few of them.
boundaries = 'Edges.*:Enumeration.*:Of/EveryBoundary.*'
pairs = 'Of/EveryPairOfBoundaries.*'
boundaries_env = {'QUORATE_SCENARIOS': meson.project_source_root() / 'scenarios',
  'QUORATE_BOUNDARY_WAIVERS': meson.current_source_dir() / 'boundary_waivers.txt'}
test('sim_boundaries', sim_tests, args: '--gtest_filter=' + boundaries, env: boundaries_env,
  suite: 'property', priority: 1, timeout: 900)
# Four parts of the long run, each with a shard for each of two cores.
foreach shard : range(8)
  test('sim_boundary_pairs-@0@-@1@'.format(shard / 2 + 1, shard % 2), sim_tests, args: '--gtest_filter=' + pairs,
    env: boundaries_env + {'GTEST_TOTAL_SHARDS': '8', 'GTEST_SHARD_INDEX': shard.to_string()},
    suite: ['property', 'long'], timeout: 3600)
endforeach

test('sim', sim_tests, args: '--gtest_filter=-Lives.*:LongLives.*:' + boundaries + ':' + pairs, env: boundaries_env,
  suite: 'property', timeout: 900)

test('sim_backups', executable('sim_backups', 'sim_backup_test.cpp',
  include_directories: root, link_with: sim_lib, dependencies: gtest_main), suite: 'property', timeout: 900)

test('sim_servers', executable('sim_servers', 'sim_servers_test.cpp',
  include_directories: root, link_with: sim_lib, dependencies: gtest_main), suite: 'property', timeout: 900)

# Only useful together with another build, which --long makes.
test('sim_digests', executable('sim_digests', 'sim_digests.cpp',
  include_directories: root, link_with: sim_lib, dependencies: gtest_main_optimized),
  env: {'QUORATE_SCENARIOS': meson.project_source_root() / 'scenarios',
    'QUORATE_DIGESTS_HERE': meson.project_build_root() / 'sim_digests.txt'},
  suite: ['property', 'long'], timeout: 600)

# The laws of core/wire and of the replay.
rapidcheck = compiler.find_library('rapidcheck')
test('wire_properties', executable('wire_properties', 'main.cpp', 'engine_laws.cpp', 'frame_laws.cpp', 'replay_properties.cpp',
  'wire_properties.cpp',
  include_directories: root, override_options: together, link_with: [core_engine, core_wire, replay_lib],
  dependencies: [gtest, boost, rapidcheck]),
  suite: ['property', 'short'], timeout: 300)

# Laws of the pure core: membership plans against a second implementation, steps over any events.
test('core_laws', executable('core_laws', 'main.cpp', 'core_alarm_laws.cpp', 'core_arithmetic_laws.cpp', 'core_fold_laws.cpp', 'core_invariant_laws.cpp',
  'core_plan_test.cpp', 'core_recovery_laws.cpp', 'core_step_test.cpp',
  include_directories: root, override_options: together, link_with: core, dependencies: [gtest, rapidcheck]),
  suite: ['property', 'short'], timeout: 600)

# Which backup is restored and which are pruned, in 100,000 histories of clusters that share a store.
test('backup_history_laws', executable('backup_history_laws', 'main.cpp', 'backup_history_laws.cpp',
  include_directories: root, override_options: together, link_with: core_rules, dependencies: [gtest, rapidcheck]),
  env: {'QUORATE_LAW_CASES': '100000'}, suite: ['property', 'short'], timeout: 300)

test('exact_restore_laws', executable('exact_restore_laws', 'main.cpp', 'exact_restore_laws.cpp',
  include_directories: root, override_options: together, link_with: core_rules, dependencies: [gtest, rapidcheck]),
  suite: ['property', 'short'], timeout: 300)

test('salvage_laws', executable('salvage_laws', 'main.cpp', 'core_salvage_laws.cpp',
  include_directories: root, override_options: together, link_with: core_rules, dependencies: [gtest, rapidcheck]),
  suite: ['property', 'short'], timeout: 300)

# Laws of the simulator: of its kernel, and of whole lives. Whole lives are expensive, so their laws take few cases,
# and under a sanitizer each takes ten times as long.
sim_laws = executable('sim_laws', 'main.cpp', 'sim_fork_laws.cpp', 'sim_laws.cpp',
  include_directories: root, override_options: together, link_with: sim_lib, dependencies: [gtest, rapidcheck])
kernel_laws = 'KernelLaw.*:QueueLaw.*:StreamsLaw.*'
test('sim_laws', sim_laws, args: '--gtest_filter=' + kernel_laws, suite: ['property', 'short'], timeout: 300)
test('sim_fork_laws', sim_laws, args: '--gtest_filter=-' + kernel_laws,
  env: {'QUORATE_LAW_CASES': '60'},
  suite: 'property', timeout: 600)

# Laws of the adapters that read files. Their sources are compiled here, so that the laws also run under the
# sanitizers, where the product is not built.
adapters = '../../adapters/'
test('reader_laws', executable('reader_laws', 'main.cpp', 'reader_laws.cpp',
  '../contract/disk/files.cpp',
  adapters + 'base/file_writer.cpp', adapters + 'base/files.cpp', adapters + 'base/set_aside.cpp', adapters + 'clock/clock.cpp', adapters + 'disk/bbolt.cpp', adapters + 'disk/checksum.cpp',
  adapters + 'disk/examine.cpp', adapters + 'disk/file.cpp', adapters + 'disk/identity.cpp',
  adapters + 'disk/membership.cpp', adapters + 'disk/owners_disks.cpp', adapters + 'disk/separate_wal.cpp', adapters + 'disk/snap.cpp',
  adapters + 'disk/volume.cpp', adapters + 'base/wording.cpp',
  adapters + 'config/settings.cpp', adapters + 'machine/desired.cpp', adapters + 'machine/file_lock.cpp', adapters + 'disk/wal.cpp',
  adapters + 'base/lock_holders.cpp', adapters + 'base/units.cpp',
  adapters + 'base/deleted_on_signal.cpp', adapters + 'config/yaml_reader.cpp', adapters + 'json/reader.cpp',
  adapters + 'base/opened_files.cpp', adapters + 'base/reserve.cpp',
  include_directories: root, override_options: in_eights, link_with: core_wire,
  dependencies: [gtest, rapidcheck, dependency('nlohmann_json', include_type: 'system'),
    yaml]), suite: ['property', 'watched'], timeout: 300)

# Each case writes a database and compresses it. One thread makes all of its syncs, so delaying them shows no
# race, and would take more than an hour.
if get_option('product')
  test('backup_laws', executable('backup_laws', 'main.cpp', 'backup_laws.cpp',
    include_directories: root, override_options: together, link_with: adapters_backup,
    dependencies: [gtest, rapidcheck, json]),
    env: {'QUORATE_LAW_CASES': '5000', 'LD_PRELOAD': ''}, suite: 'property', timeout: 300)
endif

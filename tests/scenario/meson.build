# Every scenarios/**/*.scn is a case of its own. Calls of the `watched` functions go through answered.cpp, which
# records the rules that answered.
watched = [
  '_ZN7quorate4stepENS_5StateERKNS_5EventE',
  '_ZN7quorate15plan_membershipERKNS_8PlanViewE',
  '_ZN7quorate13recovery_ruleERKNS_12RecoveryCaseE',
  '_ZN7quorate12version_gateERKNS_11VersionCaseE',
]
watching = []
foreach function : watched
  watching += '-Wl,--wrap=' + function
endforeach

test('scenario', executable('scenario_test', 'scenario_test.cpp', 'answered.cpp', 'membership_cells_test.cpp',
  'rules_test.cpp', 'xv_test.cpp',
  include_directories: root, override_options: together, link_with: sim_lib, dependencies: gtest_main_optimized, link_args: watching),
  suite: ['scenario', 'short'], priority: 2, timeout: 300,
  env: {'QUORATE_SCENARIOS': meson.project_source_root() / 'scenarios',
    'QUORATE_COVERING_SCENARIOS': meson.current_source_dir() / 'covering_scenarios.txt',
    'QUORATE_OUT_OF_REACH': meson.current_source_dir() / 'out_of_reach.txt'})

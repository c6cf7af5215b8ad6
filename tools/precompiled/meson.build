# The ways in which a target is compiled. Each is a dependency that brings its flags, and headers that
# were compiled once with these flags. A target names at most one of them.
#
# No header of the project belongs in headers/. After a change to one of its comments ccache would
# return the former result, and g++ would take the changed header for another one and read it twice.
test_args = ['-Wno-shadow', '-DGTEST_HAS_PTHREAD=1']
lightly = optimizes ? ['-Og'] : []
ways = {
  'pure': ['standard', ['-fno-exceptions']],
  # Debug information spells out each function that MSM inlines with its whole table, which made the
  # program a gigabyte. Backtraces still name the conditions and actions.
  'lifecycle': ['lifecycles', ['-g0', '-fno-exceptions', '-DBOOST_NO_EXCEPTIONS', '-DBOOST_ALL_NO_LIB']],
  'optimized': ['system', []],
  # For code that mostly waits. It compiles in two thirds of the time.
  'light': ['json', lightly],
  'test_optimized': ['tests', test_args],
  'test_light': ['tests', test_args + lightly],
  'test_unoptimized': ['tests', test_args + ['-O0', '-U_FORTIFY_SOURCE']],
}

foreach name, way : ways
  header = way[0] + '.hpp'
  args = way[1]
  stamp = []
  # clang refuses a precompiled header from ccache, because the files are newer.
  if gcc
    owner = static_library(name, 'empty.cpp', cpp_pch: 'headers' / header, include_directories: root,
      cpp_args: args + ['-fpch-preprocess'], build_by_default: false)
    # Meson cannot share a precompiled header among targets. An empty header that is made after it
    # lets them wait for it, and compiles them again when it changes.
    stamp = custom_target(name + '_stamp', input: owner, output: name + '_stamp.hpp', command: ['touch', '@OUTPUT@'])
    args += ['-fpch-preprocess', '-include', f'tools/precompiled/lib@name@.a.p/@header@',
      '-include', f'tools/precompiled/@name@_stamp.hpp']
  endif
  set_variable(name, declare_dependency(sources: stamp, compile_args: args))
endforeach

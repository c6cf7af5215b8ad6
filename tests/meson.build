# Tests are compiled `together` (../meson.build), so local names must differ between files.
gtest = declare_dependency(dependencies: dependency('gtest', main: false), compile_args: '-Wno-shadow')
gtest_main_optimized = declare_dependency(dependencies: dependency('gtest_main', main: true), compile_args: '-Wno-shadow')
# Most tests wait for what they test. Without optimization they take a third less time to compile. Laws, which run
# many cases, and tests that read a whole disk while a cluster waits take `gtest_main_optimized` or `gtest`.
gtest_main = declare_dependency(dependencies: gtest_main_optimized, compile_args: ['-O0', '-U_FORTIFY_SOURCE'])
gmock = dependency('gmock')

subdir('unit')
subdir('scenario')
subdir('property')
subdir('architecture')
# A build for sanitizers or with another compiler does not run the mutants.
if get_option('product')
  subdir('support')
  subdir('mutants')
  subdir('unit/cli')
  subdir('contract')
  subdir('deploy')
  subdir('incident')
  subdir('e2e')
  subdir('history')
  subdir('xv')
  subdir('kube')
  if get_option('fuzz')
    subdir('fuzz')
  endif
endif
subdir('bench')

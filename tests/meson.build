# Tests are compiled `together` (../meson.build), so local names must differ between files.
gtest = [test_optimized, dependency('gtest', main: false)]
# Most tests wait for what they test. Without optimization they take a third less time to compile.
gtest_main = [test_unoptimized, dependency('gtest_main')]
# For tests that read a whole disk while a cluster waits.
gtest_main_light = [test_light, dependency('gtest_main')]
# For laws, which run many cases.
gtest_main_optimized = [test_optimized, dependency('gtest_main')]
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
  subdir('formats')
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

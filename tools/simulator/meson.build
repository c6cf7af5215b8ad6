# All sources but main.cpp, so that tests can link them. The program itself is built beside quorate, which
# runs it.
simulator_lib = static_library('simulator',
  'apart.cpp', 'crash.cpp', 'job.cpp', 'life.cpp', 'life_arguments.cpp', 'task_lives.cpp', 'swarm.cpp',
  'swarm_verbs.cpp', 'verbs.cpp', 'verdict.cpp', 'xv.cpp', 'xv_verb.cpp',
  include_directories: root,
  link_with: [cli_lib, incident_lib, sim_lib, xv_lib],
  dependencies: [light, threads], override_options: together)

# An object of its own: tests/architecture lets it use threads.
sim_enumerate = static_library('sim_enumerate', 'enumerate/enumerate.cpp', include_directories: root, link_with: core_engine,
  dependencies: optimized)
# All that mutants change: tests/mutants links changed copies in place of the whole library.
sim_apart = static_library('sim_apart',
  'faults/episodes.cpp', 'faults/weather.cpp', 'oracles/commands.cpp', 'oracles/contents.cpp',
  'oracles/detection.cpp', 'oracles/identities.cpp', 'oracles/intents.cpp', 'oracles/knowledge.cpp',
  'oracles/oracles.cpp', 'oracles/peace.cpp', 'ports/journal.cpp', 'run/conclude.cpp', 'world/agent.cpp',
  'world/agent_commands.cpp', 'world/raft.cpp', 'world/supervisor.cpp', 'world/world.cpp',
  include_directories: root, link_with: [core_engine, core_server],
  override_options: in_eights, dependencies: optimized)
sim_lib = static_library('sim',
  'coverage/coverage.cpp', 'enumerate/faults.cpp', 'faults/ailments.cpp',
  'faults/catalogue.cpp', 'kernel/queue.cpp', 'oracles/findings.cpp', 'oracles/losses.cpp', 'oracles/starts.cpp',
  'ports/volume.cpp', 'report/lanes.cpp', 'report/milestones.cpp', 'report/report.cpp', 'report/story.cpp',
  'run/checkpoints.cpp', 'run/course.cpp', 'run/run.cpp', 'run/twice.cpp', 'script/script.cpp', 'shrink/shrink.cpp',
  'tape/golden.cpp', 'tape/tape.cpp', 'world/agent_api.cpp', 'world/agent_peers.cpp', 'world/apply.cpp',
  'world/beats.cpp', 'world/checks.cpp', 'world/claims.cpp', 'world/cluster.cpp', 'world/names.cpp',
  'world/versions.cpp', 'xv/model.cpp', 'xv/scenario.cpp', 'xv/stage.cpp', 'xv/tokens.cpp',
  'migration/kine_table.cpp', 'migration/life.cpp', 'backup/life.cpp', 'lock_out/life.cpp',
  'oracles/operations.cpp', 'world/operations.cpp', 'oracles/agreement.cpp', 'world/servers.cpp',
  'world/servers_network.cpp', 'world/servers_person.cpp', 'world/servers_truth.cpp', 'world/owner.cpp', 'world/owner_pods.cpp',
  'oracles/excuses.cpp', 'oracles/lost_writes.cpp', 'oracles/sites.cpp', 'kubeadm/life.cpp', 'world/attendant.cpp',
  include_directories: root, link_with: [sim_apart, sim_enumerate, core_engine, core_server],
  override_options: in_eights, dependencies: optimized)


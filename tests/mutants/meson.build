# Seeded mistakes, and the runner that must find each. Built only on demand: `ninja tests/mutants/quorate-mutants`, or
# by `tools/test --long mutants`. See docs/development/simulator.md.
mutant_files = files('membership.mutants', 'evidence.mutants', 'identity.mutants', 'recovery.mutants', 'authority.mutants', 'process.mutants', 'alarms.mutants', 'content.mutants', 'progress.mutants', 'simulator.mutants', 'oracles.mutants', 'tables.mutants', 'operations.mutants', 'consensus.mutants', 'lock_out.mutants', 'kubeadm.mutants', 'space.mutants', 'server.mutants', 'tiebreak.mutants')

# The files that mutants change. generate.py fails if this list is not exact.
mutated_core = [
  'core/facts/doubts.cpp', 'core/facts/evidence.cpp', 'core/facts/fold.cpp', 'core/facts/growth.cpp', 'core/facts/judging.cpp', 'core/facts/memory.cpp',
  'core/facts/fold_outcome.cpp', 'core/facts/fold_record.cpp', 'core/facts/history.cpp',
  'core/lifecycles/alarm.cpp', 'core/lifecycles/lease.cpp', 'core/lifecycles/cluster.cpp', 'core/lifecycles/member.cpp',
  'core/lifecycles/process.cpp', 'core/lifecycles/membership_change.cpp', 'core/lifecycles/replica.cpp', 'core/lifecycles/space.cpp',
  'core/lifecycles/volume.cpp', 'core/rules/content.cpp', 'core/rules/identity.cpp', 'core/rules/intent.cpp', 'core/rules/looking.cpp',
  'core/rules/membership_plan.cpp', 'core/rules/readiness.cpp', 'core/rules/record_edits.cpp', 'core/rules/recovery_plan.cpp',
  'core/rules/volume_table.cpp', 'core/step.cpp',
  'core/rules/operations.cpp',
  'core/lifecycles/request.cpp', 'core/lifecycles/restart.cpp', 'core/lifecycles/restore.cpp', 'core/lifecycles/rollout.cpp',
  'core/consensus/acceptor.cpp', 'core/consensus/change.cpp', 'core/consensus/participant.cpp',
  'core/consensus/key_list.cpp', 'core/consensus/lock_out.cpp', 'core/consensus/roster.cpp',
  'core/rules/damage.cpp', 'core/server/sending.cpp', 'core/server/standing.cpp',
  'core/rules/server_adoption.cpp', 'core/rules/kubeadm_node.cpp', 'core/rules/admission.cpp', 'core/rules/repairs.cpp',
  'core/rules/sites.cpp', 'core/rules/take_over.cpp', 'core/rules/tiebreak.cpp', 'core/facts/acknowledged.cpp',
  'core/facts/tie.cpp']
mutated_sim = [
  'sim/faults/episodes.cpp', 'sim/faults/weather.cpp', 'sim/oracles/commands.cpp', 'sim/oracles/contents.cpp', 'sim/oracles/detection.cpp', 'sim/oracles/identities.cpp',
  'sim/oracles/intents.cpp', 'sim/oracles/knowledge.cpp', 'sim/oracles/oracles.cpp', 'sim/oracles/peace.cpp', 'sim/ports/journal.cpp', 'sim/run/conclude.cpp',
  'sim/world/agent.cpp', 'sim/world/agent_commands.cpp', 'sim/world/raft.cpp', 'sim/world/supervisor.cpp',
  'sim/world/world.cpp']

mutated_sources = []
mutated_outputs = ['mutants.inc']
foreach path : mutated_core + mutated_sim
  mutated_sources += meson.project_source_root() / path
  mutated_outputs += path.replace('/', '_')
endforeach

mutants = custom_target('mutants',
  input: ['generate.py'] + mutant_files + files(mutated_sources),
  output: mutated_outputs,
  command: [python, '@INPUT0@', meson.project_source_root(), '@OUTDIR@', mutant_files, '--',
    mutated_sources])

core_copies = []
lifecycle_copies = []
consensus_copies = []
server_copies = []
sim_copies = []
foreach i : range(mutated_core.length())
  if mutated_core[i].startswith('core/lifecycles/')
    lifecycle_copies += mutants[1 + i]
  elif mutated_core[i].startswith('core/consensus/')
    consensus_copies += mutants[1 + i]
  elif mutated_core[i].startswith('core/server/')
    server_copies += mutants[1 + i]
  else
    core_copies += mutants[1 + i]
  endif
endforeach
foreach i : range(mutated_sim.length())
  sim_copies += mutants[1 + mutated_core.length() + i]
endforeach
# Facts and rules are compiled together, so the copies replace all of them, even those that no mutant changes.
core_mutated = static_library('core_mutated', core_copies,
  '../../core/facts/sizes.cpp', '../../core/facts/strength.cpp', '../../core/rules/etcd_versions.cpp', '../../core/rules/needs.cpp',
  '../../core/rules/space.cpp', '../../core/rules/version_gate.cpp',
  '../../core/rules/waking.cpp',
  '../../core/rules/found_etcd.cpp', '../../core/rules/adoption.cpp',
  '../../core/rules/pod_adoption.cpp', '../../core/rules/membership_repair.cpp', '../../core/rules/former_data.cpp',
  '../../core/rules/slow_disks.cpp', '../../core/rules/backup/kube_keys.cpp', '../../core/rules/approval.cpp',
  '../../core/rules/maintenance.cpp',
  '../../core/rules/recovery_table.cpp',  # last: not in one group with the table of volumes
  include_directories: root, override_options: in_eights, build_by_default: false, dependencies: pure)
lifecycles_mutated = static_library('lifecycles_mutated', lifecycle_copies, include_directories: root,
  dependencies: [lifecycle, boost], build_by_default: false)
consensus_mutated = static_library('consensus_mutated', consensus_copies, '../../core/consensus/contacts.cpp', '../../core/consensus/set_claim.cpp',
  '../../core/consensus/give_up.cpp',
  include_directories: root, override_options: in_eights, cpp_args: consensus_args, build_by_default: false,
  dependencies: pure)
server_mutated = static_library('server_mutated', server_copies, '../../core/server/calls.cpp',
  '../../core/server/journal.cpp', '../../core/server/step.cpp', '../../core/server/view.cpp',
  include_directories: root, override_options: in_eights, cpp_args: consensus_args, build_by_default: false,
  dependencies: pure)
sim_mutated = static_library('sim_mutated', sim_copies, 'mutated.cpp', include_directories: root,
  override_options: in_eights, build_by_default: false, dependencies: optimized)

# link_whole: only code that is not mutated comes from the product's own libraries.
quorate_mutants = executable('quorate-mutants', 'main.cpp', 'runner.cpp', mutants[0],
  include_directories: root, link_whole: [core_mutated, lifecycles_mutated, consensus_mutated, server_mutated, sim_mutated],
  link_with: sim_lib,
  build_by_default: false, dependencies: optimized)

# Without a compiler: each mutant still fits the sources, so the change that moves its place also repairs it.
test('mutants_fit', python,
  args: [files('generate.py'), meson.project_source_root(), meson.current_build_dir() / 'fitted', mutant_files, '--',
    mutated_sources],
  suite: 'mutants')

test('mutants', quorate_mutants,
  args: ['--scenarios', meson.project_source_root() / 'scenarios', '--jobs', '2',
    '--killers', meson.current_source_dir() / 'killers.txt'],
  suite: ['mutants', 'long'], timeout: 600)

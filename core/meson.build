core_base = static_library('core_base', 'base/check.cpp', 'base/ids.cpp', include_directories: root,
  dependencies: optimized)

# The arrows of the design: each folder sees only those before it.
core_model = static_library('core_model',
  'model/command.cpp', 'model/observation.cpp', 'model/state.cpp',
  include_directories: root, link_with: core_base, override_options: together, dependencies: optimized)
core_facts = static_library('core_facts',
  'facts/acknowledged.cpp', 'facts/doubts.cpp', 'facts/evidence.cpp', 'facts/fold.cpp', 'facts/growth.cpp',
  'facts/judging.cpp', 'facts/memory.cpp', 'facts/sizes.cpp', 'facts/strength.cpp',
  'facts/fold_outcome.cpp', 'facts/fold_record.cpp', 'facts/history.cpp', 'facts/tie.cpp',
  include_directories: root, link_with: core_model,
  override_options: in_eights, dependencies: pure)
# The tables of recovery and of volumes both call their verdicts by the bare name: not in one group of eight.
core_rules = static_library('core_rules',
  'rules/content.cpp', 'rules/etcd_versions.cpp', 'rules/identity.cpp', 'rules/intent.cpp',
  'rules/looking.cpp', 'rules/needs.cpp', 'rules/recovery_plan.cpp', 'rules/recovery_table.cpp',
  'rules/membership_plan.cpp', 'rules/readiness.cpp', 'rules/record_edits.cpp', 'rules/slow_disks.cpp', 'rules/space.cpp',
  'rules/version_gate.cpp', 'rules/volume_table.cpp', 'rules/waking.cpp', 'rules/backup/losses.cpp',
  'rules/backup/deletion.cpp', 'rules/backup/choice.cpp', 'rules/backup/retention.cpp',
  'rules/backup/health.cpp', 'rules/backup/partial_restore.cpp', 'rules/backup/authentication.cpp',
  'rules/backup/results.cpp', 'rules/backup/salvage_ranking.cpp',
  'rules/operations.cpp', 'rules/found_etcd.cpp', 'rules/adoption.cpp', 'rules/server_adoption.cpp',
  'rules/pod_adoption.cpp', 'rules/kubeadm_node.cpp', 'rules/membership_repair.cpp', 'rules/former_data.cpp',
  'rules/backup/kube_keys.cpp',
  'rules/approval.cpp', 'rules/admission.cpp', 'rules/backup/local_backup.cpp', 'rules/damage.cpp',
  'rules/maintenance.cpp', 'rules/repairs.cpp', 'rules/sites.cpp', 'rules/take_over.cpp', 'rules/tiebreak.cpp',
  include_directories: root, link_with: core_facts,
  override_options: in_eights, dependencies: pure)
core_claims = static_library('core_claims', 'rules/claims.cpp', 'rules/placement.cpp',
  'rules/backup/read_back.cpp',
  include_directories: root, link_with: core_base, dependencies: pure)
core_merging = static_library('core_merging', 'rules/backup/merging.cpp',
  include_directories: root, link_with: core_base, dependencies: pure)
# What adapters ask while they carry out a command, or while no agent runs.
core_process = static_library('core_process', 'rules/client_port.cpp', 'rules/first_process.cpp',
  include_directories: root, link_with: core_rules, override_options: together, dependencies: pure)
core_checkup = static_library('core_checkup', 'rules/checkup/checkup.cpp', 'rules/checkup/adoptable.cpp',
  include_directories: root, link_with: core_rules, dependencies: pure)

boost = dependency('boost', version: '>= 1.81', include_type: 'system')
core_lifecycles = static_library('core_lifecycles',
  'lifecycles/alarm.cpp', 'lifecycles/lease.cpp', 'lifecycles/backup.cpp', 'lifecycles/cluster.cpp', 'lifecycles/member.cpp',
  'lifecycles/process.cpp', 'lifecycles/membership_change.cpp', 'lifecycles/replica.cpp', 'lifecycles/space.cpp',
  'lifecycles/volume.cpp', 'lifecycles/migration.cpp', 'lifecycles/backup_run.cpp',
  'lifecycles/request.cpp', 'lifecycles/restart.cpp', 'lifecycles/restore.cpp', 'lifecycles/rollout.cpp',
  'lifecycles/retention.cpp',
  'lifecycles/tuning.cpp',
  'lifecycles/downgrade.cpp',
  'lifecycles/features.cpp',
  'lifecycles/maintenance.cpp',
  include_directories: root, link_with: core_rules, dependencies: [lifecycle, boost])
core = static_library('core', 'step.cpp', 'explain.cpp', 'invariants.cpp', 'parked.cpp', 'findings.cpp',
  include_directories: root, link_with: core_lifecycles, dependencies: pure)

# When it moves a message, g++ 12 warns of the alternatives that the message does not hold.
consensus_args = gcc ? ['-Wno-maybe-uninitialized'] : []
# Stands beside the lifecycles: it takes the place of a host's store, and they do not know of it.
core_consensus = static_library('core_consensus',
  'consensus/acceptor.cpp', 'consensus/change.cpp', 'consensus/participant.cpp', 'consensus/roster.cpp',
  'consensus/contacts.cpp', 'consensus/joining.cpp', 'consensus/set_claim.cpp', 'consensus/give_up.cpp',
  'consensus/scaling.cpp', 'consensus/key_list.cpp', 'consensus/lock_out.cpp',
  include_directories: root, link_with: core_rules, override_options: in_eights, cpp_args: consensus_args,
  dependencies: pure)

subdir('server')
subdir('wire')
subdir('engine')

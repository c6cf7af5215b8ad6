#include "adapters/status/status.hpp"

#include <unistd.h>

#include <algorithm>

#include "adapters/base/word_for.hpp"
#include "adapters/status/findings.hpp"
#include "adapters/status/unresolved.hpp"
#include "core/explain.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/strength.hpp"
#include "core/parked.hpp"
#include "core/rules/etcd_versions.hpp"
#include "core/rules/maintenance.hpp"
#include "core/rules/migration_mark.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/readiness.hpp"
#include "core/rules/sites.hpp"

namespace quorate::agent {
namespace {

// The own etcd's list is always up to date; the linearizable one only while there is work.
const MemberList* list_of(const Facts& facts) {
    if (serves(facts, facts.settings.self) && facts.own_list) return &*facts.own_list;
    if (facts.list) return &*facts.list;
    return facts.own_list ? &*facts.own_list : nullptr;
}

const ListedMember* listed(const Facts& facts, Ordinal ordinal) {
    const MemberList* list = list_of(facts);
    if (list == nullptr) return nullptr;
    for (const ListedMember& member : list->members)
        if (ordinal_of(facts, member) == ordinal) return &member;
    return nullptr;
}

// After a restore or a rebuild that some replica has missed, its etcd may serve as before.
bool is_of_another_cluster(const Facts& facts, const MemberStatus& answer) {
    return answer.answers && facts.record && facts.record->cluster_id != ClusterId{} &&
           answer.cluster_id != facts.record->cluster_id;
}

// The leader is the one that the members with the highest term report.
MemberId leader_id(const Facts& facts, const std::map<std::uint32_t, MemberStatus>& latest) {
    MemberId leader;
    Term term;
    for (const auto& [ordinal, status] : latest) {
        if (!status.answers || status.leader.value == 0 || status.term < term ||
            is_of_another_cluster(facts, status))
            continue;
        term = status.term;
        leader = status.leader;
    }
    return leader;
}

// The newest answer: from the prober, else the last one that was posted to the core.
MemberStatus answer_of(const State& state, const StatusExtras& extras, Ordinal ordinal) {
    if (const auto found = extras.latest.find(ordinal.value); found != extras.latest.end())
        return found->second;
    const ProbeFact* probe = state.facts.probes.find(ordinal);
    return probe == nullptr ? MemberStatus() : probe->status;
}

std::string member_phase(const State& state, MemberId id) {
    const MemberState* member = state.members.find(id);
    return member == nullptr ? "unknown" : word_for(member->phase);
}

// For a replica that does not answer now, the member id comes from the record.
MemberId id_of(const Facts& facts, const MemberStatus& answer, Ordinal ordinal) {
    if (answer.member_id.value != 0 || !facts.record) return answer.member_id;
    const ReplicaEntry* recorded = facts.record->replicas.find(ordinal);
    return recorded == nullptr ? MemberId{} : recorded->member_id;
}

MemberReport member_report(const State& state, const StatusExtras& extras, Ordinal ordinal) {
    const Facts& facts = state.facts;
    const ReplicaAddress& address = facts.settings.addresses.at(ordinal.value);
    MemberStatus answer = answer_of(state, extras, ordinal);
    if (ordinal != facts.settings.self && is_of_another_cluster(facts, answer)) answer = {};
    const ListedMember* entry = listed(facts, ordinal);
    const MemberId id = entry != nullptr ? entry->id : id_of(facts, answer, ordinal);
    // An etcd whose disk hangs goes on to answer after its member was removed.
    const bool is_removed = list_of(facts) != nullptr && !answer.learner && !answer.serves;
    const bool member = entry != nullptr || (answer.answers && !is_removed);
    const bool learner = answer.answers ? answer.learner : entry != nullptr && entry->learner;
    return {.ordinal = ordinal,
            .name = address.name,
            .member_id = id,
            .role = !member   ? Role::none
                    : learner ? Role::learner
                              : Role::voter,
            .leader = id.value != 0 && answer.answers && leader_id(facts, extras.latest) == id,
            .phase = member_phase(state, id),
            .ready = answer.serves,
            .resolves = !answer.unresolved,
            .client_url = address.client_url,
            .peer_url = address.peer_url,
            .revision = answer.revision,
            .raft_term = answer.term,
            .raft_index = answer.index,
            .raft_applied_index = answer.applied,
            .db_size = answer.db_size,
            .db_size_in_use = answer.db_size_in_use,
            .etcd_version = answer.answers ? to_text(answer.version) : "",
            .storage_version =
                answer.storage_version == Version{} ? "" : minor_text(answer.storage_version),
            .site = site_of(state.facts, ordinal)};
}

std::optional<ParkedReport> parked_report(const State& state, const StatusExtras& extras) {
    const auto why = parked(state);
    if (!why) return std::nullopt;
    const std::string dns =
        why->by == ParkedBy::quorum ? unresolved_step(state.facts, extras.latest) : std::string();
    if (!dns.empty()) return ParkedReport{why->by, why->replica, why->reason, {dns}};
    const bool by_migration =
        why->by == ParkedBy::content && has_migration_mark(accused(state.facts));
    return ParkedReport{why->by, why->replica, why->reason, why->next_step, by_migration};
}

// The evidence that destructive rules could use at present (S12).
EvidenceReport evidence_report(const State& state, Subject subject) {
    const Evidence evidence = evidence_of(state, subject);
    EvidenceReport report{name_of(evidence.strength)};
    if (evidence.strength != Strength::unknown) report.age_ms = (state.now - evidence.at).us / 1000;
    return report;
}

SetAsideReport set_aside_report(const FormerData& data) {
    SetAsideReport report;
    for (const Kept& one : data.kept)
        report.kept.push_back({one.path.string(), one.reason, one.at, one.bytes, one.epoch});
    for (const Deleted& one : data.deleted)
        report.deleted.push_back({one.what.path.string(), one.because});
    return report;
}

AgentReport agent_report(const State& state, const StatusExtras& extras) {
    const Facts& facts = state.facts;
    AgentReport report{
        .pid = ::getpid(),
        .quota = extras.quota.value == UINT64_MAX ? Bytes{} : extras.quota,
        .awaits_peers = awaits_peers(state, answer_of(state, extras, facts.settings.self)),
        .evidence = {evidence_report(state, Subject::members),
                     evidence_report(state, Subject::content),
                     evidence_report(state, Subject::volume),
                     evidence_report(state, Subject::record)},
        .control_plane = extras.control_plane,
        .etcd_failures = state.process.failures,
        .etcd_trusts = extras.etcd_trusts,
        .problems = extras.problems,
        .denies_agent = std::ranges::any_of(extras.problems, &Finding::serves_clients),
        .disk_stalls = extras.disk_stalls,
        .sync_time = extras.sync_time,
        .stop_waits_for = deferred_stop_waits_for(facts),
        .refusal = state.request.refusal,
        .set_aside = set_aside_report(extras.former_data),
        .compacted_by = compactor_of(facts),
        .snapshot_count = extras.snapshot_count,
        .build = extras.build,
        .feature_level = facts.settings.feature_level,
        .asks_first = facts.settings.policy.asks_first,
        .repairs = waiting_repairs(state),
        .leader_site = facts.settings.leader_site,
        .tiebreak = extras.tiebreak,
        .round_trips = extras.round_trips};
    if (report.quota != Bytes{}) report.forecast = space_forecast(state);
    if (extras.etcd_pid != 0) report.etcd_pid = extras.etcd_pid;
    if (!extras.certificate.advice.empty()) report.certificate = extras.certificate;
    // A requested stop is no failure.
    if (!facts.etcd_running && facts.last_exit && state.process.failures > 0 &&
        facts.last_exit->exit_class != ExitClass::stopped)
        report.etcd_exit = explain(Observation{EtcdExited{*facts.last_exit}});
    return report;
}

MemberReport own_report(const State& state, const StatusExtras& extras) {
    const Settings& settings = state.facts.settings;
    MemberReport self = member_report(state, extras, settings.self);
    self.ready = is_ready(state, answer_of(state, extras, settings.self)) &&
                 first_unready(extras.problems) == nullptr;
    self.phase = extras.is_stuck ? "stuck" : word_for(state.replica.phase);
    if (self.etcd_version.empty()) self.etcd_version = to_text(settings.etcd_version);
    self.agent = agent_report(state, extras);
    return self;
}

// A restore is done once the seed has the data, and then the cluster has only that member.
bool joins_after_restore(const Facts& facts, const StatusExtras& extras) {
    if (!facts.record || !facts.record->operation || extras.size_reached) return false;
    const Operation& last = *facts.record->operation;
    return is_restore(last) && last.stage == OperationStage::done &&
           (facts.record->stage != RecordStage::formed || serves(facts, facts.settings.self));
}

Phase cluster_phase(const State& state, const StatusExtras& extras) {
    const Facts& facts = state.facts;
    if (parked(state)) return Phase::parked;
    if (const Operation* operation = running_operation(facts)) return phase_during(*operation);
    if (facts.desired && facts.desired->is_paused()) return Phase::paused;
    if (joins_after_restore(facts, extras)) return Phase::joining;
    if (!facts.record || facts.record->stage != RecordStage::formed) return Phase::forming;
    if (facts.record->rebuild) return Phase::rebuilding;
    if (state.space.phase != SpacePhase::enough) return Phase::repairing;
    switch (state.cluster.phase) {
        case ClusterPhase::following:
            return Phase::following;
        case ClusterPhase::steady:
            return Phase::steady;
        case ClusterPhase::growing:
            // To the core, adding a member is growth even when it replaces a lost one.
            return facts.desired && extras.size_reached == facts.desired->size() ? Phase::repairing
                                                                                 : Phase::growing;
        case ClusterPhase::shrinking:
            return Phase::shrinking;
        case ClusterPhase::repairing:
            return Phase::repairing;
        case ClusterPhase::quorum_lost:
            return Phase::quorum_lost;
        case ClusterPhase::rebuilding:
            return Phase::rebuilding;
        case ClusterPhase::parked:
            break;
    }
    return Phase::parked;
}

void add_member_list(ClusterView& view, const Facts& facts, const MemberList& list) {
    for (const ListedMember& member : list.members) {
        ++(member.learner ? view.learners : view.voters);
        if (!ordinal_of(facts, member))
            view.other_members.push_back({member.id, member.name,
                                          member.learner ? Role::learner : Role::voter,
                                          member.peer_urls});
    }
}

ClusterView view_of(const State& state, const StatusExtras& extras) {
    const Facts& facts = state.facts;
    ClusterView view{.event = state.seq,
                     .authority = extras.authority,
                     .phase = cluster_phase(state, extras),
                     .quorum_lost = state.cluster.phase == ClusterPhase::quorum_lost ||
                                    state.cluster.phase == ClusterPhase::parked,
                     .repair = state.change.phase,
                     .parked = parked_report(state, extras),
                     .diagnosis = diagnosis_of(state, extras.latest),
                     .operation = operation_report(facts)};
    if (const auto& record = facts.record) {
        view.lineage = record->lineage;
        view.epoch = record->epoch;
        view.stage = record->stage;
        view.home = record->home;
        view.record_revision = record->revision;
    }
    if (const Maintenance* running = running_maintenance(state)) view.maintenance = *running;
    if (facts.desired) view.desired = facts.desired->size();
    if (const auto& last = extras.last_decision)
        view.last_decision = {facts.settings.self, last->seq, last->at, last->rules, last->reason};
    if (const MemberList* list = list_of(facts)) add_member_list(view, facts, *list);
    for (const Ordinal ordinal : ordinals_of_interest(facts))
        view.members.push_back(member_report(state, extras, ordinal));
    return view;
}

}  // namespace

std::optional<AgentStatus> status_of(const State& state, const StatusExtras& extras) {
    if (state.facts.settings.addresses.empty()) return std::nullopt;
    AgentStatus status{own_report(state, extras), extras.backup, view_of(state, extras),
                       extras.evidence};
    if (status.backup.problem) status.backup.problem->topic = Topic::backup;
    for (BackupReport& second : status.backup.second)
        if (second.problem) second.problem->topic = Topic::backup;
    return status;
}

Result<std::vector<KeptFolder>> kept_after_purge(const disk::Volume& volume,
                                                 const std::vector<std::filesystem::path>& purged) {
    QUORATE_TRY(disk::purge(volume, purged));
    const std::vector<Kept> kept = QUORATE_TRY(disk::kept_data(volume));
    return set_aside_report({.kept = kept}).kept;
}

}  // namespace quorate::agent

#include "adapters/status/status.hpp"

#include <unistd.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "adapters/status/findings.hpp"
#include "adapters/status/operation_json.hpp"
#include "adapters/status/unresolved.hpp"
#include "core/explain.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/strength.hpp"
#include "core/parked.hpp"
#include "core/rules/etcd_versions.hpp"
#include "core/rules/readiness.hpp"

namespace quorate::agent {
namespace {

using Json = nlohmann::json;

std::string kebab(std::string text) {
    std::replace(text.begin(), text.end(), '_', '-');
    return text;
}

std::string phase_word(Machine machine, auto phase) {
    return kebab(phase_name(machine, static_cast<std::uint8_t>(phase)));
}

const char* name_of(RecordStage stage) {
    switch (stage) {
        case RecordStage::gathering:
            return "gathering";
        case RecordStage::forming:
            return "forming";
        case RecordStage::formed:
            return "formed";
    }
    return "?";
}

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

// The leader is the one that the members with the highest term report.
MemberId leader_id(const std::map<std::uint32_t, MemberStatus>& latest) {
    MemberId leader;
    Term term;
    for (const auto& [ordinal, status] : latest) {
        if (!status.answers || status.leader.value == 0 || status.term < term) continue;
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
    return member == nullptr ? "unknown" : phase_word(Machine::member, member->phase);
}

// For a replica that does not answer now, the member id comes from the record.
MemberId id_of(const Facts& facts, const MemberStatus& answer, Ordinal ordinal) {
    if (answer.member_id.value != 0 || !facts.record) return answer.member_id;
    const ReplicaEntry* recorded = facts.record->replicas.find(ordinal);
    return recorded == nullptr ? MemberId{} : recorded->member_id;
}

Json member_json(const State& state, const StatusExtras& extras, Ordinal ordinal) {
    const Facts& facts = state.facts;
    const ReplicaAddress& address = facts.settings.addresses.at(ordinal.value);
    const MemberStatus answer = answer_of(state, extras, ordinal);
    const ListedMember* entry = listed(facts, ordinal);
    const MemberId id = entry != nullptr ? entry->id : id_of(facts, answer, ordinal);
    // An etcd whose disk hangs goes on to answer after its member was removed.
    const bool is_removed = list_of(facts) != nullptr && !answer.learner && !answer.serves;
    const bool member = entry != nullptr || (answer.answers && !is_removed);
    const bool learner = answer.answers ? answer.learner : entry != nullptr && entry->learner;
    return {{"ordinal", ordinal.value},
            {"name", address.name},
            {"member_id", id.value == 0 ? "" : hex(id)},
            {"role", !member   ? "none"
                     : learner ? "learner"
                               : "voter"},
            {"leader", id.value != 0 && answer.answers && leader_id(extras.latest) == id},
            {"phase", member_phase(state, id)},
            {"ready", answer.serves},
            {"resolves", !answer.unresolved},
            {"client_url", address.client_url},
            {"peer_url", address.peer_url},
            {"agent_pid", nullptr},
            {"etcd_pid", nullptr},
            {"revision", answer.revision.value},
            {"raft_term", answer.term.value},
            {"raft_index", answer.index.value},
            {"db_size_bytes", answer.db_size.value},
            {"etcd_version", answer.answers ? to_text(answer.version) : ""}};
}

Json parked_json(const State& state, const StatusExtras& extras) {
    const auto why = parked(state);
    if (!why) return nullptr;
    const std::string dns =
        why->by == ParkedBy::quorum ? unresolved_step(state.facts, extras.latest) : std::string();
    return {{"reason", why->reason},
            {"next_step", dns.empty() ? why->next_step : dns},
            {"command", dns.empty() ? Json(why->command()) : Json::array()},
            {"replica", why->replica ? Json(why->replica->value) : Json()}};
}

// The evidence that destructive rules could use at present (S12).
Json evidence_json(const State& state) {
    Json json = Json::object();
    for (const Subject subject :
         {Subject::members, Subject::content, Subject::volume, Subject::record}) {
        const Evidence evidence = evidence_of(state, subject);
        const bool known = evidence.strength != Strength::unknown;
        json[name_of(subject)] = {
            {"strength", name_of(evidence.strength)},
            {"age_ms", known ? Json((state.now - evidence.at).us / 1000) : Json()}};
    }
    return json;
}

Json control_plane_json(const std::optional<ControlPlaneReport>& report) {
    if (!report) return nullptr;
    return {{"running", report->running},
            {"pid", report->pid == 0 ? Json() : Json(report->pid)},
            {"exits", report->exits},
            {"last_exit", report->last_exit}};
}

Json set_aside_json(const FormerData& data) {
    Json deleted = Json::array();
    for (const Deleted& one : data.deleted)
        deleted.push_back({{"folder", one.what.path.string()}, {"because", one.because}});
    return {{"kept", kept_json(data.kept)}, {"deleted", deleted}};
}

// Null while etcd runs, and after a requested stop.
Json etcd_exit_json(const State& state) {
    const Facts& facts = state.facts;
    if (facts.etcd_running || !facts.last_exit || state.process.failures == 0) return nullptr;
    return explain(Observation{EtcdExited{*facts.last_exit}});
}

Json own_problems_json(const std::vector<Problem>& problems) {
    Json json = Json::array();
    for (const Problem& one : problems)
        json.push_back({{"what", one.what},
                        {"since_us", one.since.us},
                        {"doing", one.doing},
                        {"step", one.step},
                        {"command", one.command}});
    return json;
}

Json self_json(const State& state, const StatusExtras& extras) {
    const Ordinal self = state.facts.settings.self;
    const MemberStatus newest = answer_of(state, extras, self);
    Json json = member_json(state, extras, self);
    json["ready"] = is_ready(state, newest) && first_unready(extras.problems) == nullptr;
    json["phase"] = extras.is_stuck ? "stuck" : phase_word(Machine::replica, state.replica.phase);
    json["quota_bytes"] = extras.quota.value == UINT64_MAX ? 0 : extras.quota.value;
    json["awaits_peers"] = awaits_peers(state, newest);
    json["agent_pid"] = ::getpid();
    json["evidence"] = evidence_json(state);
    json["control_plane"] = control_plane_json(extras.control_plane);
    json["etcd_exit"] = etcd_exit_json(state);
    json["etcd_trusts"] = extras.etcd_trusts;
    json["certificate"] = extras.certificate.empty() ? Json() : Json(extras.certificate);
    json["etcd_failures"] = state.process.failures;
    json["problems"] = own_problems_json(extras.problems);
    json["denies_agent"] = std::ranges::any_of(extras.problems, &Problem::serves_clients);
    json["disk_stalls"] = extras.disk_stalls;
    json["stop_waits_for"] = deferred_stop_waits_for(state.facts);
    json["refusal"] = state.request.refusal;
    json["checked_us"] = extras.checked.us;
    json["set_aside"] = set_aside_json(extras.former_data);
    json["backup"] = backup_json(extras.backup);
    if (extras.etcd_pid != 0) json["etcd_pid"] = extras.etcd_pid;
    if (json["etcd_version"] == "")
        json["etcd_version"] = to_text(state.facts.settings.etcd_version);
    return json;
}

std::string cluster_phase(const State& state, const StatusExtras& extras) {
    const Facts& facts = state.facts;
    if (parked(state)) return "parked";
    if (facts.desired && facts.desired->replicas == 0) return "paused";
    if (!facts.record || facts.record->stage != RecordStage::formed) return "forming";
    if (facts.record->rebuild) return "rebuilding";
    if (state.space.phase != SpacePhase::enough) return "repairing";
    // To the core, adding a member is growth even when it replaces a lost one.
    if (state.cluster.phase == ClusterPhase::growing && facts.desired &&
        extras.size_reached == facts.desired->replicas)
        return "repairing";
    return phase_word(Machine::cluster, state.cluster.phase);
}

Json decision_json(const std::optional<api::Explained>& decision) {
    if (!decision) return nullptr;
    return {{"event", decision->seq.value},
            {"at_us", decision->at.us},
            {"rules", decision->rules},
            {"reason", decision->reason}};
}

// Members that another program added: their peer URLs belong to no replica.
Json others_json(const Facts& facts, const MemberList& list) {
    Json others = Json::array();
    for (const ListedMember& member : list.members)
        if (!ordinal_of(facts, member))
            others.push_back({{"member_id", hex(member.id)},
                              {"name", member.name},
                              {"role", member.learner ? "learner" : "voter"},
                              {"peer_urls", member.peer_urls}});
    return others;
}

Json view_json(const State& state, const StatusExtras& extras) {
    const Facts& facts = state.facts;
    Json view = {{"event", state.seq.value},
                 {"lineage", facts.record ? Json(facts.record->lineage.value) : Json()},
                 {"home", facts.record ? facts.record->home : ""},
                 {"epoch", facts.record ? Json(facts.record->epoch.value) : Json()},
                 {"stage", facts.record ? Json(name_of(facts.record->stage)) : Json()},
                 {"record_revision", facts.record ? facts.record->revision.value : 0},
                 {"desired", facts.desired ? Json(facts.desired->replicas) : Json()},
                 {"authority", extras.authority ? Json(extras.authority->value) : Json()},
                 {"cluster_phase", cluster_phase(state, extras)},
                 {"quorum_lost", state.cluster.phase == ClusterPhase::quorum_lost ||
                                     state.cluster.phase == ClusterPhase::parked},
                 {"repair", phase_word(Machine::membership_change, state.change.phase)},
                 {"parked", parked_json(state, extras)},
                 {"diagnosis", diagnosis_json(diagnosis_of(state, extras.latest))},
                 {"last_decision", decision_json(extras.last_decision)},
                 {"operation", operation_json(operation_report(facts))},
                 {"voters", 0},
                 {"learners", 0},
                 {"members", Json::array()},
                 {"other_members", Json::array()}};
    if (const MemberList* list = list_of(facts)) {
        const auto learners =
            std::count_if(list->members.begin(), list->members.end(),
                          [](const ListedMember& member) { return member.learner; });
        view["learners"] = learners;
        view["voters"] = static_cast<std::ptrdiff_t>(list->members.size()) - learners;
        view["other_members"] = others_json(facts, *list);
    }
    for (const Ordinal ordinal : ordinals_of_interest(facts))
        view["members"].push_back(member_json(state, extras, ordinal));
    return view;
}

Json ordinals_json(const std::vector<Ordinal>& ordinals) {
    Json json = Json::array();
    for (const Ordinal ordinal : ordinals)
        json.push_back(ordinal.value);
    return json;
}

}  // namespace

std::string status_json(const State& state, const StatusExtras& extras) {
    // Before the first event the agent knows nothing, not even its addresses.
    if (state.facts.settings.addresses.empty()) return "{}";
    const Json json{{"self", self_json(state, extras)}, {"view", view_json(state, extras)}};
    // Reasons quote other programs, so invalid UTF-8 must not throw.
    return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string plan_json(const RecoveryPlan& plan, const std::string& blocked) {
    Json survivors = Json::array();
    for (const Survivor& survivor : plan.survivors)
        survivors.push_back({{"ordinal", survivor.ordinal.value},
                             {"term", survivor.position.term.value},
                             {"index", survivor.position.index.value}});
    const Json json{{"survivors", survivors},
                    {"silent", ordinals_json(plan.silent)},
                    {"gone", ordinals_json(plan.gone)},
                    {"may_lose", plan.may_lose},
                    {"revision_raised_by", plan.bump.value},
                    {"blocked_by", blocked},
                    {"token", plan.token}};
    return json.dump();
}

}  // namespace quorate::agent

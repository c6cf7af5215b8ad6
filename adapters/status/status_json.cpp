#include "adapters/status/status_json.hpp"

#include "adapters/json/codec.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/json/text.hpp"
#include "adapters/status/answer_codecs.hpp"
#include "adapters/status/repairs.hpp"
#include "core/base/limits.hpp"

namespace quorate {

template <>
struct JsonFields<Restore> {
    static void of(auto& field, auto& x) {
        field("seed", x.seed);
        field("keeps_revisions", x.keeps_revisions);
        field("without_quorum", x.without_quorum);
    }
};

template <>
struct JsonFields<Rollout> {
    static void of(auto& field, auto& x) {
        field("only", x.only);
        field("next", x.next, may_be_missing);
        field("previous", x.previous, may_be_missing);
    }
};

template <>
struct JsonFields<Downgrade> {
    static void of(auto& field, auto& x) {
        field("to_major", x.to.major);
        field("to_minor", x.to.minor);
        field("cancels", x.cancels);
    }
};

template <>
struct JsonCodec<decltype(Operation::what)> {
    static nlohmann::json write(const decltype(Operation::what)& what) {
        if (const auto* restore = std::get_if<Restore>(&what))
            return {{"restore", encoded(*restore)}};
        if (const auto* downgrade = std::get_if<Downgrade>(&what))
            return {{"downgrade", encoded(*downgrade)}};
        return {{"rollout", encoded(std::get<Rollout>(what))}};
    }
    static void read(const nlohmann::json& json, decltype(Operation::what)& what) {
        if (json.contains("restore")) what = decoded<Restore>(json["restore"]);
        if (json.contains("downgrade")) what = decoded<Downgrade>(json["downgrade"]);
        if (json.contains("rollout")) what = decoded<Rollout>(json["rollout"]);
    }
};

template <>
struct JsonFields<Operation> {
    static void of(auto& field, auto& x) {
        field("id", x.id);
        field("epoch", x.epoch);
        field("stage", x.stage);
        field("title", x.title);
        field("failure", x.failure);
        field("what", x.what);
    }
};

template <>
struct JsonFields<agent::OperationReport> {
    static void of(auto& field, auto& x) {
        JsonFields<Operation>::of(field, x.operation);
        field("step", x.step);
        field("done", x.done);
        field("total", x.total);
        field("waits_for", x.waits_for);
        field("can_be_cancelled", x.can_be_cancelled);
    }
};

template <>
struct JsonFields<StepAction> {
    static void of(auto& field, auto& x) {
        field("kind", x.kind);
        field("replica", x.replica);
        field("replicas", x.replicas);
        field("member_id", x.member);
        field("quota_bytes", x.quota);
        field("arguments", x.arguments);
    }
};

template <>
struct JsonFields<NextStep> {
    static void of(auto& field, auto& x) {
        field("step", x.advice);
        field("action", x.action);
    }
};

template <>
struct JsonFields<Finding> {
    static void of(auto& field, auto& x) {
        field("topic", x.topic);
        field("replica", x.replica);
        field("since_us", x.since);
        field("what", x.what);
        field("doing", x.doing);
        field("frees_space", x.frees_space);
        field("holds_repair", x.holds_repair);
        JsonFields<NextStep>::of(field, x.next_step);
    }
};

template <>
struct JsonFields<WaitingRepair> {
    static void of(auto& field, auto& x) {
        field("id", x.id);
        JsonFields<RepairApproved>::of(field, x.approval);
        field("cause", x.cause);
        field("detail", x.detail);
        field("since_us", x.since);
    }
};

template <>
struct JsonFields<Maintenance> {
    static void of(auto& field, auto& x) {
        field("replica", x.replica);
        field("ends_at_us", x.ends_at);
    }
};

template <>
struct JsonFields<VoterVolumes> {
    static void of(auto& field, auto& x) {
        field("intact", x.intact);
        field("silent", x.silent);
        field("lost", x.lost);
        field("needed", x.needed);
        field("desired", x.desired);
    }
};

template <>
struct JsonFields<Diagnosis> {
    static void of(auto& field, auto& x) {
        field("findings", x.findings);
        field("volumes", x.volumes);
    }
};

template <>
struct JsonFields<agent::EvidenceReport> {
    static void of(auto& field, auto& x) {
        field("strength", x.strength);
        field("age_ms", x.age_ms);
    }
};

template <>
struct JsonFields<agent::AllEvidence> {
    static void of(auto& field, auto& x) {
        field("members", x.members);
        field("content", x.content);
        field("volume", x.volume);
        field("record", x.record);
    }
};

template <>
struct JsonFields<agent::DeletedFolder> {
    static void of(auto& field, auto& x) {
        field("folder", x.folder);
        field("because", x.because);
    }
};

template <>
struct JsonFields<agent::SetAsideReport> {
    static void of(auto& field, auto& x) {
        field("kept", x.kept);
        field("deleted", x.deleted);
    }
};

template <>
struct JsonFields<agent::ControlPlaneReport> {
    static void of(auto& field, auto& x) {
        field("running", x.running);
        field("pid", x.pid);
        field("exits", x.exits);
        field("last_exit", x.last_exit);
    }
};

template <>
struct JsonFields<SpaceForecast> {
    static void of(auto& field, auto& x) {
        field("full_in_us", x.full_in);
        field("bytes_per_day", x.per_day);
        field("is_disk", x.is_disk);
    }
};

template <>
struct JsonFields<agent::RoundTrip> {
    static void of(auto& field, auto& x) {
        field("to_ordinal", x.to);
        field("time_us", x.time);
    }
};

template <>
struct JsonFields<agent::TiebreakReport> {
    static void of(auto& field, auto& x) {
        field("id", x.id);
        field("store", x.store);
        field("trouble", x.trouble);
        field("is_prepared", x.is_prepared);
        field("stage", x.stage);
        field("failure", x.failure);
        field("delays_return", x.delays_return);
    }
};

template <>
struct JsonFields<agent::AgentReport> {
    static void of(auto& field, auto& x) {
        field("agent_pid", x.pid);
        field("etcd_pid", x.etcd_pid);
        field("quota_bytes", x.quota);
        field("awaits_peers", x.awaits_peers);
        field("evidence", x.evidence);
        field("control_plane", x.control_plane);
        field("etcd_exit", x.etcd_exit);
        field("etcd_failures", x.etcd_failures);
        field("etcd_trusts", x.etcd_trusts);
        field("certificate", x.certificate);
        field("problems", x.problems);
        field("denies_agent", x.denies_agent);
        field("disk_stalls", x.disk_stalls);
        field("sync_time_us", x.sync_time);
        field("stop_waits_for", x.stop_waits_for);
        field("refusal", x.refusal);
        field("compacted_by", x.compacted_by);
        field("forecast", x.forecast);
        field("snapshot_count", x.snapshot_count);
        field("set_aside", x.set_aside);
        field("quorate_build", x.build);
        field("feature_level", x.feature_level);
        field("asks_before_repairs", x.asks_first);
        field("waiting_repairs", x.repairs);
        field("leader_site", x.leader_site, may_be_missing);
        field("tiebreak", x.tiebreak, may_be_missing);
        field("round_trips", x.round_trips, may_be_missing);
    }
};

template <>
struct JsonFields<agent::MemberReport> {
    static void of(auto& field, auto& x) {
        field("ordinal", x.ordinal);
        field("name", x.name);
        field("member_id", x.member_id);
        field("role", x.role);
        field("leader", x.leader);
        field("phase", x.phase);
        field("ready", x.ready);
        field("resolves", x.resolves);
        field("client_url", x.client_url);
        field("peer_url", x.peer_url);
        field("revision", x.revision);
        field("raft_term", x.raft_term);
        field("raft_index", x.raft_index);
        field("raft_applied_index", x.raft_applied_index);
        field("db_size_bytes", x.db_size);
        field("db_size_in_use_bytes", x.db_size_in_use);
        field("etcd_version", x.etcd_version);
        field("storage_version", x.storage_version);
        field("site", x.site, may_be_missing);
    }
};

// What the member's own agent reports stands beside the other fields.
template <>
struct JsonCodec<agent::MemberReport> {
    static nlohmann::json write(const agent::MemberReport& member) {
        nlohmann::json json = ObjectCodec<agent::MemberReport>::write(member);
        if (!member.agent) {
            json["agent_pid"] = json["etcd_pid"] = nullptr;
            json["serves_without_agent"] = member.serves_without_agent;
            return json;
        }
        json.update(encoded(*member.agent));
        if (const auto& beside = member.agent->control_plane; beside && beside->pid == 0)
            json["control_plane"]["pid"] = nullptr;
        return json;
    }
    static void read(const nlohmann::json& json, agent::MemberReport& member) {
        ObjectCodec<agent::MemberReport>::read(json, member);
        if (field(json, "/agent_pid").is_number()) member.agent = decoded<agent::AgentReport>(json);
    }
};

template <>
struct JsonFields<agent::OtherMember> {
    static void of(auto& field, auto& x) {
        field("member_id", x.member_id);
        field("name", x.name);
        field("role", x.role);
        field("peer_urls", x.peer_urls);
    }
};

template <>
struct JsonFields<agent::ParkedReport> {
    static void of(auto& field, auto& x) {
        field("cause", x.cause);
        field("by_migration", x.by_migration);
        field("replica", x.replica);
        field("reason", x.reason);
        JsonFields<NextStep>::of(field, x.next_step);
    }
};

template <>
struct JsonFields<agent::LastDecision> {
    static void of(auto& field, auto& x) {
        field("replica", x.replica);
        field("event", x.event);
        field("at_us", x.at);
        field("rules", x.rules);
        field("reason", x.reason);
    }
};

template <>
struct JsonFields<agent::ClusterView> {
    static void of(auto& field, auto& x) {
        field("event", x.event);
        field("lineage", x.lineage);
        field("epoch", x.epoch);
        field("stage", x.stage);
        field("home", x.home);
        field("record_revision", x.record_revision);
        field("desired", x.desired);
        field("authority", x.authority);
        field("cluster_phase", x.phase);
        field("quorum_lost", x.quorum_lost);
        field("repair", x.repair);
        field("parked", x.parked);
        field("diagnosis", x.diagnosis);
        field("last_decision", x.last_decision);
        field("operation", x.operation);
        field("voters", x.voters);
        field("learners", x.learners);
        field("members", x.members);
        field("other_members", x.other_members);
        field("maintenance", x.maintenance);
    }
};

template <>
struct JsonFields<CheckResult> {
    static void of(auto& field, auto& x) {
        field("check", x.check);
        field("verdict", x.truth);
        field("replica", x.replica);
        field("target", x.target);
        field("age_us", x.age);
        field("since_us", x.since);
        field("what", x.what);
        JsonFields<NextStep>::of(field, x.next_step);
    }
};

template <>
struct JsonFields<ClaimVerdict> {
    static void of(auto& field, auto& x) {
        field("claim", x.claim);
        field("verdict", x.truth);
        field("age_us", x.age);
        field("causes", x.causes);
    }
};

template <>
struct JsonFields<agent::BackupEvidence> {
    static void of(auto& field, auto& x) {
        field("snapshot", x.state.snapshot);
        field("revision", x.state.revision);
        field("newest_snapshot", x.state.newest_snapshot);
        field("left_snapshot", x.state.left_snapshot);
        field("left_revision", x.state.left_revision);
        field("lag_us", x.lag);
    }
};

template <>
struct JsonFields<agent::ReplicaEvidence> {
    static void of(auto& field, auto& x) {
        field("checks", x.results);
        field("node", x.node);
        field("backup", x.backup);
        field("second_backup", x.second_backup);
    }
};

template <>
struct JsonFields<WrittenSnapshot> {
    static void of(auto& field, auto& x) {
        field("name", x.name);
        field("stored_for_us", x.stored_for);
    }
};

template <>
struct JsonCodec<agent::AgentStatus> {
    static nlohmann::json write(const agent::AgentStatus& status) {
        nlohmann::json self = encoded(status.self);
        self["backup"] = agent::backup_json(status.backup);
        if (status.backup.problem) self["backup"]["problem"] = encoded(*status.backup.problem);
        for (const agent::BackupReport& second : status.backup.second) {
            self["backup"]["second"]["written_snapshot"] = encoded(second.written);
            if (second.problem) self["backup"]["second"]["problem"] = encoded(*second.problem);
        }
        return {{"self", std::move(self)},
                {"view", encoded(status.view)},
                {"evidence", encoded(status.evidence)},
                {"written_snapshot", encoded(status.backup.written)}};
    }
    static void read(const nlohmann::json& json, agent::AgentStatus& status) {
        status.self = decoded<agent::MemberReport>(field(json, "/self"));
        status.view = decoded<agent::ClusterView>(field(json, "/view"));
        status.backup = agent::backup_in(field(json, "/self/backup"));
        status.backup.problem =
            decoded<std::optional<Finding>>(field(json, "/self/backup/problem"));
        status.backup.written = decoded<WrittenSnapshot>(field(json, "/written_snapshot"));
        for (agent::BackupReport& second : status.backup.second) {
            const nlohmann::json& own = field(json, "/self/backup/second");
            second.problem = decoded<std::optional<Finding>>(field(own, "/problem"));
            second.written = decoded<WrittenSnapshot>(field(own, "/written_snapshot"));
        }
        status.evidence = decoded<agent::ReplicaEvidence>(field(json, "/evidence"));
    }
};

template <>
struct JsonFields<agent::ClusterStatus> {
    static void of(auto& field, auto& x) {
        field("lineage", x.lineage);
        field("epoch", x.epoch);
        field("record_revision", x.record_revision);
        field("home", x.home);
        field("desired", x.desired);
        field("phase", x.phase);
        field("authority", x.authority);
        field("members", x.members);
        field("other_members", x.other_members);
        field("parked", x.parked);
        field("problems", x.problems);
        field("claims", x.claims);
        field("quorum_lost", x.quorum_lost);
        field("last_decision", x.last_decision);
        field("operation", x.operation);
        field("waiting_repairs", x.repairs);
        field("maintenance", x.maintenance);
    }
};

template <>
struct JsonFields<Survivor> {
    static void of(auto& field, auto& x) {
        field("ordinal", x.ordinal);
        field("term", x.position.term);
        field("index", x.position.index);
    }
};

template <>
struct JsonFields<agent::UnusableVolume> {
    static void of(auto& field, auto& x) {
        field("ordinal", x.ordinal);
        field("why", x.why);
    }
};

template <>
struct JsonFields<agent::SetAsideOfReplica> {
    static void of(auto& field, auto& x) {
        field("name", x.name);
        field("set_aside", x.set_aside);
    }
};

template <>
struct JsonFields<agent::RecoveryOffer> {
    static void of(auto& field, auto& x) {
        field("survivors", x.plan.survivors);
        field("silent", x.plan.silent);
        field("gone", x.plan.gone);
        field("may_lose", x.plan.may_lose);
        field("every_quorum_survives", x.plan.every_quorum_survives, may_be_missing);
        field("gives_up", x.gives_up, may_be_missing);
        field("revision_raised_by", x.plan.bump);
        field("plan_id", x.plan.token);
        field("blocked_by", x.blocked_by);
        field("no_contact_for_us", x.no_contact_for);
        field("unusable", x.unusable);
        field("set_aside", x.set_aside);
    }
};

nlohmann::json JsonCodec<agent::RecoveryOffer>::write(const agent::RecoveryOffer& offer) {
    return ObjectCodec<agent::RecoveryOffer>::write(offer);
}

void JsonCodec<agent::RecoveryOffer>::read(const nlohmann::json& json,
                                           agent::RecoveryOffer& offer) {
    ObjectCodec<agent::RecoveryOffer>::read(json, offer);
}

nlohmann::json JsonCodec<std::optional<agent::AgentStatus>>::write(
    const std::optional<agent::AgentStatus>& status) {
    return status ? encoded(*status) : nlohmann::json::object();
}

// A status may come from another pod, so its numbers must not make a reader loop for long.
void JsonCodec<std::optional<agent::AgentStatus>>::read(const nlohmann::json& json,
                                                        std::optional<agent::AgentStatus>& status) {
    // Kubernetes accepts more replicas than Quorate runs.
    constexpr std::uint32_t desired_count_max = 10'000;
    auto found = decoded<agent::AgentStatus>(json);
    if (found.self.agent && found.self.ordinal.value < limits::replicas_max &&
        found.view.desired.value_or(0) <= desired_count_max)
        status = std::move(found);
}

}  // namespace quorate

namespace quorate::agent {
namespace {

// Each byte of a title may take six in JSON.
constexpr std::size_t request_bytes_max = 6 * limits::detail_max + 512;

bool is_control_character(unsigned char byte) { return byte < ' ' || byte == '\x7f'; }

// A person gets the command in place of the action that agents report.
void add_command(nlohmann::json& json, const NextStep& step, const Prompt& prompt) {
    json.erase("action");
    json["next_step"] = spell(prompt, step);
    json["command"] = step.action ? command_of(prompt, *step.action) : ShellWords();
}

void add_commands(nlohmann::json& list, const auto& findings, const Prompt& prompt) {
    for (std::size_t i = 0; i < findings.size(); ++i)
        add_command(list[i], findings[i].next_step, prompt);
}

}  // namespace

std::string request_text(Operation request) {
    request.title = request.title.substr(0, limits::detail_max);
    std::ranges::replace_if(request.title, is_control_character, ' ');
    return encoded(request).dump(-1, ' ', false, nlohmann::json::error_handler_t::ignore);
}

Result<Operation> request_in(std::string_view text) {
    const nlohmann::json json = parse_json(text, request_bytes_max);
    const auto request = decoded<Operation>(json);
    if (!json.is_object() || encoded(request) != json)
        return refused("this release does not understand it; use the cluster's release", "request");
    if (request.id == OperationId{}) return refused("it has no id", "request");
    if (request.stage != OperationStage::open || !request.failure.empty())
        return refused("it has begun already", "request");
    if (request.title.empty() || request.title.size() > limits::detail_max ||
        std::ranges::any_of(request.title, is_control_character))
        return refused("its title is not one short line", "request");
    const auto replica = replica_named_by(request);
    if (replica && replica->value >= limits::replicas_max)
        return refused("there is no replica " + std::to_string(replica->value), "request");
    return request;
}

std::string status_text(const std::optional<AgentStatus>& status) {
    return json_line(encoded(status));
}

std::optional<AgentStatus> status_in(std::string_view text) {
    return decoded<std::optional<AgentStatus>>(parse_json(text));
}

nlohmann::json json_of(const ClusterStatus& status) {
    nlohmann::json json = encoded(status);
    if (status.parked) add_command(json["parked"], status.parked->next_step, status.prompt);
    add_commands(json["problems"], status.problems, status.prompt);
    json["healthy"] = is_healthy(status);
    for (std::size_t i = 0; i < status.claims.size(); ++i)
        add_commands(json["claims"][i]["causes"], status.claims[i].causes, status.prompt);
    for (std::size_t i = 0; i < status.members.size(); ++i) {
        const auto& own = status.members[i].agent;
        if (!own) continue;
        nlohmann::json& member = json["members"][i];
        add_commands(member["problems"], own->problems, status.prompt);
        if (own->certificate) member["certificate"] = spell(status.prompt, *own->certificate);
    }
    if (status.operation && status.operation->can_be_cancelled)
        json["operation"]["cancel"] = command_line(status.prompt, {ActionKind::abort_operation});
    nlohmann::json& backup = json["backup"] = backup_json(status.backup);
    backup.erase("running");
    backup["restorable_age_us"] = encoded(status.restorable_age);
    backup["replica"] = encoded(status.backup_replica);
    if (!status.backup.second.empty()) {
        nlohmann::json& second = backup["second"];
        second.erase("running");
        second.erase("written_snapshot");
        second["restorable_age_us"] = encoded(status.second_restorable_age);
        second["replica"] = encoded(status.second_backup_replica);
    }
    if (is_off(status.backup)) backup["next_step"] = status.backup_step;
    return json;
}

nlohmann::json json_of(const RecoveryOffer& offer) { return encoded(offer); }

nlohmann::json json_of(const KeptFolder& kept) { return encoded(kept); }

nlohmann::json repairs_json(const std::vector<WaitingRepair>& repairs) { return encoded(repairs); }

}  // namespace quorate::agent

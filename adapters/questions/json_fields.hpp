// The JSON of all questions and answers. A field may be added, but never renamed: the two ends of
// a line may be different releases.
#pragma once

#include "adapters/base/base64.hpp"
#include "adapters/json/text.hpp"
#include "adapters/pki/client_files_json.hpp"
#include "adapters/questions/questions.hpp"
#include "adapters/status/answer_codecs.hpp"
#include "adapters/status/status_json.hpp"

namespace quorate {

template <>
struct JsonCodec<questions::Binary> {
    static nlohmann::json write(const questions::Binary& value) { return to_base64(value.bytes); }
    static void read(const nlohmann::json& json, questions::Binary& value) {
        value.bytes = from_base64(decoded<std::string>(json)).value_or("");
    }
};

template <>
struct JsonFields<questions::Status> {
    static void of(auto& field, auto& x) { field("renews_evidence", x.renews_evidence); }
};

template <>
struct JsonFields<questions::RecoveryPlan> {
    static void of(auto& field, auto& x) { field("is_take_over", x.is_take_over, may_be_missing); }
};

template <>
struct JsonFields<questions::MemberService> {
    static void of(auto& field, auto& x) {
        field("voter", x.voter);
        field("voters", x.voters);
        field("trouble", x.trouble);
        field("denies_agent", x.denies_agent);
        field("stop_waits_for", x.stop_waits_for);
    }
};

template <>
struct JsonFields<questions::ReplayedLog> {
    static void of(auto& field, auto& x) {
        field("snapshot", x.snapshot);
        field("v2_request", x.v2_request);
    }
};

template <>
struct JsonFields<questions::EtcdLog> {
    static void of(auto& field, auto& x) { field("lines", x.lines); }
};

template <>
struct JsonFields<questions::FindProbe> {
    static void of(auto& field, auto& x) {
        field("directory", x.directory);
        field("number", x.number);
    }
};

template <>
struct JsonFields<questions::Decisions> {
    static void of(auto& field, auto& x) {
        field("event", x.event);
        field("last", x.last);
    }
};

template <>
struct JsonFields<Explained> {
    static void of(auto& field, auto& x) {
        field("event", x.seq);
        field("at_us", x.at);
        field("observation", x.observation);
        field("rules", x.rules);
        field("reason", x.reason);
        field("commands", x.commands);
        field("is_main", x.is_main);
    }
};

template <>
struct JsonFields<questions::ReplicaDecision> {
    static void of(auto& field, auto& x) {
        field("replica", x.replica);
        JsonFields<Explained>::of(field, x.decision);
    }
};

template <>
struct JsonFields<questions::Journal> {
    static void of(auto& field, auto& x) { field("since_us", x.since); }
};

template <>
struct JsonFields<journal::Snapshot> {
    static void of(auto& field, auto& x) {
        field("at", x.at);
        field("chain", x.chain);
    }
};

template <>
struct JsonCodec<journal::Snapshot> {
    static nlohmann::json write(const journal::Snapshot& value) {
        nlohmann::json json = ObjectCodec<journal::Snapshot>::write(value);
        json["state"] = encoded(questions::Binary{value.bytes});
        return json;
    }
    static void read(const nlohmann::json& json, journal::Snapshot& value) {
        ObjectCodec<journal::Snapshot>::read(json, value);
        if (json.contains("state")) value.bytes = decoded<questions::Binary>(json["state"]).bytes;
    }
};

template <>
struct JsonFields<questions::JournalExtent> {
    static void of(auto& field, auto& x) {
        field("owner", x.owner);
        field("first", x.first);
        field("last", x.last);
        field("snapshot", x.snapshot);
    }
};

template <>
struct JsonFields<questions::JournalRecords> {
    static void of(auto& field, auto& x) { field("from", x.from); }
};

template <>
struct JsonFields<questions::PurgeSetAside> {
    static void of(auto& field, auto& x) { field("folders", x.folders); }
};

template <>
struct JsonFields<questions::SetAsideData> {
    static void of(auto& field, auto& x) {
        field("folders", x.folders);
        field("former_servers", x.former_servers);
    }
};

template <>
struct JsonFields<questions::AcceptLoss> {
    static void of(auto& field, auto& x) { field("folder", x.folder); }
};

template <>
struct JsonFields<questions::Survey> {
    static void of(auto& field, auto& x) {
        field("lineage", x.lineage);
        field("epoch", x.epoch);
        field("only_folder", x.only_folder);
    }
};

template <>
struct JsonFields<LogPosition> {
    static void of(auto& field, auto& x) {
        field("term", x.term);
        field("index", x.index);
    }
};

template <>
struct JsonFields<DataOrigin> {
    static void of(auto& field, auto& x) {
        field("lineage", x.lineage);
        field("epoch", x.epoch);
        field("cluster_id", x.cluster_id);
        field("member_id", x.member_id);
        field("members", x.members);
    }
};

template <>
struct JsonFields<agent::FoundSource> {
    static void of(auto& field, auto& x) {
        field("name", x.source.name);
        field("revision", x.source.revision);
        field("position", x.source.position);
        field("committed", x.source.committed);
        field("keys", x.keys);
        field("digest", x.digest);
        field("origin", x.origin);
        field("v2_keys", x.v2_keys);
    }
};

template <>
struct JsonFields<agent::FoundLog> {
    static void of(auto& field, auto& x) {
        field("origin", x.origin);
        field("last", x.last);
        field("commit", x.commit);
    }
};

template <>
struct JsonFields<agent::VolumeSurvey> {
    static void of(auto& field, auto& x) {
        field("sources", x.sources);
        field("logs", x.logs);
        field("damage", x.damage);
        field("failures", x.failures);
    }
};

template <>
struct JsonFields<questions::Salvaged> {
    static void of(auto& field, auto& x) {
        field("survey", x.survey);
        field("source", x.source);
        field("digest", x.digest);
    }
};

template <>
struct JsonFields<questions::SalvagedBytes> {
    static void of(auto& field, auto& x) { field("offset", x.offset); }
};

// These two are also the output of `quorate certificates list --output json`.
template <>
struct JsonFields<questions::CertificateRow> {
    static void of(auto& field, auto& x) {
        field("file", x.file);
        field("purpose", x.purpose);
        field("subject", x.subject);
        field("fingerprint", x.fingerprint);
        field("signed_by", x.signed_by);
        field("ends", x.ends);
    }
};

template <>
struct JsonFields<questions::CertificateFolder> {
    static void of(auto& field, auto& x) {
        field("directory", x.directory);
        field("authority", x.ca_stage);
        field("certificates", x.certificates);
    }
};

// An agent must not carry out the part of a request that it understands.
template <>
struct JsonCodec<questions::Request> {
    static nlohmann::json write(const questions::Request& asked) {
        return asked.operation ? json_in(agent::request_text(*asked.operation)) : nlohmann::json();
    }
    static void read(const nlohmann::json& json, questions::Request& asked) {
        asked.operation = agent::request_in(json_line(json));
    }
};

template <>
struct JsonFields<questions::Cancel> {
    static void of(auto& field, auto& x) { field("operation", x.id); }
};

template <>
struct JsonFields<questions::Approve> {
    static void of(auto& field, auto& x) { field("plan_id", x.token); }
};

template <>
struct JsonFields<questions::AllowRepair> {
    static void of(auto& field, auto& x) { JsonFields<RepairApproved>::of(field, x.approval); }
};

template <>
struct JsonFields<questions::RequestMaintenance> {
    static void of(auto& field, auto& x) {
        field("replica", x.request.replica);
        field("lasts_us", x.request.lasts);
    }
};

template <>
struct JsonFields<questions::DecisionsAfter> {
    static void of(auto& field, auto& x) { field("event", x.event); }
};

}  // namespace quorate

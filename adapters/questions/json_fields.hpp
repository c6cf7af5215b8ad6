// The JSON of all questions and answers. A field may be added, but never renamed: the two ends of
// a line may be different releases.
#pragma once

#include "adapters/base/base64.hpp"
#include "adapters/questions/questions.hpp"
#include "adapters/status/kept_folder_json.hpp"

namespace quorate {

template <>
struct JsonCodec<questions::Binary> {
    static nlohmann::json write(const questions::Binary& value) { return to_base64(value.bytes); }
    static void read(const nlohmann::json& json, questions::Binary& value) {
        value.bytes = from_base64(decoded<std::string>(json)).value_or("");
    }
};

template <>
struct JsonFields<questions::EtcdLog> {
    static void of(auto& field, auto& x) { field("lines", x.lines); }
};

template <>
struct JsonFields<questions::Decisions> {
    static void of(auto& field, auto& x) {
        field("event", x.event);
        field("last", x.last);
    }
};

template <>
struct JsonFields<questions::ReplicaDecision> {
    static void of(auto& field, auto& x) {
        field("replica", x.replica);
        field("event", x.decision.seq);
        field("at_us", x.decision.at);
        field("observation", x.decision.observation);
        field("rules", x.decision.rules);
        field("reason", x.decision.reason);
        field("commands", x.decision.commands);
        field("is_main", x.decision.is_main);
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
struct JsonFields<questions::SetAside> {
    static void of(auto&, auto&) {}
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
struct JsonFields<questions::Survey> {
    static void of(auto& field, auto& x) {
        field("lineage", x.lineage);
        field("epoch", x.epoch);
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

template <>
struct JsonFields<questions::Certificates> {
    static void of(auto&, auto&) {}
};

template <>
struct JsonFields<questions::RenewCertificates> {
    static void of(auto&, auto&) {}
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

}  // namespace quorate

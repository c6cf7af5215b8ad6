// The JSON of what both a status and the answer to a question (adapters/questions) hold. The
// functions are in status_json.cpp, because their fields take long to compile.
#pragma once

#include "adapters/json/codec.hpp"
#include "adapters/status/agent_status.hpp"
#include "adapters/status/recovery_offer.hpp"

namespace quorate {

template <>
struct JsonFields<agent::KeptFolder> {
    static void of(auto& field, auto& x) {
        field("folder", x.folder);
        field("why", x.why);
        field("at_us", x.at);
        field("bytes", x.bytes);
        field("epoch", x.epoch);
    }
};

template <>
struct JsonFields<RepairApproved> {
    static void of(auto& field, auto& x) {
        field("epoch", x.epoch);
        field("replica", x.replica);
        field("member_id", x.member);
        field("quorum_kept_by", x.keepers);
    }
};

// Reads what is not the status of an agent as nullopt.
template <>
struct JsonCodec<std::optional<agent::AgentStatus>> {
    static nlohmann::json write(const std::optional<agent::AgentStatus>& status);
    static void read(const nlohmann::json& json, std::optional<agent::AgentStatus>& status);
};

template <>
struct JsonCodec<agent::RecoveryOffer> {
    static nlohmann::json write(const agent::RecoveryOffer& offer);
    static void read(const nlohmann::json& json, agent::RecoveryOffer& offer);
};

}  // namespace quorate

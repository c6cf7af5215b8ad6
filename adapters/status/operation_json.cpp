#include "adapters/status/operation_json.hpp"

#include "adapters/base/json_reader.hpp"
#include "adapters/status/json_codec.hpp"
#include "core/base/limits.hpp"

namespace quorate::agent {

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
    static void of(auto& field, auto& x) { field("only", x.only); }
};

template <>
struct JsonCodec<std::variant<Restore, Rollout>> {
    static nlohmann::json write(const std::variant<Restore, Rollout>& what) {
        if (const auto* restore = std::get_if<Restore>(&what))
            return {{"restore", encoded(*restore)}};
        return {{"rollout", encoded(std::get<Rollout>(what))}};
    }
    static void read(const nlohmann::json& json, std::variant<Restore, Rollout>& what) {
        if (json.contains("restore")) what = decoded<Restore>(json["restore"]);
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
struct JsonFields<OperationReport> {
    static void of(auto& field, auto& x) {
        JsonFields<Operation>::of(field, x.operation);
        field("step", x.step);
        field("done", x.done);
        field("total", x.total);
        field("waits_for", x.waits_for);
        field("can_be_cancelled", x.can_be_cancelled);
    }
};

namespace {

// Each byte of a title may take six in JSON.
constexpr std::size_t request_bytes_max = 6 * limits::detail_max + 512;

bool is_control_character(char byte) { return (byte >= 0 && byte < ' ') || byte == '\x7f'; }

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
    const auto* restore = std::get_if<Restore>(&request.what);
    const auto replica = restore != nullptr ? restore->seed : std::get<Rollout>(request.what).only;
    if (replica && replica->value >= limits::replicas_max)
        return refused("there is no replica " + std::to_string(replica->value), "request");
    return request;
}

nlohmann::json operation_json(const std::optional<OperationReport>& report) {
    return encoded(report);
}

std::optional<OperationReport> operation_in(const nlohmann::json& json) {
    return decoded<std::optional<OperationReport>>(json);
}

}  // namespace quorate::agent

#include "adapters/machine/desired.hpp"

#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/json/reader.hpp"
#include "core/base/limits.hpp"

namespace quorate::machine {
namespace {

auto wrong(const std::string& what, const std::filesystem::path& path) {
    return refused(what + "; restart this server, which writes the file again", path);
}

}  // namespace

Result<std::optional<Desired>> read_desired(const std::filesystem::path& path) {
    auto content = QUORATE_TRY(read_file(path));
    if (!content) return std::optional<Desired>();
    const auto json = parse_json(*content);
    const auto& replicas = json.is_object() ? json.value("replicas", nlohmann::json()) : json;
    const auto policy = json.is_object() ? json.value("policy", nlohmann::json()) : json;
    if (!replicas.is_number_unsigned() || replicas.get<std::uint64_t>() > limits::replicas_max)
        return wrong(
            "field replicas is not a number from 0 to " + std::to_string(limits::replicas_max),
            path);
    if (policy != "ordered" && policy != "parallel")
        return wrong("field policy is neither \"ordered\" nor \"parallel\"", path);
    Desired desired{replicas.get<std::uint32_t>(),
                    policy == "ordered" ? PodManagement::ordered : PodManagement::parallel};
    const auto vacant = json.value("vacant", nlohmann::json(0U));
    if (!vacant.is_number_unsigned() || vacant.get<std::uint64_t>() >> desired.replicas != 0)
        return wrong("field vacant names no replicas", path);
    desired.vacant = vacant.get<std::uint32_t>();
    return std::optional(desired);
}

Result<void> write_desired(const std::filesystem::path& path, const Desired& desired) {
    nlohmann::json json = {
        {"replicas", desired.replicas},
        {"policy", desired.policy == PodManagement::ordered ? "ordered" : "parallel"}};
    if (desired.vacant != 0) json.emplace("vacant", desired.vacant);
    return replace_file(path, json.dump() + "\n");
}

}  // namespace quorate::machine

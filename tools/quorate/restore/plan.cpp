#include "tools/quorate/restore/plan.hpp"

#include <nlohmann/json.hpp>

#include "adapters/backup/manifest.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/json/text.hpp"

namespace quorate::cli {
namespace {

std::filesystem::path file_in(const machine::Layout& layout) {
    return layout.cluster() / "restore.json";
}

}  // namespace

std::string token_of(const RestorePlan& plan, const std::optional<ClusterRecord>& record) {
    const std::string cluster =
        record && is_founded(*record)
            ? record->lineage.value + " " + std::to_string(record->epoch.value)
            : "";
    Sha256 hash;
    for (const std::string& part : {plan.source.place, plan.source.sha256, plan.name, cluster,
                                    std::string(plan.without_quorum ? "without quorum" : "")})
        hash.add(part + "\n");
    return hex_of(hash.finish()).substr(0, 12);
}

void bind_plan(RestorePlan& plan, const std::optional<ClusterRecord>& record) {
    plan.epoch = record ? record->epoch : Epoch{};
    plan.token = token_of(plan, record);
}

Result<RestorePlan> read_restore_plan(const machine::Layout& layout) {
    const auto text = QUORATE_TRY(read_file(file_in(layout)));
    if (!text)
        return refused("there is no plan; create one with quorate restore plan", layout.root());
    const auto json = json_in(*text);
    try {
        RestorePlan plan{{json.at("source"),
                          json.at("snapshot"),
                          json.at("identity"),
                          {.revision = Revision{json.value("revision", std::int64_t{0})}},
                          json.value("sha256", "")},
                         json.at("name"),
                         Revision{json.at("served").get<std::int64_t>()},
                         json.at("token"),
                         Epoch{json.value("epoch", std::uint64_t{0})},
                         json.value("without_quorum", false)};
        plan.source.accepted_losses =
            consent_of(json.value("accepted_losses", "")).value_or(Consent{});
        plan.source.ancestry = backup::parse_ancestry(json.value("ancestry", ""));
        return plan;
    } catch (const nlohmann::json::exception& error) {
        return refused(std::string("is damaged: ") + error.what() + "; run quorate restore plan",
                       file_in(layout));
    }
}

Result<void> write_restore_plan(const machine::Layout& layout, const RestorePlan& plan) {
    const nlohmann::json json = {{"source", plan.source.place},
                                 {"snapshot", plan.source.name},
                                 {"identity", plan.source.private_key},
                                 {"sha256", plan.source.sha256},
                                 {"revision", plan.source.moment.revision.value},
                                 {"accepted_losses", words_of(plan.source.accepted_losses)},
                                 {"ancestry", backup::to_json(plan.source.ancestry)},
                                 {"name", plan.name},
                                 {"served", plan.served.value},
                                 {"token", plan.token},
                                 {"without_quorum", plan.without_quorum},
                                 {"epoch", plan.epoch.value}};
    return replace_file(file_in(layout), json_lines(json) + "\n");
}

}  // namespace quorate::cli

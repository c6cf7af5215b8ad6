#include "tools/quorate/restore/plan.hpp"

#include "adapters/backup/manifest.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/text.hpp"

namespace quorate::cli {
namespace {

// With the parts of its source that have a text of their own.
struct WrittenPlan {
    RestorePlan plan;
    std::string accepted_losses, ancestry;
};

}  // namespace
}  // namespace quorate::cli

template <>
struct quorate::JsonFields<quorate::cli::WrittenPlan> {
    static void of(auto& field, auto& x) {
        field("source", x.plan.source.place);
        field("snapshot", x.plan.source.name);
        field("identity", x.plan.source.private_key);
        field("sha256", x.plan.source.sha256, may_be_missing);
        field("revision", x.plan.source.moment.revision, may_be_missing);
        field("accepted_losses", x.accepted_losses, may_be_missing);
        field("ancestry", x.ancestry, may_be_missing);
        field("name", x.plan.name);
        field("served", x.plan.served);
        field("token", x.plan.token);
        field("without_quorum", x.plan.without_quorum, may_be_missing);
        field("epoch", x.plan.epoch, may_be_missing);
    }
};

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
    auto written = QUORATE_TRY(
        decoded_strictly<WrittenPlan>(json_in(*text), file_in(layout), "run quorate restore plan"));
    written.plan.source.accepted_losses = consent_of(written.accepted_losses).value_or(Consent{});
    written.plan.source.ancestry = backup::parse_ancestry(written.ancestry);
    return written.plan;
}

Result<void> write_restore_plan(const machine::Layout& layout, const RestorePlan& plan) {
    // The plan is saved as JSON, and would name another file.
    for (const std::string& path : {plan.source.place, std::string(plan.source.private_key)})
        if (!is_utf8(path))
            return failure_of(FailureCause::input, "is not UTF-8; rename it, or give a link to it",
                              path);
    const WrittenPlan written{plan, words_of(plan.source.accepted_losses),
                              backup::to_json(plan.source.ancestry)};
    return replace_file(file_in(layout), json_lines(encoded(written)) + "\n");
}

}  // namespace quorate::cli

// Prints all tables of the core as one JSON document, read from the compiled tables themselves.
// docs/rules.md is generated from it.
#include <cstdio>
#include <nlohmann/json.hpp>
#include <string>

#include "core/base/names.hpp"
#include "core/explain.hpp"
#include "core/lifecycles/backup_run.hpp"
#include "core/lifecycles/migration.hpp"
#include "core/rules/etcd_versions.hpp"
#include "core/rules/recovery_table.hpp"
#include "core/rules/volume_table.hpp"
#include "core/server/rules.hpp"

namespace quorate {
namespace {

using Json = nlohmann::ordered_json;

std::string id_of(RuleId rule) { return rule == RuleId{} ? "" : rule_name(rule); }

Json lifecycle(const std::string& name, const std::string& first, std::span<const RuleText> rows) {
    Json rules = Json::array();
    for (const RuleText& row : rows)
        rules.push_back({{"id", id_of(row.id.value_or(RuleId{}))},
                         {"while", row.from},
                         {"when", row.when},
                         {"provided", row.provided},
                         {"do", row.action},
                         {"then", row.to},
                         {"because", row.because}});
    return {{"name", name}, {"first", first}, {"rules", rules}};
}

Json lifecycles() {
    Json all = Json::array();
    for (const auto& [machine, rows] : all_rules())
        all.push_back(lifecycle(machine_name(machine), phase_name(machine, 0), rows));
    all.push_back(lifecycle("backup_run", "starting", backup_run_rules()));
    all.push_back(lifecycle("migration", "planned", migration_rules()));
    return all;
}

Json volume() {
    Json rows = Json::array();
    for (const VolumeRowText& row : volume_table())
        rows.push_back({{"id", id_of(row.rule)},
                        {"when", row.when},
                        {"verdict", name_of_enumerator(row.verdict)},
                        {"because", row.because}});
    return rows;
}

Json of_server(std::span<const server::RowText> table) {
    Json rows = Json::array();
    for (const server::RowText& row : table)
        rows.push_back({{"id", name_of_enumerator(row.rule)},
                        {"when", row.when},
                        {"do", row.action},
                        {"because", row.because}});
    return rows;
}

Json recovery() {
    Json rows = Json::array();
    for (const auto* row = begin_of_recovery_table(); row != end_of_recovery_table(); ++row) {
        Json needs = Json::array();
        for (const Need need : row->needs)
            needs.push_back(name_of_enumerator(need));
        rows.push_back({{"id", rule_name(row->id)},
                        {"needs", needs},
                        {"verdict", name_of_enumerator(row->verdict)},
                        {"because", row->because}});
    }
    return rows;
}

// Rules outside any table are numbered without gaps. The first id without a reason ends them.
Json reasons_from(RuleId first) {
    Json rules = Json::array();
    const std::string unknown = because_of(RuleId{});
    for (auto number = static_cast<std::uint16_t>(first);; ++number) {
        const auto rule = static_cast<RuleId>(number);
        if (because_of(rule) == unknown) return rules;
        rules.push_back({{"id", rule_name(rule)}, {"because", because_of(rule)}});
    }
}

// Rules with a reason that are in none of these tables.
Json retired(const Json& tables) {
    const std::string all = tables.dump();
    const std::string unknown = because_of(RuleId{});
    Json rules = Json::array();
    for (std::uint16_t number = 101; number < 2000; ++number) {
        const auto rule = static_cast<RuleId>(number);
        const std::string because = because_of(rule);
        if (because != unknown && all.find('"' + rule_name(rule) + '"') == std::string::npos)
            rules.push_back({{"id", rule_name(rule)}, {"because", because}});
    }
    return rules;
}

Json versions() {
    Json rules = Json::array();
    for (const auto* rule = begin_of_version_rules(); rule != end_of_version_rules(); ++rule)
        rules.push_back({{"trait", name_of_enumerator(rule->trait)},
                         {"from", to_text(rule->from)},
                         {"below", to_text(rule->below)},
                         {"source", rule->source}});
    return rules;
}

Json floors() {
    Json rows = Json::array();
    for (const auto* row = begin_of_upgrade_floors(); row != end_of_upgrade_floors(); ++row)
        rows.push_back({{"to", minor_text(row->to)},
                        {"floor", to_text(row->floor)},
                        {"first", to_text(row->first)},
                        {"source", row->source}});
    return rows;
}

}  // namespace
}  // namespace quorate

int main() {
    using namespace quorate;
    Json everything = {{"lifecycles", lifecycles()},
                       {"volume", volume()},
                       {"recovery", recovery()},
                       {"standing", of_server(server::standing_table())},
                       {"calls", of_server(server::call_table())},
                       {"planner", reasons_from(RuleId::N01)},
                       {"looks", reasons_from(RuleId::E01)},
                       {"gates", reasons_from(RuleId::U01)},
                       {"versions", versions()},
                       {"floors", floors()},
                       {"version_floor", to_text(version_floor)}};
    everything["retired"] = retired(everything);
    return std::puts(everything.dump(2).c_str()) < 0;
}

#include "tools/quorate/migration_state.hpp"

#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "core/base/names.hpp"
#include "tools/quorate/print/json_text.hpp"

namespace quorate::cli {
namespace {

std::filesystem::path file_in(const machine::Layout& layout) {
    return layout.cluster() / "migration.json";
}

// Throws as the library does for any other wrong value.
template <class Enum>
Enum enumerator_named(const std::string& name) {
    nlohmann::json all;
    for (std::uint8_t value = 0; value < enumerators_of<Enum>(); ++value)
        all[std::string(name_of_enumerator(static_cast<Enum>(value)))] = value;
    return all.at(name).get<Enum>();
}

MigrationCommand read_command(const nlohmann::json& json) {
    MigrationCommand command{
        enumerator_named<MigrationPhase>(json.at("began_in")), json.at("aborts"), {}, {}};
    for (const auto& record : json.at("records")) {
        const TaskEnded ended{enumerator_named<TaskOutcome>(record.at("outcome")),
                              Revision{record.at("revision").get<std::int64_t>()},
                              microseconds(record.at("took_us")), record.at("stop_requested")};
        command.records.push_back({ended, record.at("rules")});
        command.times.push_back(Instant{record.at("at_us").get<std::int64_t>()});
    }
    return command;
}

nlohmann::json write_command(const MigrationCommand& command) {
    auto records = nlohmann::json::array();
    for (const auto& [ended, rules] : command.records)
        records.push_back({{"at_us", command.times[records.size()].us},
                           {"outcome", name_of_enumerator(ended.outcome)},
                           {"revision", ended.revision.value},
                           {"took_us", ended.took.us},
                           {"stop_requested", ended.stop_requested},
                           {"rules", rules}});
    return {{"began_in", name_of_enumerator(command.began_in)},
            {"aborts", command.aborts},
            {"records", records}};
}

}  // namespace

bool is_switching(const MigrationState& state) {
    return state.phase == MigrationPhase::closing || state.phase == MigrationPhase::reverting;
}

bool is_under_way(const MigrationState& state) {
    return state.phase == MigrationPhase::copying || state.phase == MigrationPhase::following ||
           is_switching(state);
}

Result<std::optional<MigrationState>> read_migration(const machine::Layout& layout) {
    const auto text = read_file(file_in(layout));
    if (!text) return tl::unexpected(text.error());
    if (!*text) return std::optional<MigrationState>();
    const auto json = json_in(**text);
    try {
        MigrationState state{{json.at("source"), json.at("keys"), json.at("password_file")},
                             json.at("token"),
                             enumerator_named<MigrationPhase>(json.at("phase")),
                             json.at("replicas").get<std::uint32_t>(),
                             Revision{json.at("revision").get<std::int64_t>()},
                             {},
                             json.value("then", "")};
        state.source.give_up = consent_of(json.value("give_up", "")).value_or(Consent{});
        for (const auto& command : json.value("commands", nlohmann::json::array()))
            state.commands.push_back(read_command(command));
        return std::optional(state);
    } catch (const nlohmann::json::exception& error) {
        return refused(std::string("is damaged: ") + error.what() + "; run quorate migrate plan",
                       file_in(layout));
    }
}

Result<void> write_migration(const machine::Layout& layout, const MigrationState& state) {
    auto commands = nlohmann::json::array();
    for (const MigrationCommand& command : state.commands)
        commands.push_back(write_command(command));
    const nlohmann::json json = {{"source", state.source.place},
                                 {"keys", state.source.keys},
                                 {"password_file", state.source.password_file},
                                 {"give_up", words_of(state.source.give_up)},
                                 {"token", state.token},
                                 {"phase", name_of_enumerator(state.phase)},
                                 {"replicas", state.replicas},
                                 {"revision", state.revision.value},
                                 {"then", state.then},
                                 {"commands", commands}};
    return replace_file(file_in(layout), json_lines(json) + "\n");
}

}  // namespace quorate::cli

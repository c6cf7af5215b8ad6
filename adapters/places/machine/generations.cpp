#include "adapters/places/machine/generations.hpp"

#include <chrono>
#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/json/text.hpp"
#include "adapters/machine/file_lock.hpp"
#include "adapters/machine/record.hpp"
#include "adapters/pki/ca_rotation.hpp"
#include "adapters/places/machine/setup.hpp"

namespace quorate::machine {
namespace {

// A request reaches the record within seconds, or never.
constexpr std::chrono::hours generation_is_abandoned_after{1};
constexpr std::size_t crashed_starts_max = 3;

std::filesystem::path generations_in(const Layout& layout) {
    return layout.cluster() / "generations";
}
std::filesystem::path generation_folder(const Layout& layout, OperationId id) {
    return generations_in(layout) / std::to_string(id.value);
}
std::filesystem::path generation_file(const Layout& layout, OperationId id) {
    return generation_folder(layout, id) / "change.json";
}
// One byte for each start.
std::filesystem::path starts_file(const Layout& layout, OperationId id, Ordinal replica) {
    return generation_folder(layout, id) / ("starts-" + std::to_string(replica.value));
}

Result<FileLock> lock_setup(const Layout& layout) {
    return FileLock::wait(layout.setup().string() + ".lock");
}

Result<void> change_locked_setup(const Layout& layout, const SetupChange& change) {
    const Setup before = QUORATE_TRY(kept_setup(layout));
    const Setup after = QUORATE_TRY(with_change(before, change));
    return after == before ? Result<void>() : write_setup(layout.setup(), after);
}

}  // namespace

Result<Setup> with_change(Setup setup, const SetupChange& change) {
    if (!change.etcd.empty() && change.only) {
        setup.etcd_of[change.only->value] = change.etcd;
    } else if (!change.etcd.empty()) {
        setup.etcd = change.etcd;
        setup.etcd_of.clear();
    }
    for (const auto& [key, value] : change.values) {
        QUORATE_TRY(agent::set(setup.choices, key, value));
        setup.assigned[key] = value;
    }
    for (const std::string& key : change.unset)
        setup.assigned.erase(key);
    QUORATE_TRY(check_choices(setup.choices));
    return setup;
}

Result<Setup> kept_setup(const Layout& layout) {
    const auto setup = QUORATE_TRY(read_setup(layout.setup()));
    if (!setup)
        return refused("is missing; restart this server, which writes it again", layout.setup());
    return *setup;
}

std::filesystem::path kept_etcd(const Layout& layout) {
    return etcd_of(kept_setup(layout).value_or(Setup()), Ordinal{0});
}

Result<void> change_kept_setup(const Layout& layout, const SetupChange& change) {
    const auto lock = QUORATE_TRY(lock_setup(layout));
    return change_locked_setup(layout, change);
}

Result<void> write_generation(const Layout& layout, OperationId id, const SetupChange& change) {
    nlohmann::json json = {
        {"etcd", change.etcd.string()}, {"values", change.values}, {"unset", change.unset}};
    if (change.only) json.emplace("only", change.only->value);
    QUORATE_TRY(make_directory(generation_folder(layout, id)));
    return replace_file(generation_file(layout, id), json_lines(json) + "\n");
}

Result<SetupChange> read_generation(const Layout& layout, OperationId id) {
    const std::filesystem::path file = generation_file(layout, id);
    const auto text = QUORATE_TRY(read_file(file));
    if (!text) return refused("is missing", file);
    try {
        const nlohmann::json json = json_in(*text);
        SetupChange change;
        change.etcd = json.at("etcd").get<std::string>();
        if (json.contains("only")) change.only = Ordinal{json.at("only").get<std::uint32_t>()};
        json.at("values").get_to(change.values);
        json.at("unset").get_to(change.unset);
        return change;
    } catch (const nlohmann::json::exception& error) {
        return refused(std::string("is damaged: ") + error.what(), file);
    }
}

Result<void> count_start(const Layout& layout, OperationId id, Ordinal replica) {
    const std::filesystem::path file = starts_file(layout, id, replica);
    const std::string starts = QUORATE_TRY(read_file(file)).value_or("");
    if (starts.size() >= crashed_starts_max)
        return refused("its agent has crashed " + std::to_string(starts.size()) + " times; see " +
                           layout.log(replica).string(),
                       "");
    return replace_file(file, starts + "+");
}

void forget_starts(const Layout& layout, OperationId id, Ordinal replica) {
    std::error_code ignored;
    std::filesystem::remove(starts_file(layout, id, replica), ignored);
}

Result<void> keep_generation(const Layout& layout, OperationId id) {
    const auto lock = QUORATE_TRY(lock_setup(layout));
    const auto record = QUORATE_TRY(read_record(layout.record()));
    if (!record) return unavailable("is missing", layout.record());
    const std::optional<Operation>& operation = record->operation;
    if (!operation || operation->id != id || operation->stage != OperationStage::committed)
        return {};
    const SetupChange change = QUORATE_TRY(read_generation(layout, id));
    QUORATE_TRY(change_locked_setup(layout, change));
    return pki::advance_ca(pki::RolloutPoint::after_restarts, id, layout.pki());
}

void discard_generation(const Layout& layout, OperationId id) {
    namespace fs = std::filesystem;
    std::error_code ignored;
    fs::remove_all(generation_folder(layout, id), ignored);
    const auto record = read_record(layout.record());
    if (!record || !*record) return;
    const std::optional<Operation>& last = (*record)->operation;
    const auto long_ago = fs::file_time_type::clock::now() - generation_is_abandoned_after;
    for (const std::string& name :
         names_in(generations_in(layout)).value_or(std::vector<std::string>())) {
        const fs::path folder = generations_in(layout) / name;
        if (last && folder == generation_folder(layout, last->id)) continue;
        if (fs::last_write_time(folder, ignored) < long_ago) fs::remove_all(folder, ignored);
    }
}

void discard_generation(const ChangeSharedFiles& change_files, OperationId id) {
    const auto discarded = change_files([id](const Layout& files) {
        discard_generation(files, id);
        return Result<void>();
    });
    static_cast<void>(discarded.has_value());
}

std::optional<Operation> unfinished_rollout(const Layout& layout) {
    const auto record = read_record(layout.record());
    if (!record || !*record) return std::nullopt;
    const std::optional<Operation>& operation = (*record)->operation;
    const bool runs =
        operation && !has_ended(*operation) && std::holds_alternative<Rollout>(operation->what);
    return runs ? operation : std::nullopt;
}

}  // namespace quorate::machine

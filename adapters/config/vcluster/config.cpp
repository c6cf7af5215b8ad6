#include "adapters/config/vcluster/config.hpp"

#include <algorithm>
#include <exception>
#include <limits>
#include <utility>

#include "adapters/config/etcd_arguments.hpp"
#include "adapters/config/vcluster/document.hpp"
#include "adapters/config/vcluster/former.hpp"
#include "adapters/config/vcluster/schema.hpp"

namespace quorate::vcluster {
namespace {

const Path embedded_etcd = "controlPlane.backingStore.etcd.embedded";
const Path stateful_set = "controlPlane.statefulSet";

// One file that is being read.
struct File {
    std::string where;
    Document document;
};

// Names the line of the path, or of the nearest key above it that has a line.
std::unexpected<Failure> refused_at(const File& file, const Path& path, const std::string& what) {
    const auto& lines = file.document.lines;
    Path near = path;
    while (!near.empty() && !lines.contains(near))
        near.resize(near.find_last_of(".[") == Path::npos ? 0 : near.find_last_of(".["));
    const std::string line = near.empty() ? "" : ":" + std::to_string(lines.at(near));
    return refused(path.empty() ? what : path + ": " + what, file.where + line);
}

template <class Value>
Value value_or(const File& file, const Path& path, Value otherwise) {
    const nlohmann::json* found = file.document.find(path);
    return found == nullptr ? otherwise : found->get<Value>();
}

bool has_items(const File& file, const Path& path) {
    const nlohmann::json* found = file.document.find(path);
    return found != nullptr && !found->empty();
}

struct Switch {
    const char* path;  // below controlPlane.backingStore
    Store store;
};
constexpr Switch switches[] = {
    {"database.external", Store::external_database},
    {"etcd.embedded", Store::embedded_etcd},
    {"etcd.external", Store::external_etcd},
    {"etcd.deploy", Store::deployed_etcd},
};

// Exactly one store may be on.
Result<Store> read_store(const File& file) {
    const Path stores = "controlPlane.backingStore";
    const std::string way_on =
        " Quorate does not run; to migrate its data to Quorate's etcd, set " + embedded_etcd +
        ".enabled: true";
    std::vector<std::string> on;
    Store store = Store::embedded_etcd;
    const auto is_on = [&](const char* path) {
        return value_or(file, stores + "." + path + ".enabled", false);
    };
    if (is_on("database.embedded")) on.emplace_back("database.embedded");
    for (const Switch& each : switches)
        if (is_on(each.path)) {
            on.emplace_back(each.path);
            store = each.store;
        }
    std::string named;
    for (const std::string& path : on)
        named += (named.empty() ? "" : " and ") + path + ".enabled";
    if (on.size() > 1)
        return refused_at(file, stores, named + " are true; only one store may be enabled");
    if (on.empty())
        return refused_at(
            file, stores,
            "no store is enabled, so the default is the embedded database, which" + way_on);
    if (on.front() == "database.embedded")
        return refused_at(file, stores + ".database.embedded.enabled",
                          "true selects the embedded database, which" + way_on + " instead");
    return store;
}

Result<std::vector<std::string>> read_extra_arguments(const File& file) {
    const Path path = embedded_etcd + ".extraArgs";
    const auto arguments = value_or(file, path, std::vector<std::string>{});
    for (std::size_t i = 0; i < arguments.size(); ++i) {
        const std::string& argument = arguments[i];
        if (!argument.starts_with("-")) {
            // The value of a flag may be an argument of its own.
            const bool is_value = i > 0 && arguments[i - 1].starts_with("-") &&
                                  arguments[i - 1].find('=') == std::string::npos;
            if (is_value) continue;
            return refused_at(file, below(path, i),
                              "\"" + argument + "\" is not of the form --flag=value");
        }
        if (const auto checked = agent::check_extra_arguments({argument}); !checked)
            return refused_at(file, below(path, i), checked.error().what);
    }
    // Also finds a flag whose value is the next argument.
    if (const auto together = agent::check_extra_arguments(arguments); !together)
        return refused_at(file, path, together.error().what);
    return arguments;
}

Result<agent::Choices> read_choices(const File& file) {
    agent::Choices choices;
    const Path path = "quorate.settings";
    if (const nlohmann::json* settings = file.document.find(path))
        for (const auto& [key, value] : settings->items())
            if (const auto done = agent::set(choices, key, value.get<std::string>()); !done)
                return refused_at(file, below(path, key), done.error().what);
    if (const auto together = agent::check_together(choices); !together)
        return refused_at(file, path, together.error().what);
    auto arguments = read_extra_arguments(file);
    if (!arguments) return std::unexpected(arguments.error());
    choices.etcd_arguments = *std::move(arguments);
    const Path count_path = embedded_etcd + ".snapshotCount";
    const auto count = value_or(file, count_path, std::int64_t{0});
    if (count > std::numeric_limits<std::uint32_t>::max())
        return refused_at(file, count_path, std::to_string(count) + " is too large");
    if (count >= 1) choices.snapshot_count = static_cast<std::uint32_t>(count);
    return choices;
}

// volumeClaim.enabled may be the text "auto", which embedded etcd takes for true.
bool is_persistent(const File& file) {
    const Path persistence = stateful_set + ".persistence";
    const nlohmann::json* enabled = file.document.find(persistence + ".volumeClaim.enabled");
    const bool off = enabled != nullptr && (*enabled == false || *enabled == "false");
    if (!off || has_items(file, persistence + ".volumeClaimTemplates")) return true;
    const nlohmann::json* volumes = file.document.find(persistence + ".dataVolume");
    if (volumes == nullptr) return false;
    for (const nlohmann::json& volume : *volumes)
        if (volume.value("name", nlohmann::json()) == "data") return !volume.contains("emptyDir");
    return false;
}

std::vector<std::string> warnings_of(const Config& config) {
    std::vector<std::string> warnings;
    if (config.replicas > 0 && config.replicas % 2 == 0)
        warnings.push_back(stateful_set +
                           ".highAvailability.replicas: " + std::to_string(config.replicas) +
                           " replicas tolerate no more failures than " +
                           std::to_string(config.replicas - 1) + " do; choose an odd number");
    if (!config.persistent)
        warnings.push_back(stateful_set +
                           ".persistence.volumeClaim.enabled: false: a deleted pod loses its data, "
                           "and the cluster loses its data if a majority of pods is deleted");
    return warnings;
}

Result<Config> config_of(const File& file) {
    if (const auto former = former_in(file.document))
        return refused_at(file, former->path, former->what);
    if (const auto problem = problem_in(file.document))
        return refused_at(file, problem->path, problem->what);
    const auto store = QUORATE_TRY(read_store(file));
    auto choices = read_choices(file);
    if (!choices) return std::unexpected(choices.error());
    Config config;
    config.store = store;
    config.replicas = value_or(file, stateful_set + ".highAvailability.replicas", std::uint32_t{1});
    if (value_or<std::string>(file, stateful_set + ".scheduling.podManagementPolicy", {}) ==
        "OrderedReady")
        config.pod_management = PodManagement::ordered;
    config.persistent = is_persistent(file);
    config.migrates_deployed_etcd =
        value_or(file, embedded_etcd + ".migrateFromDeployedEtcd", false);
    config.etcd = value_or<std::string>(file, "quorate.etcd", {});
    config.control_plane =
        value_or(file, "quorate.controlPlane.command", std::vector<std::string>{});
    if (const nlohmann::json* variables = file.document.find("quorate.controlPlane.env"))
        for (const nlohmann::json& variable : *variables)
            config.control_plane_env.push_back(variable.at("name").get<std::string>());
    config.choices = *std::move(choices);
    config.warnings = warnings_of(config);
    return config;
}

}  // namespace

std::string_view name_of(Store store) {
    for (const Switch& each : switches)
        if (each.store == store) return each.path;
    return {};
}

Result<Config> parse_config(std::string_view text, std::string_view where) {
    const auto read = [&]() -> Result<Config> {
        auto document = parse_yaml(text, where);
        if (!document) return std::unexpected(document.error());
        try {
            return config_of({std::string(where), *std::move(document)});
        } catch (const std::exception& error) {
            return refused(std::string("cannot be read: ") + error.what(), std::string(where));
        }
    };
    auto config = read();
    // Keys and quotes of yaml-cpp are raw bytes of the file: replaces control characters.
    if (!config)
        std::replace_if(
            config.error().what.begin(), config.error().what.end(),
            [](unsigned char c) { return c < ' ' || c == 127; }, '?');
    return config;
}

Result<Config> read_config(const std::filesystem::path& file) {
    const auto text = QUORATE_TRY(read_text(file));
    return parse_config(text, file.string());
}

}  // namespace quorate::vcluster

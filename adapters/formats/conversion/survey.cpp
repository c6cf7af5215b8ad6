#include "adapters/formats/conversion/survey.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/disk/identity.hpp"
#include "adapters/formats/numbers.hpp"
#include "adapters/json/text.hpp"
#include "adapters/machine/home.hpp"
#include "adapters/migration/state.hpp"
#include "adapters/server/adopting.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "core/base/limits.hpp"

namespace quorate::formats {
namespace {

// Unlike present(), it is false for a path that this user may not look at.
bool is_known_to_exist(const std::filesystem::path& path) {
    std::error_code unknown;
    return std::filesystem::exists(path, unknown);
}

nlohmann::json json_of_file(const std::filesystem::path& file) {
    return json_in(read_file(file).value_or(std::nullopt).value_or(""));
}

Result<void> refuse_newer_json(const Format& format, const std::filesystem::path& file) {
    return refuse_newer(format, number_in_json(json_of_file(file)), file);
}

Result<void> refuse_newer_server(const machine::Layout& layout) {
    QUORATE_TRY(
        refuse_newer(server_directory, number_in_file(server_number_file(layout)), layout.root()));
    QUORATE_TRY(refuse_newer_json(settings, layout.setup()));
    for (const std::string& id :
         names_in(layout.generations()).value_or(std::vector<std::string>()))
        QUORATE_TRY(refuse_newer_json(settings, layout.generations() / id / "change.json"));
    QUORATE_TRY(refuse_newer_migration(layout.cluster()));
    if (!machine::is_held(layout.run_lock())) QUORATE_TRY(refuse_newer_volume_of(layout));
    const auto server = servers::read_local_server(layout);
    return server ? refuse_newer_config(server->options.config_dir) : Result<void>();
}

}  // namespace

Result<void> refuse_newer_directory(const std::filesystem::path& dir) {
    const machine::Layout layout = machine::home_at(dir);
    QUORATE_TRY(
        refuse_newer(up_directory, number_in_file(up_number_file(layout.home())), layout.home()));
    if (layout.root() == machine::normal_path(dir)) return refuse_newer_server(layout);
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
        if (const machine::Layout server = layout.of_replica(replica); present(server.root()))
            QUORATE_TRY(refuse_newer_server(server));
    return {};
}

Result<void> refuse_newer_volume_of(const machine::Layout& server) {
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
        QUORATE_TRY(refuse_newer_volume(server.replica(replica)));
    return {};
}

Result<void> refuse_newer_volume(const std::filesystem::path& root) {
    const auto text = read_file(root / "identity", disk::identity_size_max).value_or(std::nullopt);
    return refuse_newer(volume, disk::format_of_identity(text.value_or("")), root);
}

Result<void> refuse_newer_migration(const std::filesystem::path& folder) {
    const migration::MigrationFiles files(folder);
    for (const std::filesystem::path& file : {files.state(), files.request(), files.claim()})
        QUORATE_TRY(refuse_newer_json(migration_state, file));
    return {};
}

Result<void> refuse_newer_config(const std::filesystem::path& config_dir) {
    if (config_dir.empty()) return {};
    return refuse_newer_json(config_directory, servers::membership_file(config_dir));
}

// A server of format 2 that has lost its key must not pass for one of format 1, since it would then
// trust other servers by their certificates alone. Its other files still show that it had a key.
bool server_needs_conversion(const machine::Layout& layout) {
    if (!is_known_to_exist(layout.server())) return false;
    if (const auto number = number_in_file(server_number_file(layout)))
        return *number < server_directory.number;
    if (present(layout.server_key()) || present(layout.key_list())) return false;
    if (const auto accepted = servers::accepted_proposal(layout))
        return std::ranges::all_of(accepted->state.servers,
                                   [](const auto& one) { return one.second.key.value.empty(); });
    const nlohmann::json server = json_of_file(layout.server());
    return server.contains("id") && !server.contains("given_up_by_id");
}

// Format 1 had no servers: the agents shared one folder with the settings and the record.
bool up_needs_conversion(const std::filesystem::path& home) {
    if (is_known_to_exist(converted_files(home))) return true;
    const machine::Layout layout(home);
    const std::array of_other_directories{layout.server(), layout.acceptor(), layout.name(),
                                          layout.pod(), server_number_file(layout)};
    return is_known_to_exist(layout.setup()) && is_known_to_exist(layout.desired()) &&
           std::ranges::none_of(of_other_directories, present);
}

bool needs_conversion(const machine::Layout& layout) {
    return server_needs_conversion(layout) || up_needs_conversion(layout.home());
}

void note_current_format(const std::filesystem::path& file, std::uint64_t number) {
    // On a full disk replace_file() would use up a file of the reserve.
    if (check_room(file, std::uint64_t{1} << 20)) std::ignore = write_number(file, number);
}

}  // namespace quorate::formats

#include "tools/quorate/server/formats.hpp"

#include <unistd.h>

#include <algorithm>
#include <memory>
#include <string_view>

#include "adapters/formats/conversion/config_directory.hpp"
#include "adapters/formats/conversion/server_directory.hpp"
#include "adapters/formats/conversion/survey.hpp"
#include "adapters/kube/pod_paths.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/server/install.hpp"
#include "tools/quorate/systemd/service.hpp"
#include "tools/quorate/user/directory_owner.hpp"

namespace quorate::cli {
namespace {

constexpr std::string_view verbs_that_change_the_service[] = {
    "server install", "server uninstall", "adopt apply", "adopt undo", "adopt add"};

Result<void> convert_units() {
    std::vector<std::filesystem::path> files{service_unit_file};
    for (const std::string& unit : QUORATE_TRY(adopted_units()))
        files.push_back(std::filesystem::path(unit_directory) / (unit + ".d") / drop_in_name);
    for (const std::filesystem::path& file : files)
        if (QUORATE_TRY(formats::convert_installation(file)))
            QUORATE_TRY(run_tool({"systemctl", "daemon-reload"}));
    return {};
}

Result<void> refuse_newer_formats_in(const std::string& dir) {
    const machine::Layout layout(normal_path(dir));
    if (is_pod(layout)) {
        if (is_held(layout.run_lock())) return {};  // its agent has checked the volume
        QUORATE_TRY(formats::refuse_newer_volume(kube::pod_data_dir));
        return formats::refuse_newer_migration(kube::pod_migration_dir);
    }
    if (is_installed(layout)) QUORATE_TRY(formats::refuse_newer_config(service_config_dir));
    return formats::refuse_newer_directory(dir);
}

// enter_directory() has checked the other formats. A directory without a server is one that joins
// by itself.
Result<void> check_server_would_start(const machine::Layout& layout) {
    if (!has_server(layout)) return {};
    QUORATE_TRY(formats::refuse_newer_volume_of(layout));
    if (formats::server_needs_conversion(layout)) return formats::check_server_conversion(layout);
    QUORATE_TRY(servers::read_local_server(layout));
    QUORATE_TRY(servers::read_identity(layout));
    QUORATE_TRY(servers::read_acceptor(layout));
    return {};
}

}  // namespace

Result<void> enter_directory(const Invocation& command) {
    if (::geteuid() == 0 && std::ranges::count(verbs_that_change_the_service, command.verb) > 0)
        QUORATE_TRY(convert_units());
    QUORATE_TRY(become_directory_owner(command));
    for (const std::string& path : command.instead_of_dir) {
        QUORATE_TRY(formats::refuse_newer_volume(path));
        QUORATE_TRY(formats::refuse_newer_directory(path));
    }
    if (!command.dir || !command.instead_of_dir.empty()) return {};
    return refuse_newer_formats_in(command.dir->empty() ? default_dir() : *command.dir);
}

void add_verbs_of_package(const Verb& program) {
    const auto dir = std::make_shared<std::string>(service_dir());
    const Verb check = program.add_verb(
        "check-reload", "fails if this program could not go on with the directory of a server");
    check.add_option("--dir", *dir, "directory of this server").show_default();
    check.runs([dir] { return check_server_would_start(home_at(*dir)); });
    program.add_verb("convert-service", "brings /etc/quorate and the unit to the current format")
        .runs(convert_units);
}

}  // namespace quorate::cli

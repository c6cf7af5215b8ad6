#include "tools/quorate/encryption.hpp"

#include <algorithm>

#include "adapters/base/files.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/config/plain_backup.hpp"
#include "adapters/places/pod/config_copy.hpp"
#include "adapters/server/setup/backup_setup.hpp"
#include "tools/cli/failure.hpp"
#include "tools/quorate/user/path_owners.hpp"

namespace quorate::cli {
namespace {

std::string& typed_command() {
    static std::string line;
    return line;
}

}  // namespace

void note_typed_command(const std::string& program, const std::vector<std::string>& arguments) {
    // Without -E, sudo would drop the credentials of the store.
    const char* sudo = machine::has_own_store_identity() ? "sudo -E " : "sudo ";
    typed_command() = (caller_of_sudo() ? sudo : "") + program;
    for (const std::string& word : arguments)
        typed_command() += " " + as_word(word);
}

std::string how_to_repeat_encrypted(const std::string& option) {
    return agent::how_to_encrypt(typed_command(), option);
}

Result<agent::BackupSettings> backup_settings_in(const machine::Layout& layout) {
    // The chart mounts its ConfigMap there (deploy/chart/templates/_agent.tpl).
    const std::filesystem::path in_pod =
        present(pod::config_copy_dir) ? pod::config_copy_dir : "/etc/quorate";
    const auto file = present(layout.pod()) ? in_pod / "backup.json" : backup_settings_file(layout);
    return QUORATE_TRY(agent::read_backup_settings(file)).value_or(agent::BackupSettings());
}

Result<void> check_plain_backup_goes_on(const std::string& store, const Lineage& cluster) {
    const auto opened = QUORATE_TRY(as_input(store::open_store(store)));
    const auto listed = backup::list_snapshots(*opened);
    if (!listed && listed.error().kind != FailureKind::refused)
        return std::unexpected(listed.error());
    // A key that may only write shows no earlier backup.
    const auto snapshots = listed ? listed->snapshots : std::vector<backup::Manifest>();
    const auto newest = std::find_if(snapshots.rbegin(), snapshots.rend(), [&](const auto& one) {
        return one.origin.lineage == cluster;
    });
    if (newest == snapshots.rend() || newest->encrypted)
        return bad_input(agent::would_be_plain + how_to_repeat_encrypted(), store);
    warn(store + ": " + agent::is_plain + how_to_repeat_encrypted());
    return {};
}

}  // namespace quorate::cli

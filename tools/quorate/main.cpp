// The program quorate. Each verb has a file of its own. Results are printed on stdout, errors on
// stderr, one line each; see tools/cli/failure.hpp.
#include <absl/synchronization/mutex.h>

#include <cstdlib>

#include "adapters/base/deleted_on_signal.hpp"
#include "adapters/base/memory.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/printable.hpp"
#include "tools/cli/umask.hpp"
#include "tools/quorate/encryption.hpp"
#include "tools/quorate/guide.hpp"
#include "tools/quorate/places/local.hpp"
#include "tools/quorate/plugin/plugin.hpp"
#include "tools/quorate/print/progress_bar.hpp"
#include "tools/quorate/restore/prepare.hpp"
#include "tools/quorate/server/formats.hpp"
#include "tools/quorate/server/settings_file.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace {

void add_verbs(const quorate::cli::Verb& program) {
    using namespace quorate::cli;
    add_up(program);
    add_down(program);
    add_server(program);
    add_adopt(program);
    add_token(program);
    add_scale(program);
    add_status(program, directory_locator);
    add_check_also_of_any_etcd(program, directory_locator);
    add_usage_also_of_any_etcd(program, directory_locator);
    add_history_also_of_any_etcd(program, directory_locator);
    add_wait(program, directory_locator);
    add_abort(program, directory_locator);
    add_repair(program, directory_locator);
    add_maintenance(program, directory_locator);
    add_explain_also_of_files(program, directory_locator);
    add_report_also_of_files(program);
    add_log(program, directory_locator);
    add_journal_export(add_journal(program));
    add_replay(program);
    add_recover(program, directory_locator);
    add_set_aside(program, directory_locator);
    add_snapshot_verbs(add_backup(program), directory_locator);
    const Verb restore = add_restore_with_kept_plan(program, directory_locator);
    add_restore_receive(restore);
    add_restore_prepare(restore);
    add_migrate(program);
    add_sim(program);
    add_upgrade(program);
    add_set(program);
    add_certificates(program, directory_locator);
    add_lock_out_of_servers(program, directory_locator);
    add_client(program, directory_locator);
    add_auth(program, directory_locator);
    add_run(program);
    add_control_plane(program);
    add_answer(program);
    add_break_tie(program);
    add_delete_stuck_pods(program);
    add_version(program);
}

// A mistake in the file of settings is reported as one of the verb, in the format that was asked
// for.
int run_quorate(char* program, const std::vector<std::string>& typed) {
    using namespace quorate::cli;
    const auto completed = with_settings_file(typed, server_settings_file);
    std::vector<std::string> words = completed.value_or(typed);
    std::vector<char*> pointers{program};
    for (std::string& word : words)
        pointers.push_back(word.data());
    const auto before = [&](const Invocation& command) -> quorate::Result<void> {
        QUORATE_TRY(completed);
        return enter_directory(command);
    };
    return run_program("quorate", guide_to_quorate(), add_verbs, static_cast<int>(pointers.size()),
                       pointers.data(), before);
}

}  // namespace

int main(int argc, char** argv) {
    using namespace quorate::cli;
    quorate::keep_little_free_memory();
    use_private_umask();
    quorate::delete_temporary_files_on_signals(erase_transient_line);
    show_transfers();
    // gRPC logs each connection that ends as an error; quorate logs what that means for etcd.
    ::setenv("GRPC_VERBOSITY", "NONE", 0);
    // gRPC's own resolver waits for DNS even for a name in /etc/hosts, which etcd finds at once. An
    // agent's place chooses for it: in a pod, all names come from DNS, and no lookup may block.
    if (argc < 2 || std::string_view(argv[1]) != "run") ::setenv("GRPC_DNS_RESOLVER", "native", 0);
    // Debian builds Abseil with this debugging aid, which records the order of all locks of gRPC.
    absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
    if (kubectl::is_plugins_completion(argv[0])) {
        std::string verb = completion_verb;
        std::vector<char*> words(argv, argv + argc);
        words.insert(words.begin() + 1, verb.data());
        return run_program("kubectl quorate", guide_to_plugin(), kubectl::add_verbs, argc + 1,
                           words.data());
    }
    note_typed_command(kubectl::is_plugin(argv[0]) ? "kubectl quorate" : "quorate",
                       {argv + 1, argv + argc});
    if (kubectl::is_plugin(argv[0]))
        return run_program("kubectl quorate", guide_to_plugin(), kubectl::add_verbs, argc, argv);
    return run_quorate(argv[0], {argv + 1, argv + argc});
}

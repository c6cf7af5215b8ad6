#include "tools/quorate/plugin/plugin.hpp"

#include <filesystem>

#include "tools/quorate/places/by_kubectl.hpp"
#include "tools/quorate/plugin/verbs.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli::kubectl {

bool is_plugin(const char* program) {
    return program != nullptr && std::filesystem::path(program).filename() == "kubectl-quorate";
}

bool is_plugins_completion(const char* program) {
    return program != nullptr &&
           std::filesystem::path(program).filename() == "kubectl_complete-quorate";
}

void add_verbs(const Verb& program) {
    add_status(program, kubectl_locator);
    add_check(program, kubectl_locator);
    add_usage(program, kubectl_locator);
    add_history(program, kubectl_locator);
    add_wait(program, kubectl_locator);
    add_abort(program, kubectl_locator);
    add_repair(program, kubectl_locator);
    add_maintenance(program, kubectl_locator);
    add_members(program);
    kubectl::add_adopt(program);
    kubectl::add_migrate(program);
    add_explain(program, kubectl_locator);
    add_report(program, kubectl_locator);
    add_log(program, kubectl_locator);
    add_recover(program, kubectl_locator);
    add_set_aside(program, kubectl_locator);
    add_journal_download(add_journal(program), kubectl_locator);
    add_replay(program);
    add_policy(program);
    add_resize(program);
    add_pause(program);
    add_backup_of_pods(program, kubectl_locator);
    add_restore(program, kubectl_locator);
    add_certificates(program, kubectl_locator);
    add_lock_out_of_volumes(program, kubectl_locator);
    add_client(program, kubectl_locator);
    add_auth(program, kubectl_locator);
    add_helm_upgrade(program, kubectl_locator);
    program.add_verb("set", "names the helm command that changes a setting")
        .passes_on([](const auto&) { return bad_input(set_with_helm); });
    add_version(program);
}

}  // namespace quorate::cli::kubectl

#include "tools/quorate/kubernetes/plugin.hpp"

#include <filesystem>

#include "tools/quorate/kubernetes/verbs.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli::kubectl {

bool is_plugin(const char* program) {
    return program != nullptr && std::filesystem::path(program).filename() == "kubectl-quorate";
}

void add_verbs(const Verb& program) {
    add_status(program, Reach::by_kubectl);
    add_wait(program, Reach::by_kubectl);
    add_abort(program, Reach::by_kubectl);
    kubectl::add_members(program);
    add_explain(program, Reach::by_kubectl);
    add_report(program, Reach::by_kubectl);
    add_log(program, Reach::by_kubectl);
    add_recover(program, Reach::by_kubectl);
    add_journal(program, Reach::by_kubectl);
    add_replay(program);
    kubectl::add_policy(program);
    kubectl::add_resize(program);
    kubectl::add_pause(program);
    kubectl::add_snapshot(program);
    kubectl::add_restore(program);
    add_certificates(program, Reach::by_kubectl);
    add_upgrade(program, Reach::by_kubectl);
    add_set(program, Reach::by_kubectl);
    add_version(program);
}

}  // namespace quorate::cli::kubectl

#include "tools/quorate/rollout/ca_rotation.hpp"

#include <iostream>

#include "adapters/json/text.hpp"
#include "adapters/kube/pki.hpp"
#include "adapters/pki/pki.hpp"
#include "core/base/limits.hpp"
#include "core/rules/operations.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/certificates.hpp"
#include "tools/quorate/remote/last_words.hpp"
#include "tools/quorate/remote/operation.hpp"

namespace quorate::cli {
namespace {

using pki::CaRollout;
using pki::RolloutPoint;

std::string command_for(const Remote& target, CaRollout step) {
    return target.command("certificates rotate",
                          step == CaRollout::begin ? " --ca" : " --ca --finish");
}

OperationId new_rollout_id(CaRollout step, const pki::Ca& ca) {
    return pki::id_for(step, ca, new_operation_id().value);
}

// What the agents would do during this rollout.
Result<void> advance_without_restarts(CaStore& store, OperationId rollout) {
    QUORATE_TRY(store.advance(RolloutPoint::before_restart, rollout));
    return store.advance(RolloutPoint::after_restarts, rollout);
}

Result<bool> some_etcd_trusts_old_ca(const CaStore& store, const pki::Ca& ca) {
    const auto agents = QUORATE_TRY(store.ask_agents());
    for (const MemberReport& agent : agents)
        if (trusts_others(agent, pki::fingerprints_in(ca.certificates))) return true;
    return false;
}

// Refuses a second step that would cut clients off. Returns the id of its rollout.
Result<OperationId> prepare_finish(const Remote& target, CaStore& store, pki::Ca ca) {
    // An expired CA has cut every client off already, so no client needs time.
    if (pki::has_expired(ca)) {
        QUORATE_TRY(advance_without_restarts(store, new_rollout_id(CaRollout::begin, ca)));
        ca = QUORATE_TRY(store.read());
        std::cout << "the old CA has expired; " << store.for_clients() << std::flush;
    }
    const std::string begin = command_for(target, CaRollout::begin);
    switch (pki::stage_of(ca)) {
        case pki::Stage::next_is_trusted:
            return refused("the first step is unfinished, so nothing was changed; run " + begin,
                           "");
        case pki::Stage::next_signs:
            QUORATE_TRY(store.check_clients());
            QUORATE_TRY(renew_certificates(target));
            break;
        case pki::Stage::settled:
            if (QUORATE_TRY(some_etcd_trusts_old_ca(store, ca))) break;
            return refused(
                "no CA rotation is under way, so nothing was changed. A new CA in one step would "
                "cut off every client that reads ca.crt only at startup, such as kube-apiserver; "
                "begin with " +
                    begin,
                "");
    }
    return new_rollout_id(CaRollout::finish, ca);
}

Result<void> change_ca(Remote& target, CaStore& store, CaRollout step, Span timeout) {
    const bool needs_restarts = store.needs_restarts();
    // The record is read before the CA, which only a running rollout changes.
    const auto last = needs_restarts ? last_operation(target) : std::optional<Operation>();
    const auto ca = QUORATE_TRY(with_cause(FailureCause::other, store.read()));
    if (needs_restarts && pki::has_expired(ca))
        return failure_of(FailureCause::refusal, "the CA has expired; stop all replicas, run " +
                                                     command_for(target, CaRollout::finish) +
                                                     ", and start them again");
    if (!last) return std::unexpected(last.error());
    if (*last && (*last)->stage < OperationStage::reverting)
        return (*last)->title == title_of_step(step) ? watch_operation(target, (*last)->id, timeout)
                                                     : refuse_beside(target, **last);
    const auto rollout = QUORATE_TRY(from_cluster(
        step == CaRollout::begin ? new_rollout_id(step, ca) : prepare_finish(target, store, ca)));
    const bool has_begun = step == CaRollout::begin && pki::stage_of(ca) == pki::Stage::next_signs;
    if (needs_restarts && !has_begun)
        return store.restart_replicas(
            {rollout, {}, OperationStage::open, title_of_step(step), "", Rollout{}}, timeout);
    return from_cluster(advance_without_restarts(store, rollout));
}

std::string title_of_lock_out(const std::vector<std::string>& servers) {
    std::string names;
    for (const std::string& name : servers)
        names += (names.empty() ? " of " : ", ") + name;
    return ("lock-out" + names).substr(0, limits::detail_max);
}

// The same command again watches the lock-out that is under way.
Result<OperationId> begin_lock_out(Remote& target, CaStore& store,
                                   const std::vector<std::string>& servers) {
    const auto last = QUORATE_TRY(last_operation(target));
    const std::string title = title_of_lock_out(servers);
    if (last && last->stage < OperationStage::reverting) {
        if (!is_lock_out(*last) || last->title != title) return refuse_beside(target, *last);
        if (store.is_own_lock_out(last->id)) return last->id;
        return failure_of(
            FailureCause::refusal,
            title +
                ": is under way, but was not begun on this server; repeat the command where you "
                "began it. If you did not, a thief has faked it: run " +
                target.command("abort") + ", and then this again");
    }
    const auto ca = QUORATE_TRY(with_cause(FailureCause::other, store.read()));
    const OperationId id = new_rollout_id(CaRollout::lock_out, ca);
    const LastWords words("interrupted; the lock-out may have begun: see " +
                          target.command("status"));
    QUORATE_TRY(store.begin_lock_out(
        servers,
        {id, {}, OperationStage::open, title, "", Rollout{.next = pki::second_rollout_of(id)}}));
    return id;
}

// `id`: of either of its rollouts.
bool lock_out_is_done(Remote& target, OperationId id) {
    const auto last = last_operation(target).value_or(std::nullopt);
    return last && last->stage == OperationStage::done &&
           (last->id == id || last->id == pki::second_rollout_of(id));
}

}  // namespace

Result<void> lock_out(Remote& target, CaStore& store, const std::vector<std::string>& servers,
                      Span timeout) {
    const OperationId id = QUORATE_TRY(begin_lock_out(target, store, servers));
    std::cout
        << "every member restarts twice; then only the new CA is trusted. What is left to you:\n"
        << "- Block the untrusted machine in a firewall now. Until the restarts end it can read "
           "and change etcd's data and members. Then check that "
        << target.command("status") << " says healthy.\n"
        << "- Replace the secrets that etcd holds, and the keys of other programs on that disk. "
           "For Kubernetes: its CAs, its keys for ServiceAccounts and encryption, and its "
           "Secrets.\n"
        << store.left_after_lock_out() << std::flush;
    // The thief may have left a cluster that needs a person, and be locked out all the same.
    const Result<void> watched = watch_operation(target, id, timeout);
    if (!watched && !lock_out_is_done(target, id)) return watched;
    const auto ca = QUORATE_TRY(with_cause(FailureCause::other, store.read()));
    if (pki::stage_of(ca) != pki::Stage::settled || ca.lock_out != 0 ||
        QUORATE_TRY(with_cause(FailureCause::other, some_etcd_trusts_old_ca(store, ca))))
        return failure_of(FailureCause::other,
                          "the restarts have ended, but the old CA is still trusted; run the "
                          "lock-out again");
    std::cout << "Quorate's secrets are replaced; now do what is left to you, as listed above"
              << std::endl;
    return watched;
}

Result<void> rotate_ca(Remote& target, CaStore& store, CaRollout step, Span timeout) {
    QUORATE_TRY(change_ca(target, store, step, timeout));
    if (step == CaRollout::finish)
        std::cout << "the CA has been replaced" << std::endl;
    else
        std::cout << "every member trusts both the old and the new CA\n"
                  << store.for_clients()
                  << "once all clients have restarted with the new files, run: "
                  << command_for(target, CaRollout::finish) << std::endl;
    return {};
}

}  // namespace quorate::cli

#include "tools/quorate/rollout/ca_rotation.hpp"

#include <algorithm>
#include <iostream>
#include <set>

#include "adapters/json/text.hpp"
#include "adapters/kube/pki.hpp"
#include "adapters/pki/pki.hpp"
#include "core/base/limits.hpp"
#include "core/rules/operations.hpp"
#include "tools/quorate/clients/renewal.hpp"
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

std::string signer_of(const pki::Ca& ca) {
    const auto trusted = pki::fingerprints_in(ca.certificates);
    return trusted.empty() ? "" : trusted.front();
}

// Prints each client that the second step would cut off, and refuses unless `cut_off` has them all.
Result<void> check_named_clients(Remote& target, const CaStore& store, const pki::Ca& ca,
                                 const std::vector<std::string>& cut_off) {
    const Inventory inventory = QUORATE_TRY(take_inventory(target, {}));
    if (inventory.gap && store.needs_restarts())
        return unavailable(
            "nothing was changed, since the clients are unknown: " + text_of(*inventory.gap), "");
    std::set<std::string> names;
    for (const KnownFiles& known : left_behind_by(signer_of(ca), inventory)) {
        std::cout << renewal_line(target, inventory, known) << std::endl;
        names.insert(known.copy.name());
    }
    std::string list;
    for (const std::string& name : names)
        list += (list.empty() ? "" : ",") + name;
    const auto is_accepted = [&](const auto& name) {
        return std::ranges::count(cut_off, name) > 0;
    };
    if (!std::ranges::all_of(names, is_accepted))
        return refused(
            "these clients are not known to have a certificate of the new CA: " + list +
                "; nothing was changed. Give them new files as printed above, or run " +
                target.command("certificates rotate", " --ca --finish --cut-off " + list),
            "");
    if (!names.empty()) warn("until they have new files, these clients are cut off: " + list);
    return {};
}

// Lines for the first step, and for a lock-out.
std::string lines_of_left_behind(const Remote& target, const Inventory& inventory,
                                 const std::vector<KnownFiles>& left) {
    std::string lines;
    for (const KnownFiles& known : left)
        lines += "  " + renewal_line(target, inventory, known) + "\n";
    if (inventory.gap)
        lines +=
            "  further clients may be missing here; see " + target.command("client list") + "\n";
    return lines;
}

std::string names_of_renewed(const Inventory& inventory) {
    std::string names;
    for (const KnownFiles& known : inventory.files)
        if (known.renewal != Renewal::none)
            names += "  client " + known.copy.name() + " (" + place_text(known) + ")\n";
    return names;
}

std::string clients_between_steps(Remote& target, const pki::Ca& ca) {
    const auto inventory = take_inventory(target, {});
    if (!inventory) return {};
    auto left = left_behind_by(signer_of(ca), *inventory);
    std::erase_if(left, [](const KnownFiles& known) { return known.renewal != Renewal::none; });
    const std::string renewed = names_of_renewed(*inventory);
    const std::string others = left.empty() ? "" : lines_of_left_behind(target, *inventory, left);
    return (renewed.empty() ? "" : "the agents give new files to:\n" + renewed) +
           (others.empty() ? "" : "these clients need new files from you:\n" + others);
}

// A lock-out must not wait for clients, so they are only named. An untrusted server is not asked.
std::string clients_of_lock_out(Remote& target, const std::vector<std::string>& servers) {
    auto inventory = take_inventory(target, {.is_urgent = true, .unasked = servers});
    if (!inventory) return {};
    const auto is_untrusted = [&](const std::string& server) {
        return std::ranges::count(servers, server) > 0;
    };
    std::erase_if(inventory->holdings.servers, is_untrusted);
    std::vector<KnownFiles> left;
    for (KnownFiles& known : inventory->files) {
        const bool may_be_there = known.renewal == Renewal::unknown && known.copy.server.empty();
        if (is_untrusted(known.copy.server) || may_be_there) known.renewal = Renewal::none;
        if (known.renewal == Renewal::none) left.push_back(known);
    }
    const std::string renewed = names_of_renewed(*inventory);
    const std::string others = lines_of_left_behind(target, *inventory, left);
    return (renewed.empty() ? "" : "- The agents give new files to:\n" + renewed) +
           (others.empty()
                ? ""
                : "- These clients are cut off until you give them new files:\n" + others);
}

// Refuses a second step that would cut clients off. Returns the id of its rollout.
Result<OperationId> prepare_finish(Remote& target, CaStore& store, pki::Ca ca,
                                   const std::vector<std::string>& cut_off) {
    const bool has_expired = pki::has_expired(ca);
    // An expired CA has cut every client off already, so no client needs time.
    if (has_expired) {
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
            if (!has_expired) QUORATE_TRY(check_named_clients(target, store, ca, cut_off));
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

// False: the step had been taken already.
Result<bool> change_ca(Remote& target, CaStore& store, CaRollout step,
                       const std::vector<std::string>& cut_off, Span timeout) {
    const bool needs_restarts = store.needs_restarts();
    // The record is read before the CA, which only a running rollout changes.
    const auto last = needs_restarts ? last_operation(target) : std::optional<Operation>();
    const auto ca = QUORATE_TRY(with_cause(FailureCause::other, store.read()));
    if (needs_restarts && pki::has_expired(ca))
        return failure_of(FailureCause::refusal, "the CA has expired; stop all replicas, run " +
                                                     command_for(target, CaRollout::finish) +
                                                     ", and start them again");
    if (!last) return std::unexpected(last.error());
    const bool is_repeated = *last && (*last)->title == title_of_step(step);
    if (*last && (*last)->stage < OperationStage::reverting) {
        if (!is_repeated) return refuse_beside(target, **last);
        QUORATE_TRY(watch_operation(target, (*last)->id, timeout));
        return true;
    }
    // Only right after a rotation: at any other time, the person may expect a new CA of this step.
    if (step == CaRollout::finish && is_repeated && (*last)->stage == OperationStage::done &&
        pki::stage_of(ca) == pki::Stage::settled &&
        !QUORATE_TRY(from_cluster(some_etcd_trusts_old_ca(store, ca))))
        return false;
    const auto rollout = QUORATE_TRY(
        from_cluster(step == CaRollout::begin ? new_rollout_id(step, ca)
                                              : prepare_finish(target, store, ca, cut_off)));
    const bool has_begun = step == CaRollout::begin && pki::stage_of(ca) == pki::Stage::next_signs;
    if (needs_restarts && !has_begun)
        QUORATE_TRY(store.restart_replicas(
            {rollout, {}, OperationStage::open, title_of_step(step), "", Rollout{}}, timeout));
    else
        QUORATE_TRY(from_cluster(advance_without_restarts(store, rollout)));
    return !has_begun;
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

Result<Outcome> lock_out(Remote& target, CaStore& store, const std::vector<std::string>& servers,
                         Span timeout) {
    const std::string clients = clients_of_lock_out(target, servers);
    const OperationId id = QUORATE_TRY(begin_lock_out(target, store, servers));
    std::cout
        << "every member restarts twice; then only the new CA is trusted. What is left to you:\n"
        << "- Block the untrusted machine in a firewall now. Until the restarts end it can read "
           "and change etcd's data and members. Then check that "
        << target.command("status") << " says healthy.\n"
        << "- Replace the secrets that etcd holds, and the keys of other programs on that disk. "
           "For Kubernetes: its CAs, its keys for ServiceAccounts and encryption, and its "
           "Secrets.\n"
        << clients << store.left_after_lock_out() << std::flush;
    // The thief may have left a cluster that needs a person, and be locked out all the same.
    const Result<void> watched = watch_operation(target, id, timeout);
    if (!watched && !lock_out_is_done(target, id)) return std::unexpected(watched.error());
    const auto ca = QUORATE_TRY(with_cause(FailureCause::other, store.read()));
    if (pki::stage_of(ca) != pki::Stage::settled || ca.lock_out != 0 ||
        QUORATE_TRY(with_cause(FailureCause::other, some_etcd_trusts_old_ca(store, ca))))
        return failure_of(FailureCause::other,
                          "the restarts have ended, but the old CA is still trusted; run the "
                          "lock-out again");
    std::cout << "Quorate's secrets are replaced; now do what is left to you, as listed above"
              << std::endl;
    QUORATE_TRY(watched);
    update_client_notes(target);
    return changed();
}

Result<Outcome> rotate_ca(Remote& target, CaStore& store, CaRollout step,
                          const std::vector<std::string>& cut_off, Span timeout) {
    const bool has_changed = QUORATE_TRY(change_ca(target, store, step, cut_off, timeout));
    if (step == CaRollout::finish) {
        if (!has_changed) return unchanged("no CA rotation is under way: the last one is finished");
        update_client_notes(target);
        return changed("the CA has been replaced");
    }
    const auto ca = QUORATE_TRY(with_cause(FailureCause::other, store.read()));
    std::cout << "every member trusts both the old and the new CA\n"
              << store.for_clients() << clients_between_steps(target, ca)
              << "once all clients have restarted with the new files, run: "
              << command_for(target, CaRollout::finish) << std::endl;
    return has_changed ? changed() : unchanged("the new CA signs already");
}

}  // namespace quorate::cli

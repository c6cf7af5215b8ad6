#include "tools/quorate/rollout/ca_rotation.hpp"

#include <iostream>
#include <memory>

#include "adapters/base/json_text.hpp"
#include "adapters/kube/pki.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/status/status_json.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/operation.hpp"
#include "tools/quorate/rollout/request.hpp"

namespace quorate::cli {
namespace {

using pki::CaRollout;
using pki::RolloutPoint;

// Where the CA of a cluster is kept.
class CaStore {
  public:
    virtual ~CaStore() = default;

    virtual Result<pki::Ca> read() = 0;
    // As pki::advance_ca().
    virtual Result<void> advance(RolloutPoint point, OperationId rollout) = 0;
    virtual Result<void> renew_all() = 0;

    // Some etcd runs with TLS, or is about to.
    virtual bool needs_restarts() const = 0;
    // The `self` of each agent's status. Unavailable: an agent does not answer.
    virtual Result<agent::MemberReports> ask_agents() const = 0;
    virtual std::string for_clients() const = 0;
};

class CaDirectory final : public CaStore {
  public:
    explicit CaDirectory(machine::Layout layout) : layout_(std::move(layout)) {}

    Result<pki::Ca> read() override {
        const auto found = QUORATE_TRY(pki::read_ca(layout_.pki()));
        if (!found)
            return refused("has no ca.crt and ca.key; quorate up creates them", layout_.pki());
        return *found;
    }
    Result<void> advance(RolloutPoint point, OperationId rollout) override {
        return pki::advance_ca(point, rollout, layout_.pki());
    }
    Result<void> renew_all() override {
        QUORATE_TRY(pki::renew(layout_.pki()));
        return {};
    }
    bool needs_restarts() const override {
        return !runs_no_replica(layout_) && kept_setup(layout_).value_or(machine::Setup()).tls;
    }
    Result<agent::MemberReports> ask_agents() const override {
        agent::MemberReports agents;
        for (const AgentStatus& answer : ask_status(layout_))
            agents.push_back(answer.self);
        return agents;
    }
    std::string for_clients() const override { return files_for_clients(layout_.pki()); }

  private:
    const machine::Layout layout_;
};

// Reads and writes the Secret with the caller's rights.
class CaSecret final : public CaStore {
  public:
    explicit CaSecret(const kubectl::Cluster& cluster)
        : cluster_(cluster), name_(cluster.name() + "-etcd-certs") {}

    Result<pki::Ca> read() override {
        secret_ = QUORATE_TRY(cluster_.get({"secret", name_}));
        return kube::ca_in(secret_, "secret " + name_);
    }
    Result<void> advance(RolloutPoint point, OperationId rollout) override {
        const pki::Ca ca = QUORATE_TRY(read());
        const pki::Ca next = QUORATE_TRY(pki::ca_at(point, rollout, ca));
        if (next == ca) return {};
        secret_["data"] = kube::data_of(next);
        QUORATE_TRY(cluster_.kubectl({"replace", "--filename", "-"}, json_line(secret_)));
        return {};
    }
    Result<void> renew_all() override { return renew_in_pods(cluster_); }
    bool needs_restarts() const override { return !cluster_.pods().empty(); }
    Result<agent::MemberReports> ask_agents() const override {
        agent::MemberReports agents;
        for (const Reply& one : cluster_.exec_everywhere({"quorate", "status", "--own"})) {
            const std::string text = QUORATE_TRY(one.said);
            for (const AgentStatus& answer : agent::statuses_in(text))
                agents.push_back(answer.self);
        }
        return agents;
    }
    std::string for_clients() const override {
        return "clients now need the following from Secret " + name_ +
               ":\n"
               "  ca.crt   both CAs\n"
               "  a certificate signed with ca.key; certificates from the old CA stop working at "
               "the next step\n"
               "the Secrets for quorate.clients are updated within a minute; after that, "
               "restart the pods that mount them\n";
    }

  private:
    const kubectl::Cluster& cluster_;
    const std::string name_;
    nlohmann::json secret_;  // with its resourceVersion, so that a later change is a conflict
};

std::unique_ptr<CaStore> ca_store_of(const Remote& target) {
    if (target.home()) return std::make_unique<CaDirectory>(*target.home());
    return std::make_unique<CaSecret>(*target.cluster());
}

const char* title_of_step(CaRollout step) {
    return step == CaRollout::begin ? "CA rotation: trust the new CA"
                                    : "CA rotation: stop trusting the old CA";
}

std::string command_for(const Remote& target, CaRollout step) {
    return target.command("certificates rotate",
                          step == CaRollout::begin ? " --authority" : " --authority --finish");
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
            QUORATE_TRY(store.renew_all());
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

Exit change_ca(Remote& target, CaStore& store, CaRollout step, Span timeout) {
    const bool needs_restarts = store.needs_restarts();
    // The record is read before the CA, which only a running rollout changes.
    const auto last = needs_restarts ? last_operation(target) : std::optional<Operation>();
    const auto ca = store.read();
    if (!ca) return fail(Exit::failed, ca.error());
    if (needs_restarts && pki::has_expired(*ca))
        return fail(Exit::refused, "the CA has expired; stop all replicas, run " +
                                       command_for(target, CaRollout::finish) +
                                       ", and start them again");
    if (!last) return target.print_failure(last.error());
    if (*last && (*last)->stage < OperationStage::reverting)
        return (*last)->title == title_of_step(step) ? watch_operation(target, (*last)->id, timeout)
                                                     : refuse_beside(target, **last);
    const auto rollout =
        step == CaRollout::begin ? new_rollout_id(step, *ca) : prepare_finish(target, store, *ca);
    if (!rollout) return target.print_failure(rollout.error());
    const bool has_begun = step == CaRollout::begin && pki::stage_of(*ca) == pki::Stage::next_signs;
    if (needs_restarts && !has_begun)
        return roll_out(target, {*rollout, title_of_step(step)}, timeout);
    const auto advanced = advance_without_restarts(store, *rollout);
    return advanced ? Exit::ok : target.print_failure(advanced.error());
}

}  // namespace

Exit rotate_ca(Remote& target, CaRollout step, Span timeout) {
    const std::unique_ptr<CaStore> store = ca_store_of(target);
    if (const Exit exit = change_ca(target, *store, step, timeout); exit != Exit::ok) return exit;
    if (step == CaRollout::finish)
        std::cout << "the CA has been replaced" << std::endl;
    else
        std::cout << "every member trusts both the old and the new CA\n"
                  << store->for_clients()
                  << "once all clients have restarted with the new files, run: "
                  << command_for(target, CaRollout::finish) << std::endl;
    return Exit::ok;
}

Result<void> renew_in_pods(const kubectl::Cluster& cluster) {
    for (const Reply& one : cluster.exec_everywhere({"quorate", "certificates", "rotate"}))
        QUORATE_TRY(one.said);
    return {};
}

std::string files_for_clients(const std::filesystem::path& pki) {
    return "clients with their own copies of the certificates now need:\n  " +
           (pki / "ca.crt").string() + "   both CAs\n  " + (pki / "client.crt").string() +
           " and client.key, or a certificate of their own signed with " +
           (pki / "ca.key").string() +
           "\nrestart every client that reads these files only at startup, such as "
           "kube-apiserver\n";
}

}  // namespace quorate::cli

#include "tools/quorate/rollout/ca_rotation.hpp"

#include <iostream>
#include <memory>

#include "adapters/pki/ca_rotation.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/places/pod/pki.hpp"
#include "tools/quorate/print/json_text.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/operation.hpp"
#include "tools/quorate/rollout/request.hpp"

namespace quorate::cli {
namespace {

// Where the CA of a cluster is kept.
class CaStore {
  public:
    virtual ~CaStore() = default;

    virtual Result<pki::Authority> read() = 0;
    // Refused when another process has changed the CA since it was last read or written here.
    virtual Result<void> replace(const pki::Authority& next) = 0;
    // Reissues the certificate that clients copy, unless the CA that signs now has issued it.
    virtual Result<void> renew_for_clients() = 0;
    virtual Result<void> renew_all() = 0;

    virtual bool has_running_replicas() const = 0;
    // The `self` of each agent's status. Unavailable: an agent does not answer.
    virtual Result<std::vector<nlohmann::json>> ask_agents() const = 0;
    virtual std::string for_clients() const = 0;
};

class CaDirectory final : public CaStore {
  public:
    explicit CaDirectory(machine::Layout layout) : layout_(std::move(layout)) {}

    Result<pki::Authority> read() override {
        const auto found = QUORATE_TRY(pki::read_authority(layout_.pki()));
        if (!found)
            return refused("has no ca.crt and ca.key; quorate up creates them", layout_.pki());
        return known_ = *found;
    }
    Result<void> replace(const pki::Authority& next) override {
        QUORATE_TRY(pki::replace_authority(layout_.pki(), known_, next));
        known_ = next;
        return {};
    }
    Result<void> renew_for_clients() override { return pki::advance_ca_after({}, layout_.pki()); }
    Result<void> renew_all() override {
        QUORATE_TRY(pki::renew(layout_.pki()));
        return {};
    }
    bool has_running_replicas() const override { return !runs_no_replica(layout_); }
    Result<std::vector<nlohmann::json>> ask_agents() const override {
        std::vector<nlohmann::json> agents;
        for (const nlohmann::json& answer : ask_status(layout_))
            agents.push_back(answer["self"]);
        return agents;
    }
    std::string for_clients() const override { return files_for_clients(layout_.pki()); }

  private:
    const machine::Layout layout_;
    pki::Authority known_;
};

// Reads and writes the Secret with the caller's rights.
class CaSecret final : public CaStore {
  public:
    explicit CaSecret(const kubectl::Cluster& cluster)
        : cluster_(cluster), name_(cluster.name() + "-etcd-certs") {}

    Result<pki::Authority> read() override {
        secret_ = QUORATE_TRY(cluster_.get({"secret", name_}));
        return kube::authority_in(secret_, "secret " + name_);
    }
    Result<void> replace(const pki::Authority& next) override {
        secret_["data"] = kube::data_of(next);
        const std::string written = QUORATE_TRY(cluster_.kubectl(
            {"replace", "--filename", "-", "--output", "json"}, json_line(secret_)));
        secret_ = json_in(written);
        return {};
    }
    // Clients do not use the pods' certificates, and the agents renew those of quorate.clients.
    Result<void> renew_for_clients() override { return {}; }
    Result<void> renew_all() override { return renew_in_pods(cluster_); }
    bool has_running_replicas() const override { return !cluster_.pods().empty(); }
    Result<std::vector<nlohmann::json>> ask_agents() const override {
        std::vector<nlohmann::json> agents;
        for (const Reply& one : cluster_.exec_everywhere({"quorate", "status", "--own"})) {
            const std::string text = QUORATE_TRY(one.said);
            for (const nlohmann::json& answer : json_in(text))
                agents.push_back(answer["self"]);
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

std::unique_ptr<CaStore> ca_store_of(const Target& target) {
    if (target.home()) return std::make_unique<CaDirectory>(*target.home());
    return std::make_unique<CaSecret>(*target.cluster());
}

const char* title_of_step(CaStep step) {
    return step == CaStep::begin ? "CA rotation: trust the new CA"
                                 : "CA rotation: stop trusting the old CA";
}

std::string command_for(const Target& target, CaStep step) {
    return target.command("certificates rotate",
                          step == CaStep::begin ? " --authority" : " --authority --finish");
}

// The rollout that must follow; nullopt: the step is complete.
using NeededRollout = std::optional<OperationId>;

Result<NeededRollout> add_next_ca(CaStore& store, pki::Authority ca, bool replicas_run) {
    if (pki::stage_of(ca) == pki::Stage::next_signs) return NeededRollout();
    if (pki::stage_of(ca) == pki::Stage::settled)
        ca = QUORATE_TRY(pki::trust_next(ca));
    else
        ++ca.revision;  // an earlier attempt has used up the id of this revision
    if (!replicas_run) ca = QUORATE_TRY(pki::sign_by_next(ca));
    QUORATE_TRY(store.replace(ca));
    return replicas_run ? NeededRollout(pki::rollout_of(ca)) : std::nullopt;
}

Result<bool> some_etcd_trusts_old_ca(const CaStore& store, const pki::Authority& ca) {
    const auto agents = QUORATE_TRY(store.ask_agents());
    for (const nlohmann::json& agent : agents)
        if (trusts_others(agent, pki::fingerprints_in(ca.certificates))) return true;
    return false;
}

Result<NeededRollout> remove_old_ca(const Target& target, CaStore& store, pki::Authority ca,
                                    bool replicas_run) {
    // An expired CA has cut every client off already, so no client needs time.
    if (pki::has_expired(ca)) {
        QUORATE_TRY(add_next_ca(store, ca, replicas_run));
        ca = QUORATE_TRY(store.read());
        std::cout << "the old CA has expired; " << store.for_clients() << std::flush;
    }
    const std::string begin = command_for(target, CaStep::begin);
    switch (pki::stage_of(ca)) {
        case pki::Stage::next_is_trusted:
            return refused("the first step is unfinished, so nothing was changed; run " + begin,
                           "");
        case pki::Stage::next_signs:
            QUORATE_TRY(store.renew_all());
            ca = QUORATE_TRY(pki::forget_former(ca));
            QUORATE_TRY(store.replace(ca));
            break;
        case pki::Stage::settled:
            if (replicas_run && QUORATE_TRY(some_etcd_trusts_old_ca(store, ca))) break;
            return refused(
                "no CA rotation is under way, so nothing was changed. A new CA in one step would "
                "cut off every client that reads ca.crt only at startup, such as kube-apiserver; "
                "begin with " +
                    begin,
                "");
    }
    return replicas_run ? NeededRollout(new_operation_id()) : std::nullopt;
}

Result<void> report_step(const Target& target, CaStore& store, CaStep step) {
    if (step == CaStep::finish) {
        std::cout << "the CA has been replaced" << std::endl;
        return {};
    }
    if (pki::stage_of(QUORATE_TRY(store.read())) != pki::Stage::next_signs)
        return refused("another command has changed the CA; run " + command_for(target, step), "");
    QUORATE_TRY(store.renew_for_clients());
    std::cout << "every member trusts both the old and the new CA\n"
              << store.for_clients() << "once all clients have restarted with the new files, run: "
              << command_for(target, CaStep::finish) << std::endl;
    return {};
}

Exit change_ca(Target& target, CaStore& store, CaStep step, Span timeout) {
    const bool replicas_run = store.has_running_replicas();
    const auto ca = store.read();
    if (!ca) return fail(Exit::failed, ca.error());
    if (replicas_run && pki::has_expired(*ca))
        return fail(Exit::refused, "the CA has expired; stop all replicas, run " +
                                       command_for(target, CaStep::finish) +
                                       ", and start them again");
    if (replicas_run) {
        const auto last = last_operation(target);
        if (!last) return target.print_failure(last.error());
        if (*last && (*last)->stage < OperationStage::reverting)
            return (*last)->title == title_of_step(step)
                       ? watch_operation(target, (*last)->id, timeout)
                       : refuse_beside(target, **last);
    }
    // A rollout that has just ended may have advanced the CA.
    const auto rollout = [&]() -> Result<NeededRollout> {
        const pki::Authority newest = QUORATE_TRY(store.read());
        return step == CaStep::begin ? add_next_ca(store, newest, replicas_run)
                                     : remove_old_ca(target, store, newest, replicas_run);
    }();
    if (!rollout) return target.print_failure(rollout.error());
    return *rollout ? roll_out(target, {**rollout, title_of_step(step)}, timeout) : Exit::ok;
}

}  // namespace

Exit rotate_ca(Target& target, CaStep step, Span timeout) {
    const std::unique_ptr<CaStore> store = ca_store_of(target);
    if (const Exit exit = change_ca(target, *store, step, timeout); exit != Exit::ok) return exit;
    const auto reported = report_step(target, *store, step);
    return reported ? Exit::ok : target.print_failure(reported.error());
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

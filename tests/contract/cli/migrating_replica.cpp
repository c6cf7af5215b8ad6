// A replica that migrates as that of a pod does, but keeps its record in files, so that tests need
// no Kubernetes. It prints its notices and conditions.
//
//     migrating_replica DIR PORT_BASE ORDINAL ["URL ..." ACCEPT_LOSS [CA CERTIFICATE KEY]]
//     migrating_replica DIR PORT_BASE ORDINAL VALUES_WITH_A_DATABASE
#include <iostream>
#include <set>
#include <sstream>

#include "adapters/agent/agent.hpp"
#include "adapters/places/pod/migration.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "tests/support/environment.hpp"
#include "tests/support/file_place.hpp"
#include "tools/cli/failure.hpp"

namespace quorate::cli {
namespace {

using Words = std::vector<std::string>;

class Printed final : public Notices, public Conditions {
  public:
    void report(Notice notice) override {
        std::cout << "notice " + notice.reason + ": " + notice.text + "\n" << std::flush;
    }
    void are(std::vector<Condition> now) override {
        for (const Condition& condition : now)
            if (types_.insert(condition.type).second)
                std::cout << "condition " + condition.type + "\n" << std::flush;
    }

  private:
    std::set<std::string> types_;
};

std::optional<pod::DeployedEtcd> deployed_in(const Words& words) {
    if (words.size() == 4) return pod::DeployedEtcd{{}, {}, {}, words[3]};
    if (words.size() < 5) return std::nullopt;
    pod::DeployedEtcd deployed{{}, {}, consent_of(words[4]).value()};
    std::istringstream urls(words[3]);
    for (std::string url; urls >> url;)
        deployed.members.push_back(url);
    if (words.size() == 8) deployed.tls = etcd::Tls{words[5], words[6], words[7]};
    return deployed;
}

// A machine with the migration and the channels to people that a pod has.
class PrintingPlace final : public agent::Place {
  public:
    PrintingPlace(const machine::Layout& layout, agent::AgentConfig config,
                  std::optional<pod::DeployedEtcd> deployed)
        : machine_(layout, std::move(config)),
          migration_(std::move(deployed), machine_.store(), printed_, warn) {}

    agent::AgentConfig config() const override { return machine_.config(); }
    std::vector<PlaceCheck> checks() const override { return machine_.checks(); }
    agent::AgentResult prepare(agent::AgentConfig& config) override {
        if (auto begun = migration_.begin(config); !begun)
            return agent::ends_with(Exit::snapshot, begun.error());
        std::cout << "starts its agent" << std::endl;
        return {};
    }
    agent::AgentResult finish(agent::AgentResult ended) override {
        const auto migrated = migration_.end();
        return migrated ? ended : agent::ends_with(Exit::snapshot, migrated.error());
    }
    std::shared_ptr<RecordStore> store() const override { return machine_.store(); }
    std::unique_ptr<StoreWatch> watch(Loop& loop) const override { return machine_.watch(loop); }
    Result<StopTerms> stop_terms() override { return machine_.stop_terms(); }
    bool has_long_grace() const override { return false; }
    std::shared_ptr<Notices> notices() const override { return printed_; }
    std::shared_ptr<Conditions> conditions() const override { return conditions_; }

  private:
    test::FilePlace machine_;
    const std::shared_ptr<Printed> printed_ = std::make_shared<Printed>();
    const std::shared_ptr<Conditions> conditions_ =
        pod::with_migrated(printed_, {machine_.config().paths.volume});
    pod::PodMigration migration_;
};

agent::AgentConfig config_at(const machine::Layout& layout, Ordinal self, std::uint16_t port_base) {
    const auto etcd = process::find_etcd(test::variable("QUORATE_ETCD")).value();
    agent::AgentConfig config = test::config_on_loopback(layout, self, port_base);
    config.etcd = etcd.path;
    config.etcd_version = etcd.version;
    config.restore.program = test::variable("QUORATE_BINARY");
    Policy& policy = config.policy;
    policy.peers_wait = Span{};  // reports need certificates
    policy.probe_period = policy.retry_period = policy.catch_up_period = milliseconds(100);
    policy.stability_window = policy.restart_backoff_max = seconds(1);
    policy.restart_backoff_min = milliseconds(100);
    return config;
}

int run_replica(const Words& words) {
    const Ordinal self{static_cast<std::uint32_t>(std::stoi(words[2]))};
    const machine::Layout layout(words[0]);
    const auto port_base = static_cast<std::uint16_t>(std::stoi(words[1]));
    PrintingPlace place(layout, config_at(layout, self, port_base), deployed_in(words));
    const auto ended = agent::run_agent(place, "test");
    if (ended) return 0;
    printed_now(ended.error().cause);
    return static_cast<int>(ended.error().exit);
}

}  // namespace
}  // namespace quorate::cli

int main(int argc, char** argv) { return quorate::cli::run_replica({argv + 1, argv + argc}); }

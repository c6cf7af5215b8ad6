// `quorate up` as a person runs it: the built program, its servers and real etcd on free ports, in
// a directory of its own that is removed at the end. Tests read its state with `quorate status`,
// and disturb it from outside with signals and by changing files.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "adapters/disk/volume.hpp"
#include "adapters/etcd/client.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/machine/record.hpp"
#include "adapters/peer/address.hpp"
#include "tests/e2e/support/ports.hpp"
#include "tests/e2e/support/writer.hpp"
#include "tests/support/process.hpp"
#include "tests/support/temp_dir.hpp"
#include "tests/support/text_of.hpp"
#include "tools/xv/releases.hpp"

namespace quorate::e2e {

using namespace test;

// 3.6.16, or 3.6 for the newest of its line; without a name the release under test,
// QUORATE_E2E_ETCD. Null: it is not on this machine.
const xv::Release* etcd_release(std::string name = "");

class Cluster {
  public:
    using Words = std::vector<std::string>;
    struct Options {
        int replicas = 3;
        std::vector<std::string> set;  // KEY=VALUE, in addition to the short timings of all tests
        std::string etcd = {};   // a release, for cases that run several; else the one under test
        bool lone_etcd = false;  // runs a copy of etcd without the tools beside it
        std::function<void(const machine::Layout&)> before_start = [](const auto&) {};
        std::function<Words(Words)> run_by = [](Words up) { return up; };  // may wrap the command
        bool has_short_timings = true;
    };

    explicit Cluster(Options options);  // returns when it is steady and the record has all members
    ~Cluster();

    const machine::Layout& layout() const { return layout_; }  // of server 0
    machine::Layout server(std::int64_t ordinal) const {
        return layout_.of_replica(ordinal_of(ordinal));
    }
    std::filesystem::path volume(std::int64_t ordinal) const {
        return server(ordinal).replica(ordinal_of(ordinal));
    }
    std::filesystem::path agent_log(std::int64_t ordinal) const {
        return server(ordinal).agent_log(ordinal_of(ordinal));
    }
    std::filesystem::path etcd_log(std::int64_t ordinal) const {
        return server(ordinal).etcd_log(ordinal_of(ordinal));
    }
    std::filesystem::path agent_lock(std::int64_t ordinal) const {
        return server(ordinal).agent_lock(ordinal_of(ordinal));
    }
    disk::Volume disk(int ordinal) const { return disk::Volume{volume(ordinal)}; }
    // Names in the replica's set-aside directory, oldest first.
    std::vector<std::string> set_aside(int ordinal) const;
    // Copies that were made before upgrades of etcd.
    std::vector<std::string> copies(int ordinal) const;
    bool has_set_aside(int ordinal, const std::string& reason) const;

    // --- Queries ------------------------------------------------------------------------------
    nlohmann::json status() const;  // null while no agent answers
    nlohmann::json member(int ordinal) const;
    std::string member_id(int ordinal) const;  // from the record, in hex; empty: it has none
    pid_t agent_pid(int ordinal) const;        // 0 while there is none
    pid_t etcd_pid(int ordinal) const;
    int leader() const;            // waits until there is one
    ClusterRecord record() const;  // the newest copy that a server has
    // What agent 0 remembers of a replica, as it reports it to any agent that starts.
    LogIndex remembered(int ordinal) const;
    std::vector<pid_t> processes_of(int ordinal) const;  // its agent and its etcd

    Ran command(std::vector<std::string> words) const;  // quorate WORDS --dir D
    void await(const std::string& what);  // runs `quorate wait --for`; throws when the time is over
    void await_steady(int replicas);      // with `replicas` voters that all serve
    // Throws with the picture if the condition does not become true.
    void await(const std::string& what, const std::function<bool()>& condition);
    std::vector<std::string> member_ids(int replicas);  // waits until all have one
    nlohmann::json await_parked();                      // returns replica, reason and next step
    // The replica is a member again, under another identity.
    void await_replaced(int ordinal, const std::string& old_id);
    // The key, which was written before, is in the replica's db file also after a kill.
    void await_committed(int ordinal, const std::string& key);
    std::string picture() const;  // status, decisions and log tails, for failures
    std::string said() const { return text_of(dir_ / "test-up.log"); }  // from `up`

    // --- Changes ------------------------------------------------------------------------------
    void start(const Words& more = {});         // more arguments of `up`, for this start only
    void use_etcd(const std::string& release);  // from the next start() on
    void use_replicas(int replicas) { desired_ = replicas; }  // the same
    void stop_all();  // runs `quorate down`; returns when no process is left
    void scale(int replicas);
    // Repeated until acknowledged, as by any client: etcd drops a write when its leader changes.
    Revision put(const std::string& key, const std::string& value);
    void erase(const std::string& key);
    void kill_everything();  // including `up`
    void kill_etcd(int ordinal);
    void kill_agent(int ordinal);  // its etcd keeps running
    void signal_agent(int ordinal, int signal);
    // Sends SIGSTOP to their agents and etcds, but not to their servers. Returns the processes.
    std::vector<pid_t> suspend(const std::vector<int>& ordinals);
    // Their servers, agents and etcds are killed, then changed, and only then started again by
    // `up`.
    void while_dead(const std::vector<int>& ordinals, const std::function<void()>& change);

    std::unique_ptr<etcd::Client> client(int ordinal) const;
    std::unique_ptr<etcd::Client> serving_client() const;
    Writer::Clients clients(int replicas) const;
    servers::Ports ports() const { return servers::Ports(ports_.base()); }  // of each server
    static std::string host(int ordinal) { return servers::loopback_address(ordinal_of(ordinal)); }
    std::string client_url(int ordinal) const {
        return servers::url_of(host(ordinal), ports().client);
    }
    peer::Address peer_address(int ordinal) const;  // where its agent accepts reports
    std::filesystem::path etcd() const { return etcd_; }

    // Replays every journal, and returns the errors.
    std::string unreplayable() const;

  private:
    static Ordinal ordinal_of(std::int64_t number) {
        return Ordinal{static_cast<std::uint32_t>(number)};
    }

    bool end_all();  // false: a process outlived its kill

    Options options_;
    std::filesystem::path etcd_;
    TempDir dir_;
    TempDir programs_;
    machine::Layout layout_;
    Ports ports_;
    Process up_;
    int desired_ = 0;
};

}  // namespace quorate::e2e

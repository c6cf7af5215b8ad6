// The unit of systemd that runs an etcd on this machine. An adoption adds one drop-in file to it,
// which puts `quorate adopt run` before the owner's command line. Its user, its variables and its
// sandbox stay, so the owner's tools can go on restarting it. For kubeadm's static pod, the
// adoption writes that unit too (pod_unit.hpp).
#pragma once

#include <optional>
#include <string>

#include "adapters/config/owners_etcd.hpp"
#include "core/rules/server_adoption.hpp"
#include "tools/quorate/systemd/service.hpp"

namespace quorate::cli {

struct UnitState {
    Manager configured = Manager::none;
    Manager running = Manager::none;
    pid_t pid = 0;
    bool has_failed = false;
    pid_t pod_pid = 0;  // of the etcd in the static pod that the unit replaces
};

// The etcd that a unit runs without Quorate.
struct OwnersProcess {
    agent::OwnersStart start;
    SystemUser user;
};

class EtcdUnit {
  public:
    // `named`: empty for the unit that is adopted, or else the unit of this machine's only etcd.
    // Refused: there is none, or another program manages that etcd; the message says what to do.
    static Result<EtcdUnit> find(const std::string& named);
    // The one in place of a static pod, which need not exist yet. Refused: its name is taken.
    static Result<EtcdUnit> for_static_pod();

    bool replaces_pod() const { return replaces_pod_; }
    const std::string& name() const { return name_; }
    std::filesystem::path drop_in() const;
    bool has_drop_in() const;
    std::string drop_in_text() const;  // empty: there is none, or it cannot be read
    Result<UnitState> state() const;

    // Its etcd. Refused: the unit could not run Quorate in its place.
    Result<std::filesystem::path> program() const;
    Result<SystemUser> user() const;
    // Refused: as program(), or it does not run.
    Result<OwnersProcess> process() const;

    // False: one of the two was changed after the adoption.
    Result<bool> drop_in_has_the_units_command() const;

    // Each may be repeated. `words` are those of `quorate adopt run`, without the owner's command.
    Result<void> start_quorate_with(const std::vector<std::string>& words) const;
    Result<void> start_etcd_itself() const;
    // A command may have been killed before systemd read the drop-in, or learned that it is gone.
    Result<void> load_what_is_written() const;

    Result<void> forget_failures() const;
    Result<void> enable() const;

    // systemd finishes both even if this command is killed.
    Result<void> restart() const;
    Result<void> stop() const;

  private:
    explicit EtcdUnit(std::string name) : name_(std::move(name)) {}

    Result<std::map<std::string, std::string>> properties(const std::string& names) const;
    Result<std::string> owners_command_line() const;

    std::string name_;
    bool replaces_pod_ = false;
};

// The value of the last ExecStart= in these files of a unit, on one line; empty: there is none.
std::string last_exec_start(const std::vector<std::string>& files);

}  // namespace quorate::cli

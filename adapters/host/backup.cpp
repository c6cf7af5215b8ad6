#include "adapters/host/backup.hpp"

#include <utility>

#include "adapters/base/files.hpp"

namespace quorate::host {

Backup::Backup(Loop& loop, Tasks& tasks, BackupSpec spec,
               std::function<void(log::Level, const std::string&)> log_line)
    : tasks_(tasks),
      spec_(std::move(spec)),
      program_(loop, spec_.program, SideProgram::Hooks{std::move(log_line), [] {}}) {}

void Backup::run(bool wanted) {
    state_.clear();
    wanted_ = wanted;
    if (wanted)
        program_.etcd_is(EtcdUse::usable);
    else
        program_.stop([] {});
}

void Backup::read_state() {
    if (!wanted_) return;
    // On a worker, because the volume may hang.
    tasks_.run([this, file = spec_.report] {
        const auto text = read_file(file);
        return std::function<void()>(
            [this, text] { state_ = text && *text ? **text : std::string(); });
    });
}

}  // namespace quorate::host

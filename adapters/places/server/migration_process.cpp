#include "adapters/places/server/migration_process.hpp"

#include <csignal>

#include "adapters/base/environment.hpp"
#include "adapters/base/own_program.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/migration/state.hpp"
#include "adapters/places/machine/generations.hpp"

namespace quorate::servers {

MigrationProcess::MigrationProcess(Loop& loop, machine::Layout layout, PrintLine print_line)
    : loop_(loop),
      layout_(std::move(layout)),
      print_line_(std::move(print_line)),
      kill_timer_(loop) {}

void MigrationProcess::tend() {
    if (child_ || stopped_ || !present(migration::MigrationFiles(layout_.cluster()).request()))
        return;
    process::Spec spec;
    spec.program = own_program();
    spec.arguments = {"migrate", "run", "--dir", layout_.root()};
    spec.environment = whole_environment();
    spec.output = process::Output::inherited;
    auto child = process::Child::spawn(loop_, std::move(spec),
                                       [this](const ChildExit& exit) { exited(exit); });
    if (child)
        child_ = std::move(*child);
    else
        print_line_("cannot start the process of the migration: " + text_of(child.error()));
}

void MigrationProcess::exited(const ChildExit& exit) {
    if (exit.signal != 0 || exit.status != 0)
        print_line_("the process of the migration " +
                    (exit.signal != 0 ? "was terminated by signal " + std::to_string(exit.signal)
                                      : "exited with code " + std::to_string(exit.status)));
    child_.reset();
    kill_timer_.cancel();
    if (stopped_) stopped_();
}

void MigrationProcess::stop(std::function<void()> then) {
    const bool is_second = std::exchange(stopped_, std::move(then)) != nullptr;
    if (!child_ || !child_->signal(is_second ? SIGKILL : SIGTERM)) return stopped_();
    kill_timer_.set(kept_setup(layout_).value_or(machine::Setup()).choices.grace_period,
                    [this] { stop(stopped_); });
}

}  // namespace quorate::servers

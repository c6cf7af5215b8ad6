#include "adapters/seed/restorer.hpp"

#include <unistd.h>

#include <utility>

#include "adapters/base/environment.hpp"
#include "adapters/config/quota.hpp"
#include "adapters/seed/restored_data.hpp"
#include "core/base/limits.hpp"

namespace quorate::agent {
namespace {

// A command requests its restore within seconds after the upload.
constexpr Span abandoned_after = minutes(15);
constexpr Span sweep_period = minutes(1);
constexpr Span end_check_period = seconds(1);

Refused disk_refusal(const Failure& failure) {
    return {Refusal::disk, failure.where + ": " + failure.what};
}

OperationId running_in(const ClusterRecord& record) {
    return record.operation && !has_ended(*record.operation) ? record.operation->id : OperationId{};
}

// The program's lines begin with its name.
std::string reason_in(const std::vector<std::string>& lines) {
    constexpr std::string_view name = "quorate: ";
    if (lines.empty()) return "the preparation has failed";
    return lines.back().substr(lines.back().starts_with(name) ? name.size() : 0);
}

}  // namespace

Restorer::Restorer(Loop& loop, Tasks& tasks, const AgentConfig& config, Hooks hooks)
    : loop_(loop),
      tasks_(tasks),
      config_(config),
      volume_{config.paths.volume},
      hooks_(std::move(hooks)),
      end_check_(loop),
      sweep_(loop) {
    sweep_later();
}

void Restorer::prepare(CommandId id, const PrepareData& command) {
    stop_preparation();
    const RestoreSpec& restore = config_.restore;
    const auto record = hooks_.record();
    PreparationJob job{
        command,
        {volume_, quota_in_force(config_.extra_arguments), config_.tls,
         config_.adopted.has_value()},
        config_.etcd,
        config_.etcd_version,
        config_.paths.etcd_log.parent_path() / "restore.log",
        !restore.begins_with.empty() && record && record->operation &&
            record->operation->title == restore.begins_with.substr(0, limits::detail_max),
        restore.beginning};
    if (record && is_founded(*record))
        job.former = {record->lineage, record->epoch, record->cluster_id, config_.home};
    process::Spec spec;
    spec.program = restore.program;
    spec.arguments = {"restore", "prepare", "--job", to_text(job)};
    spec.arguments.insert(spec.arguments.end(), restore.arguments.begin(), restore.arguments.end());
    // The source of a beginning, and the key of its store, may be named there.
    spec.environment = whole_environment();
    auto child = process::Child::spawn(loop_, std::move(spec),
                                       [this](const ChildExit& exit) { preparation_exited(exit); });
    if (!child) return hooks_.post(CommandEnded{id, disk_refusal(child.error()), Nothing{}});
    preparation_ = std::move(*child);
    preparing_for_ = id;
    stop_when_ended(command.operation);
}

void Restorer::preparation_exited(const ChildExit& exit) {
    const std::vector<std::string> lines = preparation_->last_lines();
    preparation_.reset();
    CommandEnded ended{preparing_for_, Done{}, Nothing{}};
    if (exit.signal != 0) {
        ended.outcome = Unknown{"the preparation was killed, perhaps for lack of memory"};
    } else if (exit.status == status_of_unusable_source) {
        ended.outcome = Refused{Refusal::not_possible, reason_in(lines)};
    } else if (exit.status != 0) {
        ended.outcome = Unknown{reason_in(lines)};
    } else {
        for (const std::string& warning : lines)
            hooks_.log(reason_in({warning}));
    }
    hooks_.post(std::move(ended));
}

void Restorer::stop_preparation() {
    if (!preparation_) return;
    preparation_.reset();
    hooks_.post(CommandEnded{preparing_for_, Unknown{"the preparation was stopped"}, Nothing{}});
}

// The core waits for the outcome, and meanwhile keeps the next restore waiting too.
void Restorer::stop_when_ended(OperationId operation) {
    end_check_.set(end_check_period, [this, operation] {
        const auto record = hooks_.record();
        if (record && record->operation && running_in(*record) != operation) stop_preparation();
        if (preparation_) stop_when_ended(operation);
    });
}

void Restorer::install(CommandId id, const InstallData& command) {
    tasks_.run([this, id, command] {
        const auto installed = install_data(volume_, command);
        CommandEnded ended{id, Done{}, Nothing{}};
        if (!installed)
            ended.outcome = disk_refusal(installed.error());
        else if (!*installed)
            ended.outcome = Refused{Refusal::not_possible,
                                    "the prepared data is no longer on the volume; repeat the "
                                    "restore"};
        return std::function<void()>([this, ended] { hooks_.post(ended); });
    });
}

void Restorer::discard(CommandId id, const DiscardPreparedData& command) {
    tasks_.run([this, id, operation = command.operation] {
        const auto gone = discard_prepared_data(volume_, operation, config_.restore.beginning);
        CommandEnded ended{id, Done{}, Nothing{}};
        if (!gone) ended.outcome = disk_refusal(gone.error());
        return std::function<void()>([this, ended] { hooks_.post(ended); });
    });
}

// A volume that cannot be written is reported elsewhere, so a failure is only tried again.
void Restorer::sweep_later() {
    sweep_.set(sweep_period, [this] {
        const auto record = hooks_.record();
        if (!record) return sweep_later();
        tasks_.run([this, running = running_in(*record)] {
            static_cast<void>(
                delete_abandoned_restores(volume_, running, abandoned_after).has_value());
            return std::function<void()>([this] { sweep_later(); });
        });
    });
}

}  // namespace quorate::agent

#include "adapters/backup/drill.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "adapters/base/environment.hpp"
#include "adapters/base/exit_code.hpp"
#include "adapters/base/own_program.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/clock/clock.hpp"

namespace quorate::backup {
namespace {

constexpr int niceness = 10;  // etcd and its clients go first

}  // namespace

Result<std::optional<Schedule>> drills_of(const std::string& text) {
    if (text.empty()) return std::nullopt;
    const auto drills = parse_schedule(text);
    if (!drills) return refused(text_of(drills.error()), "--drill");
    // A process has one time zone.
    if (drills->zone != Schedule().zone)
        return refused("remove CRON_TZ: drills use the time zone of the snapshot schedule",
                       "--drill");
    return *drills;
}

Result<Instant> last_drill_in(store::ObjectStore& store, const Lineage& cluster) {
    const auto listed = QUORATE_TRY(list_snapshots(store));
    Instant last;
    for (const Manifest& one : listed.snapshots)
        if (one.origin.lineage == cluster)
            last = std::max(last, drilled_at(listed.objects, one.name));
    return last;
}

Drill::Drill(std::optional<Schedule> schedule, std::string place, std::string etcd, Warn warn)
    : schedule_(std::move(schedule)),
      place_(std::move(place)),
      etcd_(std::move(etcd)),
      warn_(std::move(warn)) {}

Drill::~Drill() {
    if (!child_) return;
    child_.reset();
    delete_abandoned_scratch(workplace_);  // the copy of the database that it has left
}

bool Drill::is_scheduled() const { return next_ && clock::wall() >= *next_; }

void Drill::succeeded_earlier(Instant at) {
    succeeded_at_ = at;
    next_ = next_time(*schedule_, std::min(at, clock::wall()));
}

void Drill::begin(const std::string& name, ClusterId timeline,
                  const Result<std::filesystem::path>& workplace) {
    snapshot_ = name;
    const auto fail_with = [this](const Failure& failure) {
        exit_ = ChildExit{.status = static_cast<int>(Exit::failed), .last_line = text_of(failure)};
    };
    if (!workplace) return fail_with(workplace.error());
    workplace_ = *workplace;
    process::Spec spec;
    spec.program = own_program();
    // With the timeline, no other writer's word that the key was replaced stops the drill.
    spec.arguments = {"backup", "verify", place_, name, "--timeline", timeline_text(timeline)};
    if (!etcd_.empty()) spec.arguments.insert(spec.arguments.end(), {"--etcd", etcd_});
    spec.environment = whole_environment();
    std::erase_if(spec.environment,
                  [](const std::string& one) { return one.starts_with("TMPDIR="); });
    spec.environment.push_back("TMPDIR=" + workplace_.string());
    auto child = process::Child::spawn(loop_, std::move(spec),
                                       [this](const ChildExit& exit) { exit_ = exit; });
    if (!child) return fail_with(child.error());
    child_ = std::move(*child);
    ::setpriority(PRIO_PROCESS, static_cast<id_t>(child_->pid()), niceness);
}

std::optional<BackupOutcome> Drill::ended() {
    if (child_) loop_.run_for(milliseconds(1));
    if (!exit_) return std::nullopt;
    const ChildExit how = *std::exchange(exit_, std::nullopt);
    child_.reset();
    next_ = next_time(*schedule_, clock::wall());
    if (how.status == 0 && how.signal == 0) {
        succeeded_at_ = clock::wall();
        summary_ = how.last_line;
        trouble_.clear();
        return BackupOutcome::done;
    }
    constexpr std::string_view own_name = "quorate: ";
    const std::string cause =
        how.signal != 0 ? "the process was killed; running a second etcd needs more memory"
        : how.last_line.starts_with(own_name) ? how.last_line.substr(own_name.size())
                                              : how.last_line;
    trouble_ = "the drill failed to restore " + snapshot_ + ": " + cause +
               "; to try it by hand: quorate backup verify " + as_word(place_) + " " + snapshot_;
    warn_(trouble_);
    const bool is_damaged = how.status == static_cast<int>(Exit::snapshot);
    return is_damaged ? BackupOutcome::unrestorable : BackupOutcome::failed;
}

}  // namespace quorate::backup

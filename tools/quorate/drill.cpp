#include "tools/quorate/drill.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "adapters/base/scratch.hpp"
#include "adapters/clock/clock.hpp"
#include "tools/cli/exit.hpp"
#include "tools/cli/own_program.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/home.hpp"

namespace quorate::cli {
namespace {

constexpr Span pause_after_failed_drill = hours(24);
constexpr int niceness = 10;  // etcd and its clients go first

}  // namespace

Result<std::optional<revisions::Schedule>> drills_of(const std::string& text) {
    if (text.empty()) return std::nullopt;
    const auto drills = revisions::parse_schedule(text);
    if (!drills) return refused(text_of(drills.error()), "--drill");
    // A process has one time zone.
    if (drills->zone != revisions::Schedule().zone)
        return refused("remove CRON_TZ: drills use the time zone of the snapshot schedule",
                       "--drill");
    return *drills;
}

Drill::Drill(std::optional<revisions::Schedule> schedule, std::string place, std::string etcd)
    : schedule_(std::move(schedule)), place_(std::move(place)), etcd_(std::move(etcd)) {}

Drill::~Drill() {
    if (!child_) return;
    child_.reset();
    std::error_code error;  // the copy of the database that it has left
    delete_abandoned_scratch(std::filesystem::temp_directory_path(error));
}

bool Drill::step(const revisions::Manifest& newest, store::ObjectStore& store) {
    if (!schedule_) return true;
    if (child_) {
        loop_.run_for(milliseconds(1));
        return !exit_ || end(store, *exit_) || snapshot_ != newest.name;
    }
    if (!next_ && !find_last(store, newest.origin.lineage)) return true;
    if (clock::wall() >= *next_) begin(newest.name, store);
    return true;
}

// Another process may have made it. False: the store does not answer.
bool Drill::find_last(store::ObjectStore& store, const Lineage& cluster) {
    const auto listed = revisions::list_snapshots(store);
    if (!listed && listed.error().kind != FailureKind::refused) return false;
    if (listed)
        for (const revisions::Manifest& one : listed->snapshots)
            if (one.origin.lineage == cluster)
                succeeded_at_ =
                    std::max(succeeded_at_, revisions::drilled_at(listed->objects, one.name));
    next_ = next_time(*schedule_, succeeded_at_);
    return true;
}

void Drill::begin(const std::string& snapshot, store::ObjectStore& store) {
    snapshot_ = snapshot;
    process::Spec spec;
    spec.program = own_program();
    spec.arguments = {"snapshot", "verify", place_, snapshot};
    if (!etcd_.empty()) spec.arguments.insert(spec.arguments.end(), {"--etcd", etcd_});
    spec.environment = whole_environment();
    auto child = process::Child::spawn(loop_, std::move(spec),
                                       [this](const ChildExit& exit) { exit_ = exit; });
    if (!child) {
        end(store, {.status = static_cast<int>(Exit::failed), .last_line = text_of(child.error())});
        return;
    }
    child_ = std::move(*child);
    ::setpriority(PRIO_PROCESS, static_cast<id_t>(child_->pid()), niceness);
}

bool Drill::end(store::ObjectStore& store, const ChildExit how) {
    child_.reset();
    exit_.reset();
    const Instant now = clock::wall();
    next_ = next_time(*schedule_, now);
    if (how.status == 0 && how.signal == 0) {
        succeeded_at_ = now;
        trouble_.clear();
        if (auto noted = revisions::note_drill(store, snapshot_, now, how.last_line); !noted)
            warn("the drill restored the backup, but the result cannot be saved: " +
                 text_of(noted.error()));
        return true;
    }
    next_ = std::min(*next_, now + pause_after_failed_drill);
    constexpr std::string_view own_name = "quorate: ";
    const std::string cause =
        how.signal != 0 ? "the process was killed; running a second etcd needs more memory"
        : how.last_line.starts_with(own_name) ? how.last_line.substr(own_name.size())
                                              : how.last_line;
    trouble_ = "the drill failed to restore " + snapshot_ + ": " + cause +
               "; to try it by hand: quorate snapshot verify " + as_word(place_) + " " + snapshot_;
    warn(trouble_);
    return how.status != static_cast<int>(Exit::snapshot);
}

}  // namespace quorate::cli

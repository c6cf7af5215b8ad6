#include "adapters/backup/drill.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "adapters/base/environment.hpp"
#include "adapters/base/exit_code.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/own_program.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/object_store/program_filter.hpp"

namespace quorate::backup {
namespace {

constexpr int niceness = 10;  // etcd and its clients go first

Result<DrillKey> drill_key_from(const std::vector<std::string>& generator,
                                const std::vector<std::string>& recipients) {
    DrillKey key;
    const auto keygen =
        QUORATE_TRY(store::ProgramFilter::start(generator, [&](std::string_view bytes) {
            key.identity += bytes;
            return Result<void>();
        }));
    QUORATE_TRY(keygen->finish());
    constexpr std::string_view label = "# public key: ";
    const std::size_t line = key.identity.find(label);
    if (line == std::string::npos) return refused("has printed no public key", "age-keygen");
    const std::size_t begin = line + label.size();
    key.recipient = key.identity.substr(begin, key.identity.find('\n', begin) - begin);

    std::vector<std::string> trial{"age", "--encrypt", "--recipient", key.recipient};
    for (const std::string& recipient : recipients)
        trial.insert(trial.end(), {"--recipient", recipient});
    const auto age = QUORATE_TRY(
        store::ProgramFilter::start(trial, [](std::string_view) { return Result<void>(); }));
    QUORATE_TRY(age->finish());
    return key;
}

}  // namespace

// age refuses to mix post-quantum keys with others, since the weakest key opens the file.
Result<DrillKey> make_drill_key(const std::vector<std::string>& recipients) {
    const auto usual = drill_key_from({"age-keygen"}, recipients);
    if (usual) return usual;
    const auto post_quantum = drill_key_from({"age-keygen", "-pq"}, recipients);
    return post_quantum ? post_quantum : usual;
}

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

void Drill::begin(const Manifest& snapshot, const Result<std::filesystem::path>& workplace,
                  const Result<DrillKey>& key) {
    snapshot_ = snapshot.name;
    is_encrypted_ = snapshot.encrypted;
    const auto fail_with = [this](const Failure& failure) {
        exit_ = ChildExit{.status = static_cast<int>(Exit::failed), .last_line = text_of(failure)};
    };
    if (!workplace) return fail_with(workplace.error());
    workplace_ = *workplace;
    process::Spec spec;
    spec.program = own_program();
    // With the timeline, no other writer's word that the key was replaced stops the drill.
    spec.arguments = {"backup",  "verify",     place_,
                      snapshot_, "--timeline", timeline_text(snapshot.origin.etcd_cluster)};
    if (is_encrypted_) {
        if (!key) return fail_with(key.error());
        key_file_.emplace(scratch_path(workplace_, "drill-key"));
        if (auto written = replace_file(key_file_->path(), key->identity); !written)
            return fail_with(written.error());
        spec.arguments.insert(spec.arguments.end(), {"--identity", key_file_->path()});
    }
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
    key_file_.reset();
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
               "; to try it by hand: quorate backup verify " + as_word(place_) + " " + snapshot_ +
               (is_encrypted_ ? " --identity PRIVATE-KEY-FILE" : "");
    warn_(trouble_);
    const bool is_damaged = how.status == static_cast<int>(Exit::snapshot);
    return is_damaged ? BackupOutcome::unrestorable : BackupOutcome::failed;
}

}  // namespace quorate::backup

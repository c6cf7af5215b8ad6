#include "adapters/agent/local_backup.hpp"

#include <algorithm>
#include <utility>

#include "adapters/agent/peers.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/clock/clock.hpp"
#include "core/facts/evidence.hpp"

namespace quorate::agent {
namespace {

// The leader has the newest changes. Another replica may have older chains that the leader lacks.
constexpr std::uint64_t rounds_between_others = 30;
// An election, a restart and the snapshot after a restore each take less.
constexpr Span local_failure_grace = minutes(1);

// The same program, directory and environment as for the other backup, but without its spool.
process::KeptProgram local_program(const BackupSpec& spec, const backup::LocalStore& store,
                                   const std::filesystem::path& report, Bytes quota) {
    process::KeptProgram program = spec.program;
    program.name = "local backup";
    if (!program.log.empty()) program.log.replace_filename("local-backup.log");
    std::vector<std::string>& words = program.arguments;
    words.insert(words.begin(), {"backup", "local", store.directory().parent_path(), "--report",
                                 report, "--quota", std::to_string(quota.value)});
    return program;
}

std::string lack_of_room(const LocalDisk& disk) {
    if (local_share(disk) < local_room_min)
        return "its share of the disk is only " + render_size(local_share(disk).value);
    return "the disk has " + render_size(disk.free.value) + " free, and etcd may need " +
           render_size(room_for_etcd(disk).value);
}

}  // namespace

struct LocalBackup::Round {
    Lineage lineage;
    bool is_on = false;   // false: only gives room back to etcd
    bool writes = false;  // the program of this replica
    std::vector<Ordinal> sources = {};
};

struct LocalBackup::Found {
    LocalCopy copy;
    BackupProgress progress = {};
    bool has_room = false;
};

LocalBackup::LocalBackup(Loop& loop, const AgentConfig& config, Bytes quota,
                         const LogLine& log_line)
    : config_(config),
      report_file_(config.backup->report.parent_path() / "local-backup.json"),
      store_(config.paths.volume, quota),
      program_(loop, local_program(*config.backup, store_, report_file_, quota),
               {std::bind_front(log_line, log::Level::warning),
                std::bind_front(log_line, log::Level::info)}),
      worker_(loop, 1) {}

LocalBackup::~LocalBackup() {
    is_ending_ = true;
    worker_.stop();
}

void LocalBackup::run(bool wanted) {
    wanted_ = wanted;
    follow_program();
    if (wanted) refresh();
}

void LocalBackup::follow(const State& state, const MemberStatus& own) {
    const Facts& facts = state.facts;
    serves_ = own.serves && !own.learner;
    leader_ = leader_of(facts);
    others_ = state.probed;
    std::erase(others_, config_.self);
    if (facts.record && is_founded(*facts.record)) {
        const std::lock_guard lock(mutex_);
        lineage_ = facts.record->lineage;
    }
}

void LocalBackup::refresh() {
    if (std::exchange(is_working_, true)) return;
    // A member that catches up needs the disk and the network more.
    const bool is_on = config_.local_backup && (serves_ || wanted_) && !lineage_.value.empty();
    Round round{lineage_, is_on, is_started_};
    if (round.is_on && serves_) {
        const bool asks_all = rounds_++ % rounds_between_others == 0;
        for (const Ordinal replica : others_)
            if (replica == leader_ || asks_all)
                round.sources.insert(
                    replica == leader_ ? round.sources.begin() : round.sources.end(), replica);
    }
    worker_.run([this, round] {
        return std::function<void()>([this, found = work(round)] { take(found); });
    });
}

LocalBackup::Found LocalBackup::work(const Round& round) {
    Found found{{.replica = config_.self, .is_on = config_.local_backup}};
    LocalCopy& copy = found.copy;
    const auto opened = round.is_on ? store_.open_for(round.lineage) : Result<void>();
    if (!opened) copy.trouble = text_of(opened.error());
    std::error_code ignored;  // the program replaces the file when it starts
    if (!round.writes) std::filesystem::remove(report_file_, ignored);
    if (round.writes) {
        found.progress =
            parse_backup_progress(read_file(report_file_).value_or(std::nullopt).value_or(""));
        store_.prefer(found.progress.snapshot);
    }
    const auto disk = store_.trim();
    if (!disk) return found;
    copy.share = local_share(*disk);
    copy.lacks_room = config_.local_backup && local_room(*disk) < local_room_min;
    if (copy.lacks_room) copy.trouble = lack_of_room(*disk);
    if (!store_.is_of(round.lineage)) return found;
    found.has_room = !copy.lacks_room;

    for (const Ordinal replica : found.has_room ? round.sources : std::vector<Ordinal>()) {
        if (!lines_.contains(replica)) lines_[replica] = line_for_local_backup(config_, replica);
        bool is_of_source = false;
        const auto ask = [&](std::string request) -> Result<std::string> {
            auto answer = is_ending_ ? Result<std::string>(unavailable("is stopping", "this agent"))
                                     : lines_[replica](std::move(request));
            is_of_source = !answer;
            return answer;
        };
        // An agent that does not answer is a problem of its own, and an older build has no copy.
        const auto copied = backup::copy_local_backup(ask, store_, round.lineage, round.writes);
        if (!copied && !is_of_source) copy.trouble = text_of(copied.error());
    }
    for (const LocalChain& chain : store_.chains()) {
        copy.size.value += size_of(chain).value;
        if (!chain.is_whole) continue;
        copy.since = copy.since == Instant{} ? chain.since : std::min(copy.since, chain.since);
        copy.until = std::max(copy.until, chain.until);
    }
    return found;
}

void LocalBackup::take(const Found& found) {
    is_working_ = false;
    has_room_ = found.has_room;
    copy_ = found.copy;
    progress_ = is_started_ ? found.progress : BackupProgress();
    if (copy_.trouble.empty()) copy_.trouble = progress_.trouble;
    if (copy_.trouble.empty() && is_started_ && !program_.running() && program_.exits() > 0)
        copy_.trouble = "its program: " + program_.last_exit();
    if (copy_.trouble.empty() || !serves_)
        failing_since_.reset();
    else if (!failing_since_)
        failing_since_ = clock::since_boot();
    follow_program();
    const std::lock_guard lock(mutex_);
    written_ = progress_.snapshot;
}

void LocalBackup::follow_program() {
    const bool runs = wanted_ && has_room_ && config_.local_backup;
    if (std::exchange(is_started_, runs) == runs) return;
    if (!runs) return program_.stop([] {});
    program_.forget_failures();
    program_.allow_start(true);
}

Result<std::string> LocalBackup::answer(std::string_view request) {
    std::unique_lock lock(mutex_);
    const Lineage lineage = lineage_;
    const std::string written = written_;
    lock.unlock();
    return backup::answer_local_request(store_, lineage, written, request);
}

LocalCopy LocalBackup::report() const {
    LocalCopy copy = copy_;
    copy.replica = config_.self;
    copy.is_on = config_.local_backup;
    copy.writes = is_started_;
    copy.store = config_.home.empty() ? "file://" + store_.directory().string()
                                      : backup::local_backup_in_pods;
    copy.has_failed =
        copy.lacks_room ||
        (failing_since_ && clock::since_boot() >= *failing_since_ + local_failure_grace);
    return copy;
}

std::optional<Finding> LocalBackup::problem() const {
    const LocalCopy copy = report();
    if (!copy.has_failed || !serves_) return std::nullopt;
    const std::string without = config_.home.empty()
                                    ? "quorate set local_backup=off"
                                    : "set quorate.settings.local_backup to off in the Helm values";
    return Finding{
        .topic = Topic::backup,
        .replica = config_.self,
        .what = (copy.lacks_room ? "it has no local backup: " : "its local backup fails: ") +
                copy.trouble,
        .doing = "serves as before; the local backup goes on when it can",
        .next_step = {(copy.lacks_room ? "free up space or enlarge the disk"
                                       : "correct what this error names") +
                      (", or turn on a remote backup; to do without any backup, " + without)}};
}

std::optional<Revision> LocalBackup::read_up_to() const {
    if (!is_started_ || !copy_.trouble.empty() || progress_.written_revision == Revision{})
        return std::nullopt;
    return progress_.written_revision;
}

}  // namespace quorate::agent

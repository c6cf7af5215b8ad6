#include "adapters/agent/health/health.hpp"

#include <algorithm>
#include <utility>

#include "adapters/agent/health/disk_probe.hpp"
#include "adapters/agent/health/start_checks.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/units.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/disk/separate_wal.hpp"
#include "adapters/status/causes.hpp"
#include "adapters/status/split_note.hpp"
#include "core/rules/operations.hpp"

namespace quorate::agent {
namespace {

// A full check costs a TLS handshake and an fsync. The checks between them only look for the files.
constexpr std::int64_t probes_per_full_check = 5;
constexpr std::int64_t probes_after_crashes = 10;
// A minute by default, so that a burst of other writes does not count as a slow disk.
constexpr std::size_t sync_times_kept = 12;
// etcd is back within seconds, long before a person looks.
constexpr Span oom_is_shown_for = hours(1);
constexpr Span check_is_slow_after = seconds(2);
constexpr Span connection_deadline = seconds(3);
// Short, because a read follows if it fails. It takes a few milliseconds.
constexpr Span handshake_deadline = milliseconds(250);
// One or two may fail on a busy machine, or while certificates are replaced.
constexpr int failed_connections_max = 3;

// Empty: the database and the log are there. etcd replaces both only by renaming.
std::filesystem::path missing_in(const std::filesystem::path& member,
                                 const std::filesystem::path& wal) {
    for (const std::filesystem::path& path : {member, member / "snap" / "db"})
        if (!present(path)) return path;
    const auto logs = names_in(wal);
    const auto is_log = [](const std::string& name) { return name.ends_with(".wal"); };
    if (logs && std::none_of(logs->begin(), logs->end(), is_log)) return wal / "*.wal";
    return {};
}

// A problem that lasts keeps the time when it began.
void note(std::optional<Finding>& slot, Finding problem, Instant since) {
    problem.since = slot && slot->unready == problem.unready ? slot->since : since;
    slot = std::move(problem);
}

// A member that answers a probe just after it has applied its own removal panics [etcd v3.6.16
// membership/cluster.go IsLocalMemberLearner]. That says nothing about the next member here.
bool follows_a_removal(const ChildExit& exit) {
    return exit.exit_class == ExitClass::removed ||
           exit.last_line.find("failed to find local ID in cluster members") != std::string::npos;
}

std::string in_whole_seconds(Span span) {
    return quorate::to_text(seconds((span.us + 999'999) / 1'000'000));
}

}  // namespace

struct Health::Findings {
    std::optional<Bytes> disk_free;
    Instant began;  // wall time
    std::uint64_t round = 0;
    std::filesystem::path missing;
    std::filesystem::path open_db;
    // Only a full check finds these.
    std::optional<Finding> split;
    int write_error = 0;
    std::optional<Span> sync_time;
    std::optional<etcd::Answer<Done>> read;
    process::OpenFiles files;
    std::optional<etcd::Answer<Done>> write;  // only while a new generation is on trial
};

Health::Health(Loop& loop, const AgentConfig& config, Members& members, const Prober& prober)
    : config_(config),
      members_(members),
      prober_(prober),
      oom_kills_(memory_.oom_kills()),
      oom_kills_before_(oom_kills_),
      crashes_(config.policy.probe_period * probes_after_crashes),
      tasks_(loop, 1) {}

void Health::tick(const State& state, pid_t etcd) {
    run_.pid = etcd;
    if (last_oom_ && (clock::since_boot() >= last_oom_->at + oom_is_shown_for ||
                      allowed_memory() != last_oom_->allowed))
        last_oom_.reset();
    if (checking_for_) {
        checking_for_ = *checking_for_ + seconds(1);
        if (*checking_for_ >= hangs_after)
            note(run_.storage, causes::disk_hangs(config_), clock::wall() - *checking_for_);
    } else if (etcd != 0) {
        check(state);
    } else {
        run_ = {};
    }
}

void Health::follow(const State& state) {
    // The data on which etcd crashed is gone. A lack of memory stays.
    if (state.replica.phase == ReplicaPhase::awaiting_admission && !last_oom_) crashes_.forget();
}

Bytes Health::allowed_memory() const {
    const auto limit = memory_.limit();
    return limit ? limit->allowed : Bytes{};
}

void Health::check(const State& state) {
    const Instant now = clock::since_boot();
    const bool has_served = state.process.phase == ProcessPhase::serving;
    const bool full = now >= run_.full_check_at || run_.storage || run_.failed_connections > 0 ||
                      running_rollout(state.facts) != nullptr;
    if (full) {
        run_.full_check_at = now + config_.policy.probe_period * probes_per_full_check;
        oom_kills_before_ = std::exchange(oom_kills_, memory_.oom_kills());
    }
    // An idle cluster gets no writes from its agents, so only a new generation is tried with one.
    const bool tries_write = passed_round_ != round_ && running_rollout(state.facts) != nullptr &&
                             state.facts.settings.generation == state.facts.record->operation->id;
    // A read has just succeeded over the open connection, so only a new one is in question.
    const auto own = prober_.latest().find(config_.self.value);
    const bool reads = own != prober_.latest().end() && own->second.serves &&
                       !own->second.refuses_agents && !run_.authentication &&
                       run_.failed_connections == 0 && running_rollout(state.facts) == nullptr;
    checking_for_ = Span{};
    tasks_.run([this, has_served, full, reads, tries_write, pid = run_.pid, round = round_] {
        const std::filesystem::path member = config_.paths.volume / "etcd" / "member";
        const std::filesystem::path wal = disk::running_wal_of({config_.paths.volume});
        Findings found;
        found.began = clock::wall();
        found.round = round;
        // An etcd that has not served yet may still be creating its files.
        if (has_served) found.missing = missing_in(member, wal);
        if (!found.missing.empty()) found.open_db = process::deleted_but_open(pid, "db");
        if (full) {
            found.split = split_noted_on(config_.paths.volume, config_.self);
            const Instant before = clock::since_boot();
            found.write_error = try_to_write(wal);
            if (has_served && found.missing.empty() && found.write_error == 0)
                found.sync_time = clock::since_boot() - before;
            std::error_code error;
            const std::filesystem::space_info space = std::filesystem::space(member, error);
            if (!error) found.disk_free = Bytes{space.available};
            const auto client = members_.client(config_.self);
            found.read = reads && client->takes_new_connection(handshake_deadline)
                             ? Done{}
                             : client->read_as_new_client(connection_deadline);
            if (!std::holds_alternative<Done>(*found.read))
                found.files = process::open_files_of(pid);
            else if (tries_write)
                found.write = client->commit_no_op(connection_deadline);
        }
        return std::function<void()>([this, pid, found = std::move(found)] {
            checking_for_.reset();
            if (pid == run_.pid) checked(found);
        });
    });
}

void Health::checked(const Findings& found) {
    if (found.disk_free) disk_free_ = found.disk_free;
    bool own_serves = false;
    bool other_serves = false;
    for (const auto& [ordinal, status] : prober_.latest())
        if (status.serves) (ordinal == config_.self.value ? own_serves : other_serves) = true;

    if (found.write_error != 0)
        note(run_.storage, causes::disk_fails(config_, found.write_error), found.began);
    else if (!found.missing.empty())
        note(run_.storage,
             causes::data_is_gone(config_, found.missing, found.open_db, other_serves),
             found.began);
    else
        run_.storage.reset();
    if (found.sync_time) sync_times_.push_back(*found.sync_time);
    if (sync_times_.size() > sync_times_kept) sync_times_.erase(sync_times_.begin());
    if (!found.read) return;
    if (found.split)
        note(split_, *found.split, found.began);
    else
        split_.reset();

    const auto* refusal = std::get_if<Refused>(&*found.read);
    const bool was_read = std::holds_alternative<Done>(*found.read);
    const bool was_denied = refusal != nullptr && etcd::is_about_users(*refusal);
    if (was_read) run_.authentication.reset();
    if (was_denied) note(run_.authentication, causes::agents_are_refused(config_), found.began);
    if (run_.authentication) run_.authentication->serves_clients = was_denied;
    if (was_read || was_denied) {
        run_.failed_connections = 0;
        run_.connections.reset();
        const bool writes = !found.write || write_has_passed(*found.write, found.began);
        if (!run_.storage && writes) passed_round_ = found.round;
        return;
    }
    // If the open connection does not serve either, the cause is not the new connection.
    if (!own_serves) {
        const auto own = prober_.latest().find(config_.self.value);
        if (own == prober_.latest().end()) return;
        if (own->second.answers) {
            // It only lacks a quorum now, so the cause of its silence is gone.
            if (run_.failed_connections < failed_connections_max) run_.connections.reset();
            return;
        }
        // The checks of the claims name these causes too, but run only while the member serves.
        const CheckOutcome cause = refusal != nullptr && etcd::is_about_certificates(*refusal)
                                       ? causes::own_certificates_fail(refusal->text)
                                       : check_listens_for_clients(config_);
        if (!has_passed(cause))
            note(run_.connections,
                 {Topic::replica,
                  config_.self,
                  {},
                  cause.what,
                  "waits for etcd to answer",
                  cause.next_step},
                 found.began);
        return;
    }
    if (++run_.failed_connections < failed_connections_max) return;
    const std::string& error =
        refusal != nullptr ? refusal->text : std::get<Unknown>(*found.read).text;
    note(run_.connections, causes::no_new_connections(config_, error, found.files), found.began);
}

// A write that is lost in an election proves nothing either way, and is tried again.
bool Health::write_has_passed(const etcd::Answer<Done>& answer, Instant began) {
    const auto* refusal = std::get_if<Refused>(&answer);
    const bool was_denied = refusal != nullptr && etcd::is_about_users(*refusal);
    if (refusal != nullptr && refusal->refusal == Refusal::not_possible && !was_denied)
        note(run_.writes, causes::writes_are_refused(config_, refusal->text), began);
    else
        run_.writes.reset();
    return was_denied || std::holds_alternative<Done>(answer);
}

void Health::etcd_exited(const State& state, ChildExit& exit) {
    run_ = {};
    oom_kills_ = memory_.oom_kills();
    const bool kernel_killed = oom_kills_ > std::exchange(oom_kills_before_, oom_kills_);
    const bool killed = exit.exit_class == ExitClass::killed;
    if (state.process.phase == ProcessPhase::draining) {
        // This etcd ran until it was stopped, so the cause of an earlier failed start is gone.
        if (!last_oom_ && !crashes_.is_looping(clock::since_boot())) last_exit_.reset();
        return;
    }
    last_oom_.reset();
    if (exit.exit_class == ExitClass::stopped || follows_a_removal(exit)) return last_exit_.reset();
    const bool fails_again = last_exit_ && state.process.failures > 0;
    const Instant since = fails_again ? last_exit_->since : clock::wall();
    if (killed && kernel_killed) {
        last_exit_ = causes::out_of_memory(config_, memory_.limit(),
                                           state.facts.desired.value_or(Desired{}).policy);
        exit.last_line = last_exit_->what;
        last_oom_ = {clock::since_boot(), allowed_memory()};
    } else {
        last_exit_ = causes::etcd_exited(config_, exit);
    }
    // etcd's last line seldom names the file.
    if (exit.exit_class == ExitClass::unknown && state.process.phase != ProcessPhase::serving)
        if (const CheckOutcome cause = check_failed_start(config_); !has_passed(cause)) {
            last_exit_->what += "; " + cause.what;
            last_exit_->next_step = cause.next_step;
        }
    last_exit_->since = since;
    // A start that fails is no crash: once its cause is gone, etcd is as stable as ever.
    if (!killed && state.process.phase != ProcessPhase::serving) return;
    crashes_.crashed(clock::since_boot());
    if (crashes_.crashes() == 1) first_crash_ = clock::wall();
}

void Health::start_ended(const CommandEnded& ended) {
    const auto* refusal = std::get_if<Refused>(&ended.outcome);
    if (refusal == nullptr) return refused_start_.reset();
    last_exit_.reset();
    note(refused_start_, causes::start_is_refused(config_, *refusal), clock::wall());
}

std::string Health::doubt(const State& state) const {
    if (passed_round_ != round_) return "it has not passed a health check yet";
    const bool is_slow = checking_for_ && *checking_for_ >= check_is_slow_after;
    return is_slow && running_rollout(state.facts) != nullptr ? "its health check is slow" : "";
}

std::optional<Span> Health::sync_time() const {
    if (sync_times_.size() < sync_times_kept) return std::nullopt;
    return sync_time_so_far();
}

Span Health::sync_time_so_far() const {
    if (sync_times_.empty()) return {};
    std::vector<Span> sorted = sync_times_;
    std::ranges::sort(sorted, {}, &Span::us);
    return sorted[(sorted.size() - 1) / 2];
}

std::vector<Finding> Health::problems(const State& state) const {
    std::vector<Finding> all;
    // In the other phases no start is tried, so the cause may be gone.
    if (refused_start_ && state.replica.phase == ReplicaPhase::serving)
        all.push_back(*refused_start_);
    for (const auto* found : {&run_.storage, &run_.connections, &run_.writes, &run_.authentication})
        if (*found) all.push_back(**found);
    // An agent's causes hide what others see of its replica, which matters more while etcd is down.
    if (split_ && state.process.phase == ProcessPhase::serving) all.push_back(*split_);
    // Without data, etcd is not restarted: the replica joins as a new member.
    if (!last_exit_ || state.replica.phase == ReplicaPhase::awaiting_admission) return all;
    if (crashes_.is_looping(clock::since_boot())) {
        Finding& loop = all.emplace_back(*last_exit_);
        loop.what += " (" + std::to_string(crashes_.crashes()) + " crashes in " +
                     in_whole_seconds(crashes_.lasted()) + ")";
        loop.doing += "; the replica becomes ready after " + in_whole_seconds(crashes_.proof()) +
                      " without a crash";
        loop.since = first_crash_;
        loop.unready = "CrashLoop";
    } else if (state.process.failures > 0) {
        all.push_back(*last_exit_);
    } else if (last_oom_) {
        all.emplace_back(*last_exit_).doing = "the agent has restarted etcd, but this may recur";
    }
    return all;
}

}  // namespace quorate::agent

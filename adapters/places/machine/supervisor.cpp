#include "adapters/places/machine/supervisor.hpp"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/inotify.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <system_error>
#include <vector>

#include "adapters/base/files.hpp"
#include "adapters/base/own_program.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/http/client.hpp"
#include "adapters/machine/desired.hpp"
#include "adapters/machine/record.hpp"
#include "adapters/migration/state.hpp"
#include "adapters/places/machine/setup.hpp"
#include "adapters/process/output_spool.hpp"
#include "adapters/process/pid_file.hpp"
#include "adapters/process/recorded_process.hpp"
#include "adapters/questions/ask_status.hpp"

namespace quorate::machine {
namespace {

using std::chrono::milliseconds;

constexpr auto lived_well = std::chrono::seconds(10);     // running this long resets the back-off
constexpr auto started_well = std::chrono::seconds(1);    // a sooner exit is no planned restart
constexpr auto ready_look = milliseconds(200);            // ordered: is the one before ready?
constexpr auto idle_look = milliseconds(1'000);           // the delay when an inotify event is lost
constexpr auto vote_look = std::chrono::seconds(1);       // is the member removed?
constexpr auto followers_lead = std::chrono::seconds(2);  // at most; then the leader is stopped
constexpr Span ready_deadline = quorate::milliseconds(500);
constexpr Span leftover_grace = Policy{}.stop_grace;

std::chrono::microseconds chrono_of(Span span) { return std::chrono::microseconds(span.us); }

sigset_t taken_signals() {
    sigset_t set;
    ::sigemptyset(&set);
    for (const int number : {SIGTERM, SIGINT, SIGHUP, SIGCHLD})
        ::sigaddset(&set, number);
    return set;
}

std::string how_it_ended(int status) {
    if (WIFSIGNALED(status)) return "was terminated by signal " + std::to_string(WTERMSIG(status));
    return "exited with code " + std::to_string(WEXITSTATUS(status));
}

// In the child, between fork and exec: only async-signal-safe calls.
[[noreturn]] void become_agent(const char* program, char* const* arguments, int output,
                               pid_t parent) {
    ::prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (::getppid() != parent) ::_exit(1);
    ::setsid();  // only `up` gets Ctrl-C, and stops its agents
    sigset_t none;
    ::sigemptyset(&none);
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
    ::signal(SIGPIPE, SIG_DFL);
    const int null = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
    ::dup2(null, STDIN_FILENO);
    ::dup2(output, STDOUT_FILENO);
    ::dup2(output, STDERR_FILENO);
    ::syscall(SYS_close_range, 3U, ~0U, 4U /* CLOSE_RANGE_CLOEXEC */);
    ::execv(program, arguments);
    ::_exit(127);
}

// _Fork instead of fork: the child must not run gRPC's fork handlers.
pid_t spawn_agent(std::vector<std::string> arguments, int output) {
    std::vector<char*> pointers;
    for (std::string& argument : arguments)
        pointers.push_back(argument.data());
    pointers.push_back(nullptr);
    const std::filesystem::path program = own_program();
    const pid_t parent = ::getpid();
    const pid_t pid = ::_Fork();
    if (pid == 0) become_agent(program.c_str(), pointers.data(), output, parent);
    return pid;
}

}  // namespace

Supervisor::Supervisor(Layout layout, Setup setup, Hooks hooks)
    : layout_(std::move(layout)), setup_(std::move(setup)), hooks_(std::move(hooks)) {}

std::uint32_t Supervisor::wanted() const {
    return stops_ > 0 || !desired_ ? 0 : desired_->replicas;
}

bool Supervisor::is_to_run(std::uint32_t ordinal) const {
    return ordinal < wanted() || (wanted() > 0 && slots_[ordinal].votes);
}

void Supervisor::read_desired() {
    auto read = machine::read_desired(layout_.desired());
    if (!read || !*read) {
        const std::string fault =
            read ? layout_.desired().string() + " is missing; set it with quorate scale"
                 : text_of(read.error());
        if (fault != desired_fault_) hooks_.print_line(fault);
        desired_fault_ = fault;
        return;  // the earlier number still counts
    }
    desired_fault_.clear();
    if (desired_ == *read) return;
    const bool first = !desired_;
    desired_ = **read;
    if (!first) hooks_.print_line("desired replicas: " + std::to_string(desired_->replicas));
    for (std::uint32_t i = desired_->replicas; i < slots_.size(); ++i)
        if (slots_[i].pid == 0) slots_[i].votes = is_still_member(layout_, Ordinal{i});
}

// `quorate set` changes the grace period and the back-off.
void Supervisor::read_settings() {
    if (const auto setup = read_setup(layout_.setup()); setup && *setup) setup_ = **setup;
}

void Supervisor::take_signals() {
    signalfd_siginfo info{};
    while (::read(signals_, &info, sizeof info) == sizeof info) {
        if (info.ssi_signo == SIGCHLD) continue;
        if (++stops_ == 1) {
            hooks_.print_line("stopping; data is kept");
            hooks_.stopping();
            find_leader();
        }
        if (stops_ == 2)
            for (Slot& slot : slots_)
                slot.kill_at = Clock::now();
    }
}

// `quorate down` finds this process by a file, and so could no longer end it.
void Supervisor::end_if_deleted() {
    if (stops_ > 0 || !hooks_.is_deleted()) return;
    hooks_.print_line(layout_.root().string() + " was deleted, and no etcd is left; stopping");
    stops_ = 2;
}

void Supervisor::reap() {
    for (;;) {
        int status = 0;
        const pid_t pid = ::waitpid(-1, &status, WNOHANG);
        if (pid < 0 && errno == EINTR) continue;
        if (pid <= 0) return;
        if (pid == migration_.pid) {
            migration_.pid = 0;
            if (status == 0) continue;
            hooks_.print_line("the process of the migration " + how_it_ended(status));
            migration_.restart_at = migration_.started_at + std::chrono::seconds(1);
        }
        for (std::uint32_t i = 0; i < slots_.size(); ++i)
            if (slots_[i].pid == pid) ended(i, status);
    }
}

void Supervisor::ended(std::uint32_t ordinal, int status) {
    Slot& slot = slots_[ordinal];
    const auto now = Clock::now();
    const std::string name = "replica " + std::to_string(ordinal) + ": agent ";
    const bool asked = slot.ending;
    slot.pid = 0;
    slot.ending = false;
    slot.killed = false;
    std::error_code error;
    std::filesystem::remove(layout_.agent_pid(Ordinal{ordinal}), error);
    if (asked) {
        // An agent that ended with 0 has no vote any more; one that was killed or crashed may have.
        slot.votes = slot.votes && status != 0;
        slot.created = false;
        slot.backoff = {};
        hooks_.print_line(name + (status == 0 ? "has exited" : how_it_ended(status)));
        return;
    }
    if (status == 0 && now - slot.started_at >= started_well) {
        slot.restart_at = now;
        hooks_.print_line(name + "has exited; restarting");
        return;
    }
    const Clock::duration least = chrono_of(setup_.choices.agent_backoff_min);
    const Clock::duration most = chrono_of(setup_.choices.agent_backoff_max);
    const bool fine = now - slot.started_at >= lived_well || slot.backoff == Clock::duration{};
    slot.backoff = fine ? least : std::min(slot.backoff * 2, most);
    slot.restart_at = now + slot.backoff;
    const auto wait = std::chrono::duration_cast<milliseconds>(slot.backoff).count();
    hooks_.print_line(name + how_it_ended(status) + "; restarting in " + std::to_string(wait) +
                      " ms");
}

void Supervisor::ask_to_end(std::uint32_t ordinal) {
    Slot& slot = slots_[ordinal];
    slot.ending = true;
    slot.votes = wanted() > 0 && is_still_member(layout_, Ordinal{ordinal});
    slot.kill_at = Clock::now() + chrono_of(stops_ > 1 ? Span{} : setup_.choices.grace_period);
    ::kill(slot.pid, SIGTERM);
    hooks_.print_line("replica " + std::to_string(ordinal) + ": stopping the agent");
}

// An agent that gets SIGTERM before it answers ends at once, and its etcd does not start.
bool Supervisor::may_be_signalled(std::uint32_t ordinal) const {
    if (wanted() == 0 || !slots_[ordinal].votes) return true;
    return agent::ask_status(layout_, Ordinal{ordinal}).has_value();
}

// The agent of a new leader may be the last one whose probe shows that. So this takes the leader
// from the view that has the newest term.
void Supervisor::find_leader() {
    using agent::MemberReport;
    Term newest;
    for (const agent::AgentStatus& answer : agent::ask_status(layout_)) {
        const agent::MemberReports& members = answer.view.members;
        const auto leader = std::ranges::find(members, true, &MemberReport::leader);
        if (leader == members.end()) continue;
        const Term term =
            std::ranges::max_element(members, {}, &MemberReport::raft_term)->raft_term;
        if (term < newest) continue;
        newest = term;
        leader_ = leader->ordinal.value;
    }
    leader_stops_at_ = Clock::now() + followers_lead;
}

// A leader that stops hands over to a connected member. If that one is stopping too, it waits out
// its request timeout of 7 s (etcd 3.4, EtcdServer.TransferLeadership). So it is stopped last.
bool Supervisor::waits_for_followers(std::uint32_t ordinal) const {
    return stops_ == 1 && leader_ == ordinal && Clock::now() < leader_stops_at_ &&
           std::ranges::count_if(slots_, [](const Slot& slot) { return slot.pid != 0; }) > 1;
}

void Supervisor::end_surplus() {
    const bool one_by_one = stops_ == 0 && desired_ && desired_->policy == PodManagement::ordered;
    for (std::uint32_t i = limits::replicas_max; i-- > wanted();) {
        Slot& slot = slots_[i];
        if (slot.pid == 0) {
            slot.created = slot.created && slot.votes;
            continue;
        }
        if (!slot.ending && (!may_be_signalled(i) || waits_for_followers(i))) continue;
        if (!slot.ending) ask_to_end(i);
        if (one_by_one) return;
    }
}

// Whether every replica before this one runs and is ready, or only waits for later ones.
bool Supervisor::may_follow(std::uint32_t ordinal) {
    for (std::uint32_t i = 0; i < ordinal; ++i) {
        if (slots_[i].pid == 0 || slots_[i].ending) return false;
        if (!agent::next_may_start(agent::ask_status(layout_, Ordinal{i}))) return false;
    }
    return true;
}

void Supervisor::start_missing() {
    const bool one_by_one = desired_ && desired_->policy == PodManagement::ordered;
    for (std::uint32_t i = 0; i < slots_.size(); ++i) {
        Slot& slot = slots_[i];
        if (slot.pid != 0 || !is_to_run(i)) continue;
        if (slot.created) {
            if (Clock::now() >= slot.restart_at) start(i);
            continue;
        }
        if (one_by_one && !may_follow(i)) return;
        start(i);
        if (one_by_one) return;
    }
}

void Supervisor::start(std::uint32_t ordinal) {
    Slot& slot = slots_[ordinal];
    const std::string name = "replica " + std::to_string(ordinal) + ": ";
    slot.created = true;
    slot.started_at = Clock::now();
    slot.restart_at = slot.started_at + chrono_of(setup_.choices.agent_backoff_max);
    std::error_code error;
    const std::filesystem::path folder = layout_.log(Ordinal{ordinal});
    std::filesystem::create_directories(folder, error);
    // The agent has a log of its own; this file is for the output of libraries and of a crash.
    const std::filesystem::path log = folder / "agent.stderr";
    const int output = ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (output < 0) {
        hooks_.print_line(name + "cannot write " + log.string() + ": " +
                          std::generic_category().message(errno));
        return;
    }
    const pid_t pid = spawn_agent(
        {"quorate", "run", "--dir", layout_.root().string(), "--ordinal", std::to_string(ordinal)},
        output);
    const int fault = errno;
    ::close(output);
    if (pid < 0) {
        hooks_.print_line(name +
                          "cannot start an agent: " + std::generic_category().message(fault));
        return;
    }
    slot.pid = pid;
    if (const auto identity = process::identify(pid))
        if (auto noted = process::write_pid_file(layout_.agent_pid(Ordinal{ordinal}), *identity);
            !noted)
            hooks_.print_line(name + text_of(noted.error()));
    hooks_.print_line(name + "agent started (pid " + std::to_string(pid) + ")");
}

void Supervisor::kill_overdue() {
    for (std::uint32_t i = 0; i < slots_.size(); ++i) {
        Slot& slot = slots_[i];
        if (slot.pid == 0 || !slot.ending || slot.killed || Clock::now() < slot.kill_at) continue;
        if (wanted() > 0 && slot.votes && is_still_member(layout_, Ordinal{i})) {
            slot.kill_at = Clock::now() + vote_look;
            continue;
        }
        slot.killed = true;
        ::kill(slot.pid, SIGKILL);
        hooks_.print_line("replica " + std::to_string(i) + ": killing the agent" +
                          (stops_ > 1 ? "" : " because the grace period has expired"));
    }
}

// While a replica has no agent, its etcd keeps running if the replica is to run.
void Supervisor::tend_etcd_without_agent(std::uint32_t ordinal) {
    Slot& slot = slots_[ordinal];
    const auto now = Clock::now();
    const std::filesystem::path pid_file = layout_.etcd_pid(Ordinal{ordinal});
    const auto etcd = slot.pid == 0 ? process::running_process(pid_file) : std::nullopt;
    const bool ran = std::exchange(slot.etcd_is_alone, etcd.has_value());
    if (slot.pid == 0 && (etcd ? now >= slot.etcd_log_at : ran)) {
        process::move_output_to_log(pid_file, layout_.etcd_log(Ordinal{ordinal}));
        slot.etcd_log_at = now + idle_look;
    }
    if (!etcd || is_to_run(ordinal) || (!desired_ && stops_ == 0)) {
        slot.etcd_kill_at.reset();
    } else if (!slot.etcd_kill_at) {
        hooks_.print_line("replica " + std::to_string(ordinal) +
                          ": stopping etcd, because no agent is running to do so");
        etcd->signal(SIGTERM);
        slot.etcd_kill_at = now + chrono_of(setup_.choices.policy.stop_grace);
    } else if (now >= *slot.etcd_kill_at || stops_ > 1) {
        etcd->signal(SIGKILL);
    }
}

// A learner of etcd 3.4 or 3.5 refuses requests with an error that newer clients do not retry
// (docs/etcd-facts.md#learners). A replica is ready only as a voter.
void Supervisor::update_endpoints() {
    if (wanted() == 0) return;
    const auto is_ready = [&](std::uint32_t ordinal) {
        const auto port = ports_of(setup_.port_base, Ordinal{ordinal}).metrics;
        return http::get({"127.0.0.1", port, "/readyz"}, ready_deadline) == "ready\n";
    };
    std::uint32_t count = endpoints_ == 0 ? wanted() : std::min(endpoints_, wanted());
    while (count < wanted() && is_ready(count))
        ++count;
    if (std::exchange(endpoints_, count) != count) hooks_.endpoints_changed(count);
}

void Supervisor::tend_migration() {
    const migration::MigrationFiles files(layout_.cluster());
    const auto now = Clock::now();
    if (migration_.pid != 0 && stops_ > 0) {
        if (!std::exchange(migration_.ending, true)) {
            ::kill(migration_.pid, SIGTERM);
            migration_.kill_at = now + chrono_of(setup_.choices.grace_period);
        }
        if (stops_ > 1 || now >= migration_.kill_at) ::kill(migration_.pid, SIGKILL);
    }
    if (migration_.pid != 0 || stops_ > 0 || now < migration_.restart_at ||
        !present(files.request()))
        return;
    // It must start on a full disk too, because the old store may be closed.
    int output = ::open(files.log().c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (output < 0) output = ::open("/dev/null", O_WRONLY | O_CLOEXEC);
    migration_.started_at = now;
    migration_.pid = std::max(
        spawn_agent({"quorate", "migrate", "run", "--dir", layout_.root().string()}, output), 0);
    ::close(output);
}

void Supervisor::reconcile() {
    tend_migration();
    update_endpoints();
    end_surplus();
    for (std::uint32_t i = 0; i < slots_.size(); ++i)
        tend_etcd_without_agent(i);
    start_missing();
    kill_overdue();
    if (!announced_start_ && desired_) {
        announced_start_ = true;
        hooks_.started();
    }
}

bool Supervisor::all_gone() const {
    return std::all_of(slots_.begin(), slots_.end(),
                       [](const Slot& slot) { return slot.pid == 0 && !slot.etcd_is_alone; });
}

// The time until the next deadline.
int Supervisor::wait_ms() const {
    const auto now = Clock::now();
    Clock::duration wait = endpoints_ < wanted() ? ready_look / 2 : idle_look;
    for (std::uint32_t i = 0; i < slots_.size(); ++i) {
        const Slot& slot = slots_[i];
        if (slot.pid != 0 && slot.ending && !slot.killed) wait = std::min(wait, slot.kill_at - now);
        if (slot.pid == 0 && is_to_run(i))
            wait = std::min<Clock::duration>(
                wait, slot.created ? slot.restart_at - now : Clock::duration(ready_look));
    }
    const auto ms = std::chrono::ceil<milliseconds>(wait).count();
    return static_cast<int>(std::max<decltype(ms)>(ms, 0));
}

void Supervisor::run() {
    // An etcd whose agent has ended becomes a child of this process, which reaps it.
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    const sigset_t set = taken_signals();
    signals_ = ::signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
    changes_ = ::inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    ::inotify_add_watch(changes_, layout_.cluster().c_str(), IN_MOVED_TO | IN_CLOSE_WRITE);
    while (true) {
        read_desired();
        take_signals();
        end_if_deleted();
        reap();
        reconcile();
        if (stops_ > 0 && all_gone() && migration_.pid == 0) break;
        std::array<pollfd, 2> waiting{pollfd{signals_, POLLIN, 0}, pollfd{changes_, POLLIN, 0}};
        ::poll(waiting.data(), waiting.size(), wait_ms());
        if (waiting[1].revents != 0) read_settings();
        char drained[4096];
        while (::read(changes_, drained, sizeof drained) > 0) {
        }
    }
    ::close(signals_);
    ::close(changes_);
}

bool is_still_member(const Layout& layout, Ordinal ordinal) {
    const auto record = read_record(layout.record());
    if (!record || !*record) return false;
    const ReplicaEntry* entry = (*record)->replicas.find(ordinal);
    return entry != nullptr && entry->claim == VolumeClaim::holding &&
           present(layout.replica(ordinal) / "etcd" / "member");
}

void block_signals() {
    const sigset_t set = taken_signals();
    ::pthread_sigmask(SIG_BLOCK, &set, nullptr);
}

Result<void> end_leftover_agents(const Layout& layout) {
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i)
        QUORATE_TRY(process::stop_leftover(layout.agent_pid(Ordinal{i}), Span{}));
    return {};
}

Result<bool> end_leftovers(const Layout& layout) {
    QUORATE_TRY(end_leftover_agents(layout));
    // All at once, so that their waits for clients overlap.
    std::vector<std::filesystem::path> running;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i)
        if (const auto etcd = process::running_process(layout.etcd_pid(Ordinal{i}))) {
            etcd->signal(SIGTERM);
            running.push_back(layout.etcd_pid(Ordinal{i}));
        }
    for (const std::filesystem::path& pid_file : running)
        QUORATE_TRY(process::stop_leftover(pid_file, leftover_grace));
    return !running.empty();
}

}  // namespace quorate::machine

#include "tools/quorate/up/supervise.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <csignal>
#include <functional>
#include <iostream>
#include <map>

#include "adapters/base/files.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/machine/file_watch.hpp"
#include "adapters/process/log_file.hpp"
#include "adapters/process/recorded_process.hpp"
#include "adapters/server/agent_keeper.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/loopback.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/places/server.hpp"
#include "tools/quorate/remote/live.hpp"

namespace quorate::cli {
namespace {

constexpr Span idle_period = seconds(1);
constexpr Span busy_period = milliseconds(50);
constexpr Span followers_lead = seconds(2);  // at most; then the leader is stopped too
constexpr Span start_patience = seconds(10);

// The agent of a new leader may be the last one whose probe shows that. So this takes the leader
// from the view that has the newest term.
std::optional<Ordinal> leader_in(const machine::Layout& layout) {
    std::optional<Ordinal> found;
    Term newest;
    for (const AgentStatus& answer : ask_status(layout)) {
        const agent::MemberReports& members = answer.view.members;
        const auto leader = std::ranges::find(members, true, &MemberReport::leader);
        if (leader == members.end()) continue;
        const Term term =
            std::ranges::max_element(members, {}, &MemberReport::raft_term)->raft_term;
        if (term < newest) continue;
        newest = term;
        found = leader->ordinal;
    }
    return found;
}

class LoopbackServers {
  public:
    struct Hooks {
        std::function<void(const std::string& line)> print_line;
        std::function<void()> started = [] {};   // the first servers answer, or should by now
        std::function<void()> stopping = [] {};  // a signal has asked for the end
    };

    LoopbackServers(const UpPlan& plan, Hooks hooks)
        : any_(plan.layout),
          grace_(plan.setup.choices.grace_period),
          hooks_(std::move(hooks)),
          replicas_(plan.replicas) {}

    // Until SIGTERM, SIGINT or SIGHUP has arrived, or no server has a directory any more.
    Result<void> run() {
        signals_.listen([this](int) { signalled(); });
        // Without the watch, the next tick notices a new count.
        std::ignore = watch_.start(any_.home(), [this] { tick_after(Span{}); });
        tick_after(Span{});
        loop_.run();
        keepers_.clear();
        for (const machine::Layout& server : servers_beside(any_))
            QUORATE_TRY(servers::end_leftovers(server));
        return {};
    }

  private:
    void tick_after(Span pause) {
        timer_.set(pause, [this] { tick(); });
    }

    void tick() {
        if (servers_beside(any_).empty() && !std::exchange(is_stopping_, true))
            hooks_.print_line(any_.home().string() + " has no server any more; stopping");
        if (!is_stopping_) read_count();
        const bool agents_have_ended = pause_or_resume();
        if (is_stopping_ && (agents_have_ended || clock::since_boot() >= *pauses_since_ + grace_))
            return stop_servers();
        if (!is_stopping_ && replicas_ > 0) scale();
        for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
            keep_server(replica);
        if (!has_started_) announce_start();
        const bool is_busy = !has_started_ || is_scaling_ || (pauses_since_ && !agents_have_ended);
        tick_after(is_busy ? busy_period : idle_period);
    }

    void report(std::string& last, const std::string& trouble) {
        if (std::exchange(last, trouble) != trouble && !trouble.empty()) hooks_.print_line(trouble);
    }

    void read_count() {
        const auto count = read_replica_count(any_);
        report(count_trouble_, count ? "" : text_of(count.error()));
        if (count && std::exchange(replicas_, *count) != *count)
            hooks_.print_line("desired replicas: " + std::to_string(replicas_));
    }

    bool runs_agent_or_etcd(Ordinal replica) const {
        const machine::Layout server = any_.of_replica(replica);
        return is_held(server.agent_lock(replica)) ||
               process::running_process(server.etcd_pid(replica));
    }

    // A leader that stops hands over to a connected member. If that one is stopping too, it waits
    // out its request timeout of 7 s (etcd 3.4, EtcdServer.TransferLeadership). So it comes last.
    // True: the servers are to pause, and do.
    bool pause_or_resume() {
        const bool pauses = is_stopping_ || replicas_ == 0;
        if (pauses && !pauses_since_) leader_ = leader_in(any_);
        pauses_since_ =
            pauses ? pauses_since_.value_or(clock::since_boot()) : std::optional<Instant>();
        std::vector<Ordinal> running;
        for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
            if (pauses && runs_agent_or_etcd(replica)) running.push_back(replica);
        bool is_stuck = false;
        for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value) {
            const machine::Layout server = any_.of_replica(replica);
            const bool waits = pauses && replica == leader_ && running.size() > 1 &&
                               clock::since_boot() < *pauses_since_ + followers_lead;
            if (!has_server(server) || waits || present(server.paused()) == pauses) continue;
            if (std::ranges::count(running, replica) > 0)
                hooks_.print_line(name_of(replica) + ": stopping its agent");
            const auto done =
                pauses ? replace_file(server.paused(), "") : remove_tree(server.paused());
            if (!done) report(pause_trouble_, text_of(done.error()));
            is_stuck |= !done;
        }
        return pauses && (running.empty() || is_stuck);
    }

    void scale() {
        const machine::Layout asked = machine::layout_at(any_.home());
        is_scaling_ = false;
        if (!running_server(asked) || !servers::needs_scaling(asked, replicas_)) return;
        const auto view = servers::ask_view(asked);
        is_scaling_ = !view || view->missing.empty();  // else it takes a person, or a server
        if (!view || !view->is_confirmed || !view->missing.empty()) return;
        const auto done =
            servers::scale_on_loopback(asked, replicas_, [&](consensus::Change change) {
                return has_process_without_directory()
                           ? unavailable("waits until a server has ended", "")
                           : servers::through_server(asked)(std::move(change));
            });
        is_scaling_ = has_process_without_directory();
        if (!is_scaling_)
            report(scale_trouble_,
                   done ? "" : "cannot change the servers: " + text_of(done.error()));
    }

    // It would write to the directory of the server that replaces it.
    bool has_process_without_directory() const {
        return std::ranges::any_of(keepers_, [&](const auto& one) {
            return one.second->pid() != 0 && !has_server(any_.of_replica(one.first));
        });
    }

    static std::string name_of(Ordinal replica) {
        return "server " + std::to_string(replica.value);
    }

    void keep_server(Ordinal replica) {
        const machine::Layout server = any_.of_replica(replica);
        std::unique_ptr<process::Keeper>& keeper = keepers_[replica];
        if (!keeper) {
            const auto changed = [this, replica] {
                keepers_.at(replica)->allow_start(false);  // until the next tick has looked
                if (!is_ending_) tick_after(Span{});
            };
            keeper = std::make_unique<process::Keeper>(
                loop_, process::KeptProgram(),
                process::Keeper::Hooks{hooks_.print_line, hooks_.print_line, changed});
        }
        if (keeper->pid() != 0 || !has_server(server)) return;
        // It was killed while it left.
        if (servers::is_marked_as_removed(server))
            return static_cast<void>(servers::set_stopped_server_aside(server).has_value());
        process::KeptProgram& program = keeper->program();
        program = servers::own_child(name_of(replica), {"server"}, server);
        program.log = server.server_log();
        program.pid_file = server.server_pid();
        program.signal_when_orphaned = SIGTERM;
        keeper->allow_start(true);
    }

    void announce_start() {
        const auto answers = [](const machine::Layout& server) {
            return servers::ask_view(server).has_value();
        };
        has_started_ =
            (present(any_.client_env()) && std::ranges::all_of(servers_beside(any_), answers)) ||
            clock::since_boot() >= began_at_ + start_patience;
        if (has_started_) hooks_.started();
    }

    void signalled() {
        if (!std::exchange(is_stopping_, true)) {
            hooks_.print_line("stopping; data is kept");
            hooks_.stopping();
            return tick_after(Span{});
        }
        hooks_.print_line("killing the servers");
        keepers_.clear();
        for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
            std::ignore =
                process::stop_leftover(any_.of_replica(replica).etcd_pid(replica), Span{});
        timer_.cancel();
        loop_.stop();
    }

    void stop_servers() {
        if (std::exchange(is_ending_, true)) return;
        const auto end_with_the_last = [this] {
            if (std::ranges::all_of(keepers_,
                                    [](const auto& one) { return one.second->pid() == 0; }))
                loop_.stop();
        };
        for (const auto& [replica, keeper] : keepers_)
            keeper->leave(end_with_the_last);
        end_with_the_last();
    }

    const machine::Layout any_;
    const Span grace_;
    const Hooks hooks_;
    const Instant began_at_ = clock::since_boot();
    std::uint32_t replicas_;
    std::optional<Instant> pauses_since_;
    std::optional<Ordinal> leader_;  // when the pause began
    bool has_started_ = false;
    bool is_scaling_ = false;
    bool is_stopping_ = false;                                   // the agents end
    bool is_ending_ = false;                                     // the servers end
    std::string count_trouble_, pause_trouble_, scale_trouble_;  // each is printed once

    Loop loop_;
    Signals signals_{loop_, {SIGTERM, SIGINT, SIGHUP}};
    Timer timer_{loop_};
    machine::DirectoryWatch watch_{loop_};
    std::map<Ordinal, std::unique_ptr<process::Keeper>> keepers_;
};

void print_first_commands(const UpPlan& plan) {
    const std::string dir = in_dir(plan.layout);
    std::cout << "quorate is running " << plan.replicas
              << (plan.replicas == 1 ? " replica in " : " replicas in ")
              << plan.layout.home().string() << "\n  quorate wait" << dir << "\n  quorate status"
              << dir << "\n  . " << as_word(plan.layout.client_env().string())
              << "; etcdctl member list"
              << "\n  quorate down" << dir << std::endl;
}

}  // namespace

Result<void> supervise_attached(const UpPlan& plan) {
    Live live(plan.layout, "Ctrl-C stops, data is kept", [&] {
        return ServerRemote(machine::layout_at(plan.layout.home()))
            .status()
            .value_or(ClusterStatus());
    });
    return LoopbackServers(plan, {.print_line = std::bind_front(&Live::print_line, &live),
                                  .stopping = [&] { live.note_stop(); }})
        .run();
}

Result<void> supervise_detached(const UpPlan& plan, const machine::FileLock& lock) {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0)
        return failure_of(FailureCause::other, "cannot create a pipe");
    const pid_t pid = ::fork();
    if (pid < 0) return failure_of(FailureCause::other, "cannot start a process in the background");
    if (pid > 0) {
        ::close(ends[1]);
        char word = 0;
        const bool started = ::read(ends[0], &word, 1) == 1;
        if (!started)
            return failure_of(
                FailureCause::other,
                "the background process exited before its servers answered; the reason is in " +
                    plan.layout.up_log().string());
        print_first_commands(plan);
        return {};
    }
    ::setsid();
    const int null = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
    const int errors = ::open(plan.layout.up_log().c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
    ::dup2(null, STDIN_FILENO);
    ::dup2(errors, STDOUT_FILENO);
    ::dup2(errors, STDERR_FILENO);
    ::close(ends[0]);
    QUORATE_TRY(note_pid(lock));
    process::LogFile log(plan.layout.up_log(), process::kLogMax);
    const auto print_line = [&](const std::string& line) {
        log.append(utc_text(clock::wall()) + " " + line + "\n");
    };
    const auto started = [&] {
        if (::write(ends[1], "+", 1) < 0)
            warn("the command that started this background process has exited");
    };
    return LoopbackServers(plan, {print_line, started}).run();
}

}  // namespace quorate::cli

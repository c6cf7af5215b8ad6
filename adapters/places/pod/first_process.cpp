#include "adapters/places/pod/first_process.hpp"
#include "adapters/metrics/metrics.hpp"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <utility>

#include "adapters/base/environment.hpp"
#include "adapters/base/exit_code.hpp"
#include "adapters/base/own_program.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/etcd/client.hpp"
#include "adapters/http/client.hpp"
#include "adapters/http/server.hpp"
#include "adapters/kube/pod_paths.hpp"
#include "adapters/migration/state.hpp"
#include "adapters/places/pod/adoption.hpp"
#include "adapters/places/pod/identity.hpp"
#include "adapters/process/child.hpp"
#include "adapters/process/keeper.hpp"
#include "adapters/process/output_spool.hpp"
#include "adapters/status/pages.hpp"
#include "core/rules/first_process.hpp"

namespace quorate::pod {
namespace {

constexpr const char* pages_variable = "QUORATE_AGENT_PAGES";

// Until the agent runs, the process can exit at once: there is nothing to stop, and files are
// replaced as a whole. This needs a handler: in the first process of a container, the kernel
// ignores signals without one.
void end_at_once(int) { ::_exit(static_cast<int>(Exit::ok)); }

class FirstProcess {
  public:
    FirstProcess(const ContainerSpec& spec, Warn warn)
        : spec_(spec),
          warn_(std::move(warn)),
          socket_(spec.paths.socket.parent_path() / "pages.sock"),
          agent_(loop_, agent_program(),
                 {.warn = warn_,
                  .before_start = [this] { before_start(); },
                  .starts_again = [this](const ChildExit& exit) { return agent_ended(exit); }}) {}

    int run() {
        ::prctl(PR_SET_CHILD_SUBREAPER, 1);  // for pods that share their process namespace
        signals_.listen([this](int number) { on_signal(number); });
        agent_.allow_start(true);
        tick();
        loop_.run();
        return exit_code_;
    }

  private:
    static constexpr Span ran_well = seconds(10);  // so long a life resets the back-off
    // Both together stay below the 3 s that the kubelet waits for the readiness probe.
    static constexpr Span agent_patience = seconds(1);
    static constexpr Span etcd_patience = seconds(1);
    static constexpr Span hung_after = minutes(1);
    // After SIGTERM, each further agent has so long to start.
    static constexpr Span last_start_limit = seconds(10);

    bool etcd_runs() const { return process::running_process(spec_.paths.etcd_pid).has_value(); }
    bool agent_has_started() const { return agent_.running() && present(socket_); }

    int code_after(const Failure& failure) const {
        warn_(text_of(failure));
        return static_cast<int>(Exit::failed);
    }

    process::KeptProgram agent_program() const {
        process::KeptProgram agent{"the agent", own_program(), spec_.agent_arguments,
                                   whole_environment()};
        agent.environment.push_back(std::string(pages_variable) + "=unix:" + socket_.string());
        agent.backoff = {milliseconds(200), ran_well};
        agent.may_exit = true;
        return agent;
    }

    static process::KeptProgram migration_program() {
        process::KeptProgram program{
            "the process of the migration", own_program(), {"migrate", "run"}, whole_environment()};
        program.may_exit = true;
        return program;
    }

    // It does not run in the agent, so that it outlasts a restart of that.
    void tend_migration() {
        migration_.allow_start(!is_ending_ && agent_has_started() &&
                               migration::MigrationFiles(kube::pod_migration_dir).need_process());
    }

    void before_start() {
        ::unlink(socket_.c_str());
        started_at_ = clock::since_boot();
        silent_since_.reset();
        agent_got_sigterm_ = false;
    }

    // True: the keeper starts the next agent as usual.
    bool agent_ended(const ChildExit& exit) {
        const bool by_our_signal = is_ending_ && exit.signal == SIGTERM;
        const int code = exit.signal == 0 || by_our_signal ? exit.status : 128 + exit.signal;
        const bool had_started = present(socket_);
        reap_orphans();
        const AfterAgent next = after_agent_end(
            ends_, {.code = code,
                    .was_in_order = code == 0 && agent_got_sigterm_ && had_started,
                    .ran_well = had_started && clock::since_boot() >= started_at_ + ran_well,
                    .etcd_runs = etcd_runs(),
                    .pod_is_ending = is_ending_});
        carry_out(next, code);
        return next == AfterAgent::start_next_agent;
    }

    void carry_out(AfterAgent next, int code) {
        if (next == AfterAgent::end_container) end(code);
        if (next == AfterAgent::stop_etcd) stop_etcd();
        if (next == AfterAgent::start_last_agent)
            agent_.stop([this] { agent_.allow_start(true); });  // ends a back-off
    }

    void stop_etcd() {
        warn_("stopping etcd, because no agent can start to do so");
        const auto stopped = process::stop_leftover(spec_.paths.etcd_pid, Policy{}.stop_grace);
        process::move_output_to_log(spec_.paths.etcd_pid, spec_.paths.etcd_log);
        end(stopped ? 0 : code_after(stopped.error()));
    }

    void end(int code) {
        exit_code_ = code;
        migration_.leave([this] { loop_.stop(); });
    }

    void on_signal(int number) {
        if (number == SIGCHLD) return reap_orphans();
        if (number != SIGTERM && number != SIGINT) {
            if (agent_has_started()) agent_.signal(number);
            return;
        }
        is_ending_ = true;
        migration_.leave([] {});  // it opens the old store again
        if (!agent_.running()) return carry_out(after_stop_without_agent(ends_, etcd_runs()), 0);
        agent_got_sigterm_ = true;
        agent_.signal(number);
    }

    // The exit status of the agent and of the migration is left to their Child.
    void reap_orphans() {
        for (;;) {
            siginfo_t ended{};
            if (::waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) != 0) return;
            if (ended.si_pid == 0 || ended.si_pid == agent_.pid() ||
                ended.si_pid == migration_.pid())
                return;
            ::waitpid(ended.si_pid, nullptr, 0);
        }
    }

    void tick() {
        const Instant now = clock::since_boot();
        const bool has_started = agent_has_started();
        // Until the first agent has started, the probes find no port, which is the true answer.
        if (has_started && !server_) listen();
        if (!has_started && etcd_runs())
            process::move_output_to_log(spec_.paths.etcd_pid, spec_.paths.etcd_log);
        // An agent that gets SIGTERM while it starts ends at once, without stopping etcd.
        if (is_ending_ && agent_.running() &&
            (has_started || now >= started_at_ + last_start_limit) &&
            !std::exchange(agent_got_sigterm_, true))
            agent_.signal(SIGTERM);
        if (agent_.running() && silent_since_ && now >= *silent_since_ + hung_after) {
            warn_("the agent has not answered for a minute; killing it");
            silent_since_.reset();
            agent_.signal(SIGKILL);
        }
        tend_migration();
        tick_timer_.set(server_ && !is_ending_ ? seconds(1) : milliseconds(100),
                        [this] { tick(); });
    }

    void listen() {
        auto server =
            http::Server::start(loop_, spec_.network.pages,
                                {[this](const http::Call& call) { return page(call.path); }});
        if (server)
            server_ = std::move(*server);
        else if (!std::exchange(has_complained_, true))
            warn_("cannot serve probes and metrics: " + text_of(server.error()));
    }

    http::Page page(std::string_view path) {
        if (auto answer = page_of_agent(path)) {
            if (path == "/readyz" && answer->status == 200) content_is_in_doubt_ = false;
            if (answer->body == agent::content_in_doubt_page) content_is_in_doubt_ = true;
            return *answer;
        }
        if (path == "/metrics")
            return {200, metrics::text_without_agent(spec_.self, etcd_runs()),
                    metrics::content_type};
        if ((path == "/livez" || path == "/startupz") && etcd_runs())
            return {200, "etcd is running; its agent is away\n"};
        if (path == "/readyz" && !spec_.has_control_plane && !content_is_in_doubt_ && etcd_serves())
            return {200, "etcd is serving; its agent is away\n"};
        return {503, "the agent is away; see the log of the container\n"};
    }

    std::optional<http::Page> page_of_agent(std::string_view path) {
        if (!agent_has_started()) return std::nullopt;
        // Requests are answered one after the other, so few may wait long for an agent that hangs.
        const Span patience = silent_since_ ? milliseconds(200) : agent_patience;
        const auto answer = agent_client_.fetch(
            {.url = "http://agent" + std::string(path), .socket = socket_}, patience);
        if (answer) {
            silent_since_.reset();
            return http::Page{answer->status, answer->body, answer->header("content-type")};
        }
        // Only the kubelet's own request counts: others may be malformed.
        if (!silent_since_ && (path == "/livez" || path == "/readyz"))
            silent_since_ = clock::since_boot();
        return std::nullopt;
    }

    bool etcd_serves() {
        if (!etcd_runs()) return false;
        const std::filesystem::path& pki = spec_.paths.pki;
        const agent::EtcdKeys keys = spec_.owners_keys.value_or(agent::EtcdKeys{
            etcd::Tls{pki / "ca.crt", pki / "client.crt", pki / "client.key"}, std::nullopt});
        const auto client =
            etcd::Client::create({spec_.network.own_client_url, "", "", keys.login}, keys.client);
        return client && (*client)->status(etcd_patience).serves;
    }

    const ContainerSpec& spec_;
    const Warn warn_;
    const std::filesystem::path socket_;  // of the agent's pages
    Loop loop_;
    Signals signals_{loop_, {SIGCHLD, SIGTERM, SIGINT, SIGHUP, SIGUSR1, SIGUSR2}};
    Timer tick_timer_{loop_};
    process::Keeper agent_;
    process::Keeper migration_{loop_, migration_program(), {.warn = warn_}};
    std::unique_ptr<http::Server> server_;
    http::Client agent_client_;
    Instant started_at_;
    std::optional<Instant> silent_since_;
    AgentEnds ends_;
    int exit_code_ = 0;
    bool is_ending_ = false;
    bool agent_got_sigterm_ = false;
    bool content_is_in_doubt_ = false;
    bool has_complained_ = false;
};

}  // namespace

void prepare_for_signals() {
    struct sigaction action {};
    action.sa_handler = end_at_once;
    for (const int number : {SIGTERM, SIGINT})
        ::sigaction(number, &action, nullptr);
    // These signals are for the control plane, if there is one.
    action.sa_handler = SIG_IGN;
    for (const int number : {SIGHUP, SIGUSR1, SIGUSR2})
        ::sigaction(number, &action, nullptr);
}

std::optional<ContainerSpec> container_to_run(const std::filesystem::path& config,
                                              const std::vector<std::string>& command) {
    const auto pod = this_pod();
    if (!pod || pages_of_supervised_agent()) return std::nullopt;
    ContainerSpec spec{
        {"run", "--config", config}, paths_of(*pod), network_of(*pod), !command.empty()};
    spec.self = pod->self;
    // The agent reports what is wrong with the owner's variables.
    if (const auto owners = owners_etcd().value_or(std::nullopt))
        if (use_owners_addresses(*owners, *pod, spec.network))
            spec.owners_keys = with_server_name(owners->keys(), spec.network.own_certified_name);
    if (!command.empty()) spec.agent_arguments.emplace_back("--");
    spec.agent_arguments.insert(spec.agent_arguments.end(), command.begin(), command.end());
    return spec;
}

int run_first_process(const ContainerSpec& spec, const Warn& warn) {
    return FirstProcess(spec, warn).run();
}

std::optional<std::string> pages_of_supervised_agent() {
    const char* address = std::getenv(pages_variable);
    return address == nullptr ? std::nullopt : std::optional<std::string>(address);
}

}  // namespace quorate::pod

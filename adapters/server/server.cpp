#include "adapters/server/server.hpp"

#include <algorithm>
#include <csignal>

#include "adapters/base/reserve.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/owners_etcd.hpp"
#include "adapters/kubeadm/node.hpp"
#include "adapters/machine/file_watch.hpp"
#include "adapters/machine/sockets.hpp"
#include "adapters/migration/state.hpp"
#include "adapters/pki/clients.hpp"
#include "adapters/process/output_spool.hpp"
#include "adapters/process/recorded_process.hpp"
#include "adapters/server/agent_keeper.hpp"
#include "adapters/server/announcements.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/door.hpp"
#include "adapters/server/kubeadm_watch.hpp"
#include "adapters/server/own_files.hpp"
#include "adapters/server/pages_port.hpp"
#include "adapters/server/setup/generations.hpp"
#include "adapters/server/waiting_stop.hpp"

namespace quorate::servers {
namespace {

using PrintLine = std::function<void(const std::string&)>;

constexpr Span tick_period = seconds(1);
constexpr Span reserve_period = seconds(10);

// Observes the machine for the server's step, and carries out its commands (core/server).
class Server {
  public:
    Server(machine::Layout layout, const LocalServer& local, const Surroundings& surroundings,
           std::string release, PrintLine print_line)
        : layout_(std::move(layout)),
          pause_file_(surroundings.pause_file),
          self_(local.self.replica),
          announcements_(local.options.name, std::move(print_line)),
          signals_(loop_, {SIGTERM, SIGINT, SIGHUP}),
          tick_timer_(loop_),
          replication_(loop_, layout_, local, std::move(release),
                       {[this] { files_.follow(); },
                        [this](server::Command command) { carry_out(command); }, printer()}),
          files_(layout_, local, surroundings, replication_,
                 {[this] { read_settings(); }, printer()}),
          door_(loop_, layout_, local, replication_,
                {[this] { return serves(); },
                 [this](const std::string& line) { announcements_.note(line); }}),
          pages_(loop_, layout_, local, printer()),
          keeper_(
              loop_, layout_, self_,
              {[this](const questions::MemberService& service) { probed(service); }, printer()}),
          migration_(loop_, own_child("the process of the migration", {"migrate", "run"}, layout_),
                     {.warn = printer(), .changed = [this] { tend_migration(); }}),
          pause_watch_(loop_) {}

    Result<ServerEnd> run() {
        QUORATE_TRY(read_identity(layout_));
        if (const auto etcd = agent::read_owners_etcd(layout_).value_or(std::nullopt);
            etcd && kubeadm::replaces_static_pod(etcd->start()))
            kubeadm_.emplace(layout_, printer());
        files_.prepare();
        QUORATE_TRY(door_.open());
        // No agent may start before the first look.
        look();
        QUORATE_TRY(replication_.start());
        signals_.listen([this](int number) {
            replication_.take(number == SIGHUP ? server::Input(server::ReloadAsked{})
                                               : server::StopAsked{});
        });
        // Without the watch, the next tick notices a pause.
        if (!pause_file_.empty())
            std::ignore = pause_watch_.start(pause_file_.parent_path(), [this] { look(); });
        tick();
        loop_.run();

        keeper_.stop_watching();
        pages_.close();
        door_.close();
        replication_.stop();
        return end_;
    }

  private:
    PrintLine printer() {
        return [this](const std::string& line) { announcements_.warn(line); };
    }
    template <class Value>
    bool succeeds(const Result<Value>& result) {
        if (!result) announcements_.warn(text_of(result.error()));
        return result.has_value();
    }
    bool serves() const { return replication_.node().facts.voter != MemberId{}; }
    server::Course course() const { return replication_.node().standing.course; }

    void read_settings() {
        keeper_.read_settings();
        pages_.read_settings();
    }

    void end_with(Result<ServerEnd> end) {
        end_ = std::move(end);
        loop_.stop();
    }

    // After a failure, the step gives the command again at the next look.
    void carry_out(server::Command command) {
        using enum server::Command;
        switch (command) {
            case allow_agent:
                keeper_.agent().allow_start(true);
                return tend_migration();
            case restart_agent:
                return keeper_.agent().signal(SIGKILL);
            case hold_agent:
                keeper_.agent().signal(SIGKILL);
                return keeper_.agent().stop([] {});
            case stop_children:
                if (course() == server::Course::stops) announcements_.stopping();
                // A migration that stops still uses this server and its etcd.
                keeper_.agent().allow_start(false);
                return migration_.stop([this] {
                    keeper_.agent().stop([this] { replication_.take(server::ChildrenStopped{}); });
                });
            case kill_children:
                migration_.signal(SIGKILL);
                return keeper_.agent().signal(SIGKILL);
            case stop_etcd:
                succeeds(end_leftovers(layout_));
                return;
            case kill_etcd:
                if (etcd_) etcd_->signal(SIGKILL);
                return;
            case restart_control_plane:
                return kubeadm_->restart_control_plane(replication_.node().standing.control_plane);
            case note_reset:
                succeeds(kubeadm::note_reset());
                return;
            case confirm_removal:
                if (!succeeds(servers::confirm_removal(layout_))) return;
                [[fallthrough]];
            case mark_as_removed:
                if (succeeds(servers::mark_as_removed(layout_))) look();
                return;
            case exit_stopped:
                return end_with(ServerEnd::stopped);
            case exit_to_reload:
                return end_with(ServerEnd::reload);
            case exit_removed:
                return end_with(ServerEnd::removed);
            case exit_without_directory:
                return end_with(
                    unavailable("has lost its files; when the server is started again, it joins "
                                "with an empty directory",
                                layout_.root()));
        }
    }

    void look() {
        server::MachineSeen seen;
        if (is_marked_as_removed(layout_))
            seen.directory = server::Directory::marked_as_removed;
        else if (!present(layout_.server()))
            seen.directory = server::Directory::gone;
        seen.is_paused = !pause_file_.empty() && present(pause_file_);
        if (kubeadm_) seen.kubeadm = kubeadm_->look();
        replication_.take(seen);
    }

    void tick() {
        look();
        if (course() == server::Course::ended) return;
        if (auto running = process::running_process(layout_.etcd_pid(self_)))
            etcd_ = std::move(running);
        // Its agent does this. Without one, the output would grow, and etcd's log would be stale.
        if (keeper_.agent().pid() == 0 && process::running_process(layout_.etcd_pid(self_)))
            process::move_output_to_log(layout_.etcd_pid(self_), layout_.etcd_log(self_));
        files_.refresh();
        pages_.listen();
        tend_migration();
        announcements_.follow(replication_.view());
        tick_timer_.set(tick_period, [this] { tick(); });
    }

    void tend_migration() {
        migration_.allow_start(may_migrate(replication_.node(), clock::since_boot()) &&
                               migration::MigrationFiles(layout_.cluster()).need_process());
    }

    void probed(const questions::MemberService& service) {
        replication_.take(server::MemberProbed{service.voter});
        // Only once etcd serves: it may be on the same disk, and its first start needs the most
        // room.
        if (serves() && clock::since_boot() >= fills_reserve_at_) {
            fill_reserve(reserve_in(layout_.root()));
            fills_reserve_at_ = clock::since_boot() + reserve_period;
        }
        if (serves()) files_.complete_shared_files();
        announcements_.follow(service);
    }

    const machine::Layout layout_;
    const std::filesystem::path pause_file_;
    const Ordinal self_;
    Announcements announcements_;
    std::optional<process::RecordedProcess> etcd_;
    Instant fills_reserve_at_;
    Result<ServerEnd> end_ = ServerEnd::stopped;

    Loop loop_;
    Signals signals_;
    Timer tick_timer_;
    Replication replication_;
    OwnFiles files_;
    Door door_;
    PagesPort pages_;
    AgentKeeper keeper_;
    process::Keeper migration_;
    machine::DirectoryWatch pause_watch_;
    std::optional<KubeadmWatch> kubeadm_;
};

}  // namespace

Result<ServerEnd> run_server(const machine::Layout& layout, const Surroundings& surroundings,
                             const std::string& release, const PrintLine& print_line) {
    QUORATE_TRY(machine::ensure_socket_directory(layout));
    QUORATE_TRY(end_leftover_agents(layout));
    forget_stop_at_once(layout);
    const LocalServer local = QUORATE_TRY(read_local_server(layout));
    const ServerEnd end =
        QUORATE_TRY(Server(layout, local, surroundings, release, print_line).run());
    // An etcd may have outlived its agent, or the last server process.
    if (end == ServerEnd::stopped) QUORATE_TRY(end_leftovers(layout));
    return end;
}

std::string own_address(const LocalServer& server) {
    if (const std::string& given = advertised_address(server.options); !given.empty()) return given;
    std::vector<std::string> targets;
    for (const auto& [replica, address] : server.addresses)
        if (replica != server.self.replica) targets.push_back(address);
    // These are reserved for documentation, so they lead over the default route.
    targets.insert(targets.end(), {"198.51.100.1", "2001:db8::1"});
    const std::vector<std::string> own = interface_addresses();
    for (const std::string& target : targets)
        if (const std::string address = address_towards(target); !address.empty()) return address;
    return own.empty() ? "127.0.0.1" : own.front();
}

std::vector<std::string> known_doors(const LocalServer& server) {
    std::vector<std::string> doors = server.options.doors;
    for (const auto& [replica, address] : server.addresses) {
        const std::string url = url_of(address, Ports(server.options.port_base).door);
        if (replica != server.self.replica && std::ranges::count(doors, url) == 0)
            doors.push_back(url);
    }
    return doors;
}

Result<void> remember_membership(const machine::Layout& layout, const LocalServer& server) {
    if (server.options.config_dir.empty()) return {};
    Membership membership{server.options,
                          QUORATE_TRY(read_file(layout.token())).value_or(""),
                          mount_of(layout.root()),
                          {}};
    const auto before = read_membership(server.options.config_dir).value_or(std::nullopt);
    // A damaged file of a client must not stop the server. The agent reports it.
    membership.clients =
        pki::named_clients(layout.pki()).value_or(before ? before->clients : membership.clients);
    // An upgrade may have named another etcd, and the former one would not be admitted.
    if (const auto setup = machine::kept_setup(layout)) membership.options.etcd = setup->etcd;
    membership.options.doors = known_doors(server);
    return before == membership ? Result<void>() : write_membership(membership);
}

}  // namespace quorate::servers

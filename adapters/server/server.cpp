#include "adapters/server/server.hpp"

#include <sys/socket.h>
#include <sys/un.h>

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
#include "adapters/server/agent_keeper.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/door.hpp"
#include "adapters/server/kubeadm_watch.hpp"
#include "adapters/server/peers/hosts_file.hpp"
#include "adapters/server/server_place.hpp"
#include "adapters/server/setup/client_env.hpp"
#include "adapters/server/setup/generations.hpp"
#include "adapters/server/shared_files.hpp"
#include "core/rules/quorum.hpp"

namespace quorate::servers {
namespace {

using PrintLine = std::function<void(const std::string&)>;

constexpr Span tick_period = seconds(1);
constexpr Span reserve_period = seconds(10);
// A disk that fails does so every second.
constexpr Span same_line_period = minutes(1);
// While this server was off, it may have been removed, and its migration ended by another. After
// this time without a majority the migration runs all the same, since the old store may be closed.
constexpr Span migration_waits_for_majority = seconds(30);

// sd_notify(3). Without systemd there is no such socket.
void notify_systemd(const std::string& message) {
    const char* path = std::getenv("NOTIFY_SOCKET");
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (path == nullptr) return;
    const std::size_t size = std::string_view(path).copy(address.sun_path, sizeof address.sun_path);
    if (address.sun_path[0] == '@') address.sun_path[0] = '\0';
    const FileDescriptor sender(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    ::sendto(sender.get(), message.data(), message.size(), MSG_DONTWAIT,
             reinterpret_cast<const sockaddr*>(&address),
             static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + size));
}

// Why this server cannot take part; empty: it can, or that is not known yet.
std::string trouble_in(const consensus::ServerView& view) {
    if (!view.original_at.empty())
        return "this machine is a copy of the server that runs at " + view.original_at +
               ", so its etcd is not started";
    if (view.given_up_by)
        return "this server was given up, so its etcd is stopped; see quorate status";
    if (!view.split_from.empty())
        return "the cluster is split from the server at " + view.split_from +
               "; see quorate status";
    if (view.missing.empty()) return "";
    return "waits for a majority; no answer from " + names_of_servers(*view.state, view.missing);
}

class Server {
  public:
    Server(machine::Layout layout, LocalServer local, std::filesystem::path hosts_file,
           PrintLine print_line)
        : layout_(std::move(layout)),
          hosts_file_(std::move(hosts_file)),
          print_line_(std::move(print_line)),
          local_(std::move(local)),
          signals_(loop_, {SIGTERM, SIGINT, SIGHUP}),
          tick_timer_(loop_),
          replication_(loop_, layout_, local_,
                       {[this] { follow(); }, [this] { removed(); }, printer()}),
          door_(loop_, layout_, local_, replication_, {[this] { return serves_; }, printer()}),
          keeper_(
              loop_, layout_, local_.self.replica,
              {[this](const questions::MemberService& service) { probed(service); }, printer()}),
          migration_(loop_, own_child("the process of the migration", {"migrate", "run"}, layout_),
                     {.warn = printer(), .changed = [this] { tend_children(); }}),
          pause_watch_(loop_) {}

    Result<ServerEnd> run() {
        QUORATE_TRY(read_identity(layout_));
        adopted_ = agent::read_adopted_members(layout_).value_or(adopted_);
        if (const auto etcd = agent::read_owners_etcd(layout_).value_or(std::nullopt);
            etcd && kubeadm::replaces_static_pod(etcd->start()))
            kubeadm_.emplace(loop_, layout_, local_.self, printer());
        // The shared state brings a lost CA back, and the agent reports what is wrong after that.
        if (const auto followed = follow_network(); !followed) print(text_of(followed.error()));
        QUORATE_TRY(door_.open());
        QUORATE_TRY(replication_.start());
        signals_.listen([this](int number) { signalled(number); });
        // Without the watch, the next tick notices a pause.
        if (layout_.is_of_up())
            std::ignore = pause_watch_.start(layout_.root(), [this] { tend_children(); });
        tick();
        loop_.run();

        keeper_.stop_watching();
        door_.close();
        replication_.stop();
        return end_;
    }

  private:
    PrintLine printer() {
        return [this](const std::string& line) { print(line); };
    }

    void print(const std::string& line) {
        const Instant now = clock::since_boot();
        std::erase_if(printed_, [&](const auto& one) { return now >= one.second; });
        if (printed_.emplace(line, now + same_line_period).second) print_line_(line);
    }

    void end_with(Result<ServerEnd> end) {
        end_ = std::move(end);
        loop_.stop();
    }

    void signalled(int number) {
        if (number == SIGHUP) return is_stopping_ ? void() : end_with(ServerEnd::reload);
        if (std::exchange(is_stopping_, true)) {
            migration_.signal(SIGKILL);
            return keeper_.agent().signal(SIGKILL);
        }
        print_line_("stopping; data is kept");
        notify_systemd("STOPPING=1");
        stop_children([this] { end_with(ServerEnd::stopped); });
    }

    // A migration that stops still uses this server and its etcd.
    void stop_children(std::function<void()> then) {
        keeper_.agent().allow_start(false);
        migration_.stop([this, then = std::move(then)] { keeper_.agent().stop(then); });
    }

    void tend_children() {
        if (is_stopping_ || is_pausing_) return;
        if (layout_.is_of_up() && present(layout_.paused())) return pause();
        if (kubeadm_ && !kubeadm_->look()) {
            keeper_.agent().signal(SIGKILL);  // at SIGTERM it would stop its etcd
            keeper_.agent().stop([] {});
        } else if (copied_) {
            keeper_.agent().allow_start(true);
        }
        const bool may_migrate =
            replication_.view().is_confirmed || clock::since_boot() >= migrates_alone_at_;
        migration_.allow_start(may_migrate &&
                               migration::MigrationFiles(layout_.cluster()).need_process());
    }

    // An etcd may have outlived its agent.
    void pause() {
        is_pausing_ = true;
        stop_children([this] {
            if (const auto ended = end_leftovers(layout_); !ended) print(text_of(ended.error()));
            is_pausing_ = false;
        });
    }

    void removed() {
        const auto marked = mark_as_removed(layout_);
        if (marked) return end_with(ServerEnd::removed);
        print(text_of(marked.error()));
    }

    void tick() {
        if (is_marked_as_removed(layout_)) return end_with(ServerEnd::removed);
        if (!present(layout_.server())) return lose_directory();
        if (auto running = process::running_process(layout_.etcd_pid(local_.self.replica)))
            etcd_ = std::move(running);
        move_etcd_output();
        if (layout_.is_of_up()) endpoints_.clear();  // another server may have written the file
        for (const Result<void>& followed :
             {follow_network(), follow_membership(), replication_.keep_key_list()})
            if (!followed) print(text_of(followed.error()));
        follow();
        complete_shared_files();
        tend_children();
        const std::string trouble = trouble_in(replication_.view());
        if (std::exchange(trouble_, trouble) != trouble && !trouble.empty()) {
            print_line_(trouble);
            notify_systemd("STATUS=" + trouble);
            voters_ = 0;
        }
        tick_timer_.set(tick_period, [this] { tick(); });
    }

    // After a conflict or without a majority, a later tick tries again.
    void complete_shared_files() {
        const consensus::SharedState* state = replication_.state();
        if (!serves_ || state == nullptr || completed_revision_ == state->files_revision) return;
        completed_revision_ = state->files_revision;
        const auto write = completed_files(*state, local_.options.tls_names);
        if (!write) return print(text_of(write.error()));
        if (*write)
            replication_.submit(**write, seconds(10),
                                [this](const auto&) { completed_revision_.reset(); });
    }

    // Only once etcd serves: it may be on the same disk, and its first start needs the most room.
    void tend_reserve() {
        if (!serves_ || clock::since_boot() < fills_reserve_at_) return;
        fill_reserve(reserve_in(layout_.root()));
        fills_reserve_at_ = clock::since_boot() + reserve_period;
    }

    // Its agent does that. Without one, the output would grow, and etcd's log would be stale.
    void move_etcd_output() {
        const Ordinal self = local_.self.replica;
        if (keeper_.agent().pid() == 0 && process::running_process(layout_.etcd_pid(self)))
            process::move_output_to_log(layout_.etcd_pid(self), layout_.etcd_log(self));
    }

    // No pid file names the etcd any more, and it would keep the ports from the next one.
    void lose_directory() {
        if (etcd_) etcd_->signal(SIGKILL);
        end_with(
            unavailable("has lost its files; when the server is started again, it joins with "
                        "an empty directory",
                        layout_.root()));
    }

    // The agent would issue the certificate too, but only within its period.
    Result<void> follow_network() {
        replication_.address_is(local_.self.replica, own_address(local_));
        const auto names = certificate_names(layout_, local_);
        if (names != certified_) QUORATE_TRY(ensure_certificates(layout_, local_));
        certified_ = names;
        return follow_addresses();
    }

    // Commands add and remove clients, and a tool that manages /etc may delete the file.
    Result<void> follow_membership() {
        auto clients = QUORATE_TRY(pki::named_clients(layout_.pki()));
        const std::string& config_dir = local_.options.config_dir;
        const bool is_kept = config_dir.empty() || present(membership_file(config_dir));
        if (clients == clients_ && is_kept) return {};
        QUORATE_TRY(remember_membership(layout_, local_));
        clients_ = std::move(clients);
        return {};
    }

    Result<void> follow_addresses() {
        LocalServer now = local_;
        now.addresses = replication_.contacts().addresses();
        now.stands_alone = replication_.has_met_a_split();
        now.given_up_by = replication_.given_up_by();
        if (now == local_ && has_followed_) return {};
        if (!hosts_file_.empty()) QUORATE_TRY(write_hosts(hosts_file_, now.addresses));
        QUORATE_TRY(write_local_server(layout_, now));
        // An agent reads that only when it starts. Its etcd runs on until the next one decides.
        if (std::exchange(local_.given_up_by, now.given_up_by) != now.given_up_by)
            keeper_.agent().signal(SIGKILL);
        QUORATE_TRY(remember_membership(layout_, now));
        local_ = std::move(now);
        has_followed_ = true;
        return {};
    }

    // Only the servers whose members vote and stay: a learner refuses the requests of clients.
    Result<void> follow_endpoints() {
        const consensus::ServerView view = replication_.view();
        if (local_.options.is_adopted) return follow_adopted_endpoints(view);
        // Under `up` they share the file, and the first one that runs writes it.
        const auto is_earlier = [&](Ordinal replica) { return replica < local_.self.replica; };
        if (layout_.is_of_up() && std::ranges::any_of(view.answering, is_earlier)) return {};
        std::string urls;
        for (const Ordinal replica : view.acceptors)
            if (const std::string* address = view.addresses.find(replica);
                address != nullptr && view.state->desired.includes(replica))
                urls +=
                    (urls.empty() ? "" : ",") + url_of(*address, local_.options.port_base, tls_);
        if (urls.empty() || urls == endpoints_) return {};
        QUORATE_TRY(machine::write_own_client_env(layout_, tls_, urls));
        endpoints_ = urls;
        return {};
    }

    Result<void> follow_adopted_endpoints(const consensus::ServerView& view) {
        std::string urls;
        for (Ordinal replica{0}; replica.value < adopted_.size(); ++replica.value)
            if (const std::string& url = adopted_[replica.value].client_url;
                !url.empty() && (!view.state || view.state->desired.includes(replica)))
                urls += (urls.empty() ? "" : ",") + url;
        if (urls.empty() || urls == endpoints_) return {};
        const auto etcd = QUORATE_TRY(agent::read_owners_etcd(layout_));
        if (etcd) QUORATE_TRY(machine::write_client_env(layout_, etcd->keys().client, urls));
        endpoints_ = urls;
        return {};
    }

    Result<void> follow_state() {
        const consensus::SharedState* state = replication_.state();
        if (state == nullptr || copied_ == *state) return {};
        const auto before = std::exchange(copied_, std::nullopt);
        QUORATE_TRY(
            copy_shared_state(*state, before ? &*before : nullptr, layout_, local_.options.etcd));
        if (!before || before->files != state->files) {
            // The agent starts also if these fail. Each tick tries them again.
            certified_.clear();
            has_followed_ = false;
            if (const auto followed = follow_network(); !followed) print(text_of(followed.error()));
            // An agent reads the addresses of the members only when it starts.
            const auto adopted = QUORATE_TRY(agent::read_adopted_members(layout_));
            if (std::exchange(adopted_, adopted) != adopted) keeper_.agent().signal(SIGKILL);
            keeper_.read_settings();
        }
        copied_ = *state;
        if (!before) tend_children();
        return {};
    }

    // After a failure, the next tick tries again.
    void follow() {
        if (!present(layout_.server())) return;
        for (const Result<void>& followed :
             {follow_addresses(), follow_endpoints(), follow_state()})
            if (!followed) print(text_of(followed.error()));
    }

    void probed(const questions::MemberService& service) {
        serves_ = service.voter != MemberId{};
        tend_reserve();
        if (kubeadm_ && copied_ && copied_->record)
            kubeadm_->follow(*copied_->record, service.voter);
        replication_.note_voter(service.voter);
        if (std::exchange(agent_trouble_, service.trouble) != service.trouble &&
            !service.trouble.empty()) {
            notify_systemd("STATUS=" + service.trouble.substr(0, service.trouble.find('\n')) +
                           "; see quorate status");
            voters_ = 0;
        }
        // A start that has not ended keeps every reload waiting, also one with a new password.
        if (service.denies_agent) notify_systemd("READY=1");
        if (!serves_ || service.voters == 0 ||
            std::exchange(voters_, service.voters) == service.voters)
            return;
        const std::string line =
            "server " + local_.options.name + " serves: " + tolerance_of(service.voters);
        print_line_(line);
        notify_systemd("READY=1\nSTATUS=" + line);
    }

    const machine::Layout layout_;
    const std::filesystem::path hosts_file_;
    const PrintLine print_line_;
    const Instant migrates_alone_at_ = clock::since_boot() + migration_waits_for_majority;
    LocalServer local_;  // as it is on the disk
    const bool tls_ =
        has_own_tls(local_.options, kept_setup(layout_).value_or(machine::Setup()).tls);
    bool has_followed_ = false;
    std::optional<consensus::SharedState> copied_;
    std::vector<ReplicaAddress> adopted_;  // as the agent knows them
    std::vector<std::string> certified_;
    std::optional<std::uint64_t> completed_revision_;  // of the shared files
    std::vector<pki::NamedClient> clients_;            // as they are remembered
    std::optional<process::RecordedProcess> etcd_;

    std::map<std::string, Instant> printed_;  // until when each is not repeated
    std::string endpoints_;                   // in client.env
    std::string trouble_;
    std::string agent_trouble_;
    Instant fills_reserve_at_;
    std::uint32_t voters_ = 0;  // as last printed
    bool serves_ = false;
    bool is_stopping_ = false;
    bool is_pausing_ = false;
    Result<ServerEnd> end_ = ServerEnd::stopped;

    Loop loop_;
    Signals signals_;
    Timer tick_timer_;
    Replication replication_;
    Door door_;
    AgentKeeper keeper_;
    process::Keeper migration_;
    machine::DirectoryWatch pause_watch_;
    std::optional<KubeadmWatch> kubeadm_;
};

}  // namespace

Result<ServerEnd> run_server(const machine::Layout& layout, const std::filesystem::path& hosts_file,
                             const PrintLine& print_line) {
    QUORATE_TRY(machine::ensure_socket_directory(layout));
    QUORATE_TRY(end_leftover_agents(layout));
    const LocalServer local = QUORATE_TRY(read_local_server(layout));
    const ServerEnd end = QUORATE_TRY(Server(layout, local, hosts_file, print_line).run());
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

std::string tolerance_of(std::uint32_t voters) {
    if (voters == 1) return "1 server.";
    const std::string count = std::to_string(voters) + " servers. ";
    if (voters == 2) return count + "Writes need both. With a third server, one may fail.";
    const std::size_t spare = voters - quorum(voters);
    return count + (spare == 1 ? "One" : std::to_string(spare)) + " may fail" +
           (voters % 2 == 0 ? ", as with " + std::to_string(voters - 1) + "." : ".");
}

}  // namespace quorate::servers

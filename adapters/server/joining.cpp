#include "adapters/server/joining.hpp"

#include <unistd.h>

#include <array>
#include <future>
#include <thread>
#include <tuple>

#include "adapters/base/address.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/base/random.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/owners_etcd.hpp"
#include "adapters/pki/ca.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/pki/signing_key.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/seed/former_identity.hpp"
#include "adapters/server/agent_keeper.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/peers/calls.hpp"
#include "adapters/server/peers/other_servers.hpp"
#include "adapters/server/server.hpp"
#include "adapters/server/server_place.hpp"
#include "adapters/server/setup/generations.hpp"
#include "adapters/server/shared_files.hpp"
#include "core/wire/consensus.hpp"

namespace quorate::servers {
namespace {

using consensus::DoorAnswer;
using consensus::StartVerdict;

constexpr Span hello_deadline = seconds(3);
// The other end tries four ports, and then needs a round.
constexpr Span join_deadline = seconds(30);
constexpr Span asking_pause = milliseconds(200);
// Servers call a silent one every second, and may just have lost two seconds on a dead connection.
constexpr Span listening_before_founding = milliseconds(3'500);
// For a server that is only named, and not expected to start at the same time.
constexpr Span silent_door_patience = seconds(10);
constexpr Span quiet_waiting = seconds(15);
// A clock that differs by more is wrong, and would date certificates and backups wrongly.
constexpr Span clock_difference_max = minutes(30);
// etcd allocates two log files of 64 MB at once.
constexpr std::uintmax_t room_min_mib = 128;

// A machine that is no server yet. It holds the ports that it will need, so that a server can try
// them, and answers other machines that it has no cluster either.
class JoinListener {
  public:
    explicit JoinListener(Token token) : token_(std::move(token)) {}

    Result<void> open(const ServerOptions& options) {
        const Ports ports(options.port_base);
        const std::string address = options.bind.empty() ? any_address() : options.bind;
        for (const std::uint16_t port : ports_of_replica(options))
            held_.push_back(QUORATE_TRY(hold_port(address, port)));
        QUORATE_TRY(hold_port(address, ports.pages));
        QUORATE_TRY(hold_port(address, ports.door));

        std::error_code none;
        const Scratch pki(scratch_path(std::filesystem::temp_directory_path(none), "join"));
        QUORATE_TRY(pki::ensure_pki(pki.path(), agent::loopback_names));
        peer::CurrentPem pem({pki / "ca.crt", pki / "peer.crt", pki / "peer.key"},
                             peer::End::server);
        QUORATE_TRY(pem.refresh());
        door_ = QUORATE_TRY(http::Server::start(
            loop_, with_port(address, ports.door),
            {.answer = [this](const http::Call& call) { return answer(call); },
             .method = "POST",
             .body_max = 1 << 10,
             .tls = [context = door_context(pem.get(), judge_)] { return context; }}));
        return {};
    }

    std::uint64_t boot() const { return boot_; }
    // A server that expects one of its own cluster here has rejected this certificate.
    bool is_called() const { return is_called_; }

    void serve_for(Span span) { loop_.run_for(span); }
    template <class Value>
    Value serve_until(std::future<Value> future) {
        while (future.wait_for(std::chrono::seconds(0)) != std::future_status::ready)
            loop_.run_one(milliseconds(5));
        return future.get();
    }

  private:
    http::Page answer(const http::Call& call) const {
        const auto request = wire::decode_body<consensus::Proven>(call.body);
        if (!request || !is_proven(*request, token_))
            return page_of(refused("it is no server, and waits with another token", ""));
        consensus::HelloReply reply;
        reply.boot = boot_;
        return page_of(wire::encode({prove(token_, {reply}, request->proof)}));
    }

    const Token token_;
    const std::uint64_t boot_ = random_number();
    bool is_called_ = false;
    const peer::Judge judge_{[](const peer::Shown&) { return false; }, [](const std::string&) {},
                             [this] { is_called_ = true; }};
    Loop loop_;
    std::vector<std::shared_ptr<FileDescriptor>> held_;
    std::unique_ptr<http::Server> door_;
};

template <class Reply>
struct Answered {
    Reply reply;
    bool is_proven = false;
};

template <class Reply>
Result<Answered<Reply>> ask_door(const DoorUrl& door, const std::optional<JoinKeys>& keys,
                                 const Token& token, const consensus::Packet& packet,
                                 Span deadline) {
    const consensus::Proven request = prove(token, packet);
    const auto answer = wire::decode_body<consensus::Proven>(
        QUORATE_TRY(post_as_stranger(door, keys, wire::encode({request}), deadline)));
    auto reply = answer ? wire::decode_body<Reply>(answer->packet) : std::nullopt;
    if (!reply)
        return unavailable("it does not answer as a server of this release does",
                           url_of(door.host, door.port));
    return Answered<Reply>{std::move(*reply), is_proven(*answer, token, request.proof)};
}

// One door, and what it has said to a Hello.
struct HelloExchange {
    std::string named;
    DoorUrl door = {};  // with its address
    Result<Answered<consensus::HelloReply>> answer = unavailable("", "");
};

// `bind`: as in ServerOptions.
HelloExchange send_hello(const std::string& named, const Token& token, const std::string& bind) {
    const DoorUrl door = parse_door(named, 0).value_or(DoorUrl{});
    const auto address = resolve(door.host);
    if (!address) return {named, door, std::unexpected(address.error())};
    // Debian gives the name of a machine the address 127.0.1.1 there.
    const bool is_here = is_loopback(*address) && !bind.empty() && !is_loopback(bind);
    const DoorUrl at{is_here ? bind : *address, door.port};
    return {named, at,
            ask_door<consensus::HelloReply>(at, std::nullopt, token,
                                            {consensus::Hello{random_number()}}, hello_deadline)};
}

// Anybody may claim to have a cluster, since that only prevents a founding.
DoorAnswer answer_of(const HelloExchange& exchange, std::uint64_t own_boot) {
    if (!exchange.answer) return DoorAnswer::silent;
    if (!exchange.answer->reply.cluster.empty()) return DoorAnswer::has_cluster;
    if (!exchange.answer->is_proven) return DoorAnswer::silent;
    return exchange.answer->reply.boot == own_boot ? DoorAnswer::is_self
                                                   : DoorAnswer::has_no_cluster;
}

// A port is also closed while its etcd or agent restarts, and the server learns of that late. So a
// firewall is blamed only if the server still says that it serves when it must know better.
Result<void> check_ports_of_door(const HelloExchange& exchange, const Token& token,
                                 const ServerOptions& options) {
    const auto closed_port = [&](const HelloExchange& asked) {
        return asked.answer && asked.answer->reply.serves
                   ? first_closed_port(asked.door.host, ports_of_replica(options))
                   : std::nullopt;
    };
    if (!closed_port(exchange)) return {};
    const std::chrono::microseconds next_probe(AgentKeeper::service_age_max.us);
    std::this_thread::sleep_for(next_probe);  // no event says that the other server has probed
    const auto closed = closed_port(send_hello(exchange.named, token, options.bind));
    if (!closed) return {};
    return refused("this machine cannot connect to " + with_port(exchange.door.host, *closed) +
                       "; open that port",
                   exchange.named);
}

Result<void> check_hello(const HelloExchange& exchange, const Token& token,
                         const ServerOptions& options) {
    const consensus::HelloReply& hello = exchange.answer->reply;
    const std::string renew = "run quorate token create on that server";
    if (!exchange.answer->is_proven) {
        const bool is_foreign = !token.cluster.empty() && token.cluster != hello.cluster &&
                                is_cluster_name(hello.cluster);
        return refused(is_foreign ? "the token is of cluster " + token.cluster +
                                        ", and this server is of " + hello.cluster + "; " + renew
                                  : "the token is wrong, or was replaced; " + renew,
                       exchange.named);
    }
    const Instant own = clock::wall();
    if (own < hello.wall - clock_difference_max || own > hello.wall + clock_difference_max)
        return refused("its clock says " + utc_text(hello.wall) + ", and that of this machine " +
                           utc_text(own) + "; set the clocks",
                       exchange.named);
    QUORATE_TRY(check_ports_of_door(exchange, token, options));
    const Ports ports(options.port_base);
    // That server may have failed a moment ago, and then it is soon no longer named.
    for (const auto& [replica, address] : hello.others)
        if (first_closed_port(address, {ports.door}))
            return unavailable("this machine cannot connect to another server at " +
                                   with_port(address, ports.door) +
                                   "; start that server, or open that port",
                               exchange.named);
    return {};
}

// A door that knows the token comes first: another machine may be at a remembered address.
const HelloExchange& best_of(const std::vector<HelloExchange>& exchanges) {
    const auto rank = [](const HelloExchange& exchange) {
        const bool has_cluster = exchange.answer && !exchange.answer->reply.cluster.empty();
        return std::tuple(has_cluster, has_cluster && exchange.answer->is_proven,
                          has_cluster && exchange.answer->reply.serves);
    };
    return *std::ranges::max_element(exchanges, {}, rank);
}

// A refusal says that the input is wrong, so systemd does not repeat the start. But a start at boot
// has no input, and what stands in its way may pass: a clock is set, or an address comes up.
template <class Value>
Result<Value> passing_if(bool is_unattended, Result<Value> result) {
    if (is_unattended && !result) result.error().kind = FailureKind::unavailable;
    return result;
}

// The reply is no refusal.
Result<consensus::JoinReply> ask_to_join(const HelloExchange& exchange, const Token& token,
                                         const ServerOptions& options,
                                         const pki::ServerIdentity& own,
                                         const consensus::JoinRequest& request) {
    QUORATE_TRY(passing_if(request.is_unattended, check_hello(exchange, token, options)));
    const auto answered = ask_door<consensus::JoinReply>(
        exchange.door, JoinKeys{own, exchange.answer->reply.key}, token, {request}, join_deadline);
    if (!answered && answered.error().kind == FailureKind::refused)
        return std::unexpected(answered.error());
    // The request may be repeated: the same id gets the same replica.
    if (!answered) return unavailable(answered.error().what, exchange.named);
    const consensus::JoinReply& reply = answered->reply;
    if (reply.is_passing) return unavailable(reply.refusal, exchange.named);
    if (!reply.refusal.empty()) return refused(reply.refusal, exchange.named);
    return reply;
}

// The shared settings name no etcd: each server has its own, until an upgrade names one for all.
Result<machine::Setup> first_setup(const std::vector<std::string>& settings,
                                   const ServerOptions& options) {
    const machine::Assignments values = QUORATE_TRY(machine::parse_assignments(settings));
    for (const auto& [key, value] : values)
        if (key.starts_with("backup_"))
            return refused("use quorate backup enable once the server runs", "--set " + key);
    machine::Setup setup;
    setup.port_base = options.port_base;
    setup.tls = !options.is_adopted;
    return with_change(setup, {.values = values});
}

// What a person gives wins over what is remembered.
ServerOptions merged(ServerOptions options, const ServerOptions& given) {
    for (const auto field :
         {&ServerOptions::bind, &ServerOptions::advertise, &ServerOptions::name,
          &ServerOptions::etcd, &ServerOptions::config_dir, &ServerOptions::site})
        if (!(given.*field).empty()) options.*field = given.*field == "none" ? "" : given.*field;
    for (const auto field : {&ServerOptions::tls_names, &ServerOptions::doors})
        if (!(given.*field).empty()) options.*field = given.*field;
    if (given.port_base != 0) options.port_base = given.port_base;
    options.is_adopted |= given.is_adopted;
    return options;
}

Result<void> update_server(const machine::Layout& layout, const ServerStart& start) {
    const LocalServer before = QUORATE_TRY(read_local_server(layout));
    LocalServer server = before;
    ServerOptions& options = server.options = merged(before.options, start.given);
    if (options.name != before.options.name)
        return refused("this server is called " + before.options.name + "; leave the option out",
                       "--name " + options.name);
    if (options.port_base != before.options.port_base)
        return refused("the ports of this cluster begin at " +
                           std::to_string(before.options.port_base) + "; leave the option out",
                       "--port-base " + std::to_string(options.port_base));
    if (!start.given.etcd.empty())
        options.etcd = QUORATE_TRY(process::find_etcd(options.etcd)).path;
    if (options.bind != before.options.bind && !options.bind.empty())
        QUORATE_TRY(hold_port(options.bind, 0));
    return server == before ? Result<void>() : write_local_server(layout, server);
}

bool rejoins_by_itself(const ServerStart& start, const consensus::StartFacts& facts) {
    return facts.was_a_server && !start.token;
}

// The remembered token is the newest that this server knew; an old command may have one that has
// expired or is used up. In the first moments of a lock-out none is remembered.
Token token_to_show(const std::optional<Token>& given, const std::string& remembered) {
    if (remembered.empty()) return given.value_or(Token{});
    const bool may_be_newer =
        given && given->ends > clock::wall() &&
        !token_of(prove(*given, {consensus::Hello{}}), remembered, given->cluster);
    return may_be_newer ? *given : Token{remembered};
}

// One call of become_server() on a machine that is no server.
class FirstStart {
  public:
    FirstStart(const machine::Layout& layout, const ServerStart& start, consensus::StartFacts facts,
               ServerOptions options, Token token, std::vector<pki::NamedClient> clients)
        : layout_(layout),
          start_(start),
          facts_(std::move(facts)),
          options_(std::move(options)),
          token_(std::move(token)),
          clients_(std::move(clients)),
          listener_(token_) {}

    Result<StartOutcome> run(const std::function<void(const std::string&)>& print_line) {
        print_line_ = print_line;
        const bool is_unattended = rejoins_by_itself(start_, facts_);
        etcd_ = QUORATE_TRY(passing_if(is_unattended, process::find_etcd(options_.etcd)));
        options_.etcd = etcd_.path;
        identity_ = QUORATE_TRY(pki::new_server_identity());
        const machine::Setup setup = QUORATE_TRY(checked_setup(start_.settings));
        QUORATE_TRY(passing_if(is_unattended, listener_.open(options_)));

        const Instant began = clock::since_boot();
        for (bool has_printed = false;; listener_.serve_for(asking_pause)) {
            const std::vector<HelloExchange> exchanges = send_hello_to_all();
            const Span waited = clock::since_boot() - began;
            const StartVerdict verdict = judge_start(facts_);
            if (verdict == StartVerdict::refuse_called) return refusal_of_a_call();
            if (verdict == StartVerdict::found && waited < listening_before_founding) continue;
            if (verdict == StartVerdict::found) return found(setup);

            const Result<StartOutcome> joined =
                verdict == StartVerdict::join ? join(exchanges) : why_waiting(exchanges);
            const bool is_expected = start_.founds || verdict == StartVerdict::join;
            if (joined || joined.error().kind != FailureKind::unavailable ||
                waited >=
                    std::min(start_.patience, is_expected ? start_.patience : silent_door_patience))
                return joined;
            if (waited >= quiet_waiting && !std::exchange(has_printed, true))
                print_line("waiting: " + text_of(joined.error()));
        }
    }

  private:
    Result<machine::Setup> checked_setup(const std::vector<std::string>& settings) const {
        machine::Setup setup = QUORATE_TRY(first_setup(settings, options_));
        QUORATE_TRY(try_arguments(etcd_, setup.choices.etcd_arguments));
        QUORATE_TRY(machine::check_quota_is_named_once(setup.assigned, setup.choices));
        QUORATE_TRY(machine::check_quota_fits_disk({}, setup.choices, layout_.root()));
        return setup;
    }

    std::vector<HelloExchange> send_hello_to_all() {
        std::vector<std::future<HelloExchange>> asked;
        for (const std::string& named : options_.doors)
            asked.push_back(
                std::async(std::launch::async, send_hello, named, token_, options_.bind));
        std::vector<HelloExchange> exchanges;
        facts_.doors.clear();
        for (std::future<HelloExchange>& one : asked) {
            exchanges.push_back(listener_.serve_until(std::move(one)));
            facts_.doors.push_back(answer_of(exchanges.back(), listener_.boot()));
        }
        facts_.is_called = listener_.is_called();
        return exchanges;
    }

    Result<StartOutcome> refusal_of_a_call() const {
        return refused(
            "servers of an existing cluster keep calling this machine, so it founds no second "
            "cluster; join them with --server and --token, or run quorate server remove there",
            "--cluster-init");
    }

    // Without systemd there is no service to uninstall, and only the memory must go.
    std::string step_to_backup() const {
        if (options_.config_dir == service_config_dir) return all_disks_lost_step;
        return "If all servers have lost their data, empty " + options_.config_dir +
               " on each, and then run quorate server --cluster-init --from STORE on one";
    }

    Result<StartOutcome> why_waiting(const std::vector<HelloExchange>& exchanges) const {
        const std::string step = "; start it, open its port, or name another server with --server";
        for (const HelloExchange& exchange : exchanges)
            if (!exchange.answer)
                return unavailable("does not answer (" + exchange.answer.error().what + ")" + step +
                                       (facts_.was_a_server ? ". " + step_to_backup() : ""),
                                   exchange.named);
        if (exchanges.empty())
            return unavailable(
                "is empty, and this machine was the only server of its cluster; mount its disk. " +
                    step_to_backup(),
                layout_.root());
        if (facts_.was_a_server)
            return unavailable("has no cluster either; mount its disk. " + step_to_backup(),
                               exchanges.front().named);
        // Machines may share an address, as those of Vagrant do on their default route.
        if (std::ranges::count(facts_.doors, DoorAnswer::is_self) == std::ssize(facts_.doors))
            return refused(
                "that address is this machine's own; name another address of the first server with "
                "--server",
                exchanges.front().named);
        return unavailable(
            "has no cluster yet; the first machine that --server names founds it, "
            "with --cluster-init",
            exchanges.front().named);
    }

    // `seen`: the address from which the cluster has seen this machine's request come.
    void note_translated_address(const std::string& seen) const {
        if (!advertised_address(options_).empty() || start_.member || is_loopback(seen) ||
            address_towards(seen) == seen || std::ranges::count(interface_addresses(), seen) > 0)
            return;
        print_line_("the other servers reach this machine at " + seen +
                    ", which is none of its own addresses, as behind a NAT. Clients are given one "
                    "of its own; if they cannot reach that, repeat this command with --advertise " +
                    seen);
    }

    Result<StartOutcome> join(const std::vector<HelloExchange>& exchanges) {
        const HelloExchange& exchange = best_of(exchanges);
        if (start_.check_members && exchange.answer->is_proven &&
            !exchange.answer->reply.members.empty())
            QUORATE_TRY(start_.check_members(exchange.answer->reply.members));
        const consensus::JoinRequest request{options_.name,
                                             id_,
                                             advertised_address(options_),
                                             etcd_.version,
                                             start_.settings,
                                             {},
                                             start_.member,
                                             rejoins_by_itself(start_, facts_)};
        const consensus::JoinReply reply =
            QUORATE_TRY(listener_.serve_until(std::async(std::launch::async, [&] {
                return ask_to_join(exchange, token_, options_, identity_, request);
            })));
        const auto self = reply.chosen ? server_with_id(reply.chosen->state, id_) : std::nullopt;
        if (!self) return refused("has not listed this server", exchange.named);
        if (const std::string* seen = reply.addresses.find(self->replica))
            note_translated_address(*seen);
        const auto fill = [&](const machine::Layout& filled) -> Result<void> {
            QUORATE_TRY(write_joined_server(filled, *self, identity_.key, options_, reply));
            if (start_.member) QUORATE_TRY(agent::write_unpublished_member(filled, *start_.member));
            for (const pki::NamedClient& client : clients_)
                QUORATE_TRY(pki::note_client(filled.pki(), client));
            return {};
        };
        QUORATE_TRY(fill_directory(layout_, fill));
        // These files were lost with the disk. If they cannot be written, the agent reports that.
        for (const pki::NamedClient& client : clients_)
            if (client.directory.native().starts_with((layout_.root() / "").native()))
                std::ignore = pki::add_client(layout_.pki(), client, "");
        return StartOutcome::joined;
    }

    Result<StartOutcome> found(machine::Setup setup) {
        if (!token_.cluster.empty())
            return refused("the token is of cluster " + token_.cluster +
                               "; to join it, name one of its servers with --server. For a new "
                               "cluster, leave the token out or choose one of your own",
                           "--cluster-init");
        std::optional<pki::ClusterIdentity> former;
        if (start_.former_identity) former = QUORATE_TRY(start_.former_identity());
        if (former)
            setup =
                QUORATE_TRY(checked_setup(agent::with_former_settings(*former, start_.settings)));
        machine::SharedConfig config = QUORATE_TRY(first_config(options_, token_, setup, former));
        config.backup = start_.backup;
        if (start_.member) config.adopted = {*start_.member};
        consensus::Acceptor acceptor = consensus::founding_acceptor(
            {Ordinal{0}, {random_number()}}, Desired{1, PodManagement::ordered});
        consensus::SharedState& state = acceptor.accepted->state;
        admit({options_.name, id_, {}, {pki::server_key_in(identity_.certificates)}}, state);
        state.files = QUORATE_TRY(shared_files_of(texts_of(config)));
        const auto fill = [&](const machine::Layout& filled) -> Result<void> {
            QUORATE_TRY(
                write_server(filled, {*server_with_id(state, id_), options_}, identity_, acceptor));
            return start_.stage_data ? start_.stage_data(filled) : Result<void>();
        };
        QUORATE_TRY(fill_directory(layout_, fill));
        return StartOutcome::founded;
    }

    const machine::Layout& layout_;
    const ServerStart& start_;
    consensus::StartFacts facts_;
    ServerOptions options_;
    const Token token_;
    const std::vector<pki::NamedClient> clients_;  // of the server that this machine was
    const consensus::ServerId id_{random_number()};
    pki::ServerIdentity identity_;
    process::EtcdBinary etcd_;
    JoinListener listener_;
    std::function<void(const std::string&)> print_line_;
};

Result<ServerOptions> with_defaults(ServerOptions options) {
    std::array<char, 256> host{};
    ::gethostname(host.data(), host.size() - 1);
    const bool is_named = !options.name.empty();
    if (!is_named) options.name = host.data();
    if (!consensus::is_server_name(options.name))
        return refused(
            "is no name for a server; give --name with up to 63 letters, digits, dots "
            "and hyphens",
            (is_named ? "--name " : "host name ") + options.name);
    if (options.port_base == 0) options.port_base = default_port_base;
    for (const std::string& named : options.doors)
        if (const auto door = parse_door(named, 0); door->port != Ports(options.port_base).door)
            return refused("all servers have the same ports, and with --port-base " +
                               std::to_string(options.port_base) + " this one must be " +
                               std::to_string(Ports(options.port_base).door),
                           "--server " + named);
    return options;
}

// Before the cluster lists this machine.
Result<void> check_writable(std::filesystem::path path) {
    while (!present(path))
        path = path.parent_path();
    if (::access(path.c_str(), W_OK | X_OK) != 0)
        return refused("is not writable by this user; choose another directory with --dir", path);
    std::error_code unknown;
    const std::uintmax_t free_mib = std::filesystem::space(path, unknown).available >> 20;
    if (unknown || free_mib >= room_min_mib) return {};
    return unavailable("has " + std::to_string(free_mib) + " MiB free, and etcd needs " +
                           std::to_string(room_min_mib) +
                           " MiB to start; make room, or choose another directory with --dir",
                       path);
}

}  // namespace

Result<void> write_server(const machine::Layout& layout, LocalServer server,
                          const pki::ServerIdentity& identity,
                          const consensus::Acceptor& acceptor) {
    QUORATE_TRY(write_identity(layout, identity));
    QUORATE_TRY(copy_shared_state(acceptor.accepted->state, nullptr, layout, server.options.etcd));
    server.addresses[server.self.replica] = own_address(server);
    QUORATE_TRY(ensure_certificates(layout, server));
    QUORATE_TRY(write_acceptor(layout, acceptor));
    return write_local_server(layout, server);
}

Result<void> write_joined_server(const machine::Layout& layout, const consensus::ServerName& self,
                                 const std::string& key, const ServerOptions& options,
                                 const consensus::JoinReply& reply) {
    consensus::Acceptor acceptor{{self.replica, {random_number()}}, {}, {}};
    keep_chosen(acceptor, *reply.chosen);
    return write_server(layout, {self, options, reply.addresses}, {key, reply.certificates},
                        acceptor);
}

Result<machine::SharedConfig> first_config(const ServerOptions& options, const Token& token,
                                           const machine::Setup& setup,
                                           const std::optional<pki::ClusterIdentity>& former) {
    machine::SharedConfig config;
    config.setup = setup;
    config.ca = former ? former->ca : QUORATE_TRY(pki::make_ca());
    if (former) config.tls_names = former->tls_names;
    config.name = new_cluster_name();
    config.token = (token.text.empty() ? new_token(config.name) : token).text;
    for (const std::string& name : options.tls_names)
        config.tls_names += name + "\n";
    config.signing_key = QUORATE_TRY(pki::new_signing_key()).pem;
    return config;
}

Result<consensus::JoinReply> ask_any_door(const ServerOptions& options, const Token& token,
                                          const pki::ServerIdentity& own,
                                          const consensus::JoinRequest& request) {
    std::vector<HelloExchange> exchanges;
    for (const std::string& named : options.doors) {
        exchanges.push_back(send_hello(named, token, options.bind));
        if (exchanges.back().answer && exchanges.back().answer->is_proven) break;
    }
    if (exchanges.empty() || !best_of(exchanges).answer)
        return unavailable("none answers; start their units", "the other servers");
    return ask_to_join(best_of(exchanges), token, options, own, request);
}

Result<StartOutcome> become_server(const machine::Layout& layout, const ServerStart& start,
                                   const std::function<void(const std::string&)>& print_line) {
    const DirectorySurvey survey = QUORATE_TRY(survey_directory(layout));
    if (survey.content == consensus::DirectoryContent::removed_server)
        QUORATE_TRY(set_stopped_server_aside(layout));
    const bool is_server = survey.content == consensus::DirectoryContent::server;
    const auto former =
        is_server ? std::nullopt : QUORATE_TRY(read_membership(start.given.config_dir));
    ServerOptions options = merged(former ? former->options : ServerOptions(), start.given);
    // An old command may name only a server that was removed since.
    for (const std::string& door : former ? former->options.doors : std::vector<std::string>())
        if (std::ranges::count(options.doors, door) == 0) options.doors.push_back(door);
    const consensus::StartFacts facts{
        survey.content, former.has_value(), former && former->mount != mount_of(layout.root()),
        start.founds,   start.starts_over,  std::vector(options.doors.size(), DoorAnswer::silent)};
    switch (judge_start(facts)) {
        case StartVerdict::run:
            // Only its unit starts an adopted member.
            QUORATE_TRY(
                passing_if(present(layout.adopted_members()), update_server(layout, start)));
            return StartOutcome::was_a_server;
        case StartVerdict::refuse_unmounted:
            return unavailable(
                "was on the disk at " + former->mount + ", and is now on that at " +
                    mount_of(layout.root()).string() +
                    "; mount the disk. If it is gone for good, mount a new one there",
                layout.root());
        case StartVerdict::refuse_other_data:
            return refused("holds " + survey.stranger +
                               ", which belongs to no server; choose an empty directory with --dir",
                           layout.root());
        case StartVerdict::refuse_removed:
            return refused(
                "this server was removed from its cluster, and its data is set aside; to "
                "use the machine again, add --start-over",
                layout.root());
        case StartVerdict::refuse_unasked:
            return refused(
                "is empty; found a cluster with --cluster-init, or join one with --server "
                "and --token",
                layout.root());
        case StartVerdict::join:
        case StartVerdict::found:
        case StartVerdict::ask_again:
        case StartVerdict::refuse_called:
            break;
    }
    const Token token = token_to_show(start.token, former ? former->token : "");
    if (token.text.empty() && !options.doors.empty())
        return refused(
            "needs --token or --token-file; quorate token create prints a token on any "
            "server",
            "--server");
    QUORATE_TRY(passing_if(rejoins_by_itself(start, facts), check_writable(layout.root())));
    FirstStart first(layout, start, facts, QUORATE_TRY(with_defaults(options)), token,
                     former.value_or(Membership()).clients);
    const StartOutcome outcome = QUORATE_TRY(first.run(print_line));
    const LocalServer server = QUORATE_TRY(read_local_server(layout));
    // The machine may have been on the other side of a split, with higher counts.
    QUORATE_TRY(write_others(server.options.config_dir, std::nullopt));
    QUORATE_TRY(remember_membership(layout, server));
    return outcome;
}

}  // namespace quorate::servers

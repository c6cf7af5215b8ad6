#include "adapters/server/door.hpp"

#include <algorithm>
#include <charconv>

#include "adapters/base/own_program.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/owners_etcd.hpp"
#include "adapters/etcd/url.hpp"
#include "adapters/questions/agent_socket.hpp"
#include "adapters/server/agent_keeper.hpp"
#include "adapters/server/peers/batches.hpp"
#include "adapters/server/setup/generations.hpp"
#include "adapters/server/shared_files.hpp"
#include "core/consensus/set_claim.hpp"
#include "core/wire/consensus.hpp"

namespace quorate::servers {
namespace {

constexpr std::size_t door_threads = 4;
// Questions that may take long have their own, so that they do not delay a status.
constexpr std::size_t question_threads = 2;  // for the volume
constexpr std::size_t request_threads = 4;   // for the agent
constexpr Span door_patience = minutes(1);
// So a server is accepted for no longer than this after its certificate has expired.
constexpr Span door_connection_age_max = minutes(10);
constexpr Span admission_deadline = seconds(10);
constexpr Span try_ports_deadline = seconds(5);  // longer than one closed port takes

http::Page packet_page(const consensus::Packet& packet) { return page_of(wire::encode(packet)); }

http::Page stranger_refused() { return {403, "only a server of this cluster may ask this"}; }

std::string small_file(const std::filesystem::path& file) {
    return read_file(file).value_or(std::nullopt).value_or("");
}

// The long-lived token, with the revision of the shared files that have it.
std::pair<std::string, std::uint64_t> current_token(const consensus::ServerView& view,
                                                    const machine::Layout& layout) {
    // Such a server admits no machine, but its own copy lets it say so.
    if (!view.state) return {small_file(layout.token()), UINT64_MAX};
    const consensus::SharedFiles& files = view.state->files;
    const auto found = std::ranges::find(files, machine::Layout("").token().string(),
                                         &consensus::SharedFile::name);
    return {found == files.end() ? "" : found->text, view.state->files_revision};
}

std::uint64_t number_in(const std::string& text) {
    std::uint64_t number = 0;
    std::from_chars(text.data(), text.data() + text.size(), number);
    return number;
}

// As the answer to try_ports_path.
std::string closed_port_of(const std::string& address, const ServerOptions& options) {
    std::vector<std::uint16_t> ports = ports_of_replica(options);
    ports.insert(ports.end() - 1, Ports(options.port_base).door);
    const auto closed = first_closed_port(address, ports);
    return closed ? std::to_string(*closed) : "";
}

// Only these take part in every round. A server that is silent is not waited for.
consensus::Addresses other_acceptors(const consensus::ServerView& view) {
    consensus::Addresses others;
    for (const Ordinal replica : view.acceptors)
        if (replica != view.self.replica && std::ranges::count(view.answering, replica) > 0)
            others[replica] = *view.addresses.find(replica);
    return others;
}

// Why some server cannot connect to a machine that asks to join; empty: none has found that.
// Blocks.
std::string closed_way_to(const std::string& address, const machine::Layout& layout,
                          const ServerOptions& options, const consensus::ServerView& view) {
    const Ports ports(options.port_base);
    const auto refusal = [&](const std::string& server, const std::string& port) {
        return "server " + server + " cannot connect to this machine at " +
               with_port(address, static_cast<std::uint16_t>(number_in(port))) +
               "; open that port, or give the right address with --advertise";
    };
    if (const std::string port = closed_port_of(address, options); !port.empty())
        return refusal(options.name, port);
    for (const auto& [replica, other] : other_acceptors(view)) {
        const auto port =
            DoorClient(layout, view.self.replica, replica)
                .post({other, ports.door}, try_ports_path, address, try_ports_deadline);
        const consensus::ListedServer* server = view.state->servers.find(replica);
        if (port && !port->empty() && server != nullptr) return refusal(server->name, *port);
    }
    return "";
}

// Blocks.
Result<std::string> answer_command(const machine::Layout& layout, Ordinal self,
                                   const ServerOptions& options, const std::string& path,
                                   const std::string& body) {
    if (path == try_ports_path) return closed_port_of(body, options);
    if (path == client_url_path) return advertised_client_url(layout, self);
    if (path == agent_failure_path) return last_agent_failure(layout);
    return refused("this release does not know " + path, "");
}

// What is not given comes from the cluster.
Result<void> check_settings_agree(const std::vector<std::string>& given,
                                  const machine::Setup& kept) {
    const machine::Assignments values = QUORATE_TRY(machine::parse_assignments(given));
    const machine::Setup wanted = QUORATE_TRY(with_change(kept, {.values = values}));
    const std::vector<agent::KeyText> ours = keys_of(kept.choices);
    const std::vector<agent::KeyText> theirs = keys_of(wanted.choices);
    const auto shown = [](const agent::KeyText& key) {
        return key.value.empty() ? "not set" : '"' + key.value + '"';
    };
    for (std::size_t i = 0; i < ours.size(); ++i)
        if (ours[i].value != theirs[i].value)
            return refused(ours[i].key + " is " + shown(theirs[i]) + " here, and " +
                               shown(ours[i]) +
                               " in the cluster; leave it out, or change it for all servers "
                               "with quorate set on one of them",
                           "");
    return {};
}

std::vector<ReplicaAddress> members_of_servers(const machine::Layout& layout,
                                               const consensus::ServerView& view) {
    std::vector<ReplicaAddress> members =
        agent::read_adopted_members(layout).value_or(std::vector<ReplicaAddress>());
    std::erase_if(members, [&](const ReplicaAddress& member) {
        return !view.state || !server_named(*view.state, member.name);
    });
    return members;
}

// Other agents reach a member's agent on the host of the member's peer URL, so the server must
// listen there. Blocks while it resolves that host.
std::string wrong_peer_host(const ReplicaAddress& member, const ServerOptions& options) {
    const auto address = resolve(etcd::parse_url(member.peer_url).value_or(etcd::Url()).host);
    if (address && closed_port_of(*address, options).empty()) return "";
    return "server " + options.name + " does not find this machine at its peer URL " +
           member.peer_url + "; correct initial-advertise-peer-urls, or DNS";
}

// A handover gets its replica here, because the applicant knows only the members that are left.
Result<std::optional<consensus::SetClaim>> fit_to_adopted_members(
    const machine::Layout& layout, const consensus::ServerView& view,
    const consensus::JoinRequest& request) {
    const std::vector<ReplicaAddress> members = QUORATE_TRY(agent::read_adopted_members(layout));
    if (members.empty() && (request.handover || request.member))
        return refused("this cluster is not an adopted one; join it with quorate server", "");
    if (members.empty()) return std::nullopt;
    if (!view.state) return unavailable("that server is starting", "");
    if (request.member) {
        if (request.member->name != request.name) return refused("the request has two names", "");
        QUORATE_TRY(agent::check_urls(*request.member));
        const std::string refusal = refusal_of_new_member(*request.member, members, *view.state);
        if (!refusal.empty()) return refused(refusal, "");
        return std::nullopt;
    }
    if (!request.handover && server_named(*view.state, request.name)) return std::nullopt;
    if (!request.handover)
        return refused("this cluster is an adopted one; join it with quorate adopt add", "");
    const auto member = std::ranges::find(members, request.name, &ReplicaAddress::name);
    if (member == members.end() || request.handover->name != request.name ||
        request.handover->id != request.id)
        return refused(
            "this member was added without Quorate; stop and remove it, move its data away, and "
            "run quorate adopt add",
            "");
    consensus::SetClaim handover = *request.handover;
    handover.replica.value = static_cast<std::uint32_t>(member - members.begin());
    return handover;
}

}  // namespace

Door::Door(Loop& loop, machine::Layout layout, const LocalServer& server, Replication& replication,
           Hooks hooks)
    : loop_(loop),
      layout_(std::move(layout)),
      self_(server.self.replica),
      options_(server.options),
      replication_(replication),
      hooks_(std::move(hooks)),
      pem_(certificate_files(layout_, self_), peer::End::server),
      lines_({own_program(), "answer", "--dir", layout_.root(), "--replica",
              std::to_string(self_.value)},
             layout_.socket(self_)),
      silence_timer_(loop),
      question_tasks_(loop, question_threads),
      request_tasks_(loop, request_threads),
      tasks_(loop, door_threads) {}

Result<std::shared_ptr<ssl_ctx_st>> Door::tls() {
    if (QUORATE_TRY(pem_.refresh())) context_ = door_context(pem_.get(), judge_);
    return context_;
}

Result<void> Door::open() {
    identity_ = QUORATE_TRY(read_identity(layout_));
    QUORATE_TRY(tls());
    http::Serving serving{.method = "POST", .body_max = packet_size_max, .patience = door_patience};
    serving.answer_later = std::bind_front(&Door::answer_here, this);
    QUORATE_TRY(remove_tree(layout_.server_socket()));
    socket_ = QUORATE_TRY(
        http::Server::start(loop_, "unix:" + layout_.server_socket().string(), serving));

    serving.kept = door_connection_age_max;
    serving.tls = [this] { return tls().value_or(nullptr); };
    serving.answer_later = std::bind_front(&Door::answer, this);
    serving.is_known = [this](const http::Call& call) {
        const auto caller = caller_of(call);
        return caller && caller->standing != consensus::Standing::unlisted;
    };
    serving.is_expected = [this](const std::string& address) {
        return is_of_listed_server(address, replication_.contacts().addresses(),
                                   pem_.server_keys().list());
    };
    const std::string address = options_.bind.empty() ? any_address() : options_.bind;
    port_ = QUORATE_TRY(
        http::Server::start(loop_, with_port(address, Ports(options_.port_base).door), serving));
    return {};
}

void Door::close() {
    port_.reset();
    socket_.reset();
    tasks_.stop();
    request_tasks_.stop();
    silence_timer_.cancel();
    question_tasks_.stop();
    lines_.close_silent(Span{});
}

void Door::answer_here(const http::Call& call, const http::Respond& respond) {
    if (const auto request = wire::decode_body<consensus::ViewRequest>(call.body))
        return respond(packet_page({replication_.view(*request)}));
    auto request = wire::decode_body<consensus::ChangeRequest>(call.body);
    if (!request) return respond({400, "the server runs another release; send it SIGHUP"});
    replication_.submit(
        std::move(request->change), request->within,
        [respond](const consensus::ChangeReply& reply) { respond(packet_page({reply})); });
}

// The handshake has checked that the CA has signed a certificate with an agent's name.
std::optional<OtherServer> Door::caller_of(const http::Call& call) const {
    const auto replica = peer::agent_named(peer::names_shown(call.tls));
    if (!replica) return std::nullopt;
    const consensus::KeyList list = pem_.server_keys().list();
    const consensus::KeyChain keys = peer::keys_shown(call.tls, list);
    return OtherServer{*replica, standing_of(*replica, keys, list), keys};
}

void Door::answer_batch(const std::optional<OtherServer>& caller, const http::Call& call,
                        const http::Respond& respond) {
    const auto answer = replication_.take(read_call(caller, std::string(call.address), call.body));
    if (answer->receipt) return respond(packet_page({*answer->receipt}));
    respond(caller ? http::Page{400, "this is no batch of that server"} : stranger_refused());
}

// A request may wait for a thread until after its sender was locked out.
Result<void> Door::check_still_listed(const OtherServer& caller) const {
    if (standing_of(caller.replica, caller.keys, pem_.server_keys().list()) ==
        consensus::Standing::listed)
        return {};
    return refused("the calling server is no longer listed in this cluster", "");
}

void Door::answer(const http::Call& call, const http::Respond& respond) {
    if (call.path == join_path) return answer_stranger(call, respond);
    const auto caller = caller_of(call);
    if (call.path == batch_path) return answer_batch(caller, call, respond);
    if (!caller) return respond(stranger_refused());
    // The step keeps track of callers with an unlisted key, whatever they ask.
    if (caller->standing == consensus::Standing::unlisted)
        replication_.take(server::Called{caller, std::string(call.address)});
    if (caller->standing != consensus::Standing::listed)
        return respond({403, "the calling server is not listed in this cluster"});
    const auto work = questions::work_of_agent(std::string(call.body));
    if (call.path == question_path && !work) return answer_question(*caller, call, respond);
    Tasks& tasks = work > questions::Status::work ? request_tasks_ : tasks_;
    tasks.run([this, respond, from = *caller, path = std::string(call.path),
               body = std::string(call.body)] {
        const auto answer = [&]() -> Result<std::string> {
            QUORATE_TRY(check_still_listed(from));
            if (path == question_path) return lines_.respond(body);
            return answer_command(layout_, self_, options_, path, body);
        }();
        return std::function<void()>([respond, page = page_of(answer)] { respond(page); });
    });
}

void Door::answer_question(const OtherServer& caller, const http::Call& call,
                           const http::Respond& respond) {
    // The asker waits only briefly for this one, so it must not wait for a thread.
    if (call.body.empty()) return respond(page_of(std::string()));
    question_tasks_.run([this, caller, respond, body = std::string(call.body)] {
        const auto answer = [&]() -> Result<std::string> {
            QUORATE_TRY(check_still_listed(caller));
            return lines_.respond(body);
        }();
        return std::function<void()>([this, respond, page = page_of(answer)] {
            respond(page);
            close_lines_later();
        });
    });
}

// The line that a killed command left open may hold a copy of the database.
void Door::close_lines_later() {
    silence_timer_.set(questions::OpenLines::silence_max + seconds(1), [this] {
        question_tasks_.run([this] {
            lines_.close_silent(questions::OpenLines::silence_max);
            return std::function<void()>([] {});
        });
    });
}

// Without the token a caller learns only the name of the cluster, and nothing of its packet is
// read.
void Door::answer_stranger(const http::Call& call, const http::Respond& respond) {
    const auto request = wire::decode_body<consensus::Proven>(call.body);
    if (!request) return respond({400, "this is no request to join"});
    consensus::HelloReply hello;
    hello.cluster = small_file(layout_.name());
    const consensus::ServerView view = replication_.view();
    const auto [long_lived, token_revision] = current_token(view, layout_);
    const auto token = token_of(*request, long_lived, hello.cluster);
    if (!token) return respond(packet_page({consensus::Proven{{}, wire::encode({hello}), ""}}));

    const auto send = [respond, token, proof = request->proof](const consensus::Packet& packet) {
        respond(packet_page({prove(*token, packet, proof)}));
    };
    const auto joining = wire::decode_body<consensus::JoinRequest>(request->packet);
    if (!joining)
        return send({consensus::HelloReply{
            replication_.node().boot, hello.cluster, pki::server_key_in(identity_.certificates),
            clock::wall(), hooks_.member_serves(), other_acceptors(view),
            members_of_servers(layout_, view)}});
    if (token->ends != Instant{} && token->ends <= clock::wall())
        return send({consensus::JoinReply{"the token expired at " + utc_text(token->ends) +
                                          ", and it is " + utc_text(clock::wall()) +
                                          "; run quorate token create on any server"}});
    const std::string certificate = peer::certificate_shown(call.tls);
    if (certificate.empty()) return send({consensus::JoinReply{"this machine has shown no key"}});
    check_applicant(
        *joining,
        {*token, {pki::server_key_in(certificate), token_revision}, std::string(call.address)},
        [this, send, certificate, id = joining->id](const consensus::JoinReply& reply) {
            send({for_applicant(reply, id, certificate)});
        });
}

// The shared state has all secrets. A token alone does not get it: the caller must be in the list,
// where a person sees it.
consensus::JoinReply Door::for_applicant(consensus::JoinReply reply, consensus::ServerId id,
                                         const std::string& certificate) const {
    if (!reply.chosen) return reply;
    const auto listed = server_with_id(reply.chosen->state, id);
    const consensus::KeyChain keys{{pki::server_key_in(certificate)}};
    if (!listed || standing_of(listed->replica, keys, pem_.server_keys().list()) !=
                       consensus::Standing::listed)
        return {};
    const auto certificates = certify_admission(certificate, listed->admission, identity_);
    if (!certificates) return {text_of(certificates.error())};
    reply.certificates = *certificates;
    return reply;
}

void Door::check_applicant(const consensus::JoinRequest& request, const Proof& proof,
                           const Reply& reply) {
    const auto address = as_address(request.address.empty() ? proof.seen_at : request.address);
    if (!address || !consensus::is_server_name(request.name))
        return reply({"the name or the address of this machine cannot be used"});
    // A token that is used up must not even show a setting, or have ports tried.
    if (const auto state = replication_.view().state)
        if (const auto usable = with_token_use(
                *state, proof.token, {request.name, proof.seen_at, request.id}, clock::wall());
            !usable)
            return reply({usable.error().what});
    const auto kept = machine::kept_setup(layout_);
    if (!kept) return reply({text_of(kept.error()), request.is_unattended});
    if (auto agree = check_settings_agree(request.settings, *kept); !agree)
        return reply({agree.error().what});

    const consensus::Applicant applicant{
        request.name, request.id, *address, request.etcd, request.is_unattended, proof.credentials};
    const Span limit = kept->choices.policy.unresponsive_after;
    const auto fitted = fit_to_adopted_members(layout_, replication_.view(), request);
    if (!fitted)
        return reply({fitted.error().what, fitted.error().kind == FailureKind::unavailable});
    const std::optional<consensus::SetClaim>& handover = *fitted;
    // A member that is given back needs none of its ports.
    const bool stays = !handover || handover->claim == VolumeClaim::adopting;
    tasks_.run([this, reply, limit, applicant, proof, handover, stays, member = request.member,
                view = replication_.view()] {
        std::string refusal = member ? wrong_peer_host(*member, options_) : "";
        if (stays && refusal.empty())
            refusal = closed_way_to(applicant.address, layout_, options_, view);
        return std::function<void()>([this, reply, limit, applicant, proof, handover, refusal] {
            if (!refusal.empty()) return reply({refusal, applicant.is_unattended});
            if (!handover) return admit(applicant, proof, limit, reply);
            use_token(
                applicant, proof, reply,
                [this, handover, applicant, reply](const consensus::Credentials& credentials) {
                    consensus::SetClaim change = *handover;
                    change.credentials = credentials;
                    set_claim(change, applicant.address, reply);
                });
        });
    });
}

// The admission that follows is refused if the shared files have changed in any other way since the
// token was checked. The applicant then asks again.
void Door::use_token(const consensus::Applicant& applicant, const Proof& proof, const Reply& reply,
                     const WithCredentials& then) {
    if (proof.token.machines == 0) return then(proof.credentials);
    const auto state = replication_.view().state;
    if (!state || proof.credentials.token_revision != state->files_revision)
        return reply({"the cluster's token may just have changed", true});
    const auto files = with_token_use(*state, proof.token,
                                      {applicant.name, proof.seen_at, applicant.id}, clock::wall());
    if (!files) return reply({files.error().what});
    if (*files == state->files) return then(proof.credentials);
    machine::SharedTexts texts;
    for (const auto& [name, text] : *files)
        texts[name] = text;
    if (const auto fits = shared_files_of(texts); !fits) return reply({text_of(fits.error())});
    const consensus::Credentials afterwards{proof.credentials.key, state->files_revision + 1};
    replication_.submit(consensus::WriteFiles{state->files_revision, *files}, admission_deadline,
                        [reply, then, afterwards](const consensus::ChangeReply& ended) {
                            if (const auto after = state_after(ended); !after)
                                return reply({after.error().what, true});
                            then(afterwards);
                        });
}

void Door::set_claim(const consensus::SetClaim& change, const std::string& address,
                     const Reply& reply) {
    const auto handed = [this, change, address, reply](const consensus::ChangeReply& ended) {
        const auto* refusal = std::get_if<Refused>(&ended.outcome);
        if (const auto state = state_after(ended); !state)
            return reply(
                {state.error().what, !refusal || refusal->refusal != Refusal::not_possible});
        if (change.claim == VolumeClaim::adopting)
            replication_.take(server::AddressLearned{change.replica, address});
        reply({"", false, replication_.chosen(), replication_.contacts().addresses()});
    };
    replication_.submit(change, admission_deadline, handed);
}

void Door::admit(const consensus::Applicant& applicant, const Proof& proof, Span unresponsive_after,
                 const Reply& reply) {
    const consensus::ServerView view = replication_.view();
    // The applicant asks again, because no person restarts a server that has a new disk.
    if (!view.is_confirmed || !view.missing.empty())
        return reply(
            {"no majority of the servers answers; see quorate status on server " + options_.name,
             true});
    const auto plan = plan_admission(applicant, *view.state, self_, replication_.contacts(),
                                     unresponsive_after, clock::since_boot());
    if (const auto* refusal = std::get_if<consensus::AdmissionRefusal>(&plan))
        return reply({refusal->text, refusal->is_passing});
    use_token(applicant, proof, reply,
              [this, plan, applicant, reply](const consensus::Credentials& credentials) {
                  auto change = std::get<consensus::AdmitServer>(plan);
                  change.credentials = credentials;
                  submit_admission(change, applicant, reply);
              });
}

void Door::submit_admission(const consensus::AdmitServer& change,
                            const consensus::Applicant& applicant, const Reply& reply) {
    const auto admitted = [this, applicant, reply](const consensus::ChangeReply& ended) {
        const auto state = state_after(ended);
        if (!state) return reply({state.error().what, state.error().kind != FailureKind::refused});
        const auto listed = server_with_id(*state, applicant.id);
        if (!listed) return reply({"the server was removed again at once"});
        replication_.take(server::AddressLearned{listed->replica, applicant.address});
        hooks_.print_line("server " + applicant.name + " at " + applicant.address +
                          " joins as replica " + std::to_string(listed->replica.value));
        reply({"", false, replication_.chosen(), replication_.contacts().addresses()});
    };
    replication_.submit(change, admission_deadline, admitted);
}

}  // namespace quorate::servers

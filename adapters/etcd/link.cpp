#include "adapters/etcd/link.hpp"

#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/security/credentials.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/etcd/client_use.hpp"
#include "adapters/etcd/methods.hpp"

namespace quorate::etcd {
namespace {

constexpr int message_size_max = 64 << 20;  // room for a member list or 10,000 keys
constexpr Span login_patience = seconds(15);
constexpr Span login_pause = seconds(3);
constexpr const char* login_is_pending = "the login has not been answered yet";

// By the clock of `like`.
gpr_timespec from_now(Span span, gpr_timespec like) {
    return gpr_time_add(gpr_now(like.clock_type), gpr_time_from_micros(span.us, GPR_TIMESPAN));
}

grpc::ChannelArguments channel_arguments(Link::AnswerSize size) {
    grpc::ChannelArguments arguments;
    arguments.SetMaxReceiveMessageSize(size == Link::AnswerSize::any ? -1 : message_size_max);
    // etcd is never behind a proxy. A proxy in the environment is for other programs.
    arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    arguments.SetInt(GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1);
    arguments.SetInt(GRPC_ARG_ENABLE_CHANNELZ, 0);  // statistics that nothing reads
    // Callers ask again anyway. gRPC's own retries abort the process when a stream ends without a
    // status, as the streams of a member that hung do (grpc issue 34683).
    arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
    // Two clients of one member do not share a connection or its backoff.
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    // Finds a restarted member within a second, also at a pod's new address.
    arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100);
    arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 1'000);
    arguments.SetInt(GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS, 1'000);
    // Despite its name this is how long one attempt to connect may take, TLS included.
    arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, 2'000);
    // etcd drops clients that ping more often than every 5 s, or without a call in flight.
    arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, 10'000);
    arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, 5'000);
    arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
    return arguments;
}

Result<std::string> read_pem(const std::filesystem::path& path) {
    auto text = QUORATE_TRY(read_file(path));
    if (!text || text->empty()) return refused("this TLS client file is missing or empty", path);
    return std::move(*text);
}

// gRPC 1.51 offers only the curve P-256 (tsi/ssl_transport_security.cc populate_ssl_context), and
// in TLS 1.2 a certificate must be on an offered curve. gRPC has no option for that, but OpenSSL
// calls this function for each new connection. gRPC's connections are those with a highest version.
void offer_all_curves(void* connection, void*, CRYPTO_EX_DATA*, int, long, void*) {
    SSL* const tls = static_cast<SSL*>(connection);
    if (SSL_get_max_proto_version(tls) == TLS1_3_VERSION)
        SSL_ctrl(tls, SSL_CTRL_SET_GROUPS_LIST, 0, const_cast<char*>("P-256:P-384:P-521"));
}

Result<std::shared_ptr<grpc::ChannelCredentials>> credentials(const Url& url,
                                                              const std::optional<Tls>& tls) {
    if (!url.tls) return grpc::InsecureChannelCredentials();
    [[maybe_unused]] static const int registered_once =
        SSL_get_ex_new_index(0, nullptr, offer_all_curves, nullptr, nullptr);
    grpc::SslCredentialsOptions options;
    options.pem_root_certs = QUORATE_TRY(read_pem(tls->ca));
    if (!tls->cert.empty()) {
        options.pem_cert_chain = QUORATE_TRY(read_pem(tls->cert));
        options.pem_private_key = QUORATE_TRY(read_pem(tls->key));
    }
    return grpc::SslCredentials(options);
}

grpc::ByteBuffer buffer_of(const std::string& bytes) {
    const grpc::Slice slice(bytes);
    return grpc::ByteBuffer(&slice, 1);
}

std::string bytes_in(const grpc::ByteBuffer& buffer) {
    grpc::Slice slice;
    if (!buffer.DumpToSingleSlice(&slice).ok()) return {};
    return {reinterpret_cast<const char*>(slice.begin()), slice.size()};
}

// Waits for the pending step of a call. False: the call has ended.
bool wait(grpc::CompletionQueue& steps) {
    void* step = nullptr;
    bool ok = false;
    return steps.Next(&step, &ok) && ok;
}

void add_metadata(grpc::ClientContext& context, const std::string& token) {
    context.AddMetadata("client-api-version", own_api_version);
    if (!token.empty()) context.AddMetadata("token", token);
}

}  // namespace

gpr_timespec deadline_after(Span span) {
    return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_micros(span.us, GPR_TIMESPAN));
}

struct Link::UnaryCall {
    UnaryCall(Channel channel, const char* method, const std::string& request,
              const std::string& token, gpr_timespec until)
        : used(std::move(channel)) {
        add_metadata(context, token);
        context.set_deadline(until);
        call = grpc::GenericStub(used.way).PrepareUnaryCall(&context, method, buffer_of(request),
                                                            &steps);
        call->StartCall();
        call->Finish(&response, &status, nullptr);
    }
    ~UnaryCall() {
        if (!has_ended) context.TryCancel();
        await();
    }

    // False: it has not ended by then, and goes on.
    bool await(gpr_timespec until = gpr_inf_future(GPR_CLOCK_MONOTONIC)) {
        void* tag = nullptr;
        bool is_ok = false;
        has_ended =
            has_ended || steps.AsyncNext(&tag, &is_ok, until) != grpc::CompletionQueue::TIMEOUT;
        return has_ended;
    }

    const Channel used;
    grpc::ClientContext context;
    grpc::CompletionQueue steps;
    grpc::ByteBuffer response;
    grpc::Status status;
    std::unique_ptr<grpc::GenericClientAsyncResponseReader> call;
    bool has_ended = false;
};

Link::~Link() = default;

Link::Link(Url url, std::optional<Tls> tls, std::string address, std::optional<Login> login)
    : url_(std::move(url)),
      tls_(std::move(tls)),
      address_(std::move(address)),
      login_(std::move(login)) {}

Result<std::unique_ptr<Link>> Link::create(Url url, std::optional<Tls> tls, std::string address,
                                           std::optional<Login> login) {
    std::unique_ptr<Link> link(
        new Link(std::move(url), std::move(tls), std::move(address), std::move(login)));
    link->channel_ = QUORATE_TRY(link->connect_by_files());
    return link;
}

std::unique_ptr<Link> Link::another(AnswerSize size) {
    std::unique_ptr<Link> link(new Link(url_, tls_, address_, login_));
    const std::lock_guard lock(mutex_);
    link->answer_size_ = size;
    link->channel_ = link->connect(channel_.allowed);
    link->stamps_ = stamps_;
    link->of_files_ = of_files_;
    // A login for each check of a connection would keep a slow member too busy to answer.
    link->token_ = token_;
    return link;
}

Result<Link::Channel> Link::connect_by_files() {
    auto now = stamps();
    if (!of_files_ || now != stamps_) {
        auto allowed = QUORATE_TRY(credentials(url_, tls_));
        if (stamps() != now) return unavailable("are being replaced", "certificates");
        stamps_ = std::move(now);
        of_files_ = std::move(allowed);
    }
    return connect(of_files_);
}

Link::Channel Link::connect(Credentials allowed) const {
    grpc::ChannelArguments arguments = channel_arguments(answer_size_);
    Url place = url_;
    if (!address_.empty()) {
        arguments.SetSslTargetNameOverride(url_.host);
        place.host = address_;
    }
    if (tls_ && !tls_->server_name.empty()) arguments.SetSslTargetNameOverride(tls_->server_name);
    auto way = grpc::CreateCustomChannel("dns:///" + authority(place), allowed, arguments);
    return {std::move(way), std::move(allowed)};
}

std::vector<FileStamp> Link::stamps() const {
    return tls_ ? stamps_of({tls_->ca, tls_->cert, tls_->key}) : std::vector<FileStamp>{};
}

// Only over a connection that exists: a new address of the member must be noticed soon.
Answer<std::string> Link::send_login(gpr_timespec until) {
    pb::AuthUserRequest request;
    request.set_name(login_->user);
    request.set_password(login_->password);
    for (;;) {
        if (!logins_.pending) {
            const Channel used = channel();
            const bool is_connected = used.way->GetState(false) == GRPC_CHANNEL_READY;
            logins_.pending = std::make_unique<UnaryCall>(
                used, methods::authenticate.path, request.SerializeAsString(), "",
                is_connected ? gpr_time_max(until, from_now(login_patience, until)) : until);
            if (!is_connected) logins_.pending->await();
        }
        if (!logins_.pending->await(until)) return Unknown{login_is_pending};
        if (auto answer = answer_of(*std::exchange(logins_.pending, nullptr))) return *answer;
    }
}

Answer<std::string> Link::log_in(gpr_timespec until) {
    const std::chrono::milliseconds left(
        gpr_time_to_millis(gpr_time_sub(until, gpr_now(until.clock_type))));
    const std::unique_lock lock(logins_.mutex, left);
    if (!lock) return Unknown{login_is_pending};
    const auto keep = [&](Answer<std::string> answer) {
        logins_.kept_until = from_now(login_pause, gpr_now(GPR_CLOCK_MONOTONIC));
        return *(logins_.kept = std::move(answer));
    };
    if (logins_.kept && gpr_time_cmp(gpr_now(GPR_CLOCK_MONOTONIC), logins_.kept_until) < 0)
        return *logins_.kept;
    auto answer = send_login(until);
    if (const auto* refusal = std::get_if<Refused>(&answer))
        if (refusal->refusal == Refusal::learner_unsupported && !login_->other_members.empty()) {
            // A learner that is behind takes a new token no sooner than the last one.
            answer = log_in_elsewhere(until);
            return std::holds_alternative<std::string>(answer) ? keep(answer) : answer;
        }
    if (const auto* unclear = std::get_if<Unknown>(&answer)) {
        if (unclear->text.ends_with(authentication_is_off)) return std::string();
        if (unclear->text.find(login_failed) != std::string::npos)
            return keep(
                Refused{Refusal::not_possible, "permission denied: etcd does not know the user " +
                                                   login_->user + " with this password"});
    }
    return then<std::string>(
        std::move(answer), [](const std::string& bytes) -> Answer<std::string> {
            pb::AuthenticateResponse response;
            // gRPC aborts the process for metadata that is not printable.
            const auto is_printable = [](char byte) { return byte > ' ' && byte <= '~'; };
            if (!response.ParseFromString(bytes) ||
                !std::ranges::all_of(response.token(), is_printable))
                return Unknown{"the answer to a login is malformed"};
            return response.token();
        });
}

// After a failure it asks the next member, so that one that hangs does not take the time of all.
// The caller holds the lock of the logins.
Answer<std::string> Link::log_in_elsewhere(gpr_timespec until) {
    if (!logins_.elsewhere) {
        const std::vector<std::string>& others = login_->other_members;
        const auto url = parse_url(others[logins_.next_member++ % others.size()]);
        if (!url) return Unknown{url.error().what};
        std::optional<Tls> tls = tls_;
        if (tls) tls->server_name.clear();
        auto link = create(*url, tls, {}, Login{login_->user, login_->password});
        if (!link) return Unknown{link.error().what};
        logins_.elsewhere = std::move(*link);
    }
    Link& other = *logins_.elsewhere;
    const bool was_connected = other.channel().way->GetState(false) == GRPC_CHANNEL_READY;
    auto answer = other.log_in(until);
    const bool has_connected =
        !was_connected && other.channel().way->GetState(false) == GRPC_CHANNEL_READY;
    const bool may_still_answer =
        other.logins_.pending || (has_connected && std::holds_alternative<Unknown>(answer));
    if (!may_still_answer && !std::holds_alternative<std::string>(answer))
        logins_.elsewhere.reset();
    return answer;
}

// A token ends when it is unused for five minutes, when the member restarts, and for some kinds of
// token with each change of a user. etcd refuses such a call before it has any effect.
template <class T, class Attempt>
Answer<T> Link::with_token(gpr_timespec until, const Attempt& attempt) {
    if (!login_) return attempt("");
    std::unique_lock lock(mutex_);
    const std::optional<std::string> last = token_;
    lock.unlock();
    if (last) {
        Answer<T> answer = attempt(*last);
        const auto* refusal = std::get_if<Refused>(&answer);
        if (refusal == nullptr || !is_about_users(*refusal)) return answer;
    }
    return then<T>(log_in(until), [&](const std::string& token) {
        lock.lock();
        token_ = token;
        lock.unlock();
        return attempt(token);
    });
}

Answer<std::string> Link::call(const char* method, const std::string& request, gpr_timespec until) {
    return with_token<std::string>(
        until, [&](const std::string& token) { return send(method, request, token, until); });
}

Answer<Done> Link::read(const char* method, const std::string& request, gpr_timespec until,
                        const Take& take) {
    return with_token<Done>(until, [&](const std::string& token) {
        return stream(method, request, token, until, take);
    });
}

Answer<std::string> Link::send(const char* method, const std::string& request,
                               const std::string& token, gpr_timespec until) {
    for (;;) {
        UnaryCall call(channel(), method, request, token, until);
        call.await();
        if (auto answer = answer_of(call)) return std::move(*answer);
    }
}

std::optional<Answer<std::string>> Link::answer_of(UnaryCall& ended) {
    if (ended.status.ok()) {
        accepted(ended.used);
        return bytes_in(ended.response);
    }
    NotDone why = failed(ended.used, ended.status);
    if (turn_to_accepted(ended.used, why)) return std::nullopt;
    return not_done<std::string>(std::move(why));
}

Answer<Done> Link::stream(const char* method, const std::string& request, const std::string& token,
                          gpr_timespec until, const Take& take) {
    const Channel used = channel();
    grpc::ClientContext context;
    add_metadata(context, token);
    context.set_deadline(until);
    grpc::CompletionQueue steps;
    std::optional<NotDone> given_up;
    const auto call = grpc::GenericStub(used.way).PrepareCall(&context, method, &steps);
    call->StartCall(nullptr);
    bool goes_on = wait(steps);
    if (goes_on) {
        call->WriteLast(buffer_of(request), {}, nullptr);
        goes_on = wait(steps);
    }
    while (goes_on && !given_up) {
        grpc::ByteBuffer message;
        call->Read(&message, nullptr);
        goes_on = wait(steps);
        if (goes_on) given_up = take(bytes_in(message));
    }
    if (given_up) context.TryCancel();
    grpc::Status status;
    call->Finish(&status, nullptr);
    wait(steps);
    if (given_up) return not_done<Done>(std::move(*given_up));
    if (!status.ok()) return not_done<Done>(failed(used, status));
    return Done{};
}

Link::Channel Link::channel() {
    const std::lock_guard lock(mutex_);
    if (stamps() == stamps_) return channel_;
    // If the files cannot be read just now, the old channel stays and the next call checks again.
    if (auto next = connect_by_files()) channel_ = std::move(*next);
    return channel_;
}

NotDone Link::failed(const Channel& channel, const grpc::Status& status) {
    NotDone why = classify(status.error_code(), status.error_message());
    const auto* refusal = std::get_if<Refused>(&why);
    if (refusal == nullptr || refusal->refusal != Refusal::not_reachable) return why;
    const std::lock_guard lock(mutex_);
    // Several callers may have failed on the same channel: the first one replaces it. If the files
    // cannot be read now, the old channel stays and makes its own attempts to connect.
    if (channel_.way == channel.way)
        if (auto next = connect_by_files()) channel_ = std::move(*next);
    return why;
}

void Link::accepted(const Channel& channel) {
    const std::lock_guard lock(mutex_);
    accepted_ = channel.allowed;
}

bool Link::turn_to_accepted(const Channel& channel, const NotDone& why) {
    const auto* refusal = std::get_if<Refused>(&why);
    if (refusal == nullptr || refusal->refusal != Refusal::not_reachable) return false;
    const std::lock_guard lock(mutex_);
    if (!accepted_ || accepted_ == channel.allowed) return false;
    channel_ = connect(accepted_);
    return true;
}

}  // namespace quorate::etcd

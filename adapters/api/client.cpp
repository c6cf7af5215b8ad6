#include "adapters/api/client.hpp"

#include <adapters/api/agent.grpc.pb.h>
#include <grpcpp/create_channel_posix.h>
#include <grpcpp/grpcpp.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <mutex>
#include <system_error>
#include <utility>

#include "adapters/api/convert.hpp"
#include "adapters/base/cause_names.hpp"

namespace quorate::api {
namespace {

constexpr int reply_size_max = 64 << 20;  // room for 1,000 decisions

gpr_timespec deadline_after(Span span) {
    return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_micros(span.us, GPR_TIMESPAN));
}

// Agents run as the user of this program, or as root. Root also connects to the agents of other
// users, unless the socket's directory lies where any user may create one.
bool is_believed(uid_t peer, const std::filesystem::path& socket) {
    if (peer == 0 || peer == ::geteuid()) return true;
    if (::geteuid() != 0) return false;
    struct stat folder {};
    struct stat above {};
    const std::filesystem::path parent = socket.parent_path();
    return ::lstat(parent.c_str(), &folder) == 0 && folder.st_uid == peer &&
           ::stat(parent.parent_path().c_str(), &above) == 0 && (above.st_mode & S_IWOTH) == 0;
}

// Connects to this user's agent. The caller closes the descriptor.
Result<int> connect_to(const std::filesystem::path& socket) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (socket.string().size() >= sizeof address.sun_path)
        return refused("the path is too long for a unix socket", socket);
    std::strncpy(address.sun_path, socket.c_str(), sizeof address.sun_path - 1);
    const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    ucred peer{};
    socklen_t size = sizeof peer;
    if (fd < 0 || ::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
        ::getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) {
        const std::string why = std::generic_category().message(errno);
        if (fd >= 0) ::close(fd);
        return unavailable("the agent does not answer: " + why, socket);
    }
    if (is_believed(peer.uid, socket)) return fd;
    ::close(fd);
    return refused(
        "the process that listens on this socket is owned by user " + std::to_string(peer.uid) +
            " and is not one of your agents; remove the socket, or run the command as that user",
        socket);
}

grpc::ChannelArguments channel_arguments() {
    grpc::ChannelArguments arguments;
    arguments.SetMaxReceiveMessageSize(reply_size_max);
    // Retries abort the process when a stream ends without a status (grpc issue 34683).
    arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
    return arguments;
}

}  // namespace

struct Client::Wire {
    std::filesystem::path socket;
    std::mutex mutex;
    grpc::ClientContext* following = nullptr;
    bool stopped = false;

    // One for each call, so that the peer's user is checked each time.
    Result<std::unique_ptr<Agent::Stub>> connect() const {
        const auto fd = connect_to(socket);
        if (!fd) return tl::unexpected(fd.error());
        return Agent::NewStub(
            grpc::CreateCustomInsecureChannelFromFd("localhost", *fd, channel_arguments()));
    }

    tl::unexpected<Failure> failed(const grpc::Status& status) const {
        if (status.error_code() == grpc::StatusCode::UNAVAILABLE)
            return unavailable("the agent does not answer: " + status.error_message(), socket);
        if (status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED ||
            status.error_code() == grpc::StatusCode::UNKNOWN ||
            status.error_code() == grpc::StatusCode::CANCELLED)
            return unknown("no answer from the agent: " + status.error_message(), socket);
        return failure_of(cause_named(status.error_details()), status.error_message(), socket);
    }

    template <class Request, class Reply>
    Result<Reply> call(grpc::Status (Agent::Stub::*method)(grpc::ClientContext*, const Request&,
                                                           Reply*),
                       const Request& request, Span deadline) const {
        grpc::ClientContext context;
        context.set_deadline(deadline_after(deadline));
        const auto stub = QUORATE_TRY(connect());
        Reply reply;
        const grpc::Status ended = ((*stub).*method)(&context, request, &reply);
        if (!ended.ok()) return failed(ended);
        return reply;
    }
};

Client::Client(std::filesystem::path socket) : wire_(std::make_unique<Wire>()) {
    wire_->socket = std::move(socket);
}
Client::~Client() = default;

Result<std::string> Client::status(Span deadline) {
    return QUORATE_TRY(wire_->call(&Agent::Stub::Status, StatusRequest(), deadline)).json();
}

Result<std::string> Client::recover_plan(Span deadline) {
    const RecoverPlanRequest request;
    return QUORATE_TRY(wire_->call(&Agent::Stub::RecoverPlan, request, deadline)).json();
}

Result<void> Client::approve_recovery(const std::string& token, Span deadline) {
    ApproveRecoveryRequest request;
    request.set_token(token);
    QUORATE_TRY(wire_->call(&Agent::Stub::ApproveRecovery, request, deadline));
    return {};
}

Result<std::string> Client::request_operation(const std::string& json, Span deadline) {
    OperationRequest request;
    request.set_json(json);
    return QUORATE_TRY(wire_->call(&Agent::Stub::RequestOperation, request, deadline)).refusal();
}

Result<std::string> Client::cancel_operation(OperationId id, Span deadline) {
    CancelRequest request;
    request.set_operation(id.value);
    return QUORATE_TRY(wire_->call(&Agent::Stub::CancelOperation, request, deadline)).refusal();
}

Result<void> Client::follow(EventSeq after,
                            const std::function<void(const Explained&)>& on_decision) {
    const auto stub = wire_->connect();
    if (!stub) return tl::unexpected(stub.error());
    grpc::ClientContext context;
    {
        const std::lock_guard lock(wire_->mutex);
        if (wire_->stopped) return {};
        wire_->following = &context;
    }
    FollowRequest request;
    request.set_after(after.value);
    const auto reader = (*stub)->Follow(&context, request);
    Decision decision;
    while (reader->Read(&decision))
        on_decision(from_wire(decision));
    const grpc::Status ended = reader->Finish();
    const std::lock_guard lock(wire_->mutex);
    wire_->following = nullptr;
    if (ended.ok() || wire_->stopped) return {};
    return wire_->failed(ended);
}

void Client::stop_following() {
    const std::lock_guard lock(wire_->mutex);
    wire_->stopped = true;
    if (wire_->following != nullptr) wire_->following->TryCancel();
}

}  // namespace quorate::api

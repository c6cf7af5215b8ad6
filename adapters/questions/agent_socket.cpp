#include "adapters/questions/agent_socket.hpp"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>
#include <thread>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/http/client.hpp"
#include "adapters/http/server.hpp"
#include "adapters/questions/messages.hpp"

namespace quorate::questions {
namespace {

// A status waits for a write to etcd's disk, which those that are asked together share.
constexpr std::size_t status_threads = 4;
// Longer than an asker waits for any reply.
constexpr Span connection_age_max = Request::work + seconds(5);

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

Result<void> check_path(const std::filesystem::path& socket) {
    if (socket.native().size() < sizeof sockaddr_un{}.sun_path) return {};
    return refused("the path is too long for a unix socket", socket);
}

bool is_listened_on(const std::filesystem::path& socket) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    socket.native().copy(address.sun_path, sizeof address.sun_path - 1);
    const FileDescriptor probe(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    return ::connect(probe.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) ==
               0 ||
           errno == EAGAIN;
}

Result<void> check_listener(const std::filesystem::path& socket, int connection) {
    ucred peer{};
    socklen_t size = sizeof peer;
    // There is no peer if the listener's queue is full, which libcurl takes for a connection.
    if (::getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0 ||
        peer.uid == static_cast<uid_t>(-1))
        return unavailable("the listener takes no connection", socket);
    if (is_believed(peer.uid, socket)) return {};
    return refused(
        "the process that listens on this socket is owned by user " + std::to_string(peer.uid) +
            " and is not one of your agents; remove the socket, or run the command as that user",
        socket);
}

Result<void> make_room_for(const std::filesystem::path& socket) {
    QUORATE_TRY(check_path(socket));
    if (is_listened_on(socket))
        return refused("another agent is listening on this socket; stop it first", socket);
    std::error_code error;
    std::filesystem::create_directories(socket.parent_path(), error);
    if (error) return failed("create the directory", error.value(), socket.parent_path());
    if (::unlink(socket.c_str()) != 0 && errno != ENOENT)
        return failed("remove the stale socket", errno, socket);
    return {};
}

}  // namespace

std::optional<Span> work_of_agent(const std::string& request) {
    const auto question = question_in<AgentQuestion>(parse_json(request, request_size_max));
    if (!question) return std::nullopt;
    return std::visit([](const auto& asked) { return asked.work; }, *question);
}

Result<std::string> AgentLine::call(const std::string& request, Span work) {
    QUORATE_TRY(check_path(socket_));
    auto response = http::fetch({.url = "http://localhost/",
                                 .headers = {"Expect:"},
                                 .body = request,
                                 .method = "POST",
                                 .socket = socket_,
                                 .body_max = reply_size_max,
                                 .check_peer = std::bind_front(check_listener, socket_)},
                                work);
    if (!response) {
        const Failure& failure = response.error();
        if (failure.kind == FailureKind::refused) return std::unexpected(failure);
        if (failure.kind == FailureKind::unavailable)
            return unavailable("the agent does not run, or is still starting", socket_);
        return unknown("no answer from the agent: " + failure.what, socket_);
    }
    if (response->status != 200)
        return refused("the agent returned HTTP " + std::to_string(response->status), socket_);
    return std::move(response->body);
}

std::string pass_to_agent(const std::filesystem::path& socket, const std::string& request,
                          Span work) {
    auto reply = AgentLine(socket).call(request, work);
    return reply ? std::move(*reply) : reply_with(reply.error());
}

struct AgentSocket::Running {
    Running(std::filesystem::path path, AgentAnswers its_answers)
        : socket(std::move(path)), answers(std::move(its_answers)) {}

    void take(const http::Call& call, const http::Respond& respond) {
        const auto question = question_in<AgentQuestion>(parse_json(call.body));
        if (!question) return respond({200, reply_with(question.error())});
        std::visit([&](const auto& asked) { answer(asked, respond); }, *question);
    }

    void answer(const Status& asked, const http::Respond& respond) {
        reply_soon(respond, [this, asked] { return reply_of<Status>(answers.status(asked)); });
    }
    void answer(const Serving&, const http::Respond& respond) {
        respond({200, reply_of<Serving>(answers.serving())});
    }
    void answer(const RecoveryPlan& asked, const http::Respond& respond) {
        reply_soon(respond,
                   [this, asked] { return reply_of<RecoveryPlan>(answers.recovery_plan(asked)); });
    }
    void answer(const Approve& asked, const http::Respond& respond) {
        reply_soon(respond, [this, asked] {
            const auto done = answers.approve(asked.token);
            return done ? reply_of<Approve>(Approved{}) : reply_with(done.error());
        });
    }
    void answer(const Request& asked, const http::Respond& respond) {
        reply_in_turn(respond, [this, asked] {
            if (asked.operation) return reply_of<Request>(answers.request(*asked.operation));
            return reply_of<Request>("the request is invalid: " + asked.operation.error().what);
        });
    }
    void answer(const Cancel& asked, const http::Respond& respond) {
        reply_in_turn(respond,
                      [this, asked] { return reply_of<Cancel>(answers.cancel(asked.id)); });
    }
    void answer(const AllowRepair& asked, const http::Respond& respond) {
        reply_soon(respond, [this, asked] {
            const auto done = answers.allow_repair(asked.approval);
            return done ? reply_of<AllowRepair>(Approved{}) : reply_with(done.error());
        });
    }
    void answer(const RequestMaintenance& asked, const http::Respond& respond) {
        reply_in_turn(respond, [this, asked] {
            return reply_of<RequestMaintenance>(answers.maintenance(asked.request));
        });
    }
    void answer(const DecisionsAfter& asked, const http::Respond& respond) {
        if (auto news = decisions_after(asked.event); !news.empty())
            return respond({200, reply_of<DecisionsAfter>(std::move(news))});
        if (followers.empty())
            follower_timer.set(DecisionsAfter::wait_max, [this] { answer_followers(); });
        followers.emplace_back(asked.event, respond);
    }

    void reply_soon(const http::Respond& respond, std::function<std::string()> reply) {
        short_tasks.run([respond, reply = std::move(reply)] {
            return [respond, page = http::Page{200, reply()}] { respond(page); };
        });
    }

    void reply_in_turn(const http::Respond& respond, std::function<std::string()> reply) {
        if (requests >= requests_max)
            return respond(
                {200, reply_with(unavailable("too many requests wait", socket).error())});
        ++requests;
        request_tasks.run([this, respond, reply = std::move(reply)] {
            return [this, respond, page = http::Page{200, reply()}] {
                --requests;
                respond(page);
            };
        });
    }

    std::vector<Explained> decisions_after(EventSeq last) const {
        std::vector<Explained> recent = answers.decisions();
        // The events of a new journal are numbered from 1 again.
        if (!recent.empty() && recent.back().seq < last) return recent;
        std::erase_if(recent, [&](const Explained& one) { return one.seq <= last; });
        return recent;
    }

    void answer_followers() {
        for (const auto& [last, respond] : std::exchange(followers, {}))
            respond({200, reply_of<DecisionsAfter>(decisions_after(last))});
    }

    const std::filesystem::path socket;
    const AgentAnswers answers;
    Loop loop;
    Tasks short_tasks{loop, status_threads};
    Tasks request_tasks{loop, 1};
    // Only the loop's thread uses these three.
    std::size_t requests = 0;
    std::vector<std::pair<EventSeq, http::Respond>> followers;
    Timer follower_timer{loop};
    std::unique_ptr<http::Server> server;
    std::thread thread;
};

Result<std::unique_ptr<AgentSocket>> AgentSocket::start(const std::filesystem::path& socket,
                                                        AgentAnswers answers) {
    QUORATE_TRY(make_room_for(socket));
    auto running = std::make_unique<Running>(socket, std::move(answers));
    const http::Serving serving{.method = "POST",
                                .body_max = request_size_max,
                                .patience = connection_age_max,
                                .answer_later = std::bind_front(&Running::take, running.get())};
    running->server =
        QUORATE_TRY(http::Server::start(running->loop, "unix:" + socket.string(), serving));
    return std::unique_ptr<AgentSocket>(new AgentSocket(std::move(running)));
}

AgentSocket::AgentSocket(std::unique_ptr<Running> running) : running_(std::move(running)) {
    running_->thread = std::thread([this] { running_->loop.run(); });
}

// The socket goes first: an asker that finds none knows that its request has no effect.
AgentSocket::~AgentSocket() {
    ::unlink(running_->socket.c_str());
    running_->short_tasks.stop();
    running_->request_tasks.stop();
    running_->loop.post([this] {
        running_->answer_followers();
        running_->loop.stop();
    });
    running_->thread.join();
}

void AgentSocket::note_decision() {
    running_->loop.post([this] { running_->answer_followers(); });
}

}  // namespace quorate::questions

#include "adapters/process/relay.hpp"

#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>
#include <optional>
#include <utility>

#include "adapters/base/file_stamps.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/process/child.hpp"

namespace quorate::process {
namespace {

namespace fs = std::filesystem;

constexpr Span connect_again = milliseconds(200);
constexpr int cannot_run = 127;  // the exit status of a shell for this

// The request sends this first, and then the numbers of signals.
constexpr std::int32_t start_now = 0;

// The only message of the serving end.
struct Report {
    std::int32_t status = 0;
    std::int32_t signal = 0;
};

fs::path socket_in(const fs::path& dir) { return dir / "socket"; }

int open_socket() { return ::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0); }

// `call` is bind or connect. Returns errno.
template <class Call>
int at_address(Call call, int socket, const fs::path& path) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (path.string().size() >= sizeof address.sun_path) return ENAMETOOLONG;
    path.string().copy(address.sun_path, sizeof address.sun_path);
    return call(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 ? 0
                                                                                          : errno;
}

template <class Message>
void send(const Descriptor& line, const Message& message) {
    // If the other end is gone, the next read finds out.
    static_cast<void>(::send(line.number(), &message, sizeof message, MSG_NOSIGNAL));
}

enum class Reception { message, nothing_yet, end };

template <class Message>
Reception receive(const Descriptor& line, Message& message) {
    const ssize_t size = ::recv(line.number(), &message, sizeof message, 0);
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) return Reception::nothing_yet;
    return size == ssize_t{sizeof message} ? Reception::message : Reception::end;
}

// --- The agent's container -----------------------------------------------------------------------

class Request {
  public:
    explicit Request(const RequestSpec& spec) : spec_(spec), stamps_(spec.files.size()) {}

    Result<Ending> run() {
        QUORATE_TRY(copy_changed());
        QUORATE_TRY(listen());
        signals_.listen([this](int number) { pass_on(number); });
        patience_.set(spec_.patience, [this] {
            end(refused("the control plane container is not responding; see kubectl describe pod",
                        spec_.dir));
        });
        look_later();
        loop_.run();
        ::unlink(socket_in(spec_.dir).c_str());
        return ending_;
    }

  private:
    void end(Result<Ending> ending) {
        ending_ = std::move(ending);
        loop_.stop();
    }

    Result<void> copy_changed() {
        for (std::size_t i = 0; i < spec_.files.size(); ++i) {
            const fs::path& file = spec_.files[i];
            const FileStamp now = stamps_of({file}).front();
            if (now == stamps_[i]) continue;
            const fs::path beside = spec_.dir / ("." + file.filename().string());
            std::error_code error;
            fs::copy_file(file, beside, fs::copy_options::overwrite_existing, error);
            if (!error)
                fs::permissions(
                    beside, fs::perms::owner_read | fs::perms::owner_write | fs::perms::group_read,
                    error);
            if (!error) fs::rename(beside, spec_.dir / file.filename(), error);
            if (error)
                return refused("cannot be copied to " + spec_.dir.string() + ": " + error.message(),
                               file);
            stamps_[i] = now;
        }
        return {};
    }

    void look_later() {
        look_.set(spec_.period, [this] {
            if (const auto copied = copy_changed(); !copied)
                std::fprintf(stderr, "quorate: %s: %s\n", copied.error().where.c_str(),
                             copied.error().what.c_str());
            look_later();
        });
    }

    Result<void> listen() {
        const fs::path path = socket_in(spec_.dir);
        ::unlink(path.c_str());
        int error = door_.open(open_socket());
        if (error == 0) error = at_address(::bind, door_.number(), path);
        // The other user is in the group that owns the directory.
        if (error == 0 && ::chmod(path.c_str(), 0660) != 0) error = errno;
        if (error == 0 && ::listen(door_.number(), 1) != 0) error = errno;
        if (error != 0) return refused("cannot listen: " + std::string(std::strerror(error)), path);
        await_connection();
        return {};
    }

    void await_connection() {
        door_.when_readable([this] {
            const int socket =
                ::accept4(door_.number(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
            if (socket < 0 || line_.open(socket) != 0) return await_connection();
            patience_.cancel();
            door_.close();
            send(line_, start_now);
            await_report();
        });
    }

    void await_report() {
        line_.when_readable([this] {
            Report report;
            switch (receive(line_, report)) {
                case Reception::nothing_yet:
                    return await_report();
                case Reception::message:
                    return end(Ending{report.status, report.signal});
                case Reception::end:
                    return end(refused("the control plane container has exited", spec_.dir));
            }
        });
    }

    void pass_on(int number) {
        if (line_.is_open()) return send(line_, std::int32_t{number});
        if (number == SIGTERM || number == SIGINT) end(Ending{});  // nothing runs yet
    }

    const RequestSpec& spec_;
    std::vector<FileStamp> stamps_;
    Result<Ending> ending_;
    Loop loop_;
    Signals signals_{loop_, {SIGTERM, SIGINT, SIGHUP, SIGUSR1, SIGUSR2}};
    Timer patience_{loop_};
    Timer look_{loop_};
    Descriptor door_{loop_};
    Descriptor line_{loop_};
};

// --- The program's container ---------------------------------------------------------------------

class Serving {
  public:
    explicit Serving(const ServeSpec& spec) : spec_(spec) {}

    void run() {
        signals_.listen([this](int number) { on_signal(number); });
        connect();
        loop_.run();
    }

  private:
    void connect() {
        const int socket = open_socket();
        int error = socket < 0 ? errno : at_address(::connect, socket, socket_in(spec_.dir));
        if (error != 0 && socket >= 0) ::close(socket);
        if (error == 0) error = line_.emplace(loop_).open(socket);
        if (error == 0) return await_message();
        // These two mean that there is no request; others are printed once.
        if (error != ENOENT && error != ECONNREFUSED && std::exchange(complained_, error) != error)
            std::fprintf(stderr, "quorate: %s: cannot connect: %s\n", socket_in(spec_.dir).c_str(),
                         std::strerror(error));
        later_.set(connect_again, [this] { connect(); });
    }

    void start() {
        Spec spec;
        spec.program = spec_.program;
        spec.arguments = spec_.arguments;
        spec.environment = spec_.environment;
        spec.output = Output::inherited;
        stopping_ = false;
        auto child = Child::spawn(loop_, std::move(spec), [this](const ChildExit& exit) {
            ended({exit.status, exit.signal});
        });
        if (!child) {
            std::fprintf(stderr, "quorate: %s: %s\n", child.error().where.c_str(),
                         child.error().what.c_str());
            return ended({cannot_run, 0});
        }
        child_ = std::move(*child);
        await_message();
    }

    void ended(const Report& report) {
        child_.reset();
        // Closing a socket with unread data would discard the report.
        std::int32_t late = 0;
        while (receive(*line_, late) == Reception::message)
            continue;
        send(*line_, report);
        go_on();
    }

    void go_on() {
        line_.reset();
        if (leaving_) return loop_.stop();
        connect();
    }

    void await_message() {
        line_->when_readable([this] {
            std::int32_t number = 0;
            const Reception reception = receive(*line_, number);
            if (reception == Reception::end) {
                child_.reset();  // SIGKILL
                return go_on();
            }
            if (reception == Reception::message && number == start_now && !child_) return start();
            if (reception == Reception::message) pass_on(number);
            await_message();
        });
    }

    // The kubelet signals all containers when the pod ends. But the pod may serve on for long, so
    // the agent decides when the program stops.
    void on_signal(int number) {
        const bool stop = number == SIGTERM || number == SIGINT;
        leaving_ = leaving_ || stop;
        if (!stop) pass_on(number);
        if (stop && !child_) loop_.stop();
    }

    // At a second SIGTERM, many programs exit at once, without an orderly shutdown.
    void pass_on(int number) {
        if (!child_ || (number == SIGTERM && std::exchange(stopping_, true))) return;
        static_cast<void>(child_->signal(number).has_value());
    }

    const ServeSpec& spec_;
    bool leaving_ = false;
    bool stopping_ = false;
    int complained_ = 0;
    Loop loop_;
    Signals signals_{loop_, {SIGTERM, SIGINT, SIGHUP, SIGUSR1, SIGUSR2}};
    Timer later_{loop_};
    std::optional<Descriptor> line_;
    std::unique_ptr<Child> child_;
};

}  // namespace

Result<Ending> request(const RequestSpec& spec) { return Request(spec).run(); }

void serve(const ServeSpec& spec) { Serving(spec).run(); }

}  // namespace quorate::process

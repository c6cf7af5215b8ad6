// A request is a line: "list", or "read NAME". Its answer is a series of frames, each a kind (one
// letter), a length (eight hexadecimal digits) and that many bytes. A listing is a frame
// "SIZE NAME" for each object.
#include "adapters/object_store/remote.hpp"

#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstdio>
#include <istream>
#include <map>
#include <optional>
#include <ostream>
#include <semaphore>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/base/spawn.hpp"
#include "adapters/object_store/pool.hpp"
#include "adapters/object_store/watchdog.hpp"

namespace quorate::store {
namespace {

enum class Frame : char { data = 'D', done = 'E', refused = 'R', unavailable = 'U' };

constexpr std::size_t frame_header_size = 9;
constexpr std::size_t frame_size_max = std::size_t{1} << 20;
// Each connection is a process in a pod of etcd, and counts against that pod's memory.
constexpr std::ptrdiff_t remote_connections_max = 3;
constexpr timeval remote_silence_max{.tv_sec = 60, .tv_usec = 0};

std::map<std::string, std::vector<std::string>>& remote_commands() {
    static std::map<std::string, std::vector<std::string>> commands;
    return commands;
}

void write_frame(std::ostream& out, Frame kind, std::string_view bytes) {
    do {
        const std::string_view part = bytes.substr(0, frame_size_max);
        char header[frame_header_size + 1];
        std::snprintf(header, sizeof header, "%c%08x", static_cast<char>(kind),
                      static_cast<unsigned>(part.size()));
        out << header << part;
        bytes.remove_prefix(part.size());
    } while (!bytes.empty());
}

Result<void> answer_request(ObjectStore& store, const std::string& request, std::ostream& out) {
    constexpr std::string_view read = "read ";
    if (request.starts_with(read))
        return store.read(request.substr(read.size()), [&](std::string_view bytes) {
            write_frame(out, Frame::data, bytes);
            return out ? Result<void>() : unavailable("is closed", "standard output");
        });
    if (request != "list")
        return refused("is not known; use the same release on both sides", request);
    const auto objects = QUORATE_TRY(store.objects());
    for (const Object& one : objects)
        write_frame(out, Frame::data, std::to_string(one.size) + " " + one.name);
    return {};
}

std::unexpected<Failure> broken_remote(const std::vector<std::string>& command,
                                       const std::string& url) {
    return unavailable(command.front() + " stopped answering for this store; try again", url);
}

// One run of the program, which answers one request at a time.
class RemoteConnection {
  public:
    RemoteConnection(std::string url, std::vector<std::string> command)
        : url_(std::move(url)), command_(std::move(command)) {}
    RemoteConnection(const RemoteConnection&) = delete;
    RemoteConnection& operator=(const RemoteConnection&) = delete;
    ~RemoteConnection() { disconnect(); }

    // Gives `to` each frame of the answer.
    Result<void> ask(const std::string& request, const Sink& to) {
        if (!socket_) QUORATE_TRY(connect());
        const std::string line = request + "\n";
        Result<void> taken;
        if (::send(socket_->get(), line.data(), line.size(), MSG_NOSIGNAL) < 0) taken = broken();
        for (std::string header, bytes; taken;) {
            std::size_t size = frame_size_max + 1;
            if (receive(header, frame_header_size))
                std::from_chars(header.data() + 1, header.data() + header.size(), size, 16);
            if (size > frame_size_max || !receive(bytes, size)) {
                taken = broken();
                break;
            }
            note_store_progress();
            const auto kind = static_cast<Frame>(header.front());
            if (kind == Frame::done) return {};
            if (kind == Frame::refused) return refused(bytes, url_);
            if (kind == Frame::unavailable) return unavailable(bytes, url_);
            taken = kind == Frame::data ? to(bytes) : Result<void>(broken());
        }
        disconnect();  // the rest of this answer would be taken for the next one
        return taken;
    }

  private:
    std::unexpected<Failure> broken() const { return broken_remote(command_, url_); }

    Result<void> connect() {
        int ends[2];
        if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
            return failed("create a socket", errno, url_);
        socket_.emplace(ends[0]);
        const FileDescriptor theirs(ends[1]);
        ::setsockopt(ends[0], SOL_SOCKET, SO_RCVTIMEO, &remote_silence_max,
                     sizeof remote_silence_max);
        const auto pid =
            spawn({.command = command_, .input = theirs.get(), .output = theirs.get()});
        if (!pid) {
            socket_.reset();
            return failed("start " + command_.front(), pid.error().value(), url_);
        }
        pid_ = *pid;
        return {};
    }

    void disconnect() {
        if (!socket_) return;
        // First, or the program would complain about the closed socket.
        ::kill(pid_, SIGKILL);
        ::waitpid(pid_, nullptr, 0);
        socket_.reset();
    }

    bool receive(std::string& bytes, std::size_t size) const {
        bytes.resize(size);
        for (std::size_t have = 0; have < size;) {
            const ssize_t got = ::recv(socket_->get(), bytes.data() + have, size - have, 0);
            if (got <= 0 && (got == 0 || errno != EINTR)) return false;
            if (got > 0) have += static_cast<std::size_t>(got);
        }
        return true;
    }

    const std::string url_;
    std::vector<std::string> command_;
    std::optional<FileDescriptor> socket_;
    pid_t pid_ = 0;
};

class RemoteStore final : public ObjectStore {
  public:
    RemoteStore(std::string url, std::vector<std::string> command)
        : url_(std::move(url)), command_(std::move(command)) {}

    Result<std::vector<Object>> objects() override {
        std::vector<Object> all;
        QUORATE_TRY(ask("list", [&](std::string_view line) -> Result<void> {
            Object one;
            const auto read = std::from_chars(line.data(), line.data() + line.size(), one.size);
            if (read.ec != std::errc() || read.ptr == line.data() + line.size())
                return broken_remote(command_, url_);
            one.name = line.substr(static_cast<std::size_t>(read.ptr - line.data()) + 1);
            all.push_back(std::move(one));
            return {};
        }));
        return all;
    }
    Result<void> read(const std::string& name, const Sink& to) override {
        if (name.find('\n') != std::string::npos)
            return refused("is not the name of an object", url_);
        return ask("read " + name, to);
    }
    Result<std::unique_ptr<Upload>> create(const std::string&) override { return read_only(); }
    Result<void> remove(const std::string&) override { return read_only(); }

  private:
    std::unexpected<Failure> read_only() const {
        return refused("can only be read from here", url_);
    }

    Result<void> ask(const std::string& request, const Sink& to) {
        unused_.acquire();
        auto connection = connections_.take();
        if (!connection) connection = std::make_unique<RemoteConnection>(url_, command_);
        auto answered = connection->ask(request, to);
        connections_.put_back(std::move(connection));
        unused_.release();
        return answered;
    }

    const std::string url_;
    const std::vector<std::string> command_;
    Pool<RemoteConnection> connections_;
    std::counting_semaphore<remote_connections_max> unused_{remote_connections_max};
};

}  // namespace

void reach_through(const std::string& url, std::vector<std::string> command) {
    remote_commands()[url] = std::move(command);
}

std::unique_ptr<ObjectStore> open_remote(const std::string& url) {
    const auto found = remote_commands().find(url);
    if (found == remote_commands().end()) return nullptr;
    return std::make_unique<RemoteStore>(url, found->second);
}

void serve_store(ObjectStore& store, std::istream& in, std::ostream& out) {
    for (std::string request; out && std::getline(in, request); out.flush()) {
        const auto done = answer_request(store, request, out);
        if (done)
            write_frame(out, Frame::done, {});
        else
            write_frame(
                out,
                done.error().kind == FailureKind::refused ? Frame::refused : Frame::unavailable,
                done.error().where + ": " + done.error().what);
    }
}

}  // namespace quorate::store

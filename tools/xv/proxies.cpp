#include "tools/xv/proxies.hpp"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <array>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <filesystem>
#include <future>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <thread>
#include "adapters/base/files.hpp"

namespace quorate::xv {
namespace {

namespace asio = boost::asio;
namespace fs = std::filesystem;
using asio::ip::tcp;
using boost::system::error_code;

// The inode of the socket from port `local` to port `remote` of 127.0.0.1; empty: there is none.
// By sock_diag(7): reading /proc/net/tcp for each attempt of a member that is cut off takes so long
// on a busy machine that the traffic of the other members stalls.
std::string socket_of(unsigned local, unsigned remote) {
    struct {
        nlmsghdr header;
        inet_diag_req_v2 body;
    } request{};
    request.header = {sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, 0, 0};
    request.body.sdiag_family = AF_INET;
    request.body.sdiag_protocol = IPPROTO_TCP;
    inet_diag_sockid& id = request.body.id;
    id.idiag_sport = htons(static_cast<std::uint16_t>(local));
    id.idiag_dport = htons(static_cast<std::uint16_t>(remote));
    id.idiag_src[0] = id.idiag_dst[0] = htonl(asio::ip::address_v4::loopback().to_uint());
    id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
    struct {
        nlmsghdr header;
        inet_diag_msg body;
    } answer{};
    const FileDescriptor kernel(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
    if (::send(kernel.get(), &request, sizeof request, 0) < 0 ||
        ::recv(kernel.get(), &answer, sizeof answer, 0) < 0 ||
        answer.header.nlmsg_type != SOCK_DIAG_BY_FAMILY)
        return {};
    return "socket:[" + std::to_string(answer.body.idiag_inode) + "]";
}

bool has_open(pid_t pid, const std::string& socket) {
    std::error_code error;
    const fs::path folder = fs::path("/proc") / std::to_string(pid) / "fd";
    for (const auto& entry : fs::directory_iterator(folder, error))
        if (fs::read_symlink(entry.path(), error) == socket) return true;
    return false;
}

// One connection. Each direction reads and writes in turn; when one fails, both are closed.
class Connection : public std::enable_shared_from_this<Connection> {
  public:
    Connection(tcp::socket from, tcp::socket to) : ends_{std::move(from), std::move(to)} {}

    void pump() {
        forward(0);
        forward(1);
    }
    void close() {
        error_code ignored;
        for (tcp::socket& end : ends_)
            end.close(ignored);
    }

  private:
    void forward(std::size_t from) {
        ends_[from].async_read_some(
            asio::buffer(buffers_[from]),
            [self = shared_from_this(), from](const error_code& error, std::size_t size) {
                if (error) return self->close();
                asio::async_write(self->ends_[1 - from], asio::buffer(self->buffers_[from], size),
                                  [self, from](const error_code& failed, std::size_t) {
                                      if (failed) return self->close();
                                      self->forward(from);
                                  });
            });
    }

    std::array<tcp::socket, 2> ends_;
    std::array<std::array<char, 16 << 10>, 2> buffers_{};
};

}  // namespace

// Only the thread accesses these members, except for `thread` itself.
struct Proxies::Inside {
    struct Door {
        tcp::acceptor acceptor;
        std::uint8_t member;
        std::uint16_t port;
        std::uint16_t target;
    };
    struct Open {
        unsigned source;  // port of the member that connected
        std::uint16_t port;
        std::uint8_t to;
        std::weak_ptr<Connection> connection;
    };

    std::optional<std::uint8_t> owner(unsigned source, std::uint16_t port) const {
        const std::string inode = socket_of(source, port);
        if (inode.empty()) return std::nullopt;
        for (const auto& [member, pid] : pids)
            if (has_open(pid, inode)) return member;
        return std::nullopt;
    }

    bool is_cut(unsigned source, std::uint16_t port, std::uint8_t to) const {
        if (cuts.empty()) return false;
        const auto from = owner(source, port);
        return from && cuts.count({*from, to}) != 0;
    }

    void accept(Door& door) {
        door.acceptor.async_accept([this, &door](const error_code& error, tcp::socket socket) {
            if (error) return;
            admit(door, std::move(socket));
            accept(door);
        });
    }

    void admit(const Door& door, tcp::socket socket) {
        error_code error;
        const unsigned source = socket.remote_endpoint(error).port();
        if (error || is_cut(source, door.port, door.member)) return;
        tcp::socket on(io);
        on.connect({asio::ip::address_v4::loopback(), door.target}, error);
        if (error) return;
        on.set_option(tcp::no_delay(true), error);
        socket.set_option(tcp::no_delay(true), error);
        const auto connection = std::make_shared<Connection>(std::move(socket), std::move(on));
        connection->pump();
        std::erase_if(open, [](const Open& one) { return one.connection.expired(); });
        open.push_back({source, door.port, door.member, connection});
    }

    void close_cut() {
        for (const Open& one : open)
            if (const auto connection = one.connection.lock();
                connection && is_cut(one.source, one.port, one.to))
                connection->close();
    }

    // Runs `work` on the thread and waits until it is done.
    template <class Work>
    void do_inside(Work work) {
        std::promise<void> done;
        asio::post(io, [&] {
            work();
            done.set_value();
        });
        done.get_future().wait();
    }

    asio::io_context io;
    asio::executor_work_guard<asio::io_context::executor_type> guard{io.get_executor()};
    std::list<Door> doors;
    std::list<Open> open;
    std::map<std::uint8_t, pid_t> pids;
    std::set<std::pair<std::uint8_t, std::uint8_t>> cuts;
    std::thread thread;
};

Proxies::Proxies() : inside_(std::make_unique<Inside>()) {
    inside_->thread = std::thread([inside = inside_.get()] { inside->io.run(); });
}

Proxies::~Proxies() {
    inside_->io.stop();
    inside_->thread.join();
}

bool Proxies::serve(std::uint8_t member, std::uint16_t port, std::uint16_t target) {
    bool good = false;
    inside_->do_inside([&] {
        tcp::acceptor acceptor(inside_->io);
        error_code error;
        acceptor.open(tcp::v4(), error);
        acceptor.set_option(tcp::acceptor::reuse_address(true), error);
        acceptor.bind({asio::ip::address_v4::loopback(), port}, error);
        if (!error) acceptor.listen(64, error);
        if (error) return;
        inside_->doors.push_back({std::move(acceptor), member, port, target});
        inside_->accept(inside_->doors.back());
        good = true;
    });
    return good;
}

void Proxies::runs_as(std::uint8_t member, pid_t pid) {
    inside_->do_inside([&] { inside_->pids[member] = pid; });
}

void Proxies::cut(std::uint8_t a, std::uint8_t b) {
    inside_->do_inside([&] {
        inside_->cuts.insert({a, b});
        inside_->cuts.insert({b, a});
        inside_->close_cut();
    });
}

void Proxies::heal() {
    inside_->do_inside([&] { inside_->cuts.clear(); });
}

}  // namespace quorate::xv

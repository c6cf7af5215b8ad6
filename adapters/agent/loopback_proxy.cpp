#include "adapters/agent/loopback_proxy.hpp"

#include <fcntl.h>
#include <linux/filter.h>
#include <sys/socket.h>

#include <array>
#include <chrono>
#include <cmath>
#include <thread>
#include <utility>

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

#include "adapters/base/number.hpp"

namespace quorate::agent {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using SteadyClock = std::chrono::steady_clock;
using Seconds = std::chrono::duration<double>;

// An API server has one for each resource. Each takes two descriptors and two buffers.
constexpr long forwarded_connections_max = 1024;
constexpr std::size_t forwarding_buffer_size = 16 << 10;
constexpr std::chrono::milliseconds forwarding_check_period{50};
// TLS hides whether a request is in flight. Probably none is in a pause after an answer. A busy
// connection has no long pause, and must not depend on another machine for ever. The first pause is
// short: if it shrank from a long one, it would end just when a regular client asks again.
constexpr Seconds first_pause{0.1};
constexpr Seconds pause_halves_in{10};
constexpr Seconds last_pause_after{60};
constexpr Seconds answer_comes_within{10};  // by default etcd gives a request up after 7 s
// Neither request nor answer: a WINDOW_UPDATE and two PINGs of HTTP/2 in one record of TLS 1.3.
constexpr std::size_t flow_control_size_max = 13 + 2 * 17 + 22;
constexpr Seconds client_waits{20};  // gRPC has given the connection up by then

// Of the sockets that share an address, the kernel gives new connections to this one. They are
// numbered in the order in which they began to listen (socket(7), SO_ATTACH_REUSEPORT_CBPF).
bool give_connections_to(std::uint32_t socket_number, int listener) {
    sock_filter choice{BPF_RET | BPF_K, 0, 0, socket_number};
    const sock_fprog program{1, &choice};
    return ::setsockopt(listener, SOL_SOCKET, SO_ATTACH_REUSEPORT_CBPF, &program, sizeof program) ==
           0;
}

struct ProxyTarget {
    std::optional<etcd::Url> leader;
    bool is_closed = false;
};

// Its waiting operations keep it alive.
class ForwardedConnection : public std::enable_shared_from_this<ForwardedConnection> {
  public:
    ForwardedConnection(tcp::socket client, std::shared_ptr<const ProxyTarget> target)
        : target_(std::move(target)),
          client_(std::move(client)),
          leader_(client_.get_executor()),
          resolver_(client_.get_executor()),
          timer_(client_.get_executor()) {
        ::fcntl(client_.native_handle(), F_SETFD, FD_CLOEXEC);
    }

    void check() {
        if (!client_.is_open()) return;
        const SteadyClock::time_point now = SteadyClock::now();
        if (!leader_is_connected_ && (target_->is_closed || now - active_at_ >= client_waits))
            return end();
        if (!url_ && target_->leader) connect(*target_->leader);
        if (!target_->is_closed && (!target_->leader || target_->leader == url_))
            wanted_at_ = now;
        else if (!leader_is_connected_ || is_at_a_pause(now))
            return end();
        timer_.expires_after(forwarding_check_period);
        timer_.async_wait([self = shared_from_this()](error_code) { self->check(); });
    }

  private:
    using Buffer = std::array<char, forwarding_buffer_size>;

    bool is_at_a_pause(SteadyClock::time_point now) const {
        const Seconds unwanted_for = now - wanted_at_;
        if (unwanted_for >= last_pause_after) return true;
        // A former leader may never answer.
        if (target_->is_closed && asked_at_ && now - *asked_at_ < answer_comes_within) return false;
        return now - active_at_ >= first_pause / std::exp2(unwanted_for / pause_halves_in);
    }

    void note_bytes(const tcp::socket& from, std::size_t size) {
        active_at_ = SteadyClock::now();
        if (size <= flow_control_size_max) return;
        asked_at_ =
            &from == &client_ ? std::optional(asked_at_.value_or(active_at_)) : std::nullopt;
    }

    void connect(const etcd::Url& url) {
        url_ = url;
        auto connected = [this, self = shared_from_this()](error_code error, const tcp::endpoint&) {
            if (error) return end();
            leader_is_connected_ = true;
            for (tcp::socket* socket : {&client_, &leader_})
                socket->set_option(tcp::no_delay(true), error);
            ::fcntl(leader_.native_handle(), F_SETFD, FD_CLOEXEC);
            copy(client_, requests_, leader_);
            copy(leader_, answers_, client_);
        };
        resolver_.async_resolve(
            url.host, url.port,
            [this, connected](error_code error, const tcp::resolver::results_type& addresses) {
                if (error || !client_.is_open()) return end();
                asio::async_connect(leader_, addresses, connected);
            });
    }

    void copy(tcp::socket& from, Buffer& buffer, tcp::socket& to) {
        const auto written = [&, self = shared_from_this()](error_code error, std::size_t) {
            error ? end() : copy(from, buffer, to);
        };
        from.async_read_some(asio::buffer(buffer),
                             [&, written](error_code error, std::size_t size) {
                                 if (error) return end();
                                 note_bytes(from, size);
                                 asio::async_write(to, asio::buffer(buffer, size), written);
                             });
    }

    void end() {
        error_code ignored;
        for (tcp::socket* socket : {&client_, &leader_}) {
            // Asio opens sockets without FD_CLOEXEC, so a child of the agent may have a copy.
            socket->shutdown(tcp::socket::shutdown_both, ignored);
            socket->close(ignored);
        }
    }

    std::shared_ptr<const ProxyTarget> target_;
    tcp::socket client_;
    tcp::socket leader_;
    tcp::resolver resolver_;
    asio::steady_timer timer_;
    std::optional<etcd::Url> url_;
    bool leader_is_connected_ = false;
    SteadyClock::time_point active_at_ = SteadyClock::now();
    SteadyClock::time_point wanted_at_ = SteadyClock::now();
    std::optional<SteadyClock::time_point> asked_at_;  // of the first request since the last answer
    Buffer requests_;
    Buffer answers_;
};

void accept_until_closed(std::shared_ptr<tcp::acceptor> acceptor,
                         std::shared_ptr<const ProxyTarget> target) {
    tcp::acceptor& listener = *acceptor;
    listener.async_accept([acceptor, target](error_code error, tcp::socket client) {
        if (error == asio::error::invalid_argument || target->is_closed) return;
        // Each connection has a share of the target.
        if (!error && target.use_count() < forwarded_connections_max)
            std::make_shared<ForwardedConnection>(std::move(client), target)->check();
        if (error) std::this_thread::sleep_for(forwarding_check_period);  // descriptors are short
        accept_until_closed(acceptor, target);
    });
}

}  // namespace

struct LoopbackProxy::Forwarding {
    ~Forwarding() { context.stop(); }

    asio::io_context context;
    asio::executor_work_guard<asio::io_context::executor_type> open{context.get_executor()};
    std::shared_ptr<ProxyTarget> target;  // of the last listen(); only `thread` uses its content
    std::jthread thread{[this] { context.run(); }};
};

LoopbackProxy::LoopbackProxy(etcd::Url address) : address_(std::move(address)) {}
LoopbackProxy::~LoopbackProxy() = default;

void LoopbackProxy::listen(bool etcd_listens) {
    if (listener_) return;
    error_code error;
    const tcp::endpoint at(asio::ip::make_address(address_.host, error),
                           parse_number<std::uint16_t>(address_.port).value_or(0));
    FileDescriptor listener(::socket(at.protocol().family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
    const int on = 1;
    for (const int option : {SO_REUSEADDR, SO_REUSEPORT})
        ::setsockopt(listener.get(), SOL_SOCKET, option, &on, sizeof on);
    if (error || ::bind(listener.get(), at.data(), static_cast<socklen_t>(at.size())) != 0 ||
        ::listen(listener.get(), SOMAXCONN) != 0 ||
        !give_connections_to(etcd_listens ? 1 : 0, listener.get()))
        return;
    if (!forwarding_) forwarding_ = std::make_unique<Forwarding>();
    auto acceptor = std::make_shared<tcp::acceptor>(forwarding_->context);
    acceptor->assign(at.protocol(), ::fcntl(listener.get(), F_DUPFD_CLOEXEC, 0), error);
    if (error) return;
    listener_ = std::move(listener);
    leader_.reset();
    forwarding_->target = std::make_shared<ProxyTarget>();
    asio::post(forwarding_->context,
               std::bind_front(accept_until_closed, std::move(acceptor), forwarding_->target));
}

bool LoopbackProxy::shares_port_with_next_etcd() {
    if (listener_) give_connections_to(0, listener_.get());
    return listens();
}

void LoopbackProxy::forward_to(std::optional<etcd::Url> leader) {
    if (!listener_ || leader == std::exchange(leader_, leader)) return;
    asio::post(forwarding_->context,
               [target = forwarding_->target, leader] { target->leader = leader; });
}

void LoopbackProxy::close() {
    if (!listener_) return;
    // This frees the port at once, although the other thread still has the socket.
    ::shutdown(listener_.get(), SHUT_RDWR);
    listener_.reset();
    asio::post(forwarding_->context, [target = forwarding_->target] { target->is_closed = true; });
}

}  // namespace quorate::agent

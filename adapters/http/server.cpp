#include "adapters/http/server.hpp"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <cerrno>
#include <cstring>
#include <list>
#include <optional>
#include <utility>
#include <variant>

#include "adapters/clock/clock.hpp"
#include "adapters/http/strangers.hpp"
#include "adapters/http/stream.hpp"

namespace quorate::http {
namespace {

namespace beast = boost::beast::http;

constexpr std::uint32_t head_bytes_max = 8 * 1024;
constexpr int drops_max = 16;  // reads of what a client sends after its answer
constexpr Span pause_without_room = milliseconds(100);

constexpr std::string_view unix_scheme = "unix:";

struct Place {
    sockaddr_storage address{};
    socklen_t size = 0;  // 0: the text is not a valid address
};

Place socket_place(const std::string& path) {
    Place place;
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (path.empty() || path.size() >= sizeof address.sun_path) return place;
    path.copy(address.sun_path, path.size());
    std::memcpy(&place.address, &address, sizeof address);
    place.size = sizeof address;
    return place;
}

Place port_place(const std::string& text) {
    Place place;
    const std::size_t colon = text.rfind(':');
    if (colon == std::string::npos) return place;
    std::string host = text.substr(0, colon);
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    addrinfo wanted{};
    wanted.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV | AI_PASSIVE;
    wanted.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (::getaddrinfo(host.c_str(), text.c_str() + colon + 1, &wanted, &found) != 0) return place;
    std::memcpy(&place.address, found->ai_addr, found->ai_addrlen);
    place.size = found->ai_addrlen;
    ::freeaddrinfo(found);
    return place;
}

bool prepare_port(int socket) {
    // The kernel passes a connection on only when it has data, so that a connection with a request
    // is answered at once, however many others are open. Not every sandbox supports this.
    const int seconds_without_data = 10;
    ::setsockopt(socket, IPPROTO_TCP, TCP_DEFER_ACCEPT, &seconds_without_data,
                 sizeof seconds_without_data);
    const int on = 1;
    return ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0;
}

// 0, or errno.
int listen_at(const Place& place, Descriptor& socket) {
    const int family = place.address.ss_family;
    const int number = ::socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (number < 0) return errno;
    if (const int error = socket.open(number); error != 0) return error;
    // bind() gives the socket file the mode of the unbound socket.
    const bool ready = family == AF_UNIX ? ::fchmod(number, 0600) == 0 : prepare_port(number);
    const auto* address = reinterpret_cast<const sockaddr*>(&place.address);
    const bool listens =
        ready && ::bind(number, address, place.size) == 0 && ::listen(number, SOMAXCONN) == 0;
    return listens ? 0 : errno;
}

std::string number_in(const sockaddr_storage& address, socklen_t size) {
    std::array<char, NI_MAXHOST> text{};
    if (address.ss_family == AF_UNIX ||
        ::getnameinfo(reinterpret_cast<const sockaddr*>(&address), size, text.data(), text.size(),
                      nullptr, 0, NI_NUMERICHOST) != 0)
        return "";
    const std::string_view number = text.data();
    constexpr std::string_view mapped = "::ffff:";  // RFC 4291 2.5.5.2
    return std::string(number.starts_with(mapped) ? number.substr(mapped.size()) : number);
}

// With the handshake. TLS may pad each byte of a request to 16 KiB.
constexpr std::size_t stranger_bytes_max = 64 << 10;

// Collects the bytes of one request.
class RequestReader {
  public:
    RequestReader(const Serving& serving, std::size_t body_max)
        : serving_(serving), body_max_(body_max) {
        parser_.header_limit(head_bytes_max);
        parser_.body_limit(body_max);
    }

    // Takes what it can use off `received`. Returns the call, or the page that refuses it. nullopt:
    // the request is not complete yet.
    std::optional<std::variant<Call, Page>> take(std::string& received, Call call) {
        boost::system::error_code error;
        while (!received.empty() && !parser_.is_done() && !error) {
            const std::size_t taken = parser_.put(boost::asio::buffer(received), error);
            received.erase(0, taken);
            bytes_taken_ += taken;
        }
        // Beast's limits do not cover the lines before chunks, or the fields after the last one.
        if ((error == beast::error::need_more && received.size() > head_bytes_max) ||
            bytes_taken_ > head_bytes_max + body_max_)
            error = beast::error::header_limit;
        if (error && error != beast::error::need_more) return refusal(error);
        if (!parser_.is_done()) return std::nullopt;
        const auto& request = parser_.get();
        const std::string_view target = request.target();
        call.method = request.method_string();
        call.path = target.substr(0, target.find('?'));
        call.body = request.body();
        if (call.method == serving_.method || (serving_.method == "GET" && is_head())) return call;
        return Page{405, "method not allowed; use " + serving_.method + "\n"};
    }

    bool is_head() const { return parser_.get().method() == beast::verb::head; }

  private:
    Page refusal(boost::system::error_code error) const {
        if (error == beast::error::header_limit)
            return {431, "the request headers are too large\n"};
        if (error != beast::error::body_limit) return {400, "the request is not valid HTTP\n"};
        return {413, "the request body is limited to " + std::to_string(body_max_) + " bytes\n"};
    }

    const Serving& serving_;
    const std::size_t body_max_;
    std::size_t bytes_taken_ = 0;
    beast::request_parser<beast::string_body> parser_;
};

}  // namespace

struct Server::Running : std::enable_shared_from_this<Server::Running> {
    Running(Loop& its_loop, Serving its_serving)
        : loop(its_loop), listening(its_loop), retry(its_loop), serving(std::move(its_serving)) {}

    void accept();
    void accept_later();
    void make_room_for(const std::string& address);

    Loop& loop;
    Descriptor listening;
    Timer retry;
    Serving serving;
    Strangers strangers;
    std::list<Connection*> open;  // the one that has been idle for longest comes first
};

// It lives as long as a callback waits for it.
struct Server::Connection : std::enable_shared_from_this<Server::Connection> {
    Connection(std::shared_ptr<Running> its_server, std::string its_address)
        : server(std::move(its_server)),
          address(std::move(its_address)),
          socket(server->loop),
          limit(server->loop) {}
    ~Connection() { end(); }

    void start(int number) {
        if (socket.open(number) != 0) return;
        place = server->open.insert(server->open.end(), this);
        const auto tls = server->serving.tls ? server->serving.tls() : nullptr;
        if (server->serving.tls && !tls) return end();
        stream.emplace(number, tls.get());
        limit.set(server->serving.patience, [this] { end(); });
        read();
    }

    // It is in the server's list while its socket is open.
    void end() {
        if (!socket.is_open()) return;
        server->open.erase(place);
        socket.close();
        const auto last_owner = std::move(awaiting_answer);
    }

    void await(Moved what, void (Connection::*then)()) {
        const auto go_on = [self = shared_from_this(), then] {
            self->server->open.splice(self->server->open.end(), self->server->open, self->place);
            (self.get()->*then)();
        };
        if (what == Moved::waits_to_write)
            socket.when_writable(go_on);
        else
            socket.when_readable(go_on);
    }

    void read() {
        Moved moved = Moved::some;
        while ((moved = read_some()) == Moved::some) {
            const Call caller{{}, {}, {}, address, stream->tls()};
            if (!request) begin_request(caller);
            if (const auto taken = request->take(text, caller))
                return std::visit([this](const auto& one) { answer(one); }, *taken);
            if (!is_known && !is_kept && stream->encrypted_bytes_read() > stranger_bytes_max)
                return end();
        }
        if (moved == Moved::ended) return part();
        await(moved, &Connection::read);
    }

    Moved read_some() {
        const bool was_counted = stream->has_answered_handshake();
        const Moved moved = stream->read(text);
        if (server->serving.is_known && !was_counted && stream->has_answered_handshake())
            server->strangers.count_handshake(address, clock::since_boot());
        return moved;
    }

    void begin_request(const Call& caller) {
        const Serving& serving = server->serving;
        is_known = !serving.is_known || serving.is_known(caller);
        if (is_known && serving.is_known) server->strangers.exempt(address, clock::since_boot());
        request.emplace(
            serving, is_known ? serving.body_max : std::min(serving.body_max, stranger_body_max));
    }

    void answer(const Call& call) {
        if (!server->serving.answer_later) return answer(server->serving.answer(call));
        awaiting_answer = shared_from_this();
        // A weak pointer, because another thread may destroy the last copy of this function.
        server->serving.answer_later(call, [weak = weak_from_this()](const Page& page) {
            const auto self = weak.lock();
            if (self && std::exchange(self->awaiting_answer, nullptr)) self->answer(page);
        });
    }

    void answer(const Page& page) {
        const bool without_body = request->is_head();
        goes_on = is_known && page.status == 200 && server->serving.kept != Span{};
        text = "HTTP/1.1 " + std::to_string(page.status) + " \r\nContent-Type: " + page.type +
               "\r\nContent-Length: " + std::to_string(page.body.size()) +
               (goes_on ? "" : "\r\nConnection: close") + "\r\n\r\n" +
               (without_body ? "" : page.body);
        written = 0;
        write();
    }

    void write() {
        Moved moved = Moved::some;
        while (written < text.size() && moved == Moved::some)
            moved = stream->write(text, written);
        if (moved != Moved::some && moved != Moved::ended) return await(moved, &Connection::write);
        if (moved == Moved::ended || !goes_on) return part();
        if (!std::exchange(is_kept, true)) limit.set(server->serving.kept, [this] { end(); });
        text.clear();
        request.reset();
        await(Moved::waits_to_read, &Connection::read);
    }

    // Lets the client close the connection. If it were closed here while the client still sends, it
    // would be reset, and the client might lose the answer, or the reason why its certificate was
    // refused.
    void part() {
        stream->finish();
        drain();
    }

    void drain() {
        for (; drops < drops_max; ++drops) {
            const Moved moved = stream->drop();
            if (moved == Moved::waits_to_read) return await(moved, &Connection::drain);
            if (moved == Moved::ended) break;
        }
        end();
    }

    std::shared_ptr<Running> server;
    const std::string address;
    Descriptor socket;
    Timer limit;
    std::list<Connection*>::iterator place;
    std::shared_ptr<Connection> awaiting_answer;  // itself, while no callback keeps it alive
    std::optional<Stream> stream;
    std::optional<RequestReader> request;
    std::string text;  // what the reader has not used yet, then the answer
    std::size_t written = 0;
    bool goes_on = false;  // after this answer
    bool is_kept = false;
    bool is_known = false;  // at its last request
    int drops = 0;
};

void Server::Running::accept() {
    listening.when_readable([self = shared_from_this()] {
        sockaddr_storage from{};
        socklen_t size = sizeof from;
        const int number = ::accept4(self->listening.number(), reinterpret_cast<sockaddr*>(&from),
                                     &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (number < 0 && errno != EAGAIN && errno != ECONNABORTED) return self->accept_later();
        if (number >= 0) {
            const std::string address = number_in(from, size);
            if (self->serving.is_expected && self->serving.is_expected(address))
                self->strangers.exempt(address, clock::since_boot());
            if (!self->serving.is_known ||
                self->strangers.may_connect(address, clock::since_boot())) {
                self->make_room_for(address);
                std::make_shared<Connection>(self, address)->start(number);
            } else {
                ::close(number);
            }
        }
        self->accept();
    });
}

// No descriptor or no memory is left. The client still waits, so the socket stays readable, and an
// immediate retry would keep the loop busy.
void Server::Running::accept_later() {
    if (!open.empty()) open.front()->end();
    retry.set(pause_without_room, [self = shared_from_this()] { self->accept(); });
}

void Server::Running::make_room_for(const std::string& address) {
    const auto same = [&](const Connection* one) { return one->address == address; };
    const auto idle = std::find_if(open.begin(), open.end(), same);
    const Instant now = clock::since_boot();
    const auto is_stranger = [&](const Connection* one) {
        return serving.is_known && !one->is_known && !strangers.is_exempt(one->address, now);
    };
    if (std::ranges::count_if(open, is_stranger) >= std::ptrdiff_t{stranger_connections_max})
        (*std::ranges::find_if(open, is_stranger))->end();
    else if (std::count_if(idle, open.end(), same) >= std::ptrdiff_t{connections_per_address_max})
        (*idle)->end();
    else if (open.size() >= connections_max)
        open.front()->end();
}

Server::Server(std::shared_ptr<Running> running) : running_(std::move(running)) {}

Server::~Server() {
    running_->retry.cancel();
    running_->listening.close();
    while (!running_->open.empty())
        running_->open.front()->end();
}

std::uint16_t Server::port() const {
    sockaddr_storage own{};
    socklen_t size = sizeof own;
    ::getsockname(running_->listening.number(), reinterpret_cast<sockaddr*>(&own), &size);
    if (own.ss_family == AF_INET) return ntohs(reinterpret_cast<const sockaddr_in&>(own).sin_port);
    if (own.ss_family != AF_INET6) return 0;
    return ntohs(reinterpret_cast<const sockaddr_in6&>(own).sin6_port);
}

Result<std::unique_ptr<Server>> Server::start(Loop& loop, const std::string& address,
                                              Serving serving) {
    const Place place = address.starts_with(unix_scheme)
                            ? socket_place(address.substr(unix_scheme.size()))
                            : port_place(address);
    if (place.size == 0) return refused("is neither HOST:PORT nor unix:PATH", address);
    auto running = std::make_shared<Running>(loop, std::move(serving));
    if (const int error = listen_at(place, running->listening); error != 0)
        return refused(std::strerror(error), address);
    running->accept();
    return std::unique_ptr<Server>(new Server(std::move(running)));
}

}  // namespace quorate::http

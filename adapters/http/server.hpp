// A small HTTP server. It serves an agent's pages to probes and scrapers and, under TLS, takes the
// reports of other agents (adapters/peer).
//
// Idle connections do not block new ones: at a limit, the connection that has been idle for longest
// is closed, never the newest.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "adapters/base/loop.hpp"
#include "adapters/base/result.hpp"

// OpenSSL's SSL_CTX and SSL. Only few files include its headers.
struct ssl_ctx_st;
struct ssl_st;

namespace quorate::http {

struct Page {
    unsigned status = 200;
    std::string body;
    std::string type = "text/plain; charset=utf-8";
};

struct Call {
    std::string_view method;
    std::string_view path;  // without a query
    std::string_view body;
    std::string_view address;     // IP address of the client; empty on a unix socket
    const ssl_st* tls = nullptr;  // of the connection; it has the client's certificate
};

// Sends the answer. To be called on the loop, at most once; it does nothing if the client has gone.
using Respond = std::function<void(const Page&)>;

struct Serving {
    std::function<Page(const Call&)> answer = {};  // called on the loop
    std::string method = "GET";                    // others are refused; GET includes HEAD
    std::size_t body_max = 0;                      // bytes; a longer one is refused
    Span patience = seconds(10);  // for a connection's first request and its answer
    // After a first request that was answered with 200, a connection may send more requests for
    // this long. Zero: it may send only one.
    Span kept = {};
    // Called for each new connection; null closes it. The handshake checks the client before any
    // HTTP is read. TLS writes may raise SIGPIPE, so the loop's thread has to block it. Not set:
    // plain HTTP.
    std::function<std::shared_ptr<ssl_ctx_st>()> tls = {};
    // Instead of `answer`, for pages that take time. The Call is valid only during the call.
    std::function<void(const Call&, Respond)> answer_later = {};
    // Called before each request is read; the Call has only its address and its TLS. A caller that
    // is not known may send one request of `stranger_body_max`, and cannot connect often
    // (strangers.hpp). Not set: every caller is known.
    std::function<bool(const Call&)> is_known = {};
    // Whether a known caller is expected at this address, which strangers must not keep out.
    std::function<bool(const std::string& address)> is_expected = {};
};

inline constexpr std::size_t stranger_body_max = 4 << 10;  // bytes
inline constexpr std::size_t stranger_connections_max = 16;

// Limits for one server, and for one client address. Together with a second server this leaves room
// for the agent's own files when the limit of open files is 1024.
inline constexpr std::size_t connections_max = 256;
inline constexpr std::size_t connections_per_address_max = 64;

class Server {
  public:
    // `address`: HOST:PORT, where HOST is an IP address and port 0 means any free port; or
    // unix:PATH, which only the same user may connect to. Refused when the address is in use.
    static Result<std::unique_ptr<Server>> start(Loop& loop, const std::string& address,
                                                 Serving serving);
    ~Server();  // closes all connections
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    std::uint16_t port() const;  // 0: it listens on a unix socket

  private:
    struct Running;
    struct Connection;
    explicit Server(std::shared_ptr<Running> running);
    std::shared_ptr<Running> running_;
};

}  // namespace quorate::http

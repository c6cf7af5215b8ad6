// An HTTP server on 127.0.0.1 that answers as a test says. It plays what no real server here can:
// Amazon's services for credentials, and servers that are overloaded, broken or hostile.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace quorate::test {

struct HttpRequest {
    std::string method;
    std::string target;                          // the path and the query
    std::map<std::string, std::string> headers;  // by name in lower case
    std::string body;

    std::string header(const std::string& name) const;  // empty: it was not sent
};

struct HttpAnswer {
    int status = 200;
    std::string body = {};
    std::vector<std::string> headers = {};      // "Name: value"
    std::size_t cut_after = std::string::npos;  // bytes of the body until the connection is closed
};

enum class Serving {
    in_turn,      // one request at a time; each connection is closed after its answer
    in_parallel,  // a thread for each connection, which stays open
};

class ScriptedServer {
  public:
    // `script` is called on the server's threads.
    explicit ScriptedServer(std::function<HttpAnswer(const HttpRequest&)> script,
                            Serving serving = Serving::in_turn);
    ~ScriptedServer();

    std::string address(const std::string& host = "127.0.0.1") const;  // HOST:PORT
    std::string url(const std::string& host = "127.0.0.1") const {
        return "http://" + address(host);
    }
    std::vector<HttpRequest> requests() const;        // all so far
    int connections() const { return connections_; }  // accepted so far

  private:
    void accept_all();
    bool serve(int connection);  // one request; false: the connection has ended

    std::function<HttpAnswer(const HttpRequest&)> script_;
    Serving serving_;
    std::atomic<int> connections_ = 0;
    int listener_ = -1;
    std::uint16_t port_ = 0;
    mutable std::mutex mutex_;
    std::vector<HttpRequest> requests_;
    std::thread thread_;
};

}  // namespace quorate::test

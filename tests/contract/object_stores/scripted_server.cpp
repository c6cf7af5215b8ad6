#include "tests/contract/object_stores/scripted_server.hpp"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cctype>
#include <cerrno>
#include <sstream>
#include <system_error>

namespace quorate::test {
namespace {

// False: the client has closed the connection.
bool receive_more(int connection, std::string& bytes) {
    std::array<char, 1 << 16> buffer;
    const ssize_t size = ::read(connection, buffer.data(), buffer.size());
    if (size > 0) bytes.append(buffer.data(), static_cast<std::size_t>(size));
    return size > 0;
}

void send_all(int connection, const std::string& bytes) {
    ::send(connection, bytes.data(), bytes.size(), MSG_NOSIGNAL);
}

HttpRequest parse_head(const std::string& head) {
    HttpRequest request;
    std::istringstream lines(head);
    std::string line;
    lines >> request.method >> request.target;
    std::getline(lines, line);
    while (std::getline(lines, line, '\r') && lines.ignore()) {
        std::string name = line.substr(0, line.find(':'));
        for (char& c : name)
            c = static_cast<char>(std::tolower(c));
        request.headers[name] = line.substr(name.size() + 2);
    }
    return request;
}

}  // namespace

std::string HttpRequest::header(const std::string& name) const {
    return headers.contains(name) ? headers.at(name) : "";
}

ScriptedServer::ScriptedServer(std::function<HttpAnswer(const HttpRequest&)> script,
                               Serving serving)
    : script_(std::move(script)),
      serving_(serving),
      listener_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in own{};
    own.sin_family = AF_INET;
    ::inet_pton(AF_INET, "127.0.0.1", &own.sin_addr);
    socklen_t size = sizeof own;
    auto* const generic = reinterpret_cast<sockaddr*>(&own);
    if (::bind(listener_, generic, size) != 0 || ::listen(listener_, 64) != 0 ||
        ::getsockname(listener_, generic, &size) != 0)
        throw std::system_error(errno, std::generic_category(), "listen");
    port_ = ntohs(own.sin_port);
    thread_ = std::thread([this] { accept_all(); });
}

void ScriptedServer::accept_all() {
    std::map<int, std::thread> open;
    for (int next; (next = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;) {
        ++connections_;
        if (serving_ == Serving::in_turn) {
            serve(next);
            ::close(next);
            continue;
        }
        open[next] = std::thread([this, next] {
            while (serve(next)) {
            }
            ::shutdown(next, SHUT_RDWR);
        });
    }
    for (auto& [connection, thread] : open) {
        ::shutdown(connection, SHUT_RDWR);
        thread.join();
        ::close(connection);
    }
}

ScriptedServer::~ScriptedServer() {
    ::shutdown(listener_, SHUT_RDWR);
    thread_.join();
    ::close(listener_);
}

std::string ScriptedServer::address(const std::string& host) const {
    return host + ":" + std::to_string(port_);
}

std::vector<HttpRequest> ScriptedServer::requests() const {
    const std::lock_guard lock(mutex_);
    return requests_;
}

bool ScriptedServer::serve(int connection) {
    std::string bytes;
    while (bytes.find("\r\n\r\n") == std::string::npos)
        if (!receive_more(connection, bytes) || bytes.front() == '\x16')
            return false;  // that is TLS
    const std::size_t head_end = bytes.find("\r\n\r\n");
    HttpRequest request = parse_head(bytes.substr(0, head_end + 2));
    request.body = bytes.substr(head_end + 4);
    if (!request.header("expect").empty()) send_all(connection, "HTTP/1.1 100 Continue\r\n\r\n");
    while (request.body.size() < std::stoul("0" + request.header("content-length")))
        if (!receive_more(connection, request.body)) return false;
    const HttpAnswer answer = script_(request);
    {
        const std::lock_guard lock(mutex_);
        requests_.push_back(request);
    }
    std::string text = "HTTP/1.1 " + std::to_string(answer.status) +
                       " Scripted\r\nContent-Length: " + std::to_string(answer.body.size()) +
                       "\r\n";
    if (serving_ == Serving::in_turn) text += "Connection: close\r\n";
    for (const std::string& line : answer.headers)
        text += line + "\r\n";
    send_all(
        connection,
        text + "\r\n" + answer.body.substr(0, request.method == "HEAD" ? 0 : answer.cut_after));
    return answer.cut_after == std::string::npos;
}

}  // namespace quorate::test

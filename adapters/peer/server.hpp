// Takes the reports of other agents and answers each with this agent's own report. Uses HTTPS on a
// port or a unix socket, with TLS 1.3 in both directions. The handshake accepts only the
// certificates of agents, so that no request of another program is ever read. Certificates, also
// the CA's, may be renewed while the server runs: new connections use the files as they are
// then, and no connection lasts longer than ten minutes. Of the agent's state, the server holds
// only which reports it has accepted.
//
// Handlers are called on a thread of the server, one after the other, until the destructor has
// returned. While one of them waits, no other agent gets an answer.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "adapters/base/result.hpp"
#include "adapters/peer/address.hpp"
#include "adapters/peer/files.hpp"
#include "adapters/peer/hashing.hpp"
#include "adapters/peer/signed_report.hpp"

namespace quorate::peer {

struct Handlers {
    // The present report of this agent; nullopt: it does not know its cluster yet.
    std::function<std::optional<PeerReport>()> report;
    std::function<void(Ordinal from, PeerReport report)> on_report;
    // The address from which the agent connected, empty on a unix socket. Called with each report.
    std::function<void(Ordinal from, std::string address)> came_from = [](Ordinal,
                                                                          const std::string&) {};
    // `what`: one line, with the cause and the next step.
    std::function<void(Doubt doubt, std::string what)> doubted = [](Doubt, const std::string&) {};
    // Client::drain(). `member` is as the other agent sent it. True: the member has no clients now.
    std::function<bool(std::string_view member)> drain = [](std::string_view) { return false; };
    // Client::hash(). Must not wait.
    std::function<HashProgress(Ordinal from, const HashRequest&)> hash =
        [](Ordinal, const HashRequest&) { return ContentHash{}; };
    // Client::local_backup(). It reads a disk, which may hang, so a thread of its own calls it.
    std::function<Result<std::string>(std::string_view request)> local_backup =
        [](std::string_view) { return refused("has no local backup", "this replica"); };
};

class Server {
  public:
    // Replaces whatever is at a unix socket: the agent's lock guarantees that no other agent
    // listens there. A port must be free.
    static Result<std::unique_ptr<Server>> start(const Address& address, const Files& files,
                                                 Ordinal self, Handlers handlers);
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;
    ~Server();  // ends open connections and removes a unix socket

    // With the port that was chosen.
    const Address& address() const;

  private:
    struct Running;
    explicit Server(std::unique_ptr<Running> running);

    std::unique_ptr<Running> running_;
};

}  // namespace quorate::peer

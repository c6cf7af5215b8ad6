// The servers of `quorate up`: server K is in D/server-K and listens on 127.0.0.(K+1). One process
// owns all their directories, so it lists servers without a token, and the servers can agree on a
// change while none of them runs.
#pragma once

#include <cstdint>
#include <map>

#include "adapters/machine/file_lock.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/shared_files.hpp"
#include "core/consensus/participant.hpp"

namespace quorate::servers {

// Writes the directories of a new cluster. `first_files` adds files to server 0 before they are
// in place. After a crash, scale_on_loopback() adds the servers that are missing.
Result<void> found_on_loopback(const machine::Layout& any, const machine::SharedConfig& config,
                               std::uint32_t replicas, const WriteDirectory& first_files);

// Whether scale_on_loopback() would change something, by what this server has accepted last.
bool needs_scaling(const machine::Layout& layout, std::uint32_t replicas);
// Makes the first `replicas` servers the desired ones, and writes a directory for each of them that
// has none. `ask`: through the server of `layout`, or with it. Unavailable: no majority answers.
Result<void> scale_on_loopback(const machine::Layout& layout, std::uint32_t replicas,
                               const AskChange& ask);

// The server whose copies are the newest, for a command that reads them while no server runs.
machine::Layout newest_server(const machine::Layout& any);

// Runs the part of each server in the agreement in this process. No server can start meanwhile.
class StoppedServers {
  public:
    // Refused: a server runs.
    static Result<StoppedServers> open(const machine::Layout& any);

    // The copies of all servers are current when it returns.
    Result<consensus::ChangeReply> ask(consensus::Change change);
    AskChange asker() { return std::bind_front(&StoppedServers::ask, this); }

  private:
    struct Stopped {
        machine::Layout layout;
        std::string own_etcd;
        machine::FileLock lock;
        consensus::Participant participant;
    };
    Result<void> carry_out(Ordinal first, consensus::Ready ready);

    std::map<Ordinal, Stopped> servers_;
    Instant now_;  // moves on only when all messages are delivered
    std::optional<consensus::RequestEnded> ended_;
};

}  // namespace quorate::servers

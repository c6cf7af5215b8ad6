// Sends a report to one other agent and returns that agent's own report: an HTTPS request, which
// ends at its deadline. May be used from any thread, one call at a time.
#pragma once

#include <memory>

#include "adapters/base/result.hpp"
#include "adapters/peer/address.hpp"
#include "adapters/peer/files.hpp"
#include "adapters/peer/hashing.hpp"
#include "adapters/peer/signed_report.hpp"
#include "core/base/instant.hpp"

namespace quorate::peer {

class Client {
  public:
    // The files are read again when they have changed, and the next report uses the new ones.
    Client(Address address, Files files, Ordinal self, Ordinal peer);
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;
    ~Client();

    // Refused: the program that answers is not that replica's agent, or it does not trust this
    // agent, or this agent has no certificate. Unavailable: no agent answers, or it does not know
    // its cluster yet. Unknown: the report may have arrived, and there was no answer.
    Result<PeerReport> exchange(const PeerReport& own, Span deadline);

    // Asks the other agent to send the clients of its member elsewhere, because that member is
    // about to be removed by a scale-down. Returns when their requests have ended.
    Result<void> drain(MemberId member, Span deadline);

    // Also refused by an agent of a release that hashes no file.
    Result<HashProgress> hash(const HashRequest& request, Span deadline);

    // Both texts are those of adapters/backup/local_copy.hpp. Also refused by an agent of a release
    // that has no local backup.
    Result<std::string> local_backup(std::string request, Span deadline);

    // Whether both ends trust each other; reports nothing. Fails as exchange() does.
    Result<void> reach(Span deadline);

  private:
    struct Wire;
    std::unique_ptr<Wire> wire_;
};

}  // namespace quorate::peer

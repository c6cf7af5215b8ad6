// A signed report must prove its sender to be accepted. An agent may report only for its own
// replica: its certificate names the ordinal, and the sender in the report must be the same.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/model/peer.hpp"

namespace quorate::peer {

// The one DNS name in the certificate of a replica's agent.
std::string agent_name(Ordinal ordinal);

// The replica whose agent has these names; nullopt: none, or several.
std::optional<Ordinal> agent_named(const std::vector<std::string>& names);

struct SignedReport {
    Ordinal from;
    Ordinal to;
    PeerReport report;
    std::uint64_t session = 0;
    // Only in an answer.
    std::uint64_t answers = 0;  // the sequence number of the report that it answers
    bool taken = false;         // false: not sent in the present session; send it again
};

// Why a signed report is not accepted.
enum class Doubt {
    other_ca,         // its certificate is not of this cluster
    expired,          // its certificate has expired, or is not valid yet
    stranger,         // its certificate was not issued to an agent
    other_sender,     // it names another replica than its certificate
    other_addressee,  // it is addressed to another replica
    other_lineage,    // it is of another cluster
    replayed,         // this report, or a later one, was accepted before
    unlisted_key,     // the list of servers has another key for its replica, or none
};
const char* name_of(Doubt doubt);
// The explanation, with the next step.
const char* meaning_of(Doubt doubt);

struct Verdict {
    std::optional<Doubt> doubt;
    bool taken = false;
    std::uint64_t session = 0;  // for the next signed report; a new one when not taken
};

// Accepts each report once. A signed report must name a session that this agent has opened since it
// started. Only an answer to the sender contains the number of its session. Within one session,
// sequence numbers must rise. So a recorded signed report that is sent again is not accepted.
class Sessions {
  public:
    explicit Sessions(Ordinal self) : self_(self) {}

    // `certified`: the replica whose agent the connection's certificate names.
    Verdict judge(const SignedReport& signed_report, std::optional<Ordinal> certified,
                  const PeerReport& own);

  private:
    struct Session {
        std::uint64_t number = 0;
        std::uint64_t boot = 0;
        std::uint64_t sequence = 0;
    };

    const Ordinal self_;
    std::map<Ordinal, Session> open_;  // one for each replica
};

}  // namespace quorate::peer

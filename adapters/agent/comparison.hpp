// The command CompareContent: gets the hashes of the members' content at one revision. Large
// members are hashed by their agents, from the file, so that they go on serving.
#pragma once

#include <functional>

#include "adapters/agent/members.hpp"
#include "adapters/peer/hashing.hpp"
#include "core/model/command.hpp"
#include "core/model/observation.hpp"

namespace quorate::agent {

// Asks one agent. A failure: it does not answer, or it knows no such request.
using AskForHash = std::function<Result<peer::HashProgress>(const peer::HashRequest&)>;

// Hashes at the lowest current revision, so that every member can answer. A member that fails, or
// takes longer than `allowed`, has not answered. Beside a learner, the revision of a voter is
// the one that it had when the comparison began. Any thread may call `agent_of`.
ContentCompared compare_content(Members& members,
                                const std::function<AskForHash(Ordinal)>& agent_of,
                                const CompareContent& command, Span allowed);

// What etcd's initial corruption check does, which makes every other member hash its content. True:
// some of `others` are large, all of their agents answered in time, and none has other content than
// the db in `data`. Then etcd can start without that check.
bool passes_initial_check(const std::filesystem::path& data,
                          const SmallMap<Ordinal, MemberStatus>& others,
                          const std::function<AskForHash(Ordinal)>& agent_of, Span allowed);

}  // namespace quorate::agent

// One simulated lock-out. Servers with keys run the step of core/server: they join, are rebuilt
// and removed, go off, and lose messages. A thief has the disk of one that is listed, or of one
// that was removed. It calls every server under any name, with forged proposals, and takes the
// messages for any address. A person repeats the lock-out until it is agreed. It checks that
//   - no secret that was made after the lock-out reaches the thief;
//   - no server accepts what the thief has forged, or admits it with the token that it knew;
//   - a lock-out that was refused never begins;
//   - when the faults have ended, the lock-out ends, and every server that stays takes part.
//
// A listed thief is that server, and can do all that a server can. So it attacks only when the
// lock-out is agreed; until then only under other names. A removed one also attacks each server
// that knows of its removal. Members of etcd are only entries in the record here.
#pragma once

#include <cstdint>
#include <string>

namespace quorate::sim {

struct LockOutLife {
    std::string broken;  // the first promise that broke; empty: none
    std::string story;   // a line for each command and fault
    std::uint64_t attacks = 0;
    std::uint64_t refusals = 0;       // of the person's command
    bool was_missed = false;          // a server that stays had not accepted it when it was agreed
    bool needed_thiefs_vote = false;  // as with one of two servers
};

LockOutLife live_lock_out(std::uint64_t seed);

}  // namespace quorate::sim

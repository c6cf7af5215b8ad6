// The exit codes of the program and of its agents; docs/reference/commands.md has the same table.
#pragma once

namespace quorate {

enum class Exit {
    ok = 0,
    failed = 1,       // something was tried and did not work
    usage = 2,        // bad input; nothing was changed
    unreachable = 3,  // nothing runs there, or no agent answers
    timed_out = 4,    // the expected state was not reached in time
    refused = 5,      // parked, or the cluster refused
    journal = 6,      // a journal cannot be used, is damaged, or does not replay
    snapshot = 7,     // a snapshot is damaged, or etcd does not restore it
    cancelled = 8,    // a person has cancelled the operation that the command was watching
    findings = 9,     // `check` has found something
};

}  // namespace quorate

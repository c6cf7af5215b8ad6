// The values of a migration: its phase, what one run has found out, and the tasks that the rules
// give to that run. A run begins with `apply` or `abort`, or when a killed one is resumed.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate {

// The only thing that survives a kill. A phase is saved before its first task runs.
enum class MigrationPhase : std::uint8_t {
    planned,    // nothing has changed
    copying,    // the target may hold a copy of the source, or a part of one
    following,  // the target repeats the changes of the source
    closing,    // the source may refuse writes
    switching,  // the source refuses writes, the target equals it, and clients may be switched
    done,       // the source refuses writes, and clients may use the target
    reverting,  // after done: the target may refuse writes, and then the source may take them
    aborted,    // the source takes writes
};

enum class MigrationTask : std::uint8_t {
    check_target,  // fails when the target holds keys
    copy,          // replaces the content of the target with that of the source
    follow,        // one pass: repeats in the target what the source has written since
    compare,       // fails unless revision and content hash are those read from the source
    close,         // makes the source refuse writes
    check_fence,   // reads the newest revision of the source; fails if it takes writes
    reopen,        // makes the source take writes
    empty_target,
    hand_over,     // lets clients switch to the target; fails if no client has switched
    close_target,  // makes the target refuse writes, until a copy replaces its content
    open_target,   // undoes that, unless the source takes writes
};

enum class TaskOutcome : std::uint8_t {
    done,
    failed,
    // Of `follow`: the source no longer has the changes, or etcd refuses their size. Of
    // `hand_over`: an earlier run was killed before any client switched.
    needs_copy,
    pending,  // of `hand_over`: the agents decide it, and a later run takes their result
};

// How the last task ended.
struct TaskEnded {
    TaskOutcome outcome = TaskOutcome::done;
    Revision revision{};  // of the target after copy and follow; otherwise of the source
    Span took{};          // of `follow`: how long it wrote to the target
    bool stop_requested = false;
    bool is_unattended = false;  // a command is to switch the clients (--then), and none waits
    // The target runs and may hold a copy, so clients could write to it. A staged snapshot does not
    // run, and the journals of releases that never closed a target lack this.
    bool target_runs = false;
};

// Of the current copy; a new copy starts without these.
struct CopyProgress {
    Revision reached;               // by the target
    std::optional<Span> last_pass;  // since the last comparison
    std::optional<Span> shortest_pass;
    std::uint32_t slow_passes = 0;     // in a row that were no shorter than that one
    Span slow_for;                     // their sum
    std::optional<Revision> compared;  // where the target last equalled the source
    std::optional<Revision> closed_at;
    std::optional<Revision> source_at;  // at the last check of the fence
};

struct Migration {
    MigrationPhase phase = MigrationPhase::planned;
    bool aborts = false;                  // the request is `abort`, not `apply`
    std::optional<MigrationTask> task{};  // to run next; none: the run ends

    bool must_stop = false;  // after a failure or a signal
    bool is_unattended = false;
    bool target_is_empty = false;
    bool target_runs = false;
    bool target_may_be_closed = false;  // by this run, or by an earlier one that was killed
    std::uint32_t copies = 0;

    std::optional<CopyProgress> progress{};      // none: there is no copy that can be continued
    std::optional<TaskOutcome> reopened{};       // none: not tried since the source was closed
    std::optional<TaskOutcome> handed_over{};    // none: not tried in this run, with this copy
    std::optional<TaskOutcome> target_closed{};  // the same
};

}  // namespace quorate

// The values of a migration: its phase, what one run of a command has found out, and the tasks that
// the rules give to that command.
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
    done,       // the source refuses writes, and clients may use the target
    reverting,  // after done: the source may take writes again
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
};

enum class TaskOutcome : std::uint8_t {
    done,
    failed,
    needs_copy,  // of `follow`: the source no longer has the changes, or etcd refuses their size
};

// How the last task ended.
struct TaskEnded {
    TaskOutcome outcome = TaskOutcome::done;
    Revision revision{};  // of the target after copy and follow; otherwise of the source
    Span took{};          // of `follow`: how long it wrote to the target
    bool stop_requested = false;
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
    bool aborts = false;                  // the command is `abort`, not `apply`
    std::optional<MigrationTask> task{};  // to run next; none: the command ends

    bool must_stop = false;  // after a failure or a signal
    bool target_is_empty = false;
    std::uint32_t copies = 0;

    std::optional<CopyProgress> progress{};  // none: there is no copy that can be continued
    std::optional<TaskOutcome> reopened{};   // none: not tried since the source was closed
};

}  // namespace quorate

// The values of one run of the backup program (`quorate backup follow`): what it has found out,
// and the tasks that the rules give to it. Nothing of this survives a kill; the next run learns
// what it needs from the spool and the store.
//
// A chain is a snapshot in the store with the changes that follow it. Changes go from a member to
// memory, from there to the spool on the local disk, and from there to the store.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/instant.hpp"

namespace quorate {

enum class BackupRunPhase : std::uint8_t {
    starting,   // there is no chain to add changes to
    following,  // changes are added to a chain
    closing,    // the changes in memory are saved before their chain is left
    stopped,
};

enum class BackupTask : std::uint8_t {
    // These have ended when the next event comes.
    pause,        // waits for a moment
    connect,      // finds a member that serves
    read_member,  // for some seconds; then compares the member's users with the snapshot's
    write_spool,
    write_store,   // past the spool
    compare,       // the hash of the chain with the member's
    resume,        // follows the chain that the spool names
    switch_chain,  // follows the chain that look_up or take_snapshot has prepared
    leave,         // forgets the chain

    // These use the store, which may hang for longer than etcd keeps its changes. So they may
    // report with a later event, and other tasks run meanwhile. Only one of them runs at a time.
    send_spool,
    look_up,  // finds the newest chain of this cluster
    take_snapshot,
    read_back,    // the next part of a chain that an earlier run wrote, for its hash
    check_chain,  // whether the store has all objects of the chain
    prune,
    find_drill,  // when the last one passed
    note_drill,  // in the store, that one has passed

    drill,  // runs beside all others, and reports with a later event
};

constexpr bool is_store_task(BackupTask task) {
    return task >= BackupTask::send_spool && task != BackupTask::drill;
}

enum class BackupOutcome : std::uint8_t {
    done,
    failed,
    unfinished,  // read_back has more to read; compare got no hash from the member

    // Of look_up. With `done` it has prepared a chain.
    no_chain,
    same_chain,  // as the one that was resumed

    // Of read_member. With the first two it has taken the changes.
    users_changed,  // users, roles or the switch for authentication differ from the snapshot's
    unconfirmed,    // the read was cut short, the member has no quorum, or its users are unknown
    member_behind,  // its revision is lower than the chain's

    // The chain cannot be continued.
    other_cluster,
    rolled_back,
    compacted,
    snapshot_gone,
    damaged,       // an object is missing or cannot be read
    unrestorable,  // says a drill
    hash_differs,
};

struct BackupResult {
    BackupTask task = BackupTask::pause;
    BackupOutcome outcome = BackupOutcome::done;
    Span took{};
};

// What is true when an event is made. What concerns the chain is false or 0 without one.
struct BackupRunFacts {
    Instant now{};  // of a clock that never jumps
    bool stop_requested = false;
    bool snapshot_is_scheduled = false;  // by the wall clock, after the chain's snapshot
    bool drill_is_scheduled = false;     // by the wall clock, after the last drill

    bool has_unwritten = false;  // changes in memory
    bool write_is_due = false;   // some of them must not wait
    bool memory_is_full = false;
    bool lags_next_chain = false;  // the chain ends before the snapshot that will replace it

    // By the wall clock: all changes of keys before these times were read, and have left memory.
    Instant read_until{};
    Instant written_until{};
};

struct BackupEvent {
    BackupRunFacts facts;
    std::vector<BackupResult> results{};  // of the tasks that have ended since the last event
};

struct BackupRunSettings {
    Span proof_period = minutes(5);
    bool can_continue = true;  // a chain that is in the store; encrypted changes cannot be read
    bool drills = false;
    bool snapshots_only = false;  // no changes are read
    // Before a chain that an earlier run wrote is read back. A new leader has other work at first.
    Span read_back_delay{};
    // The store had all changes before this time, says the spool. None: it names no chain.
    std::optional<Instant> spool_stored_until{};
};

// Failures in a row of one kind of task, and when it may run again.
struct BackupRetry {
    std::uint32_t failures = 0;
    Instant at{};
};

enum class ProofStep : std::uint8_t { read_back, check_chain, compare };
enum class DrillStage : std::uint8_t { unknown, idle, running, passed };

// Of the chain that is followed; the next one starts without these.
struct CurrentChain {
    bool is_resumed = false;  // from the spool, and the store has not confirmed it
    bool was_read = false;
    bool needs_prune = false;
    bool users_changed = false;
    bool has_store_task = false;  // the one that runs was begun for this chain
    bool is_drilled = false;      // by the drill that runs
    std::optional<BackupOutcome> broken{};
    std::optional<Instant> behind_since{};
    std::optional<Instant> unconfirmed_since{};
    Instant confirmed_until{};  // by the wall clock: the snapshot had the member's users until then
    Instant doubted_until{};    // the end of the last read that the member did not confirm
    ProofStep proof_step = ProofStep::check_chain;
    Instant proof_at{};
};

struct RunningStoreTask {
    BackupTask task = BackupTask::send_spool;
    Instant since{};
    Instant stores_until{};  // of send_spool: what `stored_until` will be
};

struct BackupRun {
    BackupRunPhase phase = BackupRunPhase::starting;
    BackupRunSettings settings{};
    BackupRunFacts facts{};
    std::optional<BackupTask> task{};  // to run next; none: the program ends

    // By the wall clock: the store has every change before it, of keys and of users. 0: unknown.
    Instant stored_until{};
    CurrentChain chain{};
    std::optional<BackupTask> next_chain{};  // the task that has prepared one
    bool has_looked_up = false;
    bool starts_over = false;

    bool is_connected = false;
    bool has_just_connected = false;
    bool has_last_changes = false;  // a read has ended since the request to stop
    bool gives_up = false;          // the store has failed since that request

    std::optional<RunningStoreTask> store_task{};
    std::uint32_t store_tasks_since_read = 0;
    bool has_unsent = true;      // the spool may hold something
    bool has_just_sent = false;  // the last task of the store emptied the spool
    DrillStage drill = DrillStage::unknown;

    // That no schedule asked for. One of them is forgotten for each five minutes without any.
    std::uint32_t recent_snapshots = 0;
    Instant last_snapshot_at{};

    struct Retries {
        BackupRetry member, spool, store, look_up, snapshot, proof, prune, drill;
    } retry{};
};

// Why the store does not get every change within seconds.
enum class BackupTrouble : std::uint8_t {
    none,
    member_fails,
    store_fails,
    store_hangs,
    look_up_fails,
    snapshot_fails,
    starting_over,
    users_changed,
    unconfirmed,
};

struct BackupDelay {
    BackupTrouble trouble = BackupTrouble::none;
    BackupRetry retry{};
};

}  // namespace quorate

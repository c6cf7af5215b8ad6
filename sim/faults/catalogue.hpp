// The faults of the simulator, one row each: family and class, how a scenario writes it, and how
// long it may last. A fault that is not in this table cannot be drawn, written or ended.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate::sim {

enum class Fault : std::uint8_t {
    kill_etcd,
    kill_agent,
    crash,
    freeze,
    pause_agent,
    hang_etcd,
    slow_start,
    delete_pod,
    hold,
    scale,
    policy,
    cut_store,
    api_outage,
    stale_watch,
    conflicts,
    lose_answers,
    steal_lease,
    partition,
    one_way,
    loss,
    delay,
    duplicate,
    save,
    roll_back,
    lose_tail,
    wipe,
    swap,
    clone,
    change,
    fill,
    jump,
    move_leader,
    remove_by_hand,
    add_by_hand,
    accuse,
    lose_journal,
    tear_journal,
    swap_journals,
    approve,
    record_back,
    lose_record,
    unnamed,
    no_names,
    disarm_by_hand,
    lose_answer,
    lose_request,
    upgrade,
    drop_watch,
    watch_gone,
    stale_cache,
    fail_over,
    api_busy,
    batched,
    repeated,
    forbidden,
    delete_claim,
    strip_claim,
    stuck_claim,
    unbound,
    multi_attach,
    retention,
    force_delete,
    drain,
    zone_loss,
    orphan_set,
    rollout,
    no_image,
    readiness,
    stale_name,
    failing_names,
    slow_names,
    disk_errors,
    sync_fails,
    tear_log,
    flip_log,
    misdirect,
    cut_db,
    lose_log,
    lose_db,
    lose_snapshots,
    full_disk,
    slow_disk,
    read_only,
    lose_rename,
    store,
    wall_ahead,
    wall_back,
    stop_clock,
    jump_all,
    stop_agent,
    out_of_memory,
    crash_loop,
    wrong_binary,
    port_taken,
    no_files,
    leftover,
    bandwidth,
    blackhole,
    slow_apply,
    auth,
    flip_journal,
    full_journal,
    post_twice,
    wipe_most,
    pause_all,
    clock_fast,
    clock_slow,
    swizzle,
    reset,
    half_open,
    expired,
    slow_defrag,
    future_event,
    quota,
    false_reports,
    restore,
    set,
    restart,
    roll_upgrade,
    abort,
    unhealthy,
    replace_pod,
    crash_agent,
    flip_db,
    churn,
    update_by_hand,
    backup_away,
    staggered,
    bad_storage,
    crash_server,
    pause_server,
    copy_machine,
    move_address,
    take_over,
    bucket_away,
    slow_bucket,
    count_,
};
inline constexpr auto faults_count = static_cast<std::size_t>(Fault::count_);

enum class Family : std::uint8_t { network, disk, clock, process, host, etcd, journal, person };
inline constexpr std::size_t families = 8;
const char* name_of(Family family);

// transient: no effect stays when it ends. data_loss: the lost data stays lost. operator_step: a
// person did it on purpose.
enum class FaultClass : std::uint8_t { transient, data_loss, operator_step };

// The arguments after the verb: replicas, a number, a release, the point of a crash, or groups of
// replicas.
enum class Shape : std::uint8_t {
    none,
    replica,
    two,
    number,
    replica_number,
    replica_release,
    crash,
    groups
};

struct FaultKind {
    Fault fault = Fault::count_;
    const char* verb = "";  // as in a scenario; two words at most
    Family family = Family::process;
    FaultClass fault_class = FaultClass::transient;
    Shape shape = Shape::none;
    Span lasts_most;          // 0: it has no duration
    std::uint32_t least = 0;  // of its number
    std::uint32_t most = 0;
};
const FaultKind& kind_of(Fault fault);

// False for faults that are never drawn: those that only affect the command that they wait for, and
// an upgrade, whose order a person decides. Only lives with a tie-breaker have faults of its
// bucket.
bool is_drawn(Fault fault);

// Faults of the host's API and of its store, which servers do not have.
bool needs_a_host(Fault fault);
// Faults of the process and the address of a server, which pods do not have.
bool needs_servers(Fault fault);

// The number of a crash episode encodes the point and the command that the crash waits for.
inline constexpr std::uint32_t crash_points = 3;
const char* crash_point_name(std::uint32_t number);
const char* crash_command(std::uint32_t number);  // empty: the next command

// The release that the number of an episode stands for, and the reverse.
Version release_of(std::uint32_t number);
std::uint32_t number_of(Version release);

// The point of a command at which a fault begins. No time passes between commit and release, so
// these points differ only for faults that stop the agent. in_flight: a change of the cluster that
// raft has not applied yet. after_effect: the command was carried out or refused, and its agent
// does not know it yet.
enum class Edge : std::uint8_t {
    after_release,
    before_commit,
    after_commit,
    in_flight,
    after_effect
};
inline constexpr std::size_t edges = 5;
const char* name_of(Edge edge);
std::optional<Edge> parse_edge(const std::string& word);

// One fault of one life. Every value is valid: a fault that does not apply when it begins does
// nothing.
struct Episode {
    Fault fault = Fault::kill_etcd;
    std::uint8_t one = 0;  // replica
    std::uint8_t other = 0;
    std::uint16_t left = 0;  // for groups: one bit for each replica of a side
    std::uint16_t right = 0;
    std::uint32_t number = 0;
    Span at;                    // since the world began
    Span lasts;                 // 0: until the faults end, if it has a duration
    std::uint32_t command = 0;  // not 0: begins at this command instead of at a time; counts all
    Edge edge = Edge::after_release;  // of that command
    bool operator==(const Episode&) const = default;
};

// The fault as in a scenario, such as "partition 0 | 1 2 for 10s", without its time.
std::string text_of(const Episode& episode);

// The reverse; nullopt: there is no such fault, or its arguments are wrong.
std::optional<Episode> parse_episode(const std::vector<std::string>& words);

// "250ms", "20s", "3m", "1500us".
std::optional<Span> parse_span(const std::string& word);
std::string text_of(Span span);  // the shortest of these that is exact

// Reads a list such as "wipe,network" of verbs (with '-' for a space) and families.
// nullopt: `unknown` has the first word that is none of these.
std::optional<std::vector<Fault>> parse_faults(const std::string& list, std::string& unknown);

}  // namespace quorate::sim

#include "sim/faults/catalogue.hpp"

#include <algorithm>
#include <array>
#include <iterator>

#include "core/base/limits.hpp"
#include "core/rules/etcd_versions.hpp"

namespace quorate::sim {
namespace {

using enum Fault;
using enum Family;
using enum FaultClass;

constexpr Span at_once{};
constexpr Span brief = seconds(30);
constexpr Span lasting = seconds(60);

// clang-format off
constexpr FaultKind kinds[] = {
    //fault           verb             family   class          shape                  lasts    number
    {kill_etcd,      "kill etcd",     process, transient,     Shape::replica,        at_once, 0, 0},
    {kill_agent,     "kill agent",    process, transient,     Shape::replica,        at_once, 0, 0},
    {crash,          "crash",         process, transient,     Shape::crash,          at_once, 0, 74},
    {freeze,         "freeze",        clock,   transient,     Shape::replica,        brief,   0, 0},
    {pause_agent,    "pause agent",   process, transient,     Shape::replica,        lasting, 0, 0},
    {hang_etcd,      "hang etcd",     process, transient,     Shape::replica,        lasting, 0, 0},
    {slow_start,     "slow start",    process, transient,     Shape::replica_number, lasting, 1, 20},
    {delete_pod,     "delete pod",    host,    operator_step, Shape::replica,        at_once, 0, 0},
    {hold,           "hold",          host,    transient,     Shape::replica,        lasting, 0, 0},
    {scale,          "scale",         host,    operator_step, Shape::number,         at_once, 0, 7},
    {policy,         "policy",        host,    operator_step, Shape::number,         at_once, 0, 1},
    {cut_store,      "cut-store",     network, transient,     Shape::replica,        lasting, 0, 0},
    {api_outage,     "api outage",    host,    transient,     Shape::none,           lasting, 0, 0},
    {stale_watch,    "stale watch",   host,    transient,     Shape::replica_number, lasting, 1, 30},
    {conflicts,      "conflicts",     host,    transient,     Shape::number,         lasting, 5, 60},
    {lose_answers,   "lose-answers",  host,    transient,     Shape::number,         lasting, 1, 30},
    {steal_lease,    "steal lease",   host,    transient,     Shape::none,           at_once, 0, 0},
    {partition,      "partition",     network, transient,     Shape::groups,         lasting, 0, 0},
    {one_way,        "one-way",       network, transient,     Shape::two,            lasting, 0, 0},
    {loss,           "loss",          network, transient,     Shape::number,         lasting, 1, 30},
    {delay,          "delay",         network, transient,     Shape::number,         lasting, 5, 400},
    {duplicate,      "duplicate",     network, transient,     Shape::number,         lasting, 1, 50},
    {save,           "save",          disk,    transient,     Shape::replica,        at_once, 0, 0},
    {roll_back,      "rollback",      disk,    data_loss, Shape::replica,     at_once, 0, 0},
    {lose_tail,      "lose-tail",     disk,    data_loss, Shape::replica_number, at_once, 1, 40},
    {wipe,           "wipe",          disk,    data_loss, Shape::replica,     at_once, 0, 0},
    {Fault::swap,    "swap",          disk,    data_loss, Shape::two,         at_once, 0, 0},
    {clone,          "clone",         disk,    data_loss, Shape::two,         at_once, 0, 0},
    {change,         "change",        disk,    data_loss, Shape::replica,     at_once, 0, 0},
    {fill,           "fill",          etcd,    transient,     Shape::number,         at_once, 10, 60},
    {jump,           "jump",          clock,   transient,     Shape::replica_number, at_once, 1, 3'600},
    {move_leader,    "move leader",   etcd,    transient,     Shape::replica,        at_once, 0, 0},
    {remove_by_hand, "remove member", person,  operator_step, Shape::replica,        at_once, 0, 0},
    {add_by_hand,    "add member",    person,  operator_step, Shape::replica,        at_once, 0, 0},
    {accuse,         "accuse",        etcd,    transient,     Shape::replica,        at_once, 0, 0},
    {lose_journal,   "lose journal",  journal, transient,     Shape::replica,        at_once, 0, 0},
    {tear_journal,   "tear journal",  journal, transient,     Shape::replica_number, at_once, 1, 20},
    {swap_journals,  "swap journals", journal, transient,     Shape::two,            at_once, 0, 0},
    {approve,        "approve",       person,  operator_step, Shape::none,           at_once, 0, 0},
    {record_back,    "record back",   host,    transient,     Shape::number,         at_once, 1, 12},
    {lose_record,    "lose record",   host,    transient,     Shape::none,           at_once, 0, 0},
    {unnamed,        "unnamed",       network, transient,     Shape::replica,        lasting, 0, 0},
    {no_names,       "no-names",      network, transient,     Shape::replica,        lasting, 0, 0},
    {disarm_by_hand, "disarm space",  person,  operator_step, Shape::none,           at_once, 0, 0},
    {lose_answer,    "lose answer",   host,    transient,     Shape::none,           at_once, 0, 0},
    {lose_request,   "lose request",  host,    transient,     Shape::none,           at_once, 0, 0},
    {upgrade,        "upgrade",       person,  operator_step, Shape::replica_release, at_once, 30'616, 0},
    // API servers. The first number of "stale cache" and the second of "fail over" name one.
    {drop_watch,     "drop watch",    host,    transient,     Shape::replica,        at_once, 0, 0},
    {watch_gone,     "watch gone",    host,    transient,     Shape::none,           lasting, 0, 0},
    {stale_cache,    "stale cache",   host,    transient,     Shape::replica_number, lasting, 1, 60},
    {fail_over,      "fail over",     host,    transient,     Shape::two,            at_once, 0, 0},
    {api_busy,       "api busy",      host,    transient,     Shape::number,         lasting, 10, 100},
    {batched,        "batched news",  host,    transient,     Shape::replica_number, lasting, 1, 30},
    {repeated,       "repeated news", host,    transient,     Shape::number,         lasting, 5, 60},
    {forbidden,      "forbidden",     host,    transient,     Shape::replica,        lasting, 0, 0},
    // Claims and pods. "zone loss 0 2": replicas are spread over two zones, and the first is lost.
    {delete_claim,   "delete claim",  host,    data_loss, Shape::replica,     at_once, 0, 0},
    {strip_claim,    "strip claim",   host,    data_loss, Shape::replica,     at_once, 0, 0},
    {stuck_claim,    "stuck claim",   host,    data_loss, Shape::replica,     lasting, 0, 0},
    {unbound,        "unbound claim", host,    transient,     Shape::replica,        lasting, 0, 0},
    {multi_attach,   "multi-attach",  host,    transient,     Shape::replica,        lasting, 0, 0},
    {retention,      "retention",     host,    operator_step, Shape::number,         at_once, 0, 1},
    {force_delete,   "force delete",  host,    transient,     Shape::replica,        lasting, 0, 0},
    {drain,          "drain",         host,    operator_step, Shape::replica,        lasting, 0, 0},
    {zone_loss,      "zone loss",     host,    transient,     Shape::replica_number, lasting, 2, 3},
    {orphan_set,     "orphan set",    host,    operator_step, Shape::none,           lasting, 0, 0},
    {rollout,        "rollout",       host,    operator_step, Shape::none,           lasting, 0, 0},
    {no_image,       "no image",      host,    transient,     Shape::replica,        lasting, 0, 0},
    {readiness,      "readiness",     host,    transient,     Shape::replica_number, lasting, 0, 1},
    // The DNS. These faults affect pods when they start.
    {stale_name,     "stale name",    network, transient,     Shape::replica_number, lasting, 1, 60},
    {failing_names,  "failing names", network, transient,     Shape::number,         lasting, 5, 80},
    {slow_names,     "slow names",    network, transient,     Shape::number,         lasting, 1, 20},
    {disk_errors,    "disk errors",   disk,    transient,     Shape::replica_number, lasting, 1, 100},
    {sync_fails,     "fail sync",     disk,    transient,     Shape::replica,        at_once, 0, 0},
    {tear_log,       "tear log",      disk,    data_loss,     Shape::replica,        at_once, 0, 0},
    {flip_log,       "flip log",      disk,    data_loss,     Shape::replica,        at_once, 0, 0},
    {misdirect,      "misdirect",     disk,    data_loss,     Shape::replica,        at_once, 0, 0},
    {cut_db,         "cut db",        disk,    data_loss,     Shape::replica,        at_once, 0, 0},
    {lose_log,       "lose log",      disk,    data_loss,     Shape::replica,        at_once, 0, 0},
    {lose_db,        "lose db",       disk,    data_loss,     Shape::replica,        at_once, 0, 0},
    {lose_snapshots, "lose snapshots", disk,   data_loss,     Shape::replica,        at_once, 0, 0},
    {full_disk,      "full disk",     disk,    transient,     Shape::replica,        lasting, 0, 0},
    {slow_disk,      "slow disk",     disk,    transient,     Shape::replica_number, lasting, 5, 500},
    {read_only,      "read-only",     disk,    transient,     Shape::replica,        lasting, 0, 0},
    {lose_rename,    "lose rename",   disk,    data_loss,     Shape::replica,        at_once, 0, 0},
    {store,          "store",         etcd,    transient,     Shape::number,         lasting, 30, 120},
    {wall_ahead,     "wall ahead",    clock,   transient,     Shape::replica_number, at_once, 1, 31'536'000},
    {wall_back,      "wall back",     clock,   transient,     Shape::replica_number, at_once, 1, 31'536'000},
    {stop_clock,     "stop clock",    clock,   transient,     Shape::replica,        brief,   0, 0},
    {jump_all,       "jump all",      clock,   transient,     Shape::number,         at_once, 1, 3'600},
    {stop_agent,     "stop agent",    process, transient,     Shape::replica,        at_once, 0, 0},
    {out_of_memory,  "out-of-memory", process, transient,     Shape::replica_number, lasting, 1, 20},
    {crash_loop,     "crash loop",    process, transient,     Shape::replica,        lasting, 0, 0},
    {wrong_binary,   "wrong binary",  process, transient,     Shape::replica_release, lasting, 30'423, 0},
    {port_taken,     "port taken",    process, transient,     Shape::replica,        lasting, 0, 0},
    {no_files,       "no-files",      process, transient,     Shape::replica,        lasting, 0, 0},
    {leftover,       "leftover",      process, transient,     Shape::replica,        lasting, 0, 0},
    {bandwidth,      "bandwidth",     network, transient,     Shape::number,         lasting, 100, 5'000},
    {blackhole,      "blackhole",     network, transient,     Shape::replica,        lasting, 0, 0},
    {slow_apply,     "slow apply",    etcd,    transient,     Shape::replica_number, lasting, 1, 10},
    {auth,           "auth",          etcd,    transient,     Shape::none,           lasting, 0, 0},
    {flip_journal,   "flip journal",  journal, transient,     Shape::replica,        at_once, 0, 0},
    {full_journal,   "full journal",  journal, transient,     Shape::replica,        lasting, 0, 0},
    {post_twice,     "post twice",    journal, transient,     Shape::replica,        lasting, 0, 0},
    {wipe_most,      "wipe most",     person,  data_loss,     Shape::replica,        at_once, 0, 0},
    {pause_all,      "pause agents",  person,  transient,     Shape::none,           lasting, 0, 0},
    {clock_fast,     "clock fast",    clock,   transient,     Shape::replica_number, lasting, 1, 500},
    {clock_slow,     "clock slow",    clock,   transient,     Shape::replica_number, lasting, 1, 500},
    {swizzle,        "swizzle",       network, transient,     Shape::number,         lasting, 1, 1'000},
    {reset,          "reset",         network, transient,     Shape::replica,        at_once, 0, 0},
    {half_open,      "half-open",     network, transient,     Shape::two,            lasting, 0, 0},
    {expired,        "expired",       network, transient,     Shape::replica,        lasting, 0, 0},
    {slow_defrag,    "slow defrag",   etcd,    transient,     Shape::replica_number, lasting, 1, 30},
    {future_event,   "future event",  journal, transient,     Shape::replica,        lasting, 0, 0},
    {Fault::quota,   "quota",         person,  operator_step, Shape::number,         lasting, 150, 400},
    // The replica's agent sends false reports; the number selects what is false (agent_peers.cpp).
    {false_reports,  "false reports", process, transient,     Shape::replica_number, lasting, 0, 5},
    // To a snapshot of this replica that lacks so many of its newest log entries.
    {restore,        "restore",       person,  operator_step, Shape::replica_number, at_once, 0, 100},
    // Rolling restarts, asked of this replica's agent. The number of "set" is a GenerationFlaw;
    // 6, which only scenarios use, stands for the two rolling restarts of a lock-out.
    {Fault::set,     "set",           person,  operator_step, Shape::replica_number, at_once, 0, 5},
    {restart,        "restart",       person,  operator_step, Shape::replica,        at_once, 0, 0},
    {roll_upgrade,   "roll upgrade",  person,  operator_step, Shape::replica_release, at_once, 30'616, 0},
    {Fault::abort,   "abort",         person,  operator_step, Shape::replica,        at_once, 0, 0},
    {unhealthy,      "unhealthy",     process, transient,     Shape::replica,        lasting, 0, 0},
    // As "delete pod", but the agent may use the grace period to wait for the quorum.
    {replace_pod,    "replace pod",   host,    operator_step, Shape::replica,        at_once, 0, 0},
    // Only the agent's process ends. "kill agent" and "crash" end its container, and so its etcd.
    {crash_agent,    "crash agent",   process, transient,     Shape::replica,        at_once, 0, 0},
    // Damage that no examination finds, and for which etcd has no known message.
    {flip_db,        "flip db",       disk,    data_loss,     Shape::replica,        at_once, 0, 0},
    // A client that never compacts overwrites so many MiB each second.
    {churn,          "churn",         etcd,    transient,     Shape::number,         lasting, 1, 20},
    // A person gives the member another peer URL, as to go from addresses to names.
    {update_by_hand, "update member", person,  operator_step, Shape::replica,        at_once, 0, 0},
    // The store of the backup answers no request.
    {backup_away,    "backup away",   network, transient,     Shape::none,           lasting, 0, 0},
    // A partition whose links recover one at a time, in its second half.
    {staggered,      "staggered",     network, transient,     Shape::groups,         lasting, 0, 0},
    // As "unhealthy", but it is the agent's check of etcd's files that fails. etcd runs on.
    {bad_storage,    "bad storage",   disk,    transient,     Shape::replica,        lasting, 0, 0},
    // Only the server's process ends or stands. Its agent ends with it, and its etcd runs on.
    {crash_server,   "crash server",  process, transient,     Shape::replica,        at_once, 0, 0},
    {pause_server,   "pause server",  process, transient,     Shape::replica,        lasting, 0, 0},
    // A copy of the first machine runs in the network of the second.
    {copy_machine,   "copy machine",  person,  operator_step, Shape::two,            lasting, 0, 0},
    {move_address,   "move address",  network, transient,     Shape::replica,        at_once, 0, 0},
    // The server is cut off, and a person there gives the others up and approves the rebuild.
    {take_over,      "take over",     person,  operator_step, Shape::replica,        minutes(3), 0, 0},
    // The bucket of the tie-breaker does not answer this server, or takes up to so many seconds.
    {bucket_away,    "bucket away",   network, transient,     Shape::replica,        lasting, 0, 0},
    {slow_bucket,    "slow bucket",   network, transient,     Shape::number,         lasting, 1, 15},
};
// clang-format on

constexpr bool in_order() {
    for (std::size_t i = 0; i < std::size(kinds); ++i)
        if (kinds[i].fault != static_cast<Fault>(i)) return false;
    return std::size(kinds) == faults_count;
}
static_assert(in_order(), "a row for each fault, in the order of the enumeration");

constexpr const char* points[] = {"before-commit", "after-commit", "after-release"};
static_assert(std::size(points) == crash_points);

// The commands at which a crash can be planned. The first entry stands for any command.
constexpr const char* commands[] = {"",
                                    "WriteRecord",
                                    "StampVolume",
                                    "StartEtcd",
                                    "AddLearner",
                                    "RemoveMember",
                                    "PromoteMember",
                                    "SetAsideData",
                                    "AcquireLease",
                                    "ReleaseLease",
                                    "StopEtcd",
                                    "ExamineDisk",
                                    "RebuildEtcd",
                                    "CompareContent",
                                    "MoveLeader",
                                    "ListMembers",
                                    "DisarmCorrupt",
                                    "Compact",
                                    "Defragment",
                                    "DisarmNospace",
                                    "ProbeReplicas",
                                    "ExitAgent",
                                    "PrepareData",
                                    "InstallData",
                                    "KeepGeneration"};
static_assert(std::size(commands) * crash_points == kinds[static_cast<int>(crash)].most + 1);

constexpr const char* edge_names[] = {"after-release", "before-commit", "after-commit", "in-flight",
                                      "after-effect"};
static_assert(std::size(edge_names) == edges);

constexpr const char* family_names[] = {"network", "disk", "clock",   "process",
                                        "host",    "etcd", "journal", "person"};
static_assert(std::size(family_names) == families);

using Words = std::vector<std::string>;

std::optional<std::uint32_t> number_in(const std::string& word) {
    if (word.empty() || word.size() > 9) return std::nullopt;
    std::uint32_t value = 0;
    for (const char c : word) {
        if (c < '0' || c > '9') return std::nullopt;
        value = value * 10 + static_cast<std::uint32_t>(c - '0');
    }
    return value;
}

std::optional<std::uint8_t> replica_in(const std::string& word) {
    const auto number = number_in(word);
    if (!number || *number >= limits::replicas_max) return std::nullopt;
    return static_cast<std::uint8_t>(*number);
}

Words words_of(const std::string& text) {
    Words words(1);
    for (const char c : text)
        if (c == ' ')
            words.emplace_back();
        else
            words.back() += c;
    return words;
}

const FaultKind* kind_in(const Words& words, std::size_t& used) {
    // The longest match counts: "swap journals" begins like "swap".
    const FaultKind* found = nullptr;
    for (const FaultKind& kind : kinds) {
        const Words verb = words_of(kind.verb);
        if (words.size() < verb.size() || verb.size() <= used ||
            !std::equal(verb.begin(), verb.end(), words.begin()))
            continue;
        used = verb.size();
        found = &kind;
    }
    return found;
}

// "0 | 1 2": the replicas of the two sides. No replica may be on both.
bool parse_groups(const Words& words, Episode& episode) {
    std::uint16_t left = 0;
    std::uint16_t right = 0;
    bool second = false;
    for (const std::string& word : words) {
        if (word == "|") {
            if (second) return false;
            second = true;
            continue;
        }
        const auto one = replica_in(word);
        if (!one) return false;
        (second ? right : left) |= static_cast<std::uint16_t>(1U << *one);
    }
    episode.left = left;
    episode.right = right;
    return second && left != 0 && right != 0 && (left & right) == 0;
}

bool parse_crash(const Words& words, Episode& episode) {
    if (words.size() < 2 || words.size() > 3) return false;
    const auto one = replica_in(words[0]);
    const auto point = std::find(std::begin(points), std::end(points), words[1]);
    const auto command =
        std::find(std::begin(commands), std::end(commands), words.size() > 2 ? words[2] : "");
    if (!one || point == std::end(points) || command == std::end(commands)) return false;
    episode.one = *one;
    episode.number = static_cast<std::uint32_t>(command - std::begin(commands)) * crash_points +
                     static_cast<std::uint32_t>(point - std::begin(points));
    return true;
}

bool parse_arguments(Shape shape, const Words& words, Episode& episode) {
    const auto number = number_in(words.empty() ? "" : words.back());
    const auto one = replica_in(words.empty() ? "" : words[0]);
    switch (shape) {
        case Shape::none:
            return words.empty();
        case Shape::crash:
            return parse_crash(words, episode);
        case Shape::groups:
            return parse_groups(words, episode);
        case Shape::number:
            episode.number = number.value_or(0);
            return words.size() == 1 && number;
        case Shape::replica:
            episode.one = one.value_or(0);
            return words.size() == 1 && one;
        case Shape::two:
            if (words.size() != 2) return false;
            episode.one = one.value_or(0);
            episode.other = replica_in(words[1]).value_or(0);
            return one && replica_in(words[1]);
        case Shape::replica_release:
            episode.one = one.value_or(0);
            episode.number = words.size() == 2 ? number_of(parse_version(words[1])) : 0;
            return one && episode.number != 0;
        case Shape::replica_number:
            episode.one = one.value_or(0);
            episode.number = number.value_or(0);
            return words.size() == 2 && one && number;
    }
    return false;
}

std::string replicas_in(std::uint16_t bits) {
    std::string text;
    for (std::uint32_t o = 0; o < limits::replicas_max; ++o)
        if ((bits >> o & 1U) != 0) text += " " + std::to_string(o);
    return text;
}

std::string arguments_of(const Episode& episode) {
    const std::string one = " " + std::to_string(int{episode.one});
    const std::string number = " " + std::to_string(episode.number);
    switch (kind_of(episode.fault).shape) {
        case Shape::none:
            return {};
        case Shape::replica:
            return one;
        case Shape::two:
            return one + " " + std::to_string(int{episode.other});
        case Shape::number:
            return number;
        case Shape::replica_number:
            return one + number;
        case Shape::replica_release:
            return one + " " + to_text(release_of(episode.number));
        case Shape::groups:
            return replicas_in(episode.left) + " |" + replicas_in(episode.right);
        case Shape::crash: {
            const std::string command = crash_command(episode.number);
            return one + " " + crash_point_name(episode.number) +
                   (command.empty() ? "" : " " + command);
        }
    }
    return {};
}

}  // namespace

const char* name_of(Family family) { return family_names[static_cast<std::size_t>(family)]; }

const FaultKind& kind_of(Fault fault) { return kinds[static_cast<std::size_t>(fault)]; }

bool is_drawn(Fault fault) {
    return fault != lose_answer && fault != lose_request && fault != upgrade &&
           fault != roll_upgrade && fault != bucket_away && fault != slow_bucket;
}

bool needs_a_host(Fault fault) {
    constexpr Fault others[] = {policy,      cut_store,   api_outage,  stale_watch, conflicts,
                                steal_lease, record_back, lose_record, orphan_set};
    return (fault >= drop_watch && fault <= forbidden) ||
           std::find(std::begin(others), std::end(others), fault) != std::end(others);
}

bool needs_servers(Fault fault) { return fault >= crash_server && fault <= slow_bucket; }

Version release_of(std::uint32_t number) {
    return {number / 10'000, number / 100 % 100, number % 100};
}
std::uint32_t number_of(Version release) {
    return (release.major * 100U + release.minor) * 100U + release.patch;
}

const char* name_of(Edge edge) { return edge_names[static_cast<std::size_t>(edge)]; }

std::optional<Edge> parse_edge(const std::string& word) {
    const auto found = std::find(std::begin(edge_names), std::end(edge_names), word);
    if (found == std::end(edge_names)) return std::nullopt;
    return static_cast<Edge>(found - std::begin(edge_names));
}

const char* crash_point_name(std::uint32_t number) { return points[number % crash_points]; }
const char* crash_command(std::uint32_t number) {
    return commands[number / crash_points % std::size(commands)];
}

std::string text_of(const Episode& episode) {
    const FaultKind& kind = kind_of(episode.fault);
    std::string text = kind.verb + arguments_of(episode);
    if (episode.lasts.us > 0) text += " for " + text_of(episode.lasts);
    return text;
}

std::optional<Episode> parse_episode(const Words& words) {
    std::size_t used = 0;
    const FaultKind* kind = kind_in(words, used);
    if (kind == nullptr) return std::nullopt;
    Episode episode;
    episode.fault = kind->fault;
    std::size_t end = words.size();
    if (end >= used + 2 && words[end - 2] == "for") {
        const auto lasts = parse_span(words[end - 1]);
        if (!lasts || kind->lasts_most == Span{}) return std::nullopt;
        episode.lasts = *lasts;
        end -= 2;
    }
    const auto from = words.begin() + static_cast<std::ptrdiff_t>(used);
    const Words arguments(from, words.begin() + static_cast<std::ptrdiff_t>(end));
    if (!parse_arguments(kind->shape, arguments, episode)) return std::nullopt;
    return episode;
}

std::optional<Span> parse_span(const std::string& word) {
    const std::size_t digits = word.find_first_not_of("0123456789");
    if (digits == std::string::npos || digits == 0 || digits > 15) return std::nullopt;
    std::int64_t n = 0;
    for (std::size_t i = 0; i < digits; ++i)
        n = n * 10 + (word[i] - '0');
    const std::string unit = word.substr(digits);
    if (unit == "us") return microseconds(n);
    if (n > 1'000'000'000) return std::nullopt;
    if (unit == "ms") return milliseconds(n);
    if (unit == "s") return seconds(n);
    if (unit == "m") return minutes(n);
    return std::nullopt;
}

std::string text_of(Span span) {
    if (span.us % 1'000'000 == 0) return std::to_string(span.us / 1'000'000) + "s";
    if (span.us % 1'000 == 0) return std::to_string(span.us / 1'000) + "ms";
    return std::to_string(span.us) + "us";
}

std::optional<std::vector<Fault>> parse_faults(const std::string& list, std::string& unknown) {
    std::vector<Fault> faults;
    std::string word;
    const auto take = [&] {
        bool known = false;
        for (const FaultKind& kind : kinds) {
            if (!is_drawn(kind.fault)) continue;
            std::string verb = kind.verb;
            std::replace(verb.begin(), verb.end(), ' ', '-');
            if (word != verb && word != name_of(kind.family)) continue;
            known = true;
            faults.push_back(kind.fault);
        }
        return known;
    };
    for (const char c : list + ",") {
        if (c != ',') {
            word += c;
            continue;
        }
        if (!take()) {
            unknown = word;
            return std::nullopt;
        }
        word.clear();
    }
    return faults;
}

}  // namespace quorate::sim

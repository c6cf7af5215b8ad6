#include "adapters/process/classify.hpp"

#include <algorithm>
#include <array>
#include <csignal>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string_view>

#include "adapters/json/ordered_reader.hpp"

namespace quorate::process {
namespace {

struct Row {
    ExitClass exit_class;
    std::string_view text;
    std::string_view also = "";  // on the same line
};

// A removed member logs one of these at any exit status (0 with 3.4, 0 or 1 with 3.5 and later, a
// race) and at any level, and at times another fatal line follows. So these are checked first.
constexpr std::array kRemoved = {
    Row{ExitClass::removed, "the member has been permanently removed from the cluster"},
    Row{ExitClass::removed, "data-dir used by this member must be removed"},
};

// The first row that matches a line counts. Errors of the disk come before damage, because etcd
// reports some of them as damage ("failed to open WAL: permission denied").
// clang-format off
constexpr std::array kRows = {
    Row{ExitClass::disk_full,            "no space left on device"},
    Row{ExitClass::disk_refused,         "permission denied"},
    Row{ExitClass::disk_refused,         "read-only file system"},
    Row{ExitClass::disk_refused,         "input/output error"},            // storage that is away
    Row{ExitClass::disk_refused,         "cannot access data directory"},
    Row{ExitClass::disk_refused,         "file already locked"},           // by another process
    Row{ExitClass::disk_refused,         "too many open files"},
    Row{ExitClass::disk_refused,         "cannot allocate memory"},
    Row{ExitClass::disk_refused,         "stale", "file handle"},          // NFS
    Row{ExitClass::address_in_use,       "bind: address already in use"},
    Row{ExitClass::address_in_use,       "bind: cannot assign requested address"},

    Row{ExitClass::already_bootstrapped, "has already been bootstrapped"},
    Row{ExitClass::not_admitted,         "error validating peerURLs"},
    Row{ExitClass::not_admitted,         "member count is unequal"},
    Row{ExitClass::not_admitted,         "couldn't find local name"},
    Row{ExitClass::not_admitted,         "incompatible with current running cluster"},
    Row{ExitClass::peers_unreachable,    "could not retrieve cluster information"},
    Row{ExitClass::peers_unreachable,    "cannot fetch cluster info from peer urls"},

    Row{ExitClass::log_lost,             "tocommit(", "is out of range [lastIndex("},
    Row{ExitClass::data_inconsistent,    "found data inconsistency with peers"},
    Row{ExitClass::older_binary,         "invalid downgrade"},
    Row{ExitClass::older_binary,         "server version is lower than determined cluster version"},
    Row{ExitClass::older_binary,         "Failed to validate schema"},     // 3.6

    // 3.7 adds the words of a damaged log, but this is a record of the database. J06 judges it.
    Row{ExitClass::unknown,              "failed to unmarshal mvccpb.KeyValue"},

    Row{ExitClass::wal_damaged,          "failed to read WAL, cannot be repaired"},
    Row{ExitClass::wal_damaged,          "failed to repair WAL"},
    Row{ExitClass::wal_damaged,          "failed to open WAL"},
    Row{ExitClass::wal_damaged,          "walpb: crc mismatch"},
    Row{ExitClass::wal_damaged,          "proto: Record: "},               // half a record zeroed
    Row{ExitClass::wal_damaged,          "cannot parse invalid wire-format data"},    // the same, 3.7
    Row{ExitClass::wal_damaged,          "wal: file not found"},
    Row{ExitClass::wal_damaged,          "slice bounds out of range"},     // a zeroed record
    Row{ExitClass::db_damaged,           "failed to recover v3 backend from snapshot"},
    Row{ExitClass::db_damaged,           "recovering backend from snapshot error"},   // 3.4
    Row{ExitClass::db_damaged,           "failed to find [SNAPSHOT-INDEX].snap.db"},
    Row{ExitClass::db_damaged,           "failed to find database snapshot file"},
    Row{ExitClass::db_damaged,           "of the backend is missing"},
    Row{ExitClass::db_damaged,           "does not match with snapshot (index"},
    Row{ExitClass::db_damaged,           "failed to open database", "invalid database"},
    Row{ExitClass::db_damaged,           "failed to get all reachable pages"},
    Row{ExitClass::db_damaged,           "unexpected fault address"},      // a truncated mapping
    Row{ExitClass::db_damaged,           "fatal error: fault"},
    Row{ExitClass::db_damaged,           "SIGBUS: bus error"},

    Row{ExitClass::bad_arguments,        "flag provided but not defined"},
    Row{ExitClass::bad_arguments,        "for flag -", "invalid value"},
    Row{ExitClass::bad_arguments,        "for -", "invalid boolean value"},
    Row{ExitClass::bad_arguments,        "flag needs an argument"},
    Row{ExitClass::bad_arguments,        "bad flag syntax"},
    Row{ExitClass::bad_arguments,        "error verifying flags"},         // 3.4
    Row{ExitClass::bad_arguments,        "failed to verify flags"},
    Row{ExitClass::bad_arguments,        "conflicting environment variable"},
    Row{ExitClass::bad_arguments,        "cannot specify both flags"},     // 3.6
};

// etcd also logs such texts when it can continue. Only an error can be the cause of an exit.
constexpr std::array<std::string_view, 7> kNotFatal = {
    R"("level":"debug")", R"("level":"info")", R"("level":"warn")",  // zap, all versions
    " D | ", " I | ", " N | ", " W | ",                               // capnslog, 3.4
};
// clang-format on

bool contains(std::string_view line, std::string_view text) {
    return line.find(text) != std::string_view::npos;
}

bool may_be_cause(std::string_view line) {
    // etcd logs this as a warning, and then exits.
    if (contains(line, "failed to verify flags")) return true;
    return std::none_of(kNotFatal.begin(), kNotFatal.end(),
                        [&](std::string_view level) { return contains(line, level); });
}

template <class Rows>
const Row* match(const Rows& rows, std::string_view line) {
    const auto row = std::find_if(rows.begin(), rows.end(), [&](const Row& candidate) {
        return contains(line, candidate.text) && contains(line, candidate.also);
    });
    return row == rows.end() ? nullptr : &*row;
}

struct Match {
    ExitClass exit_class;
    std::string line;
};

bool is_fatal(const std::string& line) {
    return contains(line, R"("level":"fatal")") || contains(line, R"("level":"panic")") ||
           contains(line, " C | ") || line.starts_with("panic: ") ||
           line.starts_with("fatal error: ");
}

// [pkg/osutil/interrupt_unix.go HandleInterrupts]
bool announces_a_stop(const std::string& line) {
    return contains(line, "received signal; shutting down") || contains(line, "closed etcd server");
}

// The first fatal line: what follows it is a stack trace, or the output of other goroutines.
std::string complaint_in(const std::vector<std::string>& lines) {
    if (const auto fatal = std::ranges::find_if(lines, is_fatal); fatal != lines.end())
        return *fatal;
    return lines.empty() || contains(lines.back(), R"("level":"info")") ? "" : lines.back();
}

Match find_cause(const std::vector<std::string>& lines) {
    for (auto line = lines.rbegin(); line != lines.rend(); ++line)
        if (const Row* row = may_be_cause(*line) ? match(kRows, *line) : nullptr)
            return {row->exit_class, *line};
    return {ExitClass::unknown, complaint_in(lines)};
}

// [etcd v3.6.16 membership/cluster.go RemoveMember]
bool applies_own_removal(const std::string& line) {
    const auto entry = parse_ordered_json(line);
    return entry.is_object() && entry.contains("local-member-id") &&
           entry.contains("removed-remote-peer-id") && contains(line, R"("removed member")") &&
           entry["local-member-id"] == entry["removed-remote-peer-id"];
}

// A member that answers a probe just after it has applied its own removal panics, before it logs
// one of kRemoved. Another start on that data would make the other members hash their content.
bool panics_after_own_removal(const std::vector<std::string>& lines) {
    return contains(complaint_in(lines), "failed to find local ID in cluster members") &&
           std::ranges::any_of(lines, applies_own_removal);
}

Match find_class(const Ending& ending, const std::vector<std::string>& lines) {
    for (auto line = lines.rbegin(); line != lines.rend(); ++line)
        if (match(kRemoved, *line) != nullptr) return {ExitClass::removed, *line};
    if (panics_after_own_removal(lines)) return {ExitClass::removed, complaint_in(lines)};

    const std::string last = lines.empty() ? "" : lines.back();
    // etcd handles SIGTERM and SIGINT and then raises them again; as PID 1 it exits with 0. Both
    // are an orderly stop, whichever process sent the signal.
    if (ending.signal == SIGTERM || ending.signal == SIGINT) return {ExitClass::stopped, last};
    // A killed process had no time to log why.
    if (ending.signal == SIGKILL) return {ExitClass::killed, ""};
    // Without a fatal line, an error in the log may be one that etcd has survived.
    if (ending.status == unknown_status && std::ranges::none_of(lines, is_fatal))
        return ending.asked_to_stop || std::ranges::any_of(lines, announces_a_stop)
                   ? Match{ExitClass::stopped, last}
                   : Match{ExitClass::killed, ""};
    if (ending.signal == 0 && ending.status == 0)
        return {ending.asked_to_stop ? ExitClass::stopped : ExitClass::unknown, last};
    return find_cause(lines);
}

// The readable part of a line of etcd's log. Other lines and truncated ones stay as they are.
std::string words_of(const std::string& line) {
    using Json = nlohmann::ordered_json;
    const Json entry = parse_ordered_json(line);
    if (!entry.is_object() || !entry.contains("msg") || !entry["msg"].is_string()) return line;
    std::string words = entry["msg"].get<std::string>();
    constexpr std::array<std::string_view, 6> beside{"msg",    "level",      "ts",
                                                     "caller", "stacktrace", "logger"};
    for (const auto& [key, value] : entry.items()) {
        if (std::find(beside.begin(), beside.end(), key) != beside.end()) continue;
        const std::string text = value.is_string() ? value.get<std::string>() : value.dump();
        words += (key == "error" ? ": " : ", " + key + " ") + text;
    }
    return words;
}

}  // namespace

ChildExit classify(const Ending& ending, const std::vector<std::string>& last_lines) {
    const Match found = find_class(ending, last_lines);
    return ChildExit{found.exit_class, ending.status, ending.signal, words_of(found.line)};
}

std::string complaint_in(const std::string& output) {
    std::istringstream lines(output);
    for (std::string line; std::getline(lines, line);) {
        const ChildExit exit = classify({.status = 1}, {line});
        if (exit.exit_class == ExitClass::bad_arguments || line.starts_with("panic: "))
            return exit.last_line;
    }
    return std::string();
}

}  // namespace quorate::process

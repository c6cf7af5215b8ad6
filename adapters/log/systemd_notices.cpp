#include "adapters/log/systemd_notices.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "adapters/log/priority.hpp"

namespace quorate::log {
namespace {

// These begin or end a state, so that a missing one would leave the wrong state as the last line.
constexpr std::string_view changes_of_state[] = {"Problem",    "ProblemEnded", "QuorumLost",
                                                 "QuorumBack", "Parked",       "GoingOn"};
constexpr std::string_view errors[] = {"QuorumLost", "Parked", "VolumeUnreadable",
                                       "OperationFailed"};
constexpr std::string_view routine[] = {"StartingEtcd", "StoppingEtcd", "Compacting", "Working"};

Priority priority_of(const Notice& notice) {
    if (std::ranges::contains(errors, notice.reason)) return Priority::error;
    if (notice.kind == Notice::Kind::warning) return Priority::warning;
    return std::ranges::contains(routine, notice.reason) ? Priority::info : Priority::notice;
}

}  // namespace

SystemdNotices::SystemdNotices(int stream,
                               std::function<std::string(const std::string&)> with_names,
                               std::function<Instant()> now)
    : stream_(stream), with_names_(std::move(with_names)), now_(std::move(now)) {}

bool SystemdNotices::repeats(const Notice& notice) {
    if (std::ranges::contains(changes_of_state, notice.reason)) return false;
    const Instant now = now_();
    std::erase_if(last_reported_,
                  [&](const auto& one) { return now >= one.second + repeat_period; });
    return !last_reported_.insert_or_assign(notice.text, now).second;
}

void SystemdNotices::report(Notice notice) {
    if (repeats(notice)) return;
    std::string line = "<" + std::to_string(static_cast<int>(priority_of(notice))) + ">" +
                       notice.reason + ": " + with_names_(notice.text);
    // A text may quote another program, whose line ends would begin entries of their own.
    std::ranges::replace_if(
        line, [](unsigned char c) { return c < ' ' || c == 0x7f; }, ' ');
    line += '\n';
    // A journal that hangs must not hold up the agent, so the line is then dropped.
    ::send(stream_, line.data(), line.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
}

}  // namespace quorate::log

#include "adapters/server/announcements.hpp"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstdlib>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/server/peers/calls.hpp"
#include "core/rules/quorum.hpp"

namespace quorate::servers {
namespace {

constexpr Span same_line_period = minutes(1);

// sd_notify(3). Without systemd there is no such socket.
void notify_systemd(const std::string& message) {
    const char* path = std::getenv("NOTIFY_SOCKET");
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (path == nullptr) return;
    const std::size_t size = std::string_view(path).copy(address.sun_path, sizeof address.sun_path);
    if (address.sun_path[0] == '@') address.sun_path[0] = '\0';
    const FileDescriptor sender(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    ::sendto(sender.get(), message.data(), message.size(), MSG_DONTWAIT,
             reinterpret_cast<const sockaddr*>(&address),
             static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + size));
}

// Why this server cannot take part; empty: it can, or that is not known yet.
std::string trouble_in(const consensus::ServerView& view) {
    if (!view.original_at.empty())
        return "this machine is a copy of the server that runs at " + view.original_at +
               ", so its etcd is not started";
    if (view.given_up_by)
        return "this server was given up, so its etcd is stopped; see quorate status";
    if (!view.split_from.empty())
        return "the cluster is split from the server at " + view.split_from +
               "; see quorate status";
    if (view.missing.empty()) return "";
    return "waits for a majority; no answer from " + names_of_servers(*view.state, view.missing);
}

}  // namespace

Announcements::Announcements(std::string name, PrintLine print_line)
    : name_(std::move(name)), print_line_(std::move(print_line)) {}

void Announcements::print(log::Priority priority, const std::string& line) const {
    print_line_(log::prefix_of(priority, STDOUT_FILENO) + line);
}

void Announcements::warn(const std::string& line) {
    if (is_news(line)) print(log::Priority::warning, line);
}

void Announcements::note(const std::string& line) {
    if (is_news(line)) print(log::Priority::notice, line);
}

bool Announcements::is_news(const std::string& line) {
    const Instant now = clock::since_boot();
    std::erase_if(printed_, [&](const auto& one) { return now >= one.second; });
    return printed_.emplace(line, now + same_line_period).second;
}

void Announcements::stopping() {
    print_line_("stopping; data is kept");
    notify_systemd("STOPPING=1");
}

void Announcements::follow(const consensus::ServerView& view) {
    const std::string trouble = trouble_in(view);
    if (std::exchange(trouble_, trouble) == trouble || trouble.empty()) return;
    print(log::Priority::error, trouble);
    notify_systemd("STATUS=" + trouble);
    voters_ = 0;
}

void Announcements::follow(const questions::MemberService& service) {
    if (!service.stop_waits_for.empty()) {
        // The core limits the wait, and what follows it takes less than the unit's own timeout.
        notify_systemd("EXTEND_TIMEOUT_USEC=" + std::to_string(minutes(2).us));
        if (std::exchange(stop_waits_, true)) return;
        const std::string line =
            "etcd serves until the quorum can spare it; see quorate status, or stop at once with "
            "quorate down";
        print_line_(line);
        return notify_systemd("STATUS=" + line);
    }
    if (std::exchange(agent_trouble_, service.trouble) != service.trouble &&
        !service.trouble.empty()) {
        notify_systemd("STATUS=" + service.trouble.substr(0, service.trouble.find('\n')) +
                       "; see quorate status");
        voters_ = 0;
    }
    // A start that has not ended keeps every reload waiting, also one with a new password.
    if (service.denies_agent) notify_systemd("READY=1");
    if (service.voter == MemberId{} || service.voters == 0 ||
        std::exchange(voters_, service.voters) == service.voters)
        return;
    const std::string line = "server " + name_ + " serves: " + tolerance_of(service.voters);
    print(log::Priority::notice, line);
    notify_systemd("READY=1\nSTATUS=" + line);
}

std::string tolerance_of(std::uint32_t voters) {
    if (voters == 1) return "1 server.";
    const std::string count = std::to_string(voters) + " servers. ";
    if (voters == 2) return count + "Writes need both. With a third server, one may fail.";
    const std::size_t spare = voters - quorum(voters);
    return count + (spare == 1 ? "One" : std::to_string(spare)) + " may fail" +
           (voters % 2 == 0 ? ", as with " + std::to_string(voters - 1) + "." : ".");
}

}  // namespace quorate::servers

#include "adapters/etcd/auth_status.hpp"

#include <charconv>
#include <string_view>
#include <utility>

#include "adapters/etcd/methods.hpp"
#include "adapters/etcd/peer_http.hpp"

namespace quorate::etcd {
namespace {

// etcd 3.4 has no AuthStatus, but a metric (docs/etcd-facts.md#changes-of-users).
Answer<std::uint64_t> auth_revision_metric(const Url& url, const std::optional<Tls>& tls,
                                           Span deadline) {
    using Revised = Answer<std::uint64_t>;
    const auto page = peer_get(url, tls, {"/metrics", "", {}}, deadline);
    if (const auto* refusal = std::get_if<Refused>(&page)) return Revised(*refusal);
    if (const auto* unclear = std::get_if<Unknown>(&page)) return Revised(*unclear);
    const std::string& text = std::get<PeerReply>(page).body;
    constexpr std::string_view line = "\netcd_debugging_auth_revision ";
    const std::size_t at = text.find(line);
    double number = -1;  // a million is written as 1e+06
    if (at != std::string::npos)
        std::from_chars(text.data() + at + line.size(), text.data() + text.size(), number);
    if (number >= 0 && number < 1e18) return static_cast<std::uint64_t>(number);
    return Refused{Refusal::not_possible,
                   "etcd 3.4 reports changed users only through the metric "
                   "etcd_debugging_auth_revision, and /metrics on its client port lacks it"};
}

// AuthStatus is an entry in the log, on which a member of etcd 3.4 panics. So a member of 3.5 is
// asked first whether its cluster has left 3.4: only then is 3.4 a valid target of a downgrade
// (docs/etcd-facts.md#changes-of-users). Its /version says that too, but may be on another port.
Answer<bool> all_members_know_auth_status(Link& link, const std::string& version,
                                          gpr_timespec until) {
    if (!version.starts_with("3.5.")) return !version.starts_with("3.4.");
    pb::DowngradeRequest request;
    request.set_version("3.4");
    auto answer = call(link, methods::downgrade, request, until);
    if (const auto* unclear = std::get_if<Unknown>(&answer)) {
        if (unclear->text.ends_with("invalid downgrade target version")) return false;
        if (unclear->text.ends_with("downgrade job in progress")) return true;
    }
    return then<bool>(std::move(answer), [](const auto&) { return true; });
}

// A login without a name fails either way, but for different reasons.
Answer<bool> asks_for_users(Link& link, gpr_timespec until) {
    auto answer = call(link, methods::authenticate, {}, until);
    if (const auto* unclear = std::get_if<Unknown>(&answer)) {
        if (unclear->text.ends_with(authentication_is_off)) return false;
        if (unclear->text.find(login_failed) != std::string::npos) return true;
    }
    return then<bool>(std::move(answer), [](const auto&) { return true; });
}

}  // namespace

Answer<AuthStatus> ask_auth_status(Link& link, const AuthStatus& last, Span deadline) {
    const auto until = deadline_after(deadline);
    auto asked = call(link, methods::status, {}, until);
    const auto* response = std::get_if<pb::StatusResponse>(&asked);
    if (response == nullptr)
        return then<AuthStatus>(std::move(asked), [](const auto&) { return AuthStatus{}; });
    const LogIndex applied{response->raftappliedindex()};
    if (applied == last.holds_at && applied != LogIndex{}) return last;
    auto is_safe = all_members_know_auth_status(link, response->version(), until);
    if (!std::holds_alternative<bool>(is_safe))
        return then<AuthStatus>(std::move(is_safe), [](bool) { return AuthStatus{}; });
    if (std::get<bool>(is_safe))
        return then<AuthStatus>(
            call(link, methods::auth_status, {}, until), [&](const auto& status) {
                const LogIndex with_the_question{applied.value + 1};
                return AuthStatus{status.authrevision(), status.enabled(), with_the_question};
            });
    return then<AuthStatus>(auth_revision_metric(link.url(), link.tls(), deadline),
                            [&](std::uint64_t revision) -> Answer<AuthStatus> {
                                // etcd logs each failed login, and disabling authentication would
                                // raise the revision.
                                if (last.enabled && revision == last.revision)
                                    return AuthStatus{revision, true, applied};
                                return then<AuthStatus>(
                                    asks_for_users(link, until), [&](bool enabled) {
                                        return AuthStatus{revision, enabled, applied};
                                    });
                            });
}

}  // namespace quorate::etcd

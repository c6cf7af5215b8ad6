// How a command gives up the servers that are missing: for `server give-up`, and for a take-over.
#include <algorithm>

#include "adapters/server/announcements.hpp"
#include "adapters/server/server.hpp"
#include "core/consensus/give_up.hpp"
#include "tools/quorate/places/server.hpp"

namespace quorate::cli {
namespace {

constexpr Span give_up_deadline = seconds(20);

}  // namespace

bool ServerRemote::takes_over_by_plan() const {
    return !local_.options.site.empty() || present(agent::TiebreakFiles{layout().root()}.id());
}

std::vector<std::string> ServerRemote::servers_to_give_up() {
    if (!takes_over_by_plan()) return {};
    const auto view = servers::ask_view(layout());
    if (!view || !view->state || view->missing.empty() || !view->split_from.empty() ||
        view->given_up_by || !view->original_at.empty() || refusal_of_give_up(view->missing, *view))
        return {};
    std::vector<std::string> names;
    for (const Ordinal replica : view->missing)
        names.push_back(servers::names_of_servers(*view->state, {replica}));
    return names;
}

Result<bool> ServerRemote::give_up(const std::vector<std::string>& names) {
    const auto view = QUORATE_TRY(servers::ask_view(layout()));
    consensus::GiveUpAcceptors change;
    for (const std::string& name : names) {
        const auto server = view.state ? server_named(*view.state, name) : std::nullopt;
        if (!server)
            return failure_of(FailureCause::refusal,
                              "server " + name + " is no longer listed; see " + command("status"));
        change.lost.push_back(server->replica);
    }
    std::ranges::sort(change.lost);
    // A command that was killed may have had its effect, also while this one runs.
    const auto has_happened = [&] {
        const auto now = servers::ask_view(layout());
        return now && consensus::are_given_up(change.lost, *now);
    };
    if (const auto refusal = refusal_of_give_up(change.lost, view)) {
        if (has_happened()) return false;
        return failure_of(FailureCause::refusal, *refusal);
    }
    const auto after = servers::make_change(layout(), change, give_up_deadline);
    if (after || has_happened()) return after.has_value();
    return not_changed("giving up " + servers::names_of_servers(*view.state, change.lost),
                       after.error());
}

std::unexpected<Failure> ServerRemote::not_changed(const std::string& subject,
                                                   Failure failure) const {
    failure.where = subject;
    failure.what += failure.kind == FailureKind::unknown ? "; it may still happen, so see "
                                                         : "; nothing was changed. See ";
    failure.what += command("status");
    return from_cluster(std::move(failure));
}

}  // namespace quorate::cli

// quorate auth: turns etcd's authentication on or off, without locking the agents or a known client
// out.
#include "tools/cli/outcome.hpp"
#include "tools/quorate/accept_loss.hpp"
#include "tools/quorate/clients/inventory.hpp"
#include "tools/quorate/clients/limits.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct AuthArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    Consent accepted_losses;
};

Result<Outcome> enable_authentication(Remote& target) {
    const ClientSession session = QUORATE_TRY(open_session_for_change(target, "auth enable"));
    if (session.rights.are_in_force && !has_former_watches(session.rights))
        return unchanged("authentication is on already");
    if (!session.rights.are_in_force) {
        const auto rows = QUORATE_TRY(rows_of_cluster(session));
        QUORATE_TRY(check_known_clients(target, session, {rows, session.rights}));
        if (!session.rights.limits().empty()) QUORATE_TRY(note_former_watches(session));
        QUORATE_TRY(turn_authentication_on(session));
    }
    QUORATE_TRY(end_former_watches(target, session));
    return changed(
        "authentication is on: each client has the rights of its etcd user. The agents' "
        "client.crt has the role root, so give it to no program");
}

Result<Outcome> disable_authentication(Remote& target, const Consent& consent) {
    const ClientSession session = QUORATE_TRY(open_session_for_change(target, "auth disable"));
    if (!session.rights.are_in_force) return unchanged("authentication is off already");
    if (const auto limits = session.rights.limits(); !limits.empty()) {
        const Loss loss{LossKind::authentication,
                        limits.front() + ", and would get all keys without authentication"};
        QUORATE_TRY(check_consent({loss}, consent, target.name()));
    }
    QUORATE_TRY(session.users.disable_authentication());
    return changed("authentication is off: every certificate has all rights");
}

}  // namespace

void add_auth(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<AuthArguments>(new_locator);
    const Verb verb = program.add_verb("auth", "turns etcd's authentication on or off");
    const Verb enabling = verb.add_verb("enable", "limits each client to the rights of its user");
    arguments->locator->add_options(enabling);
    runs_change(enabling, [arguments]() -> Result<Outcome> {
        const auto target = QUORATE_TRY(find_remote(*arguments, Needs::agents));
        return from_cluster(enable_authentication(*target));
    });
    const Verb disabling = verb.add_verb("disable", "gives every certificate all rights again");
    add_accept_loss(disabling, arguments->accepted_losses);
    arguments->locator->add_options(disabling);
    runs_change(disabling, [arguments]() -> Result<Outcome> {
        const auto target = QUORATE_TRY(find_remote(*arguments, Needs::agents));
        return from_cluster(disable_authentication(*target, arguments->accepted_losses));
    });
}

}  // namespace quorate::cli

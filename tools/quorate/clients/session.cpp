#include "tools/quorate/clients/session.hpp"

#include <utility>

namespace quorate::cli {

Result<ClientSession> open_client_session(Remote& target, const std::string& verb) {
    auto clients = QUORATE_TRY(target.clients(verb));
    auto member = QUORATE_TRY(target.member(MemberChoice::any));
    auto users = QUORATE_TRY(etcd::UserAdmin::at(*member.port));
    // The cheapest request that shows whether this command may change users.
    QUORATE_TRY(users.users());
    return ClientSession{std::move(clients), std::move(member), std::move(users)};
}

bool authentication_is_known_on(const ClientSession& session) {
    const auto answer = session.member.client->auth_status({}, seconds(30));
    const auto* status = std::get_if<etcd::AuthStatus>(&answer);
    return status != nullptr && status->enabled;
}

}  // namespace quorate::cli

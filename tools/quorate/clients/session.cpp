#include "tools/quorate/clients/session.hpp"

#include <utility>

#include "tools/quorate/remote/operation.hpp"

namespace quorate::cli {

Result<ClientSession> open_client_session(Remote& target, const std::string& verb) {
    auto clients = QUORATE_TRY(target.clients(verb));
    auto member = QUORATE_TRY(target.member(MemberChoice::any));
    auto users = QUORATE_TRY(etcd::UserAdmin::at(*member.port));
    const bool is_on = QUORATE_TRY(authentication_is_on(member, seconds(30)));
    auto rights = QUORATE_TRY(read_rights(users, is_on));
    return ClientSession{std::move(clients), std::move(member), std::move(users),
                         std::move(rights)};
}

Result<ClientSession> open_session_for_change(Remote& target, const std::string& verb) {
    auto session = QUORATE_TRY(open_client_session(target, verb));
    const auto last = QUORATE_TRY(last_operation(target));
    if (last && agent::is_restore(*last) && last->stage < OperationStage::committed)
        return refuse_beside(target, *last);
    return session;
}

Result<bool> authentication_is_on(const ServingMember& member, Span deadline) {
    const auto answer = member.client->auth_status({}, deadline);
    if (const auto* status = std::get_if<etcd::AuthStatus>(&answer)) return status->enabled;
    const auto* refusal = std::get_if<Refused>(&answer);
    if (refusal != nullptr && refusal->refusal != Refusal::not_reachable)
        return refused(refusal->text, member.origin.member);
    return unavailable("did not say whether authentication is on; the command is safe to repeat",
                       member.origin.member);
}

}  // namespace quorate::cli

#include "tools/quorate/clients/password.hpp"

#include "adapters/pki/password_digest.hpp"

namespace quorate::cli {
namespace {

Result<bool> has_password(const ClientSession& session, const std::string& user,
                          const std::string& password) {
    if (!session.rights.users.contains(user)) return false;
    if (session.rights.are_in_force) return session.users.accepts_password(user, password);
    const auto digests = QUORATE_TRY(session.users.rights_of(role_of_password(user)));
    return digests.size() == 1 && pki::is_digest_of(digests.front().first, password);
}

}  // namespace

Result<bool> ensure_password(const ClientSession& session, const std::string& user,
                             const std::string& password, bool turns_authentication_on) {
    // A digest cannot show a change by etcdctl, and from now on a wrong password locks a client
    // out.
    if (!turns_authentication_on && QUORATE_TRY(has_password(session, user, password)))
        return false;
    const std::string role = role_of_password(user);
    if (session.rights.roles.contains(role)) QUORATE_TRY(session.users.delete_role(role));
    QUORATE_TRY(session.users.add_user(user, password));
    if (session.rights.are_in_force || turns_authentication_on) return true;
    const std::string digest = QUORATE_TRY(pki::password_digest(password));
    QUORATE_TRY(session.users.add_role(role));
    QUORATE_TRY(session.users.allow(role, {digest, "", false}));
    return true;
}

}  // namespace quorate::cli

#include "adapters/etcd/user_admin.hpp"

#include <string_view>
#include <utility>

#include "adapters/etcd/methods.hpp"
#include "adapters/etcd/texts.hpp"

namespace quorate::etcd {
namespace {

// etcd hashes a password with bcrypt, which is slow on purpose.
constexpr Span user_admin_deadline = seconds(30);

// nullopt: etcd's error contains `harmless`.
template <class Request, class Response>
Result<std::optional<Response>> ask(Link& link, const std::string& url,
                                    Method<Request, Response> method, const Request& request,
                                    std::string_view harmless = {}) {
    auto answer = call(link, method, request, deadline_after(user_admin_deadline));
    if (auto* response = std::get_if<Response>(&answer)) return std::optional(std::move(*response));
    const auto* no = std::get_if<Refused>(&answer);
    const std::string text = no != nullptr ? no->text : std::get<Unknown>(answer).text;
    if (!harmless.empty() && text.find(harmless) != std::string::npos) return std::nullopt;
    if (no != nullptr && no->refusal != Refusal::not_reachable) return refused(text, url);
    return unavailable(text + "; the command is safe to repeat", url);
}

pb::AuthNameRequest named(const std::string& name) {
    pb::AuthNameRequest request;
    request.set_name(name);
    return request;
}

pb::AuthUserRequest with_password(const std::string& user, const std::string& password) {
    pb::AuthUserRequest request;
    request.set_name(user);
    request.set_password(password);
    return request;
}

std::string first_key_of(const KeyRight& right) {
    return right.first.empty() ? std::string(smallest_key) : right.first;
}

}  // namespace

KeyRight right_to_prefix(const std::string& prefix) { return {prefix, prefix_end(prefix)}; }

Result<UserAdmin> UserAdmin::at(const ClientPort& port) {
    const Url url = QUORATE_TRY(parse_url(port.url));
    auto link = QUORATE_TRY(Link::create(url, port.tls));
    return UserAdmin(std::move(link), port.url);
}

Result<std::vector<std::string>> UserAdmin::users() const {
    const auto listed = QUORATE_TRY(ask(*link_, url_, methods::user_list, {}));
    return std::vector<std::string>(listed->users().begin(), listed->users().end());
}

Result<std::vector<std::string>> UserAdmin::roles_of(const std::string& user) const {
    const auto found = QUORATE_TRY(ask(*link_, url_, methods::user_get, named(user), "not found"));
    if (!found) return std::vector<std::string>{};
    return std::vector<std::string>(found->roles().begin(), found->roles().end());
}

Result<void> UserAdmin::add_user(const std::string& user,
                                 const std::optional<std::string>& password) const {
    pb::AuthUserRequest request = with_password(user, password.value_or(""));
    request.mutable_options()->set_no_password(!password);
    const auto added = QUORATE_TRY(ask(*link_, url_, methods::user_add, request, "already exists"));
    if (added || !password) return {};
    QUORATE_TRY(ask(*link_, url_, methods::user_change_password, with_password(user, *password)));
    return {};
}

Result<void> UserAdmin::delete_user(const std::string& user) const {
    QUORATE_TRY(ask(*link_, url_, methods::user_delete, named(user), "not found"));
    return {};
}

Result<void> UserAdmin::grant_role(const std::string& user, const std::string& role) const {
    pb::AuthUserGrantRoleRequest request;
    request.set_user(user);
    request.set_role(role);
    QUORATE_TRY(ask(*link_, url_, methods::user_grant_role, request));
    return {};
}

Result<std::vector<std::string>> UserAdmin::roles() const {
    const auto listed = QUORATE_TRY(ask(*link_, url_, methods::role_list, {}));
    return std::vector<std::string>(listed->roles().begin(), listed->roles().end());
}

Result<void> UserAdmin::add_role(const std::string& role) const {
    QUORATE_TRY(ask(*link_, url_, methods::role_add, named(role), "already exists"));
    return {};
}

Result<void> UserAdmin::delete_role(const std::string& role) const {
    QUORATE_TRY(ask(*link_, url_, methods::role_delete, named(role), "not found"));
    return {};
}

Result<std::vector<KeyRight>> UserAdmin::rights_of(const std::string& role) const {
    const auto found = QUORATE_TRY(ask(*link_, url_, methods::role_get, named(role), "not found"));
    std::vector<KeyRight> rights;
    if (!found) return rights;
    for (const pb::Permission& permission : found->perm())
        rights.push_back({permission.key() == smallest_key ? "" : permission.key(),
                          permission.range_end(), permission.permtype() != pb::Permission::READ});
    return rights;
}

Result<void> UserAdmin::allow(const std::string& role, const KeyRight& right) const {
    pb::AuthRoleGrantPermissionRequest request;
    request.set_name(role);
    pb::Permission& permission = *request.mutable_perm();
    permission.set_permtype(right.may_write ? pb::Permission::READWRITE : pb::Permission::READ);
    permission.set_key(first_key_of(right));
    permission.set_range_end(right.end);
    QUORATE_TRY(ask(*link_, url_, methods::role_grant_permission, request));
    return {};
}

Result<void> UserAdmin::revoke(const std::string& role, const KeyRight& right) const {
    pb::AuthRoleRevokePermissionRequest request;
    request.set_role(role);
    request.set_key(first_key_of(right));
    request.set_range_end(right.end);
    QUORATE_TRY(ask(*link_, url_, methods::role_revoke_permission, request, "not granted"));
    return {};
}

Result<bool> UserAdmin::accepts_password(const std::string& user,
                                         const std::string& password) const {
    const auto login = QUORATE_TRY(ask(*link_, url_, methods::authenticate,
                                       with_password(user, password), "authentication failed"));
    return login.has_value();
}

Result<void> UserAdmin::enable_authentication() const {
    QUORATE_TRY(ask(*link_, url_, methods::auth_enable, {}));
    return {};
}

Result<void> UserAdmin::disable_authentication() const {
    QUORATE_TRY(ask(*link_, url_, methods::auth_disable, {}));
    return {};
}

Result<void> UserAdmin::require_root_password(const std::string& password) const {
    QUORATE_TRY(add_user(root, password));
    QUORATE_TRY(add_role(root));
    QUORATE_TRY(grant_role(root, root));
    return enable_authentication();
}

}  // namespace quorate::etcd

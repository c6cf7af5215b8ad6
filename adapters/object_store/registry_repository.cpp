#include "adapters/object_store/registry_repository.hpp"

#include <algorithm>

#include "adapters/base/url.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/object_store/registry_artifact.hpp"

namespace quorate::store {
namespace {

constexpr int redirects_max = 8;

// The value of a parameter in `Bearer realm="https://...",service="..."`; empty: there is none.
std::string parameter(const std::string& challenge, const std::string& name) {
    const std::size_t at = challenge.find(name + "=\"");
    if (at == std::string::npos) return "";
    const std::size_t from = at + name.size() + 2;
    return challenge.substr(from, challenge.find('"', from) - from);
}

// Distribution, the reference registry, reports a full disk as status 500 with the system's error.
bool registry_lacks_room(const http::Response& answer) {
    return answer.status == 507 ||
           (answer.status == 500 && (answer.body.contains(R"("Err":28})") ||
                                     answer.body.contains("no space left on device")));
}

bool is_transient_in_registry(const http::Response& answer) {
    return is_transient_status(answer) && !registry_lacks_room(answer);
}

}  // namespace

Repository::Repository(RegistryAccess access, std::string name)
    : access_(std::move(access)),
      name_(std::move(name)),
      client_("check the registry name, SSL_CERT_FILE and the network", is_transient_in_registry) {}

std::string Repository::address_of(const std::string& path) const {
    return access_.server.text() + "/v2/" + name_ + "/" + path;
}

std::string Repository::url_of(const std::string& object) const {
    return "oci://" + access_.host + "/" + name_ + (object.empty() ? "" : ":" + object);
}

Result<std::string> Repository::next_address(const std::string& from,
                                             const std::string& location) const {
    if (auto next = follow_location(from, location)) return std::move(*next);
    return refused(
        "the registry refers to an address that is invalid or has no TLS; check the registry's "
        "external URL and its proxy",
        url_of(""));
}

http::Request Repository::request_for(const RegistryCall& call, const Login& login) const {
    http::Request request{.url = call.url,
                          .headers = {std::string("Accept: ") + manifest_type, "Expect:"},
                          .body = std::string(call.body),
                          .method = call.method,
                          .ca = access_.ca,
                          .through_proxy = true,
                          .body_max = std::size_t{16} << 20};  // some list all tags on one page
    std::vector<std::string>& headers = request.headers;
    if (!login.authorization.empty() && origin_of(call.url) == access_.server)
        headers.push_back("Authorization: " + login.authorization);
    if (!call.body.empty()) headers.push_back("Content-Type: " + call.type);
    if (call.body.empty() && call.method != "GET" && call.method != "HEAD")
        headers.emplace_back("Content-Length: 0");
    return request;
}

Result<http::Response> Repository::send(RegistryCall call, Download* download) {
    bool logged_in = false;
    Login login = last_login();
    for (int redirects = 0;;) {
        auto answer = client_.send(request_for(call, login), download);
        if (!answer) return answer;
        const std::string location = answer->header("location");
        if (answer->status / 100 == 3 && !location.empty() && ++redirects <= redirects_max) {
            auto next = QUORATE_TRY(next_address(call.url, location));
            call.url = std::move(next);
            continue;
        }
        // There was no login yet, or the token has expired, or the login has changed.
        const bool denied = answer->status == 401 || answer->status == 403;
        if (!denied || logged_in || origin_of(call.url) != access_.server) return answer;
        Login next = QUORATE_TRY(log_in(login, *answer, call.method == "DELETE"));
        if (next.authorization == login.authorization) return answer;
        login = std::move(next);
        logged_in = true;
    }
}

Repository::Login Repository::last_login() const {
    const std::scoped_lock lock(mutex_);
    return login_;
}

Result<Repository::Login> Repository::log_in(const Login& rejected, const http::Response& denial,
                                             bool deletes) {
    return logging_in_.run([&]() -> Result<Login> {
        // Another thread may have logged in since the request was sent.
        const Login last = last_login();
        if (last.authorization != rejected.authorization && (last.is_for_deletion || !deletes))
            return last;
        if (denial.status == 401) challenge_ = denial.header("www-authenticate");
        const auto password = QUORATE_TRY(find_registry_login(access_.host));
        Login next{password.empty() ? "" : "Basic " + password, deletes};
        if (challenge_.starts_with("Bearer ") || challenge_.starts_with("bearer ")) {
            const auto token = QUORATE_TRY(fetch_token(password, deletes));
            next.authorization = "Bearer " + token;
        }
        const std::scoped_lock lock(mutex_);
        return login_ = next;
    });
}

Result<std::string> Repository::fetch_token(const std::string& password, bool deletes) {
    const std::string realm = parameter(challenge_, "realm");
    const auto origin = origin_of(realm);
    if (!origin || !(origin->tls || origin == access_.server))
        return refused(
            "the registry's server for tokens has no https URL, so the login was not sent; correct "
            "the registry's realm",
            url_of(""));
    http::Request request{.url = realm + (realm.find('?') == std::string::npos ? "?" : "&") +
                                 "service=" + percent_encoded(parameter(challenge_, "service")) +
                                 "&scope=repository:" + name_ + ":pull,push" +
                                 (deletes ? ",delete" : ""),
                          .ca = access_.ca,
                          .through_proxy = true};
    if (!password.empty()) request.headers = {"Authorization: Basic " + password};
    const auto answer = QUORATE_TRY(client_.send(request));
    // Quay knows no action "delete", and lets a token with "push" delete.
    if (answer.status == 400 && deletes) return fetch_token(password, false);
    if (answer.status != 200) return failure_of("", answer);
    const nlohmann::json json = parse_json(answer.body);
    std::string token = text_field(json, "/token", text_field(json, "/access_token"));
    const auto fits_header = [](char c) { return c > ' ' && c <= '~'; };
    if (!token.empty() && std::all_of(token.begin(), token.end(), fits_header)) return token;
    return refused("gave no token; check the registry's realm", origin->text());
}

std::unexpected<Failure> Repository::failure_of(const std::string& object,
                                                const http::Response& answer) const {
    const nlohmann::json json = parse_json(answer.body);
    const std::string code = text_field(json, "/errors/0/code");
    const std::string what =
        "returned HTTP " + std::to_string(answer.status) +
        (code.empty() ? ""
                      : " " + quoted_in_line(code + ": " + text_field(json, "/errors/0/message")));
    const std::string where = url_of(object);
    if (registry_lacks_room(answer))
        return unavailable("the store is full: it " + what +
                               "; make room there, and let the registry collect its garbage",
                           where);
    if (is_transient_status(answer)) return unavailable(what + "; try again later", where);
    if (answer.status == 401 || answer.status == 403)
        return refused(what + "; log in with docker login, and check this user's permissions",
                       where);
    if (answer.status == 405)
        return refused(
            what + "; the registry does not allow this operation (deletion may be disabled)",
            where);
    return refused(what + "; check the repository's settings and the registry's log", where);
}

}  // namespace quorate::store

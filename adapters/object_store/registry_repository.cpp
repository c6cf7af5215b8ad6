#include "adapters/object_store/registry_repository.hpp"

#include <algorithm>

#include "adapters/base/url.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/reader.hpp"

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

}  // namespace

Repository::Repository(RegistryAccess access, std::string name)
    : access_(std::move(access)),
      name_(std::move(name)),
      client_("check the registry name, SSL_CERT_FILE and the network") {}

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

http::Request Repository::request_for(const RegistryCall& call) const {
    http::Request request{.url = call.url,
                          .headers = {std::string("Accept: ") + manifest_type, "Expect:"},
                          .body = std::string(call.body),
                          .method = call.method,
                          .ca = access_.ca,
                          .through_proxy = true,
                          .body_max = std::size_t{16} << 20};  // some list all tags on one page
    std::vector<std::string>& headers = request.headers;
    if (!authorization_.empty() && origin_of(call.url) == access_.server)
        headers.push_back("Authorization: " + authorization_);
    if (!call.body.empty()) headers.push_back("Content-Type: " + call.type);
    if (call.body.empty() && call.method != "GET" && call.method != "HEAD")
        headers.emplace_back("Content-Length: 0");
    if (!call.range.empty()) headers.push_back("Content-Range: " + call.range);
    return request;
}

Result<http::Response> Repository::send(RegistryCall call, Download* download) {
    bool logged_in = false;
    for (int redirects = 0;;) {
        auto answer = client_.send(request_for(call), download);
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
        if (answer->status == 401) challenge_ = answer->header("www-authenticate");
        const std::string rejected = authorization_;
        QUORATE_TRY(log_in());
        if (authorization_ == rejected) return answer;
        logged_in = true;
    }
}

Result<void> Repository::log_in() {
    const auto login = QUORATE_TRY(find_registry_login(access_.host));
    if (!challenge_.starts_with("Bearer ") && !challenge_.starts_with("bearer ")) {
        authorization_ = login.empty() ? "" : "Basic " + login;
        return {};
    }
    const auto token = QUORATE_TRY(fetch_token(login));
    authorization_ = "Bearer " + token;
    return {};
}

Result<std::string> Repository::fetch_token(const std::string& login) {
    const std::string realm = parameter(challenge_, "realm");
    const auto origin = origin_of(realm);
    if (!origin || !(origin->tls || origin == access_.server))
        return refused(
            "the registry's server for tokens has no https URL, so the login was not sent; correct "
            "the registry's realm",
            url_of(""));
    http::Request request{.url = realm + (realm.find('?') == std::string::npos ? "?" : "&") +
                                 "service=" + percent_encoded(parameter(challenge_, "service")) +
                                 "&scope=repository:" + name_ + ":pull,push,delete",
                          .ca = access_.ca,
                          .through_proxy = true};
    if (!login.empty()) request.headers = {"Authorization: Basic " + login};
    const auto answer = QUORATE_TRY(client_.send(request));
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

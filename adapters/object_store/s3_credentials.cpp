#include "adapters/object_store/s3_credentials.hpp"

#include <algorithm>
#include <fstream>

#include "adapters/base/address.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/url.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/object_store/aws_profiles.hpp"
#include "adapters/object_store/origin.hpp"
#include "adapters/object_store/retrying_client.hpp"
#include "adapters/object_store/s3_error.hpp"
#include "adapters/object_store/xml.hpp"

namespace quorate::store {
namespace {

namespace fs = std::filesystem;

constexpr Span renewal_margin = minutes(5);     // before the expiry; one request may take that long
constexpr Span renewal_pause = minutes(1);      // after a renewal that failed
constexpr Span lifetime_default = minutes(15);  // the shortest that Amazon grants
// The instance's service is on this machine. With a hop limit of 1, a container can connect to it,
// but never gets the answer.
constexpr Patience patience_with_instance{{seconds(1), seconds(2)}, 3};
// The container's service may first have to ask Amazon.
constexpr Patience patience_with_container{{seconds(2), seconds(5)}, 3};

// A role's credentials, as a server gave them.
struct Grant {
    Credentials credentials;
    std::string expiration;  // RFC 3339, in UTC
};

struct Source {
    Credentials credentials;  // of a role only `source` is known
    Result<Grant> (*fetch)(const Variables&, const S3Access&) = nullptr;  // null: it is no role
};

Result<Grant> of_web_identity(const Variables& variables, const S3Access& access) {
    auto endpoint = endpoint_in(variables, "AWS_ENDPOINT_URL_STS");
    if (endpoint && endpoint->empty()) endpoint = endpoint_in(variables, "AWS_ENDPOINT_URL");
    if (!endpoint) return std::unexpected(endpoint.error());
    if (endpoint->empty()) endpoint = amazon_endpoint("sts", access.region);
    const auto token = QUORATE_TRY(read_secret(variables.get("AWS_WEB_IDENTITY_TOKEN_FILE")));
    const std::string role = variables.get("AWS_ROLE_ARN");
    const auto answer = QUORATE_TRY(
        RetryingClient("check AWS_ENDPOINT_URL_STS and the network", is_transient_in_s3)
            .send({.url = *endpoint + "/",
                   .body = "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=" +
                           percent_encoded(role) + "&RoleSessionName=" +
                           percent_encoded(variables.get("AWS_ROLE_SESSION_NAME", "quorate")) +
                           "&WebIdentityToken=" + percent_encoded(token),
                   .method = "POST",
                   .ca = access.ca,
                   .through_proxy = true}));
    if (!is_success(answer)) {
        const std::string what = "STS " + describe(error_in(answer), {token});
        if (is_transient_in_s3(answer)) return unavailable(what + "; try again later", role);
        return refused(what + "; check that the role trusts the identity in " +
                           variables.get("AWS_WEB_IDENTITY_TOKEN_FILE"),
                       role);
    }
    const XmlElement root = parse_xml(answer.body);
    const XmlElement& key = root.child("AssumeRoleWithWebIdentityResult").child("Credentials");
    return Grant{{key.child("AccessKeyId").text, key.child("SecretAccessKey").text,
                  key.child("SessionToken").text, ""},
                 key.child("Expiration").text};
}

// The body of an answer of the container's or the instance's service for credentials. These are
// never asked through a proxy.
Result<std::string> ask_metadata(const http::Request& request, const std::string& advice,
                                 Patience patience = patience_with_instance) {
    auto answer = QUORATE_TRY(RetryingClient(advice).send(request, nullptr, patience));
    if (answer.status == 200) return std::move(answer.body);
    const std::string what = "returned HTTP " + std::to_string(answer.status) + "; " + advice;
    const std::string where = origin_of(request.url)->text();
    return is_transient_status(answer) ? unavailable(what, where) : refused(what, where);
}

Result<Grant> grant_in(const Result<std::string>& body) {
    if (!body) return std::unexpected(body.error());
    const nlohmann::json json = parse_json(*body);
    return Grant{{text_field(json, "/AccessKeyId"), text_field(json, "/SecretAccessKey"),
                  text_field(json, "/Token"), ""},
                 text_field(json, "/Expiration")};
}

bool is_printable(const std::string& text) {
    return std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; });
}

// ECS sets the relative URI; EKS Pod Identity sets the full one and a file with a token.
Result<Grant> of_container(const Variables& variables, const S3Access& access) {
    constexpr const char* full = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
    const std::string relative = variables.get("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    const std::string url =
        relative.empty() ? variables.get(full) : "http://169.254.170.2" + relative;
    const auto origin = origin_of(url);
    if (!origin || !(origin->tls || is_loopback(origin->host) || origin->host == "169.254.170.2" ||
                     origin->host == "169.254.170.23" || origin->host == "[fd00:ec2::23]"))
        return refused("must use https, or a loopback address, or the address of ECS or EKS", full);
    const std::string file = variables.get("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
    const auto token = QUORATE_TRY(
        file.empty() ? Result<std::string>(variables.get("AWS_CONTAINER_AUTHORIZATION_TOKEN"))
                     : read_secret(file));
    if (!is_printable(token))
        return refused("is not one line of text", "AWS_CONTAINER_AUTHORIZATION_TOKEN");
    http::Request request{.url = url, .ca = access.ca};
    if (!token.empty()) request.headers = {"Authorization: " + token};
    return grant_in(ask_metadata(request, "check the role of the ECS task or of the pod",
                                 patience_with_container));
}

// Version 2 of EC2's instance metadata service, which wants a session token.
Result<Grant> of_instance(const Variables& variables, const S3Access&) {
    auto endpoint = endpoint_in(variables, "AWS_EC2_METADATA_SERVICE_ENDPOINT");
    if (!endpoint) return std::unexpected(endpoint.error());
    if (endpoint->empty())
        endpoint = variables.get("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE") == "IPv6"
                       ? "http://[fd00:ec2::254]"
                       : "http://169.254.169.254";
    const auto token = QUORATE_TRY(ask_metadata(
        {.url = *endpoint + "/latest/api/token",
         .headers = {"X-aws-ec2-metadata-token-ttl-seconds: 300", "Content-Length: 0"},
         .method = "PUT"},
        "enable the instance's metadata service, with a hop limit of 2 for containers, or set "
        "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"));
    const std::string advice =
        "attach a role to the instance, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
    http::Request request{.url = *endpoint + "/latest/meta-data/iam/security-credentials/",
                          .headers = {"X-aws-ec2-metadata-token: " + quoted_in_line(token)}};
    const auto roles = QUORATE_TRY(ask_metadata(request, advice));
    request.url += percent_encoded(roles.substr(0, roles.find_first_of("\r\n")), "+=,@");
    return grant_in(ask_metadata(request, advice));
}

// Elsewhere nothing answers at the service's address, and each command would wait for it.
bool has_instance_metadata(const Variables& variables) {
    const std::string disabled = variables.get("AWS_EC2_METADATA_DISABLED");
    if (disabled == "true" || disabled == "True" || disabled == "TRUE") return false;
    if (disabled == "false" || !variables.get("AWS_EC2_METADATA_SERVICE_ENDPOINT").empty())
        return true;
    std::string vendor;
    std::getline(std::ifstream("/sys/class/dmi/id/sys_vendor"), vendor);
    std::string xen_id;
    std::getline(std::ifstream("/sys/hypervisor/uuid"), xen_id);
    return vendor == "Amazon EC2" || xen_id.starts_with("ec2");
}

Result<Source> of_variables(const Variables& variables) {
    const fs::path file = variables.file("AWS_ACCESS_KEY_ID");
    Credentials key{variables.get("AWS_ACCESS_KEY_ID"), variables.get("AWS_SECRET_ACCESS_KEY"),
                    variables.get("AWS_SESSION_TOKEN"),
                    file.empty() ? "AWS_ACCESS_KEY_ID" : file.string()};
    // A token in the environment belongs to the key in the environment.
    if (!file.empty() && variables.file("AWS_SESSION_TOKEN").empty()) key.session.clear();
    if (key.id.empty() || key.secret.empty())
        return refused("is not set; set both the access key ID and the secret access key",
                       key.id.empty() ? "AWS_ACCESS_KEY_ID" : "AWS_SECRET_ACCESS_KEY");
    return Source{key};
}

Result<Source> of_profile(const Variables& variables) {
    const fs::path file = variables.get("AWS_SHARED_CREDENTIALS_FILE",
                                        fs::path(variables.get("HOME", "/")) / ".aws/credentials");
    const std::string profile = variables.get("AWS_PROFILE", "default");
    const auto text = QUORATE_TRY(read_file(file));
    if (!text)
        return refused(
            "needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or a role, or the file " +
                file.string() +
                (std::getenv("SUDO_USER") != nullptr ? "; sudo -E keeps the variables" : "") +
                "; see docs/stores.md",
            "S3");
    auto all = QUORATE_TRY(parse_aws_profiles(*text, file));
    const auto found = all.find(profile);
    if (found == all.end()) return refused("has no profile [" + profile + "]", file);
    AwsProfile& values = found->second;
    // The CLI prefers the token's older name.
    const char* token =
        values.contains("aws_security_token") ? "aws_security_token" : "aws_session_token";
    const Credentials key{values["aws_access_key_id"], values["aws_secret_access_key"],
                          values[token], "profile [" + profile + "] of " + file.string()};
    if (key.id.empty() || key.secret.empty())
        return refused(
            "profile [" + profile + "] needs aws_access_key_id and aws_secret_access_key", file);
    return Source{key};
}

Result<Source> find_source(const Variables& variables) {
    const auto has = [&](const char* name) { return !variables.get(name).empty(); };
    if (has("AWS_ACCESS_KEY_ID") || has("AWS_SECRET_ACCESS_KEY")) return of_variables(variables);
    if (has("AWS_WEB_IDENTITY_TOKEN_FILE")) {
        if (!has("AWS_ROLE_ARN"))
            return refused("is not set; AWS_WEB_IDENTITY_TOKEN_FILE needs it", "AWS_ROLE_ARN");
        return Source{{"", "", "", "the role " + variables.get("AWS_ROLE_ARN")}, of_web_identity};
    }
    auto profile = of_profile(variables);
    if (profile || has("AWS_PROFILE")) return profile;
    if (has("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") || has("AWS_CONTAINER_CREDENTIALS_FULL_URI"))
        return Source{{"", "", "", "the container's role"}, of_container};
    if (has_instance_metadata(variables))
        return Source{{"", "", "", "the instance's role"}, of_instance};
    return profile;
}

// They become part of a header, where a line end would begin another one.
Result<void> check_form(const Credentials& key) {
    if (!key.id.empty() && !key.secret.empty() && is_printable(key.id + key.secret + key.session))
        return {};
    return refused("gave no valid access key; check it", key.source);
}

}  // namespace

Result<void> check_credentials_source(const Variables& variables) {
    const auto source = find_source(variables);
    return source ? Result<void>() : std::unexpected(source.error());
}

Result<Credentials> CredentialsProvider::current(const Variables& variables,
                                                 const S3Access& access) {
    const Instant now = clock::wall();
    const auto failed_with = [&](const Failure& failure) -> Result<Credentials> {
        if (!last_ || (expires_at_ && clock::wall() >= *expires_at_))
            return std::unexpected(failure);
        if (expires_at_) renew_at_ = std::min(clock::wall() + renewal_pause, *expires_at_);
        return *last_;
    };
    const auto source = find_source(variables);
    if (!source) return failed_with(source.error());
    Credentials key = source->credentials;
    std::optional<Instant> expiry;
    if (source->fetch != nullptr) {
        if (last_ && last_->source == key.source && now < renew_at_) return *last_;
        const auto grant = source->fetch(variables, access);
        if (!grant) return failed_with(grant.error());
        key = grant->credentials;
        key.source = source->credentials.source;
        // Servers differ in what follows the seconds.
        expiry = parse_utc(grant->expiration.substr(0, 19) + "Z").value_or(now + lifetime_default);
    }
    if (auto valid = check_form(key); !valid) return failed_with(valid.error());
    last_ = key;
    expires_at_ = expiry;
    if (expiry) renew_at_ = *expiry - std::min(renewal_margin, Span{(*expiry - now).us / 2});
    return key;
}

}  // namespace quorate::store

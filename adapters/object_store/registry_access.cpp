#include "adapters/object_store/registry_access.hpp"

#include "adapters/base/address.hpp"
#include "adapters/base/base64.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/typed_text.hpp"
#include "adapters/base/url.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/object_store/program_filter.hpp"
#include "adapters/object_store/retrying_client.hpp"
#include "adapters/object_store/variables.hpp"

namespace quorate::store {
namespace {

using Json = nlohmann::json;

// Docker Hub has three names, and docker keeps its login under a fourth.
constexpr const char* hub_server = "registry-1.docker.io";
constexpr const char* hub_login = "https://index.docker.io/v1/";

// `name`: a host, or a URL such as https://HOST/v1/.
std::string server_of(std::string name) {
    if (const std::size_t at = name.find("://"); at != std::string::npos) name.erase(0, at + 3);
    name = name.substr(0, name.find('/'));
    return name == "docker.io" || name == "index.docker.io" ? hub_server : name;
}

// The member of `entries` that is about this host; null: there is none.
Json entry_for(const Json& entries, const std::string& host) {
    if (!entries.is_object()) return {};
    if (entries.contains(host)) return entries.at(host);
    for (const auto& entry : entries.items())
        if (server_of(entry.key()) == server_of(host)) return entry.value();
    return {};
}

Result<Json> read_docker_config(const Variables& variables) {
    std::filesystem::path file = variables.file(".dockerconfigjson");
    if (file.empty()) file = variables.file("config.json");
    if (file.empty())
        file = variables.get("DOCKER_CONFIG", variables.get("HOME") + "/.docker") + "/config.json";
    const auto text = QUORATE_TRY(read_file(file));
    // docker takes an empty file for one without logins (docker/cli configfile.LoadFromReader).
    Json config = parse_json(text && !trimmed(*text).empty() ? *text : "{}");
    if (!config.is_object()) return refused("is not JSON; repair it, or log in again", file);
    return Result<Json>(std::in_place, std::move(config));
}

std::unexpected<Failure> identity_token_in(const std::string& where) {
    return refused(
        "has an identity token for this registry, which Quorate cannot use; run docker login with "
        "a user name and a password",
        where);
}

// The protocol of docker-credential-helpers: the server goes in, and JSON comes out.
Result<std::string> ask_helper(const std::string& helper, const std::string& host) {
    if (percent_encoded(helper) != helper)
        return refused("names an invalid credential helper; log in again", "config.json");
    const std::string name = "docker-credential-" + helper;
    std::string output;
    auto program = QUORATE_TRY(ProgramFilter::start({name, "get"}, [&](std::string_view bytes) {
        if (output.size() < small_file_max) output += bytes;
        return Result<void>();
    }));
    auto done = program->write(server_of(host) == hub_server ? hub_login : host);
    if (done) done = program->finish();
    if (!done && output.starts_with("credentials not found")) return "";
    if (!done)
        return refused(quoted_in_line(done.error().what) + "; log in with docker login", name);
    const Json login = parse_json(output);
    const std::string user = text_field(login, "/Username");
    if (user == "<token>") return identity_token_in(name);
    return user.empty() ? "" : to_base64(user + ":" + text_field(login, "/Secret"));
}

}  // namespace

Result<RegistryAccess> find_registry_access(const std::string& host) {
    const auto variables = QUORATE_TRY(Variables::read());
    QUORATE_TRY(read_docker_config(variables));
    const auto server = origin_of("https://" + server_of(host));
    if (!server) return refused("is not a registry; use oci://HOST[:PORT]/repository", host);
    RegistryAccess access{host, *server, variables.certificates("SSL_CERT_FILE")};
    // As docker does: TLS if the registry has it. The deadline is long enough for the warning that
    // names a store that hangs.
    if (is_loopback(server->host) &&
        !http::fetch({.url = server->text() + "/v2/", .ca = access.ca}, seconds(10)))
        access.server = *origin_of("http://" + host);
    return access;
}

Result<std::string> find_registry_login(const std::string& host) {
    const auto variables = QUORATE_TRY(Variables::read());
    const auto config = QUORATE_TRY(read_docker_config(variables));
    // An empty name exempts this registry from credsStore.
    const Json own_helper = entry_for(field(config, "/credHelpers"), host);
    if (own_helper.is_string() && own_helper != "")
        return ask_helper(own_helper.get<std::string>(), host);
    const Json entry = entry_for(field(config, "/auths"), host);
    if (!text_field(entry, "/identitytoken").empty()) return identity_token_in("config.json");
    if (const auto login = from_base64(text_field(entry, "/auth")); login && !login->empty())
        return to_base64(*login);
    if (const std::string user = text_field(entry, "/username"); !user.empty())
        return to_base64(user + ":" + text_field(entry, "/password"));
    const std::string helper = own_helper.is_string() ? "" : text_field(config, "/credsStore");
    return helper.empty() ? Result<std::string>("") : ask_helper(helper, host);
}

}  // namespace quorate::store

#include "tools/quorate/clients/programs.hpp"

#include <algorithm>

#include "adapters/base/wording.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"

namespace quorate::cli {
namespace {

std::string endpoint_list(const ClientAccess& access) {
    std::string list;
    for (const std::string& endpoint : access.endpoints)
        list += (list.empty() ? "" : ",") + endpoint;
    return list;
}

// An API server spreads its requests over all endpoints, and one to a silent machine hangs for as
// long as a lease may take to renew (docs/development/decisions/endpoints-of-api-servers.md).
std::string api_server_endpoints(const ClientAccess& access) {
    return access.own_endpoint.empty() ? endpoint_list(access) : access.own_endpoint;
}

std::string shell_path(const ClientAccess& access, const char* file) {
    return as_word(access.directory / file);
}

// A string of JSON is one of YAML too.
std::string yaml_path(const ClientAccess& access, const char* file) {
    return json_line((access.directory / file).string());
}

std::string file_flags(const std::string& stem, const ClientAccess& access) {
    return " --" + stem + "-cafile=" + shell_path(access, "ca.crt") + " --" + stem +
           "-certfile=" + shell_path(access, "tls.crt") + " --" + stem +
           "-keyfile=" + shell_path(access, "tls.key") + "\n";
}

std::string for_etcdctl(const std::string&, const ClientAccess& access) {
    return "export ETCDCTL_ENDPOINTS=" + endpoint_list(access) +
           "\nexport ETCDCTL_CACERT=" + shell_path(access, "ca.crt") +
           "\nexport ETCDCTL_CERT=" + shell_path(access, "tls.crt") +
           "\nexport ETCDCTL_KEY=" + shell_path(access, "tls.key") + "\n";
}

std::string for_kube_apiserver(const std::string&, const ClientAccess& access) {
    return "kube-apiserver --etcd-servers=" + api_server_endpoints(access) +
           file_flags("etcd", access);
}

std::string for_k3s(const std::string&, const ClientAccess& access) {
    return "k3s server --datastore-endpoint=" + api_server_endpoints(access) +
           file_flags("datastore", access);
}

std::string for_patroni(const std::string& user, const ClientAccess& access) {
    std::string text = "etcd3:\n  protocol: https\n  hosts:\n";
    for (const std::string& endpoint : access.endpoints)
        text += "    - " + endpoint.substr(endpoint.find("//") + 2) + "\n";
    return text + "  cacert: " + yaml_path(access, "ca.crt") +
           "\n  cert: " + yaml_path(access, "tls.crt") +
           "\n  key: " + yaml_path(access, "tls.key") + "\n  username: " + json_line(user) +
           "\n  # Add its password here, or set PATRONI_ETCD3_PASSWORD.\n";
}

// The token is empty while authentication is off, and curl then sends no such header. The password
// goes through a pipe, so that no list of processes shows it.
std::string for_gateway(const std::string& user, const ClientAccess& access) {
    return "# Set PASSWORD, escaped as in JSON. The last line counts the key a (base64: YQ==).\n"
           "etcd_api() { api=$1; shift; curl --silent --show-error --cacert " +
           shell_path(access, "ca.crt") + " --cert " + shell_path(access, "tls.crt") + " --key " +
           shell_path(access, "tls.key") + " \"$@\" \"" + access.endpoints.front() +
           "/v3/$api\"; }\n"
           R"(token=$(printf '{"name":")" +
           user + R"(","password":"%s"}' "$PASSWORD" | etcd_api auth/authenticate --data @- | )" +
           R"sh(sed -n 's/.*"token":"\([^"]*\)".*/\1/p')
etcd_api kv/range --header "Authorization: $token" --data '{"key":"YQ==","count_only":true}'
)sh";
}

// clang-format off
constexpr ClientProgram known_programs[] = {
    // name            gateway root   prefix          settings
    {"etcdctl",        false,  false, "",             for_etcdctl},
    {"kube-apiserver", false,  true,  "",             for_kube_apiserver},
    {"k3s",            false,  true,  "",             for_k3s},
    {"patroni",        true,   false, patroni_prefix, for_patroni},
    {"gateway",        true,   false, "",             for_gateway},
};
// clang-format on

}  // namespace

std::span<const ClientProgram> client_programs() { return known_programs; }

const ClientProgram& program_named(std::string_view name) {
    const auto programs = client_programs();
    const auto found = std::ranges::find(programs, name, &ClientProgram::name);
    return found == programs.end() ? programs.front() : *found;
}

}  // namespace quorate::cli

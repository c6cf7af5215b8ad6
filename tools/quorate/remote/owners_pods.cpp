#include "tools/quorate/remote/owners_pods.hpp"

#include <algorithm>
#include <map>

#include "adapters/base/base64.hpp"
#include "adapters/base/files.hpp"
#include "adapters/etcd/url.hpp"
#include "adapters/json/field.hpp"
#include "adapters/places/pod/adoption.hpp"

namespace quorate::cli::kubectl {
namespace {

using PodVariables = std::map<std::string, std::string>;

const Json& item_named(const Json& list, const std::string& name) {
    static const Json none;
    const auto found =
        std::ranges::find(list, name, [](const Json& item) { return text_field(item, "/name"); });
    return found == list.end() ? none : *found;
}

Result<std::string> secret_value(const Json& secret, const std::string& key) {
    const Json& data = field(secret, "/data");
    const auto value =
        data.contains(key) ? from_base64(data[key].get<std::string>()) : std::nullopt;
    if (value) return *value;
    return refused("has no key " + key + "; put it back",
                   "secret " + text_field(secret, "/metadata/name"));
}

// As the kubelet does: $(NAME) stands for a variable that is defined before.
std::string with_variables(std::string text, const PodVariables& before) {
    for (const auto& [name, value] : before)
        for (std::size_t at = 0; (at = text.find("$(" + name + ")", at)) != std::string::npos;
             at += value.size())
            text.replace(at, name.size() + 3, value);
    return text;
}

// Those that replica 0 gets, as far as they say how to reach its etcd.
Result<PodVariables> variables_of(const Cluster& cluster, const Json& container) {
    PodVariables variables;
    for (const Json& variable : field(container, "/env")) {
        const std::string name = text_field(variable, "/name");
        const Json& reference = field(variable, "/valueFrom/secretKeyRef");
        std::string value = with_variables(text_field(variable, "/value"), variables);
        if (text_field(variable, "/valueFrom/fieldRef/fieldPath") == "metadata.name")
            value = cluster.pod(Ordinal{0}).name;
        if (name == "ETCD_ROOT_PASSWORD" && reference.is_object()) {
            const Json secret =
                QUORATE_TRY(cluster.get({"secret", text_field(reference, "/name")}));
            value = QUORATE_TRY(secret_value(secret, text_field(reference, "/key")));
        }
        variables[name] = value;
    }
    return variables;
}

// Copies the Secret that has this file, and returns the path of the copy.
Result<std::filesystem::path> copy_from_secret(const Cluster& cluster, const Json& container,
                                               const std::filesystem::path& file,
                                               const std::filesystem::path& scratch) {
    for (const Json& mount : field(container, "/volumeMounts")) {
        const std::filesystem::path path = text_field(mount, "/mountPath");
        if (path / "" != file.parent_path() / "") continue;
        const std::string volume = text_field(mount, "/name");
        const Json& source =
            item_named(field(cluster.statefulset(), "/spec/template/spec/volumes"), volume);
        std::string name = text_field(source, "/secret/secretName");
        if (name.empty()) name = text_field(source, "/projected/sources/0/secret/name");
        if (name.empty()) break;
        const std::filesystem::path copy = scratch / volume / file.filename();
        if (present(copy)) return copy;
        const Json secret = QUORATE_TRY(cluster.get({"secret", name}));
        QUORATE_TRY(make_directory(copy.parent_path()));
        for (const std::string& key : {file.filename().string(), std::string("ca.crt")}) {
            const auto value = secret_value(secret, key);
            if (!value && key == file.filename()) return std::unexpected(value.error());
            if (value) QUORATE_TRY(replace_file(copy.parent_path() / key, *value));
        }
        return copy;
    }
    return refused("is not a key of a mounted Secret, so it cannot be read from here", file);
}

}  // namespace

const Json& container_named(const Json& statefulset, std::string_view name) {
    return container_in(field(statefulset, "/spec/template"), std::string(name));
}

bool runs_owners_etcd(const Cluster& cluster) {
    return item_named(field(container_named(cluster.statefulset(), "quorate"), "/env"),
                      pod::owners_etcd_variable)
        .is_object();
}

Result<OwnersPods> OwnersPods::of(const Cluster& cluster, const std::string& container_name,
                                  const std::filesystem::path& scratch) {
    const Json& container = container_named(cluster.statefulset(), container_name);
    PodVariables variables = QUORATE_TRY(variables_of(cluster, container));
    for (const char* name :
         {"ETCD_CERT_FILE", "ETCD_KEY_FILE", "ETCD_TRUSTED_CA_FILE", pod::root_password_variable})
        if (std::string& file = variables[name]; !file.empty())
            file = QUORATE_TRY(copy_from_secret(cluster, container, file, scratch));
    if (const std::string& password = variables["ETCD_ROOT_PASSWORD"]; !password.empty()) {
        QUORATE_TRY(make_directory(scratch));
        QUORATE_TRY(replace_file(scratch / "password", password));
        variables[pod::root_password_variable] = scratch / "password";
    }
    std::vector<std::string> environment;
    for (const auto& [name, value] : variables)
        environment.push_back(name + "=" + value);

    OwnersPods pods(cluster, QUORATE_TRY(pod::owners_etcd_in(environment)));
    const pod::Pod first{{cluster.name(), cluster.space()}, "", Ordinal{0}};
    agent::Network network = pod::network_of(first);
    QUORATE_TRY(pod::use_owners_addresses(pods.etcd_, first, network));
    pods.addresses_ = network.members;
    pods.addresses_.resize(std::min<std::size_t>(network.members.size(), cluster.replicas()));
    return pods;
}

Result<std::string> OwnersPods::forward(const std::string& url) {
    const auto found = std::ranges::find_if(addresses_, [&](const ReplicaAddress& address) {
        return address.client_url == url || address.peer_url == url;
    });
    if (found == addresses_.end()) return refused("is the URL of no pod", url);
    const etcd::Url parsed = QUORATE_TRY(etcd::parse_url(url));
    const Pod pod = cluster_.pod(Ordinal{static_cast<std::uint32_t>(found - addresses_.begin())});
    forwards_.push_back(
        QUORATE_TRY(cluster_.forward(pod, static_cast<std::uint16_t>(std::stoi(parsed.port)))));
    return (parsed.tls ? "https://127.0.0.1:" : "http://127.0.0.1:") +
           std::to_string(forwards_.back()->port());
}

Result<backup::ServingMember> OwnersPods::member(Ordinal replica) {
    if (replica.value >= addresses_.size())
        return refused("is not desired", cluster_.pod(replica).name);
    const ReplicaAddress& address = addresses_[replica.value];
    std::optional<etcd::Tls> tls = etcd_.keys().client;
    if (tls) tls->server_name = QUORATE_TRY(etcd::parse_url(address.client_url)).host;
    const std::string url = QUORATE_TRY(forward(address.client_url));
    auto member = backup::member_at(url, tls, etcd_.keys().login);
    if (member) return member;
    if (member.error().kind == FailureKind::refused)
        return refused(
            "etcd refuses the password of the user root that the pods have, or they have none; "
            "correct auth.rbac in the values, or the Secret",
            address.name);
    return unavailable(std::string("its etcd does not answer; wait until the pod is ready") +
                           (tls ? ", and check that the Secret of auth.client has ca.crt" : ""),
                       address.name);
}

}  // namespace quorate::cli::kubectl

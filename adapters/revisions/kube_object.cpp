#include "adapters/revisions/kube_object.hpp"

#include <algorithm>
#include <cstdint>

#include "adapters/base/utc_stamp.hpp"
#include "adapters/disk/proto_reader.hpp"
#include "adapters/json/reader.hpp"

namespace quorate::revisions {
namespace {

constexpr std::string_view protobuf_magic{"k8s\0", 4};

// The first length-delimited field with this number; empty when there is none.
std::string_view proto_bytes(std::string_view message, std::uint64_t number) {
    disk::ProtoReader reader(message);
    for (disk::ProtoField field; reader.next(field);)
        if (field.number == number) return field.bytes;
    return {};
}

void add_cluster_ip(KubeObject& service, std::string_view ip) {
    if (!ip.empty() && ip != "None") service.addresses.push_back("cluster IP " + std::string(ip));
}

void add_node_port(KubeObject& service, std::uint64_t port) {
    if (port != 0) service.addresses.push_back("node port " + std::to_string(port));
}

// The field numbers are those of ServiceSpec and ServicePort in k8s.io/api/core/v1/generated.proto.
void add_addresses(KubeObject& service, std::string_view spec) {
    constexpr std::uint64_t ports = 1, cluster_ip = 3, health_check_node_port = 12;
    constexpr std::uint64_t cluster_ips = 18, node_port = 5;
    disk::ProtoReader reader(spec);
    for (disk::ProtoField field; reader.next(field);) {
        if (field.number == cluster_ip || field.number == cluster_ips)
            add_cluster_ip(service, field.bytes);
        if (field.number == health_check_node_port) add_node_port(service, field.value);
        if (field.number != ports) continue;
        disk::ProtoReader port(field.bytes);
        for (disk::ProtoField part; port.next(part);)
            if (part.number == node_port) add_node_port(service, part.value);
    }
}

// The field numbers are those of IPAddressSpec and ParentReference in
// k8s.io/api/networking/v1/generated.proto.
std::string service_of_address(std::string_view spec) {
    constexpr std::uint64_t parent_reference = 1, resource = 2, its_namespace = 3, name = 4;
    const std::string_view parent = proto_bytes(spec, parent_reference);
    if (proto_bytes(parent, resource) != "services") return {};
    return std::string(proto_bytes(parent, its_namespace))
        .append("/")
        .append(proto_bytes(parent, name));
}

// The field numbers are those of runtime.Unknown, ObjectMeta and OwnerReference in the files
// generated.proto of k8s.io/apimachinery.
std::optional<KubeObject> from_protobuf(std::string_view envelope) {
    constexpr std::uint64_t type = 1, kind = 2, raw = 2, metadata = 1, spec = 2, volume_name = 3;
    constexpr std::uint64_t uid = 5, deletion_timestamp = 9, owner_references = 13, owner_uid = 4;
    KubeObject object;
    disk::ProtoReader reader(proto_bytes(proto_bytes(envelope, raw), metadata));
    for (disk::ProtoField field; reader.next(field);) {
        if (field.number == uid) object.uid = field.bytes;
        if (field.number == deletion_timestamp) object.is_terminating = true;
        if (field.number == owner_references)
            object.owners.emplace_back(proto_bytes(field.bytes, owner_uid));
    }
    if (reader.malformed()) return std::nullopt;
    const std::string_view its_kind = proto_bytes(proto_bytes(envelope, type), kind);
    const std::string_view its_spec = proto_bytes(proto_bytes(envelope, raw), spec);
    if (its_kind == "Service") add_addresses(object, its_spec);
    if (its_kind == "IPAddress") object.service = service_of_address(its_spec);
    if (its_kind == "PersistentVolumeClaim") object.volume = proto_bytes(its_spec, volume_name);
    return object;
}

// Null when `object` has no such field, or is no object.
const nlohmann::json& json_field(const nlohmann::json& object, const char* name) {
    static const nlohmann::json none;
    const auto found = object.find(name);
    return found == object.end() ? none : *found;
}

std::string json_string(const nlohmann::json& value) {
    return value.is_string() ? value.get<std::string>() : std::string();
}

void add_json_addresses(KubeObject& service, const nlohmann::json& spec) {
    const auto add_port = [&](const nlohmann::json& port) {
        if (port.is_number_unsigned()) add_node_port(service, port.get<std::uint64_t>());
    };
    add_cluster_ip(service, json_string(json_field(spec, "clusterIP")));
    for (const auto& ip : json_field(spec, "clusterIPs"))
        add_cluster_ip(service, json_string(ip));
    add_port(json_field(spec, "healthCheckNodePort"));
    for (const auto& port : json_field(spec, "ports"))
        add_port(json_field(port, "nodePort"));
}

std::optional<KubeObject> from_json_text(std::string_view text) {
    const auto json = parse_json(text);
    const auto& metadata = json_field(json, "metadata");
    if (!metadata.is_object()) return std::nullopt;
    KubeObject object;
    object.uid = json_string(json_field(metadata, "uid"));
    object.is_terminating = !json_field(metadata, "deletionTimestamp").is_null();
    for (const auto& owner : json_field(metadata, "ownerReferences"))
        object.owners.push_back(json_string(json_field(owner, "uid")));
    if (json_string(json_field(json, "apiVersion")) != "v1") return object;
    const std::string kind = json_string(json_field(json, "kind"));
    const auto& spec = json_field(json, "spec");
    if (kind == "Service") add_json_addresses(object, spec);
    if (kind == "PersistentVolumeClaim")
        object.volume = json_string(json_field(spec, "volumeName"));
    return object;
}

}  // namespace

std::optional<std::string> kube_row_of(std::string_view key, const KubeRoots& roots) {
    const KubeKey place = roots.split(key);
    if (place.root.empty()) return std::nullopt;
    if (roots.found().size() > 1) return std::string(place.root);
    key = place.path;
    const std::string_view first = key.substr(0, key.find('/'));
    if (first.find('.') == std::string_view::npos) return std::string(first);
    key.remove_prefix(std::min(first.size() + 1, key.size()));
    return std::string(key.substr(0, key.find('/'))) + "." + std::string(first);
}

std::optional<KubeObject> read_kube_object(std::string_view value) {
    if (value.starts_with(protobuf_magic))
        return from_protobuf(value.substr(protobuf_magic.size()));
    if (value.starts_with('{')) return from_json_text(value);
    return std::nullopt;
}

// The field numbers are those of runtime.Unknown, ObjectMeta, ManagedFieldsEntry and Timestamp in
// the files generated.proto of k8s.io/apimachinery.
KubeManagers read_kube_managers(std::string_view value) {
    constexpr std::uint64_t raw = 2, metadata = 1, managed_fields = 17, manager = 1, time = 4;
    constexpr std::uint64_t seconds_max = 253'402'300'799;  // in the year 9999
    KubeManagers managers;
    if (value.starts_with('{')) {
        const auto json = parse_json(value);
        for (const auto& entry : json_field(json_field(json, "metadata"), "managedFields"))
            managers.push_back(
                {json_string(json_field(entry, "manager")),
                 parse_rfc3339(json_string(json_field(entry, "time"))).value_or(Instant{})});
    }
    if (!value.starts_with(protobuf_magic)) return managers;
    value.remove_prefix(protobuf_magic.size());
    disk::ProtoReader reader(proto_bytes(proto_bytes(value, raw), metadata));
    for (disk::ProtoField entry; reader.next(entry);) {
        if (entry.number != managed_fields) continue;
        disk::ProtoField first;
        const bool has_time = disk::ProtoReader(proto_bytes(entry.bytes, time)).next(first) &&
                              first.number == 1 && first.value <= seconds_max;
        managers.push_back(
            {std::string(proto_bytes(entry.bytes, manager)),
             Instant{} + seconds(has_time ? static_cast<std::int64_t>(first.value) : 0)});
    }
    return managers;
}

bool is_kube_secret(std::string_view key, std::string_view value) {
    constexpr std::uint64_t type = 1, kind = 2;
    if (key.contains("/secrets/")) return true;
    if (value.starts_with(protobuf_magic))
        return proto_bytes(proto_bytes(value.substr(protobuf_magic.size()), type), kind) ==
               "Secret";
    return value.starts_with('{') && json_string(json_field(parse_json(value), "kind")) == "Secret";
}

bool is_opaque_kube_value(std::string_view value) {
    return value.starts_with("k8s:enc:") || value.starts_with("\xD9\xD9\xF7");
}

}  // namespace quorate::revisions

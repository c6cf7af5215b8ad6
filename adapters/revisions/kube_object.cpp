#include "adapters/revisions/kube_object.hpp"

#include <cstdint>

#include "adapters/base/json_reader.hpp"
#include "adapters/disk/proto_reader.hpp"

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

// The field numbers are those of runtime.Unknown, ObjectMeta and OwnerReference in the files
// generated.proto of k8s.io/apimachinery.
std::optional<KubeObject> from_protobuf(std::string_view envelope) {
    constexpr std::uint64_t raw = 2, metadata = 1;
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
    return object;
}

std::string uid_in(const nlohmann::json& object) {
    const auto uid = object.find("uid");
    return uid != object.end() && uid->is_string() ? uid->get<std::string>() : std::string();
}

std::optional<KubeObject> from_json_text(std::string_view text) {
    const auto json = parse_json(text);
    const auto metadata = json.find("metadata");
    if (metadata == json.end() || !metadata->is_object()) return std::nullopt;
    KubeObject object;
    object.uid = uid_in(*metadata);
    const auto timestamp = metadata->find("deletionTimestamp");
    object.is_terminating = timestamp != metadata->end() && !timestamp->is_null();
    if (const auto owners = metadata->find("ownerReferences"); owners != metadata->end())
        for (const auto& owner : *owners)
            object.owners.push_back(uid_in(owner));
    return object;
}

}  // namespace

std::optional<KubeObject> read_kube_object(std::string_view value) {
    if (value.starts_with(protobuf_magic))
        return from_protobuf(value.substr(protobuf_magic.size()));
    if (value.starts_with('{')) return from_json_text(value);
    return std::nullopt;
}

bool is_opaque_kube_value(std::string_view value) {
    return value.starts_with("k8s:enc:") || value.starts_with("\xD9\xD9\xF7");
}

}  // namespace quorate::revisions

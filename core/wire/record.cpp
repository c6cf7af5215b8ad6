#include "core/wire/record.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/unknown_field_set.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver_util.h>

#include <algorithm>
#include <memory>

#include "core/base/check.hpp"
#include "core/wire/codec.hpp"
#include "core/wire/schema.hpp"

namespace quorate::wire {
namespace {

using google::protobuf::DescriptorPool;

// ClusterRecordDocument has the field numbers of ClusterRecord, so the bytes of one can be read as
// the other.
const std::string kDocument = "type.googleapis.com/quorate.wire.pb.ClusterRecordDocument";
const std::string kFormat = "type.googleapis.com/quorate.wire.pb.RecordFormatDocument";
// Unknown fields of JSON have names and no numbers. In a journal they are one field of this number,
// which no struct uses.
constexpr int kJsonField = 1000;

google::protobuf::util::TypeResolver* names() {
    static const std::unique_ptr<const DescriptorPool> pool = [] {
        google::protobuf::FileDescriptorSet files;
        const std::string_view bytes = schema();
        QUORATE_REQUIRE(files.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())));
        auto made = std::make_unique<DescriptorPool>();
        QUORATE_REQUIRE(made->BuildFile(files.file(0)) != nullptr);
        return made;
    }();
    static const std::unique_ptr<google::protobuf::util::TypeResolver> resolver(
        google::protobuf::util::NewTypeResolverForDescriptorPool("type.googleapis.com",
                                                                 pool.get()));
    return resolver.get();
}

// The length of the UTF-8 character at the front (RFC 3629), 0 when there is none.
std::size_t character_size(std::string_view text) {
    const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(text[at]); };
    const unsigned char first = byte(0);
    if (first < 0x80) return 1;
    const std::size_t size = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
    if (first < 0xc2 || first > 0xf4 || text.size() < size) return 0;
    for (std::size_t at = 1; at < size; ++at)
        if ((byte(at) & 0xc0) != 0x80) return 0;
    const bool overlong = (first == 0xe0 && byte(1) < 0xa0) || (first == 0xf0 && byte(1) < 0x90);
    const bool surrogate = first == 0xed && byte(1) >= 0xa0;
    const bool too_high = first == 0xf4 && byte(1) >= 0x90;
    return overlong || surrogate || too_high ? 0 : size;
}

std::string readable(std::string_view text) {
    std::string out;
    while (!text.empty()) {
        const std::size_t size = character_size(text);
        if (size == 0)
            out += '?';
        else
            out += text.substr(0, size);
        text.remove_prefix(size == 0 ? 1 : size);
    }
    return out;
}

// protobuf marks the place of an error in further lines.
std::string in_one_line(std::string text) {
    std::replace(text.begin(), text.end(), '\n', ' ');
    return text.empty() ? "not valid JSON" : text;
}

ClusterRecord readable(ClusterRecord record) {
    record.lineage = {readable(record.lineage.value)};
    record.token = readable(record.token);
    record.home = readable(record.home);
    for (auto& [ordinal, entry] : record.replicas) {
        entry.reason = readable(entry.reason);
        entry.initial_cluster = readable(entry.initial_cluster);
    }
    if (record.rebuild) record.rebuild->token = readable(record.rebuild->token);
    if (record.operation) {
        record.operation->title = readable(record.operation->title);
        record.operation->failure = readable(record.operation->failure);
    }
    return record;
}

// `bytes`: a RecordFormatDocument. 0: it states no format.
std::uint32_t format_in(const std::string& bytes) {
    google::protobuf::UnknownFieldSet fields;
    if (!fields.ParseFromString(bytes) || fields.empty()) return 0;
    return static_cast<std::uint32_t>(fields.field(0).varint());
}

// `partial`: what was read before the error.
std::string in_words(const ReadError& error, const ClusterRecord& partial) {
    if (!error.key && partial.operation)
        return "a stage, or the kind of the operation, is missing or unknown";
    if (!error.key) return "the stage field is missing or invalid";
    const std::string name = "replica " + std::to_string(*error.key);
    return error.is_double ? name + " is listed twice"
                           : name + ": the claim field is missing or invalid";
}

}  // namespace

std::string to_json(const ClusterRecord& record) {
    google::protobuf::util::JsonPrintOptions options;
    options.add_whitespace = true;
    options.always_print_primitive_fields = true;
    options.preserve_proto_field_names = true;
    std::string text;
    const auto status = google::protobuf::util::BinaryToJsonString(
        names(), kDocument, encode_as(readable(record)), &text, options);
    QUORATE_REQUIRE(status.ok());
    return text;
}

std::optional<ClusterRecord> from_json(const std::string& text, std::string& why) {
    google::protobuf::util::JsonParseOptions options;
    options.ignore_unknown_fields = true;
    std::string format;
    auto status =
        google::protobuf::util::JsonToBinaryString(names(), kFormat, text, &format, options);
    if (const std::uint32_t number = status.ok() ? format_in(format) : 0; number > record_format) {
        why = "it has format " + std::to_string(number) + ", and this Quorate reads only format " +
              std::to_string(record_format);
        return std::nullopt;
    }
    std::string bytes;
    if (status.ok())
        status =
            google::protobuf::util::JsonToBinaryString(names(), kDocument, text, &bytes, options);
    if (!status.ok()) {
        why = in_one_line(status.message().as_string());
        return std::nullopt;
    }
    ClusterRecord record;
    const auto error = read_as(bytes, record);
    why = error ? in_words(*error, record) : "";
    if (error) return std::nullopt;
    return record;
}

UnknownFields unknown_fields_of(const std::string& json) {
    google::protobuf::UnknownFieldSet fields;
    fields.AddLengthDelimited(kJsonField, json);
    UnknownFields unknown;
    fields.SerializeToString(&unknown.value);
    return unknown;
}

std::string json_of(const UnknownFields& unknown) {
    google::protobuf::UnknownFieldSet fields;
    if (!fields.ParseFromString(unknown.value) || fields.empty()) return "";
    const google::protobuf::UnknownField& first = fields.field(0);
    const bool is_json = first.number() == kJsonField &&
                         first.type() == google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED;
    return is_json ? first.length_delimited() : "";
}

}  // namespace quorate::wire

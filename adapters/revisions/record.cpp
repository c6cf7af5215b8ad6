#include "adapters/revisions/record.hpp"

#include "adapters/disk/bytes.hpp"
#include "adapters/disk/proto_reader.hpp"

namespace quorate::revisions {
namespace {

constexpr std::size_t key_size = 17;

void put_be64(std::string& bytes, std::int64_t number) {
    for (int i = 7; i >= 0; --i)
        bytes += static_cast<char>(static_cast<std::uint64_t>(number) >> (8 * i));
}

std::string_view text_of(std::string_view record, std::uint32_t number) {
    disk::ProtoReader reader(record);
    for (disk::ProtoField field; reader.next(field);)
        if (field.number == number) return field.bytes;
    return {};
}

std::int64_t number_of(std::string_view record, std::uint32_t number) {
    disk::ProtoReader reader(record);
    for (disk::ProtoField field; reader.next(field);)
        if (field.number == number) return static_cast<std::int64_t>(field.value);
    return 0;
}

}  // namespace

RecordKey::RecordKey(std::string_view bytes)
    : deletes(bytes.size() == key_size + 1 && bytes.back() == 't'),
      valid((bytes.size() == key_size || deletes) && bytes[8] == '_') {
    if (!valid) return;
    place.main = static_cast<std::int64_t>(disk::load_be64(bytes));
    place.sub = static_cast<std::int64_t>(disk::load_be64(bytes.substr(9)));
}

std::string RecordKey::bytes() const {
    std::string text;
    text.reserve(key_size + 1);
    put_be64(text, place.main);
    text += '_';
    put_be64(text, place.sub);
    if (deletes) text += 't';
    return text;
}

std::string_view user_key(std::string_view record) { return text_of(record, 1); }
std::string_view user_value(std::string_view record) { return text_of(record, 5); }

std::int64_t created_of(std::string_view record) { return number_of(record, 2); }
std::int64_t version_of(std::string_view record) { return number_of(record, 4); }
std::int64_t lease_of(std::string_view record) { return number_of(record, 6); }

std::string record_of(const KeyValue& fields) {
    constexpr std::size_t tags_and_numbers = 6 * (1 + 10);  // at most
    std::string record;
    record.reserve(fields.key.size() + fields.value.size() + tags_and_numbers);
    const auto put_text = [&](char tag, std::string_view text) {
        if (text.empty()) return;
        record += tag;
        put_varint(record, text.size());
        record += text;
    };
    const auto put_number = [&](char tag, std::int64_t number) {
        if (number == 0) return;
        record += tag;
        put_varint(record, static_cast<std::uint64_t>(number));
    };
    put_text('\x0A', fields.key);
    put_number('\x10', fields.created);
    put_number('\x18', fields.modified);
    put_number('\x20', fields.version);
    put_text('\x2A', fields.value);
    put_number('\x30', fields.lease);
    return record;
}

std::string new_record(std::string_view key, std::string_view value, std::int64_t revision) {
    return record_of(
        {.key = key, .value = value, .created = revision, .modified = revision, .version = 1});
}

GrantedLease granted_lease(std::string_view record) {
    GrantedLease lease;
    disk::ProtoReader reader(record);
    for (disk::ProtoField field; reader.next(field);) {
        if (field.number == 1) lease.id = static_cast<std::int64_t>(field.value);
        if (field.number == 2) lease.time = seconds(static_cast<std::int64_t>(field.value));
    }
    return lease;
}

void put_varint(std::string& bytes, std::uint64_t number) {
    for (; number >= 128; number >>= 7)
        bytes += static_cast<char>(number | 128);
    bytes += static_cast<char>(number);
}

bool is_compact_revision(const disk::DbRecord& record) {
    return record.bucket == "meta" &&
           (record.key == "finishedCompactRev" || record.key == "scheduledCompactRev");
}

}  // namespace quorate::revisions

// Encodes values of the core as the messages of quorate.proto, and decodes them. Only for
// core/wire.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "core/wire/error.hpp"
#include "core/wire/shape.hpp"

namespace quorate::wire {

std::string write(const Shape& shape, const void* value);

// The part that `read` refused. No key: it was not an entry of a map.
struct ReadError {
    std::optional<std::uint64_t> key;  // of the map entry that was refused
    bool is_double = false;            // the map already has this key
};

// Reads as protobuf does: fields may come in any order, and absent ones get their defaults. A
// struct with UnknownFields keeps the fields that it does not know, and other structs skip them.
// Refuses an enum or a variant that is absent or unknown, a field that would be dropped from inside
// a struct with UnknownFields, and a map key that comes twice, because the second value would hide
// the first.
std::optional<ReadError> read(const Shape& shape, std::string_view bytes, void* value);

// The bytes are fields of protobuf, whatever they mean.
bool is_message(std::string_view bytes);

template <class T>
std::string encode_as(const T& value) {
    return write(shape_of<T>(), &value);
}
template <class T>
std::optional<ReadError> read_as(std::string_view bytes, T& value) {
    return read(shape_of<T>(), bytes, &value);
}

// Reads a value, and checks that it encodes to the same bytes again. If it does not, the bytes hold
// something that this release does not know, such as a field of a newer release, and using the
// value would drop that silently.
template <class T>
bool read_all(std::string_view bytes, T& value) {
    return !read_as(bytes, value) && encode_as(value) == bytes;
}

WireError not_understood(std::string_view bytes, const std::string& name);

template <class T>
std::variant<T, WireError> decode_as(std::string_view bytes, const char* name) {
    T value;
    if (!read_all(bytes, value)) return not_understood(bytes, name);
    return value;
}

}  // namespace quorate::wire

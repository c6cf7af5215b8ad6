// The types of the core as data: where the fields of a struct lie, and how each is written. The
// tables are made from the structs themselves. So one writer, one reader and one digest serve all
// types, and a new field needs no code here.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace quorate::wire {

struct Shape;

struct Field {
    const Shape* shape = nullptr;
    std::size_t offset = 0;          // in its struct, in bytes
    std::uint32_t number = 0;        // in its message; 0: not written
    std::uint32_t numbers = 1;       // how many it takes: for a variant, one for each alternative
    std::uint64_t fresh = 0;         // its default, for a number; all else is empty by default
    std::uint64_t skipped = 0;       // the value that adds nothing to a digest
    std::uint64_t required_bit = 0;  // of an enum or a variant: its own bit in Shape::required
    // Set for a message that is left out when this returns true.
    bool (*is_absent)(const void* value) = nullptr;
};

// The values inside an optional, a vector, a map or a variant, one after another in memory.
struct Elements {
    const void* first = nullptr;
    std::size_t count = 0;
    std::size_t alternative = 0;  // the one that a variant holds
};

// Sets the value of an element; false: it has none.
struct Filler {
    virtual bool fill(void* element) = 0;

  protected:
    ~Filler() = default;
};

struct Shape {
    enum class Kind : std::uint8_t { number, text, message, optional, list, map, variant };
    // As protobuf's uint64, sint64 and fixed64; an enum is written as its value plus one.
    enum class Coding : std::uint8_t { varint, zigzag, fixed, enumerated };

    Kind kind = Kind::message;
    std::size_t size = 0;  // in memory, in bytes; so is the alignment
    std::size_t alignment = 1;
    std::size_t room = 0;  // what it takes in its struct, if that is more than `size`

    // For a number.
    Coding coding = Coding::varint;
    bool is_signed = false;
    std::uint64_t values = 0;  // how many an enum or a bool has; 0: no limit but its size
    // The number or text is the only field of its struct (an id, an instant), and is written
    // without that struct.
    bool is_wrapped = false;

    // For a message: its fields in the order of the struct. For a variant: its alternatives,
    // numbered from 1; alternative n is written under the variant's own number plus n - 1.
    std::vector<Field> fields;
    // For a message: the same fields in the order of their numbers, with those of inlined structs.
    std::vector<Field> wire;
    std::uint64_t required = 0;  // required_bit of all its fields: none of those may be absent
    std::optional<std::size_t> unknown_at;  // the offset of its UnknownFields, if it has some
    bool is_born_zero = true;               // all its numbers are zero by default
    bool is_inlined = false;

    // For an optional, a list or a map: the shape of its elements. A variant has its shapes in
    // `fields`.
    const Shape* element = nullptr;
    Elements (*elements)(const void* holder) = nullptr;
    // Adds an element; false: it could not be filled, or the map already has its key.
    bool (*add)(void* holder, std::size_t alternative, Filler& filler) = nullptr;
};

// For the types that are encoded by themselves: Event, Command, Decision, State, ClusterRecord,
// PeerReport, JournalEntry, consensus::Packet and Acceptor, and server::JournalEntry.
template <class T>
const Shape& shape_of();

}  // namespace quorate::wire

#include "core/wire/codec.hpp"

#include <google/protobuf/wire_format_lite.h>

#include <algorithm>
#include <bit>

#include "core/wire/frame.hpp"
#include "core/wire/number.hpp"

namespace quorate::wire {
namespace {

using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedInputStream;
using google::protobuf::io::CodedOutputStream;
using Kind = Shape::Kind;
using Coding = Shape::Coding;

WireFormatLite::WireType type_of(const Shape& shape) {
    if (shape.kind != Kind::number) return WireFormatLite::WIRETYPE_LENGTH_DELIMITED;
    return shape.coding == Coding::fixed ? WireFormatLite::WIRETYPE_FIXED64
                                         : WireFormatLite::WIRETYPE_VARINT;
}

class Writer {
  public:
    Writer() { out_.reserve(kUsualSize); }

    void message(const Shape& shape, const void* at) {
        for (const Field& field : shape.wire)
            add(field, inside(at, field.offset));
        // Fields are only appended, so those of a newer build have the highest numbers.
        if (shape.unknown_at) out_ += text_at(inside(at, *shape.unknown_at));
    }

    std::string take() { return std::move(out_); }

  private:
    // Leaves out what has its default value, except messages.
    void add(const Field& field, const void* at) {
        const Shape& shape = *field.shape;
        switch (shape.kind) {
            case Kind::number:
                if (const std::uint64_t value = coded(shape, at); value != 0) {
                    tag(field.number, type_of(shape));
                    number(shape, value);
                }
                return;
            case Kind::text:
                if (!text_at(at).empty()) put(field.number, shape, at);
                return;
            case Kind::message:
                if (field.is_absent == nullptr || !field.is_absent(at))
                    put(field.number, shape, at);
                return;
            case Kind::variant: {
                const Elements held = shape.elements(at);
                const Field& alternative = shape.fields[held.alternative];
                if (alternative.number != 0)
                    put(field.number + alternative.number - 1, *alternative.shape, held.first);
                return;
            }
            case Kind::list:
                if (shape.element->kind == Kind::number)
                    return packed(field.number, *shape.element, shape.elements(at));
                [[fallthrough]];
            case Kind::optional:
            case Kind::map:
                const Elements all = shape.elements(at);
                for (std::size_t i = 0; i < all.count; ++i)
                    put(field.number, *shape.element, inside(all.first, i * shape.element->size));
                return;
        }
    }

    void put(std::uint32_t field, const Shape& shape, const void* at) {
        tag(field, type_of(shape));
        if (shape.kind == Kind::number) {
            number(shape, coded(shape, at));
        } else if (shape.kind == Kind::text) {
            varint(text_at(at).size());
            out_ += text_at(at);
        } else {
            const std::size_t begin = open();
            message(shape, at);
            close(begin);
        }
    }

    void packed(std::uint32_t field, const Shape& shape, const Elements& all) {
        if (all.count == 0) return;
        tag(field, WireFormatLite::WIRETYPE_LENGTH_DELIMITED);
        const std::size_t begin = open();
        for (std::size_t i = 0; i < all.count; ++i)
            number(shape, coded(shape, inside(all.first, i * shape.size)));
        close(begin);
    }

    // The size is known only when the message is complete. It usually takes one byte, so one is
    // reserved.
    std::size_t open() {
        out_ += '\0';
        return out_.size();
    }
    void close(std::size_t begin) {
        std::uint8_t bytes[10];
        const auto* end = CodedOutputStream::WriteVarint64ToArray(out_.size() - begin, bytes);
        out_[begin - 1] = static_cast<char>(bytes[0]);
        if (end > bytes + 1)
            out_.insert(begin, reinterpret_cast<const char*>(bytes + 1),
                        static_cast<std::size_t>(end - bytes - 1));
    }

    static std::uint64_t coded(const Shape& shape, const void* at) {
        const std::uint64_t value = number_at(shape, at);
        if (shape.coding == Coding::enumerated) return value + 1;
        if (shape.coding == Coding::zigzag)
            return WireFormatLite::ZigZagEncode64(static_cast<std::int64_t>(value));
        return value;
    }

    void number(const Shape& shape, std::uint64_t value) {
        if (shape.coding != Coding::fixed) return varint(value);
        std::uint8_t bytes[8];
        CodedOutputStream::WriteLittleEndian64ToArray(value, bytes);
        out_.append(reinterpret_cast<const char*>(bytes), sizeof bytes);
    }

    void tag(std::uint32_t field, WireFormatLite::WireType type) {
        varint(WireFormatLite::MakeTag(static_cast<int>(field), type));
    }

    void varint(std::uint64_t value) {
        if (value < 0x80) {  // most values are
            out_ += static_cast<char>(value);
            return;
        }
        std::uint8_t bytes[10];
        const auto* end = CodedOutputStream::WriteVarint64ToArray(value, bytes);
        out_.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(end - bytes));
    }

    static constexpr std::size_t kUsualSize = 256;  // an event or a decision takes about 100

    std::string out_;
};

class Reader {
  public:
    explicit Reader(std::string_view bytes)
        : bytes_(bytes),
          in_(reinterpret_cast<const std::uint8_t*>(bytes.data()), static_cast<int>(bytes.size())) {
        in_.PushLimit(static_cast<int>(bytes.size()));
    }

    bool message(const Shape& shape, void* at) {
        // An absent number means zero, even where the default in the struct is another one.
        if (!shape.is_born_zero)
            for (const Field& field : shape.wire)
                if (field.fresh != 0) put(0, *field.shape, inside(at, field.offset));

        const bool is_inside_kept = is_kept_;
        is_kept_ |= shape.unknown_at.has_value();
        std::uint64_t missing = shape.required;
        std::size_t next = 0;
        for (std::size_t begin = position(); const std::uint32_t tag = in_.ReadTag();
             begin = position()) {
            const auto number = static_cast<std::uint32_t>(WireFormatLite::GetTagFieldNumber(tag));
            next = place_of(number, shape.wire, next);
            if (next == shape.wire.size()) {
                next = 0;
                if (!WireFormatLite::SkipField(&in_, tag)) return false;
                if (shape.unknown_at)
                    static_cast<std::string*>(inside(at, *shape.unknown_at))
                        ->append(bytes_.substr(begin, position() - begin));
                else if (is_kept_)
                    return false;
                continue;
            }
            const Field& field = shape.wire[next];
            if (!take(field, number, WireFormatLite::GetTagWireType(tag), inside(at, field.offset)))
                return false;
            missing &= ~field.required_bit;
        }
        is_kept_ = is_inside_kept;
        return in_.ConsumedEntireMessage() && missing == 0;
    }

    const ReadError& error() const { return error_; }

  private:
    struct One final : Filler {
        One(Reader& r, const Shape& s) : reader(r), shape(s) {}
        bool fill(void* element) override { return reader.value(shape, element); }

        Reader& reader;
        const Shape& shape;
    };

    // Keeps the key for the error: a map only reports that it already has it.
    struct Entry final : Filler {
        Entry(Reader& r, const Shape& s) : reader(r), shape(s) {}
        bool fill(void* element) override {
            is_whole = reader.value(shape, element);
            key = number_at(*shape.fields[0].shape, element);
            return is_whole;
        }

        Reader& reader;
        const Shape& shape;
        std::uint64_t key = 0;
        bool is_whole = false;
    };

    std::size_t position() const { return static_cast<std::size_t>(in_.CurrentPosition()); }

    // The place of the field with this number, searched from `next` on and then from the start; the
    // size of `fields` if there is none.
    static std::size_t place_of(std::uint32_t number, const std::vector<Field>& fields,
                                std::size_t next) {
        const auto has_it = [&](const Field& field) {
            return number >= field.number && number - field.number < field.numbers;
        };
        const auto from = fields.begin() + static_cast<std::ptrdiff_t>(next);
        auto found = std::find_if(from, fields.end(), has_it);
        if (found == fields.end()) {
            found = std::find_if(fields.begin(), from, has_it);
            if (found == from) return fields.size();
        }
        return static_cast<std::size_t>(found - fields.begin());
    }

    bool take(const Field& field, std::uint32_t number, WireFormatLite::WireType type, void* at) {
        const Shape& shape = *field.shape;
        if (shape.kind == Kind::variant) {
            const auto is_it = [&](const Field& each) {
                return each.number != 0 && field.number + each.number - 1 == number;
            };
            const auto found = std::find_if(shape.fields.begin(), shape.fields.end(), is_it);
            if (found == shape.fields.end()) return false;
            One one(*this, *found->shape);
            return shape.add(at, static_cast<std::size_t>(found - shape.fields.begin()), one);
        }
        if (shape.element == nullptr) return type == type_of(shape) && value(shape, at);
        if (shape.kind == Kind::map) {
            Entry entry(*this, *shape.element);
            if (type != type_of(shape)) return false;
            if (shape.add(at, 0, entry)) return true;
            error_ = {entry.key, entry.is_whole};
            return false;
        }
        One one(*this, *shape.element);
        if (type == type_of(*shape.element)) return shape.add(at, 0, one);
        return type == WireFormatLite::WIRETYPE_LENGTH_DELIMITED && packed(shape, at, one);
    }

    bool packed(const Shape& list, void* at, Filler& one) {
        const auto outer = in_.ReadLengthAndPushLimit();
        while (in_.BytesUntilLimit() > 0)
            if (!list.add(at, 0, one)) return false;
        in_.PopLimit(outer);
        return true;
    }

    bool value(const Shape& shape, void* at) {
        if (shape.kind == Kind::number) return number(shape, at);
        int size = 0;
        if (!in_.ReadVarintSizeAsInt(&size) || size > in_.BytesUntilLimit()) return false;
        if (shape.kind == Kind::text) return in_.ReadString(static_cast<std::string*>(at), size);
        const auto outer = in_.PushLimit(size);
        if (!message(shape, at)) return false;
        in_.PopLimit(outer);
        return true;
    }

    bool number(const Shape& shape, void* at) {
        std::uint64_t value = 0;
        if (shape.coding == Coding::fixed)
            return in_.ReadLittleEndian64(&value) && put(value, shape, at);
        if (!in_.ReadVarint64(&value)) return false;
        if (shape.coding == Coding::zigzag)
            value = static_cast<std::uint64_t>(WireFormatLite::ZigZagDecode64(value));
        if (shape.coding == Coding::enumerated) --value;
        return (shape.values == 0 || value < shape.values) && put(value, shape, at);
    }

    // False: the value does not fit.
    static bool put(std::uint64_t value, const Shape& shape, void* at) {
        if (shape.size == 8) store(value, at);
        if (shape.size == 4) store(static_cast<std::uint32_t>(value), at);
        if (shape.size == 2) store(static_cast<std::uint16_t>(value), at);
        if (shape.size == 1) store(static_cast<std::uint8_t>(value), at);
        return number_at(shape, at) == value;
    }

    std::string_view bytes_;
    CodedInputStream in_;
    ReadError error_;
    bool is_kept_ = false;  // inside a struct with UnknownFields, where no field may be dropped
};

}  // namespace

std::string write(const Shape& shape, const void* value) {
    Writer writer;
    writer.message(shape, value);
    return writer.take();
}

std::optional<ReadError> read(const Shape& shape, std::string_view bytes, void* value) {
    if (bytes.size() > kFramePayloadMax) return ReadError{};
    Reader reader(bytes);
    if (reader.message(shape, value)) return std::nullopt;
    return reader.error();
}

bool is_message(std::string_view bytes) {
    if (bytes.size() > kFramePayloadMax) return false;
    CodedInputStream in(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                        static_cast<int>(bytes.size()));
    while (const std::uint32_t tag = in.ReadTag()) {
        int size = 0;
        if (WireFormatLite::GetTagWireType(tag) == WireFormatLite::WIRETYPE_LENGTH_DELIMITED
                ? !in.ReadVarintSizeAsInt(&size) || !in.Skip(size)
                : !WireFormatLite::SkipField(&in, tag))
            return false;
    }
    return in.ConsumedEntireMessage();
}

WireError not_understood(std::string_view bytes, const std::string& name) {
    if (!is_message(bytes)) return {"these bytes are not a valid " + name};
    return {"the " + name + " contains data that this release does not recognize"};
}

}  // namespace quorate::wire

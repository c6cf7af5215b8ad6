// Writes structs as JSON objects and reads them back, from one list of their fields:
//
//     template <>
//     struct JsonFields<Parked> {
//         static void of(auto& field, auto& x) { field("reason", x.reason); }
//     };
//
// decoded() never fails: a field that is missing or has another type keeps its default. So a report
// of another release can be read, and a hostile one cannot throw.
//
// decoded_strictly() is for files, where a default in place of what was written would do harm. It
// refuses such a field. Both skip fields that they do not know.
#pragma once

#include <charconv>
#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/base/word_for.hpp"
#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/base/names.hpp"

namespace quorate {

template <class T>
struct JsonFields {
    static_assert(std::is_empty_v<T>, "a struct that has fields must list them");
    static void of(auto&, auto&) {}
};

template <class T>
struct JsonCodec;

// The third argument of a field that keeps its default when a file lacks it.
inline constexpr struct MayBeMissing {
} may_be_missing;

// The first part of a value that is missing or wrong, such as "/access/key". nullopt: there is
// none.
using JsonFault = std::optional<std::string>;

template <class T>
JsonFault fault_as(const nlohmann::json& json);

template <class T>
struct ObjectCodec {
    static nlohmann::json write(const T& value) {
        nlohmann::json json = nlohmann::json::object();
        const auto visit = [&]<class Field>(const char* key, const Field& one, auto...) {
            json[key] = JsonCodec<Field>::write(one);
        };
        JsonFields<T>::of(visit, value);
        return json;
    }
    static void read(const nlohmann::json& json, T& value) {
        const auto visit = [&]<class Field>(const char* key, Field& one, auto...) {
            if (const auto found = json.find(key); found != json.end())
                JsonCodec<Field>::read(*found, one);
        };
        JsonFields<T>::of(visit, value);
    }
    static JsonFault fault_in(const nlohmann::json& json) {
        if (!json.is_object()) return "";
        JsonFault first;
        const auto visit = [&]<class Field>(const char* key, const Field&, auto... is_optional) {
            const auto found = json.find(key);
            if (first || (found == json.end() && sizeof...(is_optional) > 0)) return;
            if (const JsonFault fault =
                    found == json.end() ? JsonFault("") : fault_as<Field>(*found))
                first = std::string("/") + key + *fault;
        };
        const T any{};
        JsonFields<T>::of(visit, any);
        return first;
    }
};

// Specialized for the types that are not written as plain objects.
template <class T>
struct JsonCodec : ObjectCodec<T> {};

template <class T>
nlohmann::json encoded(const T& value) {
    return JsonCodec<T>::write(value);
}
template <class T>
T decoded(const nlohmann::json& json) {
    T value{};
    JsonCodec<T>::read(json, value);
    return value;
}

template <class T>
JsonFault fault_as(const nlohmann::json& json) {
    if constexpr (requires { JsonCodec<T>::fault_in(json); })
        return JsonCodec<T>::fault_in(json);
    else
        return encoded(decoded<T>(json)) == json ? JsonFault() : JsonFault("");
}

// `where`: the file. `step`: what to do about a damaged one; may be empty.
template <class T>
Result<T> decoded_strictly(const nlohmann::json& json, const std::string& where,
                           const std::string& step = {}) {
    const JsonFault fault = json.is_discarded() ? JsonFault("") : fault_as<T>(json);
    if (!fault) return decoded<T>(json);
    const std::string why =
        fault->empty() ? "it is not the expected JSON" : fault->substr(1) + " is missing or wrong";
    return refused("is damaged: " + why + (step.empty() ? "" : "; " + step), where);
}

template <>
struct JsonCodec<bool> {
    static nlohmann::json write(bool value) { return value; }
    static void read(const nlohmann::json& json, bool& value) {
        if (json.is_boolean()) value = json.get<bool>();
    }
};

template <std::integral T>
struct JsonCodec<T> {
    static nlohmann::json write(T value) { return value; }
    static void read(const nlohmann::json& json, T& value) {
        if (json.is_number_unsigned()) {
            if (std::in_range<T>(json.get<std::uint64_t>())) value = json.get<T>();
        } else if (json.is_number_integer() && std::in_range<T>(json.get<std::int64_t>())) {
            value = json.get<T>();
        }
    }
};

template <>
struct JsonCodec<std::string> {
    static nlohmann::json write(const std::string& value) { return value; }
    static void read(const nlohmann::json& json, std::string& value) {
        if (json.is_string()) value = json.get<std::string>();
    }
};

template <>
struct JsonCodec<std::filesystem::path> {
    static nlohmann::json write(const std::filesystem::path& value) { return value.native(); }
    static void read(const nlohmann::json& json, std::filesystem::path& value) {
        if (json.is_string()) value = json.get<std::string>();
    }
};

template <class Enum>
requires std::is_enum_v<Enum>
struct JsonCodec<Enum> {
    static nlohmann::json write(Enum value) { return word_for(value); }
    static void read(const nlohmann::json& json, Enum& value) {
        for (std::uint32_t i = 0; i < enumerators_of<Enum>(); ++i)
            if (json == word_for(static_cast<Enum>(i))) value = static_cast<Enum>(i);
    }
};

template <class Tag, class Rep>
struct JsonCodec<Strong<Tag, Rep>> {
    static nlohmann::json write(const Strong<Tag, Rep>& one) { return encoded(one.value); }
    static void read(const nlohmann::json& json, Strong<Tag, Rep>& one) {
        JsonCodec<Rep>::read(json, one.value);
    }
};

// Ids of 64 bits are written in hexadecimal, because many readers of JSON round large numbers. No
// id is the empty text.
template <class Id>
struct HexCodec {
    static nlohmann::json write(Id id) { return id.value == 0 ? "" : hex(MemberId{id.value}); }
    static void read(const nlohmann::json& json, Id& id) {
        const auto text = decoded<std::string>(json);
        std::from_chars(text.data(), text.data() + text.size(), id.value, 16);
    }
};
template <>
struct JsonCodec<MemberId> : HexCodec<MemberId> {};
template <>
struct JsonCodec<OperationId> : HexCodec<OperationId> {};

// In microseconds.
template <>
struct JsonCodec<Span> {
    static nlohmann::json write(Span span) { return span.us; }
    static void read(const nlohmann::json& json, Span& span) {
        span.us = decoded<std::int64_t>(json);
    }
};

// In microseconds since 1970.
template <>
struct JsonCodec<Instant> {
    static nlohmann::json write(Instant at) { return at.us; }
    static void read(const nlohmann::json& json, Instant& at) {
        at.us = decoded<std::int64_t>(json);
    }
};

template <class T>
struct JsonCodec<std::optional<T>> {
    static nlohmann::json write(const std::optional<T>& value) {
        return value ? encoded(*value) : nlohmann::json();
    }
    static void read(const nlohmann::json& json, std::optional<T>& value) {
        if (!json.is_null()) value = decoded<T>(json);
    }
    static JsonFault fault_in(const nlohmann::json& json) {
        return json.is_null() ? JsonFault() : fault_as<T>(json);
    }
};

template <class T>
struct JsonCodec<std::vector<T>> {
    static nlohmann::json write(const std::vector<T>& values) {
        nlohmann::json json = nlohmann::json::array();
        for (const T& one : values)
            json.push_back(encoded(one));
        return json;
    }
    static void read(const nlohmann::json& json, std::vector<T>& values) {
        if (!json.is_array()) return;
        for (const nlohmann::json& one : json)
            values.push_back(decoded<T>(one));
    }
    static JsonFault fault_in(const nlohmann::json& json) {
        if (!json.is_array()) return "";
        for (std::size_t i = 0; i < json.size(); ++i)
            if (const JsonFault fault = fault_as<T>(json[i]))
                return "/" + std::to_string(i) + *fault;
        return std::nullopt;
    }
};

template <class T>
struct JsonCodec<std::set<T>> {
    static nlohmann::json write(const std::set<T>& values) {
        return encoded(std::vector<T>(values.begin(), values.end()));
    }
    static void read(const nlohmann::json& json, std::set<T>& values) {
        for (T& one : decoded<std::vector<T>>(json))
            values.insert(std::move(one));
    }
    static JsonFault fault_in(const nlohmann::json& json) { return fault_as<std::vector<T>>(json); }
};

template <class T>
struct JsonCodec<std::map<std::string, T>> {
    static nlohmann::json write(const std::map<std::string, T>& values) {
        nlohmann::json json = nlohmann::json::object();
        for (const auto& [key, one] : values)
            json[key] = encoded(one);
        return json;
    }
    static void read(const nlohmann::json& json, std::map<std::string, T>& values) {
        if (!json.is_object()) return;
        for (auto one = json.begin(); one != json.end(); ++one)
            values[one.key()] = decoded<T>(*one);
    }
    static JsonFault fault_in(const nlohmann::json& json) {
        if (!json.is_object()) return "";
        for (auto one = json.begin(); one != json.end(); ++one)
            if (const JsonFault fault = fault_as<T>(*one)) return "/" + one.key() + *fault;
        return std::nullopt;
    }
};

}  // namespace quorate

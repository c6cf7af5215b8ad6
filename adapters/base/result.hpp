// What every adapter function returns: a value, or a Failure that names the cause and the place.
// None of our code throws; an exception of a library is caught in the adapter function that calls
// the library.
#pragma once

#include <string>
#include <tl/expected.hpp>
#include <type_traits>
#include <utility>

namespace quorate {

// How a call failed. `unknown`: the action may have happened; check before you act again.
enum class FailureKind { refused, unavailable, unknown };

struct Failure {
    FailureKind kind = FailureKind::refused;
    std::string what;   // one line for a person: cause, and the next step where there is one
    std::string where;  // the file, URL or call that failed
};

// tl::expected is not [[nodiscard]]; a dropped error would be silent.
template <class T>
class [[nodiscard]] Result : public tl::expected<T, Failure> {
  public:
    using tl::expected<T, Failure>::expected;
};

inline tl::unexpected<Failure> refused(std::string what, std::string where) {
    return tl::unexpected<Failure>(
        Failure{FailureKind::refused, std::move(what), std::move(where)});
}
inline tl::unexpected<Failure> unavailable(std::string what, std::string where) {
    return tl::unexpected<Failure>(
        Failure{FailureKind::unavailable, std::move(what), std::move(where)});
}
inline tl::unexpected<Failure> unknown(std::string what, std::string where) {
    return tl::unexpected<Failure>(
        Failure{FailureKind::unknown, std::move(what), std::move(where)});
}

// For QUORATE_TRY.
template <class T>
T value_of_success(tl::expected<T, Failure>&& result) {
    if constexpr (!std::is_void_v<T>) return std::move(*result);
}

}  // namespace quorate

// The value of a Result; if it is a failure, the function around it returns that failure.
//
//     const std::string text = QUORATE_TRY(read_text(file));
//     QUORATE_TRY(make_directory(folder));
#define QUORATE_TRY(...)                                                  \
    __extension__({                                                       \
        auto quorate_tried = (__VA_ARGS__);                               \
        if (!quorate_tried) return tl::unexpected(quorate_tried.error()); \
        ::quorate::value_of_success(std::move(quorate_tried));            \
    })

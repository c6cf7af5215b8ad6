// What every adapter function returns: a value, or a Failure that names the cause and the place.
// None of our code throws; an exception of a library is caught in the adapter function that calls
// the library.
#pragma once

#include <expected>
#include <string>
#include <type_traits>
#include <utility>

namespace quorate {

// How a call failed. `unknown`: the action may have happened; check before you act again.
enum class FailureKind { refused, unavailable, unknown };

// Why a call failed, where a caller or the program's exit code (exit_code.hpp) depends on it. The
// text of a failure is for people, and nothing decides by it.
enum class FailureCause {
    other,          // something was tried and did not work
    input,          // an argument, a file or a setting is wrong; nothing was changed
    unreachable,    // nothing runs there, or no agent answers
    timed_out,      // the expected state was not reached in time
    refusal,        // the cluster has refused, or is parked
    journal,        // a journal cannot be used, is damaged, or does not replay
    snapshot,       // a snapshot is damaged, or etcd does not restore it
    cancelled,      // a person has cancelled the operation
    findings,       // a check has found something
    full_disk,      // a disk of this machine has no room
    volume,         // the volume of one replica cannot be written or read
    needs_consent,  // a person must accept a loss first
    needs_key,      // an encrypted backup cannot be read without its private key
    too_early,      // the same request may succeed after a wait that has not ended
    no_survivor,    // no replica has reported a volume to rebuild the cluster from
    too_large,      // a request or an answer exceeds its bound
    unsupported,    // the other side does not know the request
};

struct Failure {
    FailureKind kind = FailureKind::refused;
    std::string what;   // one line for a person: cause, and the next step where there is one
    std::string where;  // the file, URL or call that failed
    FailureCause cause = FailureCause::other;
};

// A dropped error would be silent, and not every std::expected is [[nodiscard]].
template <class T>
class [[nodiscard]] Result : public std::expected<T, Failure> {
  public:
    using std::expected<T, Failure>::expected;
};

inline std::unexpected<Failure> refused(std::string what, std::string where) {
    return std::unexpected<Failure>(
        Failure{FailureKind::refused, std::move(what), std::move(where)});
}
inline std::unexpected<Failure> unavailable(std::string what, std::string where) {
    return std::unexpected<Failure>(
        Failure{FailureKind::unavailable, std::move(what), std::move(where)});
}
inline std::unexpected<Failure> unknown(std::string what, std::string where) {
    return std::unexpected<Failure>(
        Failure{FailureKind::unknown, std::move(what), std::move(where)});
}

// A failure with this cause. The kind of a new one is `refused`.
inline std::unexpected<Failure> failure_of(FailureCause cause, Failure failure) {
    failure.cause = cause;
    return std::unexpected<Failure>(std::move(failure));
}
inline std::unexpected<Failure> failure_of(FailureCause cause, std::string what,
                                           std::string where = "") {
    return failure_of(cause, Failure{FailureKind::refused, std::move(what), std::move(where)});
}

// `result`; if it is a failure, with this cause.
template <class T>
Result<T> with_cause(FailureCause cause, Result<T> result) {
    if (!result) result.error().cause = cause;
    return result;
}

// For QUORATE_TRY.
template <class T>
T value_of_success(std::expected<T, Failure>&& result) {
    if constexpr (!std::is_void_v<T>) return std::move(*result);
}

}  // namespace quorate

// The value of a Result; if it is a failure, the function around it returns that failure.
//
//     const std::string text = QUORATE_TRY(read_text(file));
//     QUORATE_TRY(make_directory(folder));
#define QUORATE_TRY(...)                                                   \
    __extension__({                                                        \
        auto quorate_tried = (__VA_ARGS__);                                \
        if (!quorate_tried) return std::unexpected(quorate_tried.error()); \
        ::quorate::value_of_success(std::move(quorate_tried));             \
    })

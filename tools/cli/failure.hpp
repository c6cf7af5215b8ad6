// How a verb fails. It returns a Failure with a cause; the top of the program prints that as one
// line on stderr, and turns the cause into the exit code (docs/reference/commands.md#exit-codes).
//
//     QUORATE_TRY(must_own(layout));                           // it knows its cause
//     const auto store = QUORATE_TRY(as_input(open_store(url)));  // only the verb knows it
#pragma once

#include <string>

#include "adapters/base/result.hpp"
#include "adapters/base/warn.hpp"

namespace quorate::cli {

int exit_code_of(FailureCause cause);
// The cause that a failed process of Quorate has reported with this code.
FailureCause cause_of_exit_code(int code);

// For the top of a process: prints the failure, if it is one, and returns the exit code.
int conclude(const Result<int>& status);
int conclude(const Result<void>& done);

void warn(const std::string& line);

inline std::unexpected<Failure> bad_input(std::string what, std::string where = "") {
    return failure_of(FailureCause::input, std::move(what), std::move(where));
}
template <class T>
Result<T> as_input(Result<T> result) {
    return with_cause(FailureCause::input, std::move(result));
}

// `result`; if it is a failure, with the cause for its kind. A missing key stays the cause.
template <class T>
Result<T> with_cause_by_kind(FailureCause if_refused, FailureCause otherwise, Result<T> result) {
    if (result || result.error().cause == FailureCause::needs_key) return result;
    const bool is_refused = result.error().kind == FailureKind::refused;
    return with_cause(is_refused ? if_refused : otherwise, std::move(result));
}
// For a question to a cluster: it has refused, or else it has not answered.
template <class T>
Result<T> from_cluster(Result<T> result) {
    return with_cause_by_kind(FailureCause::refusal, FailureCause::unreachable, std::move(result));
}
std::unexpected<Failure> from_cluster(Failure failure);

// For a verb whose output has said what is wrong: only the exit code is left to set.
inline std::unexpected<Failure> already_printed(FailureCause cause) {
    return failure_of(cause, "");
}
// Prints the failure before the lines or the cleanup that follow it. Returns already_printed().
std::unexpected<Failure> printed_now(const Failure& failure);
inline std::unexpected<Failure> printed_now(FailureCause cause, std::string what) {
    return printed_now(failure_of(cause, std::move(what)).error());
}

}  // namespace quorate::cli

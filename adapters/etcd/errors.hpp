// Classifies etcd's errors. The text decides first, because two of etcd's codes are lost on the way
// (docs/etcd-facts.md#errors), and one code means both "try again" and "may have happened". An
// error without a row in the table is Unknown, and the core checks before it acts again.
#pragma once

#include <string_view>
#include <variant>

#include "core/model/outcome.hpp"

namespace quorate::etcd {

// The answer to a call: its payload, a definite refusal, or an unknown outcome.
template <class T>
using Answer = std::variant<T, Refused, Unknown>;

using NotDone = std::variant<Refused, Unknown>;

// The gRPC codes that decide when the text does not.
inline constexpr int code_resource_exhausted = 8;
inline constexpr int code_unimplemented = 12;
inline constexpr int code_unavailable = 14;

// `code` is a gRPC status code other than OK; 0 for a text that came over HTTP.
NotDone classify(int code, std::string_view text);

// etcd's authentication is on, and the caller is no user of it, or may not do this.
bool is_about_users(const Refused& refused);
// The TLS handshake failed for a certificate of either side. gRPC has no status code for that.
bool is_about_certificates(const Refused& refused);

template <class T>
Answer<T> not_done(NotDone why) {
    return std::visit([](auto& reason) -> Answer<T> { return std::move(reason); }, why);
}

}  // namespace quorate::etcd

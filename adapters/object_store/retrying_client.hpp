// Sends requests to a store that may be away or overloaded for a while. Each is repeated for about
// half a minute, with growing pauses, before it fails. Several threads may send at once, each on a
// connection of its own that later requests use again.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "adapters/http/transfer_client.hpp"
#include "adapters/object_store/object_store.hpp"
#include "adapters/object_store/pool.hpp"

namespace quorate::store {

// Where the body of a successful answer goes.
struct Download {
    const Sink& to;
    std::uint64_t offset = 0;  // of the next byte that `to` gets
    bool sink_failed = false;

    // What ObjectStore::read() returns for a failure that does not say that the object is missing.
    // It is `unavailable`, so that no caller takes a denied request for a damaged backup.
    std::unexpected<Failure> failure(const Failure& cause) const {
        return sink_failed ? std::unexpected(cause) : unavailable(cause.what, cause.where);
    }
};

// Whether this status says that the same request may succeed later.
bool is_transient_status(const http::Response& answer);

// When a request is given up.
struct Patience {
    // The longest pause of a transfer. After an attempt has exceeded the first, the next ones may
    // use the second; an attempt that exceeds that one is the last.
    std::array<Span, 2> pause_max;
    int attempts;
};

class RetryingClient {
  public:
    using IsTransient = bool (*)(const http::Response&);

    // Gets a line that says why a request is repeated, and an empty one when that has ended. Only
    // one thread at a time calls it.
    using Watcher = void (*)(const std::string& line);
    // Call it before the program has a second thread.
    static void watch_with(Watcher watcher) { watcher_ = watcher; }

    // `advice` is the next step in the error when there is no answer.
    explicit RetryingClient(std::string advice, IsTransient is_transient = is_transient_status)
        : advice_(std::move(advice)), is_transient_(is_transient) {}

    // Returns the first answer that is not transient, or the last one. A download resumes where a
    // lost connection ended, and a failure of its sink ends it. Unavailable: there was no answer.
    // `patience`: nullopt for that of a store.
    Result<http::Response> send(http::Request request, Download* download = nullptr,
                                std::optional<Patience> patience = std::nullopt);

  private:
    class Notice;

    Result<http::Response> fetch(const http::Request& request, Span pause_max, bool is_retry);

    static inline Watcher watcher_ = nullptr;
    std::string advice_;
    IsTransient is_transient_;
    Pool<http::TransferClient> clients_;
};

// A server's or a program's words as part of one line: without control characters, and short.
std::string quoted_in_line(std::string_view text);

}  // namespace quorate::store

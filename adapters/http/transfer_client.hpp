// A client for transfers whose duration is not known beforehand, as those of a store over a slow
// line. It limits each pause instead of the whole request.
#pragma once

#include <functional>
#include <memory>

#include "adapters/http/client.hpp"

namespace quorate::http {

// Like Client, it sends one request at a time and keeps its connection open.
class TransferClient {
  public:
    TransferClient();

    // Fails as Client::fetch() does. The cause is `timed_out` if no byte of a body was sent or
    // received for `pause_max`. `on_progress` is called whenever some were.
    Result<Response> fetch(const Request& request, Span pause_max,
                           const std::function<void()>& on_progress);

  private:
    std::unique_ptr<void, void (*)(void*)> handle_;
};

}  // namespace quorate::http

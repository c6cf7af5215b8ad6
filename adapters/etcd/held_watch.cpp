#include "adapters/etcd/held_watch.hpp"

#include <utility>

#include "adapters/etcd/methods.hpp"

namespace quorate::etcd {

void hold_watch(const std::string& client_url, const std::optional<Tls>& tls, Span limit,
                const std::function<void()>& on_open) {
    const auto url = parse_url(client_url);
    if (!url) return;
    const auto link = Link::create(*url, tls);
    if (!link) return;
    pb::WatchRequest request;
    request.mutable_create_request()->set_key(std::string(1, '\0'));
    bool is_open = false;
    (*link)->read(methods::watch.path, request.SerializeAsString(), deadline_after(limit),
                  [&](const std::string&) -> std::optional<NotDone> {
                      if (!std::exchange(is_open, true)) on_open();
                      return std::nullopt;
                  });
}

}  // namespace quorate::etcd

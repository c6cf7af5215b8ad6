// Checks that a member's client port takes a new connection with these certificates. gRPC parses
// the files again for each connection, which costs more than the handshake; this keeps them parsed.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "adapters/base/file_stamps.hpp"
#include "adapters/etcd/tls.hpp"
#include "adapters/etcd/url.hpp"
#include "core/base/instant.hpp"

struct ssl_ctx_st;  // OpenSSL's SSL_CTX

namespace quorate::etcd {

class Handshake {
  public:
    // Asks for /version over a new connection. False proves nothing: a port may serve gRPC alone.
    bool succeeds(const Url& url, const std::optional<Tls>& tls, Span deadline);

  private:
    // As the files are now; null: they cannot be used.
    std::shared_ptr<ssl_ctx_st> parsed(const Tls& tls);

    std::mutex mutex_;
    std::vector<FileStamp> stamps_;
    std::shared_ptr<ssl_ctx_st> parsed_;
};

}  // namespace quorate::etcd

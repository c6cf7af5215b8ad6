// One connection with a non-blocking socket: plain, or under TLS. Internal header of adapters/http.
#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <string>

namespace quorate::http {

// The result of a call. Under TLS a read may have to wait until it can write, and the other way
// round.
enum class Moved { some, waits_to_read, waits_to_write, ended };

class Stream {
  public:
    // Does not own the socket. `tls`: the server's certificate and what it trusts; null: plain.
    Stream(int socket, SSL_CTX* tls);

    Moved read(std::string& to);  // appends
    Moved write(const std::string& text, std::size_t& written);
    // Ends the sending direction; the client reads the end of the stream.
    void finish();
    // Reads and drops everything that the client still sends.
    Moved drop();

    const SSL* tls() const { return tls_.get(); }
    bool has_answered_handshake() const {
        return tls_ && BIO_number_written(SSL_get_wbio(tls_.get())) > 0;
    }

    std::size_t encrypted_bytes_read() const {
        return tls_ ? BIO_number_read(SSL_get_rbio(tls_.get())) : 0;
    }

  private:
    struct Freed {
        void operator()(SSL* held) const { SSL_free(held); }
    };
    Moved without_bytes(int result) const;

    int socket_;
    std::unique_ptr<SSL, Freed> tls_;
};

}  // namespace quorate::http

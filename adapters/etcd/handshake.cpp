#include "adapters/etcd/handshake.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <utility>

#include "adapters/http/client.hpp"

namespace quorate::etcd {
namespace {

void copy_certificates(SSL_CTX* from, SSL_CTX* to) {
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get0_chain_certs(from, &chain);
    if (X509* own = SSL_CTX_get0_certificate(from))
        SSL_CTX_use_cert_and_key(to, own, SSL_CTX_get0_privatekey(from), chain, 1);
    SSL_CTX_ctrl(to, SSL_CTRL_SET_VERIFY_CERT_STORE, 1, SSL_CTX_get_cert_store(from));
}

void require_name(const std::string& name, SSL_CTX* context) {
    X509_VERIFY_PARAM* checks = SSL_CTX_get0_param(context);
    if (X509_VERIFY_PARAM_set1_ip_asc(checks, name.c_str()) != 1)
        X509_VERIFY_PARAM_set1_host(checks, name.data(), name.size());
}

}  // namespace

std::shared_ptr<SSL_CTX> Handshake::parsed(const Tls& tls) {
    const std::lock_guard lock(mutex_);
    auto now = stamps_of({tls.ca, tls.cert, tls.key});
    if (parsed_ && now == stamps_) return parsed_;
    stamps_ = std::move(now);
    parsed_.reset(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
    SSL_CTX* context = parsed_.get();
    if (context == nullptr) return nullptr;
    // By default OpenSSL asks the terminal for the password of a key.
    SSL_CTX_set_default_passwd_cb(context, [](char*, int, int, void*) { return 0; });
    const bool is_usable =
        SSL_CTX_load_verify_file(context, tls.ca.c_str()) == 1 &&
        (tls.cert.empty() ||
         (SSL_CTX_use_certificate_chain_file(context, tls.cert.c_str()) == 1 &&
          SSL_CTX_use_PrivateKey_file(context, tls.key.c_str(), SSL_FILETYPE_PEM) == 1));
    ERR_clear_error();
    if (!is_usable) parsed_.reset();
    return parsed_;
}

bool Handshake::succeeds(const Url& url, const std::optional<Tls>& tls, Span deadline) {
    Url named = url;
    if (url.tls && !tls->server_name.empty()) named.host = tls->server_name;
    http::Request request{(url.tls ? "https://" : "http://") + authority(named) + "/version"};
    if (named != url) request.connect_to = authority(url);
    const auto files = url.tls ? parsed(*tls) : nullptr;
    if (url.tls && !files) return false;
    if (files)
        request.secure = [&](SSL_CTX* context) {
            copy_certificates(files.get(), context);
            require_name(named.host, context);
        };
    const auto response = http::fetch(request, deadline);
    return response && response->status == 200;
}

}  // namespace quorate::etcd

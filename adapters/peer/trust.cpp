#include "adapters/peer/trust.hpp"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <utility>

#include "adapters/pki/server_key.hpp"

namespace quorate::peer {
namespace {

constexpr long certificate_bytes_max = 8 << 10;  // that the other end may send in a handshake

template <class T, void (*free_it)(T*)>
struct Freed {
    void operator()(T* held) const { free_it(held); }
};
using Key = std::unique_ptr<EVP_PKEY, Freed<EVP_PKEY, EVP_PKEY_free>>;
using Certificate = std::unique_ptr<X509, Freed<X509, X509_free>>;
using Memory = std::unique_ptr<BIO, Freed<BIO, BIO_free_all>>;
using Store = std::unique_ptr<X509_STORE, Freed<X509_STORE, X509_STORE_free>>;
using Context = std::unique_ptr<X509_STORE_CTX, Freed<X509_STORE_CTX, X509_STORE_CTX_free>>;

using Names = std::unique_ptr<GENERAL_NAMES, Freed<GENERAL_NAMES, GENERAL_NAMES_free>>;

void free_stack(STACK_OF(X509) * stack) { sk_X509_free(stack); }
using Stack = std::unique_ptr<STACK_OF(X509), Freed<STACK_OF(X509), free_stack>>;

std::vector<Certificate> certificates_in(const std::string& pem) {
    const Memory memory(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
    std::vector<Certificate> found;
    while (Certificate next{PEM_read_bio_X509(memory.get(), nullptr, nullptr, nullptr)})
        found.push_back(std::move(next));
    ERR_clear_error();  // drops the error that ends the list
    return found;
}

Store store_of(const std::vector<Certificate>& cas) {
    Store store(X509_STORE_new());
    for (const Certificate& ca : cas)
        X509_STORE_add_cert(store.get(), ca.get());
    return store;
}

Key key_in(const std::string& pem) {
    const Memory memory(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
    // Without this callback, OpenSSL would ask the terminal for the password of an encrypted key.
    const auto no_password = [](char*, int, int, void*) { return -1; };
    Key key(PEM_read_bio_PrivateKey(memory.get(), nullptr, no_password, nullptr));
    ERR_clear_error();
    return key;
}

Distrust in_words(int error) {
    const bool not_now =
        error == X509_V_ERR_CERT_HAS_EXPIRED || error == X509_V_ERR_CERT_NOT_YET_VALID;
    return {not_now ? Doubt::expired : Doubt::other_ca, X509_verify_cert_error_string(error)};
}

// `shown`: a certificate, with the CAs and the purpose that it is checked against.
std::optional<Distrust> judged(X509_STORE_CTX* shown) {
    if (X509_verify_cert(shown) == 1) return std::nullopt;
    return in_words(X509_STORE_CTX_get_error(shown));
}

// The certificate may be of any program, and its name goes into logs: it must not end a line there.
std::string printable(const ASN1_STRING* text) {
    const auto* bytes = ASN1_STRING_get0_data(text);
    std::string name(bytes, bytes + ASN1_STRING_length(text));
    for (char& one : name)
        if (one <= ' ' || one > '~') one = '?';
    return name;
}

std::vector<std::string> names_in(const X509* certificate) {
    const Names all(static_cast<GENERAL_NAMES*>(
        X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
    std::vector<std::string> names;
    for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
        const GENERAL_NAME* name = sk_GENERAL_NAME_value(all.get(), i);
        if (name->type == GEN_DNS) names.push_back(printable(name->d.dNSName));
    }
    return names;
}

std::vector<X509*> elements_of(const STACK_OF(X509) * stack) {
    std::vector<X509*> all;
    for (int i = 0; i < sk_X509_num(stack); ++i)
        all.push_back(sk_X509_value(stack, i));
    return all;
}

// Called during a handshake, after the other end has sent its certificate.
int verify(X509_STORE_CTX* shown, void* judge) {
    auto distrusted = judged(shown);
    const bool signed_here = !distrusted;
    const X509* proven = X509_STORE_CTX_get0_cert(shown);
    const Shown other{
        names_in(proven), std::move(distrusted),
        pki::key_chain_of(
            proven, elements_of(signed_here ? X509_STORE_CTX_get0_untrusted(shown) : nullptr))};
    const bool believed = static_cast<const Judge*>(judge)->believes(other);
    // The error chooses the alert. Programs that check a certificate as usual do not send the last.
    if (believed)
        X509_STORE_CTX_set_error(shown, X509_V_OK);
    else if (signed_here)
        X509_STORE_CTX_set_error(shown, X509_V_ERR_CERT_REJECTED);
    else if (!agent_named(other.names))
        X509_STORE_CTX_set_error(shown, X509_V_ERR_INVALID_PURPOSE);
    ERR_clear_error();
    return believed ? 1 : 0;
}

int index_of_judge() {
    static const int index = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
    return index;
}

void take_alert(const SSL* connection, int where, int alert) {
    const bool fatal = (where & SSL_CB_READ_ALERT) == SSL_CB_READ_ALERT && alert >> 8 == 2;
    if (!fatal) return;
    const auto* judge = static_cast<const Judge*>(
        SSL_CTX_get_ex_data(SSL_get_SSL_CTX(connection), index_of_judge()));
    judge->refused(SSL_alert_desc_string_long(alert));
    if ((alert & 0xff) == SSL_AD_UNSUPPORTED_CERTIFICATE) judge->expected_an_agent();
}

long fail_reads(BIO* socket, int operation, const char*, std::size_t, int, long, int result,
                std::size_t*) {
    if (operation != BIO_CB_READ) return result;
    BIO_clear_retry_flags(socket);
    return -1;
}

// No server and no agent sends these. SSL_read() takes any number of them without returning, so
// the other end could hold a thread for as long as it sends.
void end_at_message_after_handshake(int is_sent, int, int content_type, const void* message,
                                    std::size_t size, SSL* connection, void*) {
    if (is_sent != 0 || content_type != SSL3_RT_HANDSHAKE || size == 0) return;
    const int type = *static_cast<const unsigned char*>(message);
    if (type == SSL3_MT_KEY_UPDATE || type == SSL3_MT_NEWSESSION_TICKET)
        BIO_set_callback_ex(SSL_get_rbio(connection), fail_reads);
}

}  // namespace

std::optional<Distrust> distrust(const std::string& chain, const std::string& ca, End end) {
    const std::vector<Certificate> presented = certificates_in(chain);
    if (presented.empty()) return Distrust{Doubt::other_ca, "no certificate"};
    const Store store = store_of(certificates_in(ca));
    const Stack between(sk_X509_new_null());
    for (std::size_t i = 1; i < presented.size(); ++i)
        sk_X509_push(between.get(), presented[i].get());
    const Context context(X509_STORE_CTX_new());
    const char* purpose = end == End::client ? "ssl_client" : "ssl_server";
    const bool ready = X509_STORE_CTX_init(context.get(), store.get(), presented.front().get(),
                                           between.get()) == 1 &&
                       X509_STORE_CTX_set_default(context.get(), purpose) == 1;
    auto distrusted = ready ? judged(context.get()) : in_words(X509_V_ERR_UNSPECIFIED);
    ERR_clear_error();
    return distrusted;
}

bool belong_together(const std::string& chain, const std::string& key) {
    const std::vector<Certificate> certificates = certificates_in(chain);
    const Key own = key_in(key);
    const bool together = own && !certificates.empty() &&
                          X509_check_private_key(certificates.front().get(), own.get()) == 1;
    ERR_clear_error();
    return together;
}

void equip(ssl_ctx_st* context, const Pem& pem, const Judge& judge) {
    SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
    // The caller chooses among these before it is known, and ffdhe8192 is costly.
    SSL_CTX_set1_groups_list(context, "X25519:P-256");
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(context, 0);
    SSL_CTX_set_max_cert_list(context, certificate_bytes_max);
    SSL_CTX_set_cert_store(context, store_of(certificates_in(pem.ca)).release());
    const std::vector<Certificate> chain = certificates_in(pem.cert);
    for (const Certificate& one : chain)
        if (one == chain.front())
            SSL_CTX_use_certificate(context, one.get());
        else
            SSL_CTX_add1_chain_cert(context, one.get());
    SSL_CTX_use_PrivateKey(context, key_in(pem.key).get());
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
    // OpenSSL returns the pointer unchanged.
    auto* by = const_cast<Judge*>(&judge);
    SSL_CTX_set_cert_verify_callback(context, verify, by);
    SSL_CTX_set_ex_data(context, index_of_judge(), by);
    SSL_CTX_set_info_callback(context, take_alert);
    SSL_CTX_set_msg_callback(context, end_at_message_after_handshake);
    ERR_clear_error();
}

std::shared_ptr<ssl_ctx_st> server_context(const Pem& pem, const Judge& judge) {
    std::shared_ptr<ssl_ctx_st> context(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
    equip(context.get(), pem, judge);
    return context;
}

std::vector<std::string> names_shown(const ssl_st* connection) {
    const X509* certificate = SSL_get0_peer_certificate(connection);
    return certificate == nullptr ? std::vector<std::string>{} : names_in(certificate);
}

consensus::KeyChain keys_shown(const ssl_st* connection, const consensus::KeyList& list) {
    const X509* proven = SSL_get0_peer_certificate(connection);
    if (proven == nullptr) return {};
    const consensus::ServerKey key = pki::server_key_of(proven);
    const bool is_listed =
        std::ranges::any_of(list.keys, [&](const auto& one) { return one.second == key; });
    return pki::key_chain_of(
        proven, elements_of(is_listed ? nullptr : SSL_get_peer_cert_chain(connection)));
}

std::string certificate_shown(const ssl_st* connection) {
    const X509* certificate = SSL_get0_peer_certificate(connection);
    return certificate == nullptr ? "" : pki::pem_of(certificate);
}

bool may_act_as(Ordinal replica, const consensus::KeyChain& keys, const ServerKeys& listed) {
    return !listed.list || consensus::may_act_as(replica, keys, listed.list());
}

}  // namespace quorate::peer

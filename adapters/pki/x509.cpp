#include "adapters/pki/x509.hpp"

#include <arpa/inet.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <utility>

#include "adapters/pki/pki.hpp"

namespace quorate::pki {
namespace {

// The issuer's clock may be ahead by a time zone, as when a machine takes its local time for UTC.
constexpr Span backdate = hours(24);
constexpr Span ca_life = hours(24) * 3652;
constexpr Span leaf_life = hours(24) * 365;

using Memory = std::unique_ptr<BIO, Freed<BIO, BIO_free_all>>;
using Extension = std::unique_ptr<X509_EXTENSION, Freed<X509_EXTENSION, X509_EXTENSION_free>>;
using Number = std::unique_ptr<BIGNUM, Freed<BIGNUM, BN_free>>;
using Time = std::unique_ptr<ASN1_TIME, Freed<ASN1_TIME, ASN1_STRING_free>>;
using GeneralNames = std::unique_ptr<GENERAL_NAMES, Freed<GENERAL_NAMES, GENERAL_NAMES_free>>;

struct Profile {
    const char* common_name;
    const char* basic_constraints;
    const char* key_usage;
    const char* extended_key_usage;  // nullptr: none
    Span life;
};

// etcd calls its own client port with its server certificate, hence both usages for peers.
Profile profile_of(Role role) {
    constexpr const char* both = "serverAuth,clientAuth";
    constexpr const char* no_ca = "critical,CA:FALSE";
    constexpr const char* signs = "critical,digitalSignature";
    switch (role) {
        case Role::ca:
            return {"quorate local CA", "critical,CA:TRUE,pathlen:0",
                    "critical,keyCertSign,cRLSign", nullptr, ca_life};
        case Role::peer:
            return {"quorate peer", no_ca, signs, both, leaf_life};
        case Role::agent:
            return {"quorate agent", no_ca, signs, both, leaf_life};
        case Role::server_key:
            return {"", no_ca, signs, both, ca_life};
        case Role::client:
            break;
    }
    return {client_name, no_ca, signs, "clientAuth", leaf_life};
}

std::time_t to_seconds(Instant at) { return static_cast<std::time_t>(at.us / 1'000'000); }

Instant instant_of(const ASN1_TIME* time) {
    const Time begin(ASN1_TIME_set(nullptr, 0));
    int days = 0;
    int rest = 0;
    if (!begin || ASN1_TIME_diff(&days, &rest, begin.get(), time) != 1) return {};
    return Instant{(std::int64_t{days} * 86'400 + rest) * 1'000'000};
}

Memory memory_of(const std::string& text) {
    return Memory(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

std::string text_of(BIO* memory) {
    char* data = nullptr;
    const long size = BIO_get_mem_data(memory, &data);
    return size <= 0 ? std::string() : std::string(data, static_cast<std::size_t>(size));
}

std::string alternative_names(const std::vector<std::string>& names) {
    std::string text;
    for (const std::string& name : names)
        text += (text.empty() ? "" : ",") + std::string(is_address(name) ? "IP:" : "DNS:") + name;
    return text;
}

bool set_serial(X509* certificate) {
    std::array<unsigned char, 16> random{};
    if (RAND_bytes(random.data(), static_cast<int>(random.size())) != 1) return false;
    random[0] &= 0x7f;  // never negative
    const Number number(BN_bin2bn(random.data(), static_cast<int>(random.size()), nullptr));
    return number &&
           BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(certificate)) != nullptr;
}

// A leaf never outlives its CA.
bool set_life(X509* certificate, Span life, X509* issuer, Instant now, Span early = backdate) {
    if (ASN1_TIME_set(X509_getm_notBefore(certificate), to_seconds(now - early)) == nullptr)
        return false;
    const Time end(ASN1_TIME_set(nullptr, to_seconds(now + life)));
    if (!end) return false;
    const ASN1_TIME* last = X509_get0_notAfter(issuer);
    const bool outlives = issuer != certificate && ASN1_TIME_compare(end.get(), last) > 0;
    return X509_set1_notAfter(certificate, outlives ? last : end.get()) == 1;
}

bool set_subject(X509* certificate, const char* common_name) {
    X509_NAME* subject = X509_get_subject_name(certificate);
    const auto add = [&](const char* field, const char* text) {
        return X509_NAME_add_entry_by_txt(subject, field, MBSTRING_ASC,
                                          reinterpret_cast<const unsigned char*>(text), -1, -1,
                                          0) == 1;
    };
    return add("O", "quorate") && (*common_name == '\0' || add("CN", common_name));
}

bool add_extensions(X509* certificate, const Profile& profile, X509* issuer,
                    const std::vector<std::string>& names) {
    const auto add = [&](int nid, const std::string& value) {
        X509V3_CTX context{};
        X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
        const Extension extension(X509V3_EXT_conf_nid(nullptr, &context, nid, value.c_str()));
        return extension && X509_add_ext(certificate, extension.get(), -1) == 1;
    };
    return add(NID_basic_constraints, profile.basic_constraints) &&
           add(NID_key_usage, profile.key_usage) && add(NID_subject_key_identifier, "hash") &&
           add(NID_authority_key_identifier, "keyid") &&
           (profile.extended_key_usage == nullptr ||
            add(NID_ext_key_usage, profile.extended_key_usage)) &&
           (names.empty() || add(NID_subject_alt_name, alternative_names(names)));
}

Certificate signed_certificate(const Order& order, EVP_PKEY* key) {
    Certificate certificate(X509_new());
    if (!certificate) return {};
    X509* made = certificate.get();
    X509* issuer = order.issuer == nullptr ? made : order.issuer->certificate.get();
    EVP_PKEY* issuer_key = order.issuer == nullptr ? key : order.issuer->key.get();
    Profile profile = profile_of(order.role);
    if (order.common_name) profile.common_name = order.common_name->c_str();
    const bool good =
        X509_set_version(made, X509_VERSION_3) == 1 && set_serial(made) &&
        set_life(made, profile.life, issuer, order.now) && set_subject(made, profile.common_name) &&
        X509_set_issuer_name(made, X509_get_subject_name(issuer)) == 1 &&
        X509_set_pubkey(made, key) == 1 && add_extensions(made, profile, issuer, order.names) &&
        X509_sign(made, issuer_key, EVP_sha256()) != 0;
    return good ? std::move(certificate) : Certificate{};
}

std::string address_text(const ASN1_OCTET_STRING* address) {
    std::array<char, INET6_ADDRSTRLEN> text{};
    const int family = ASN1_STRING_length(address) == 4 ? AF_INET : AF_INET6;
    const char* read = ::inet_ntop(family, ASN1_STRING_get0_data(address), text.data(),
                                   static_cast<socklen_t>(text.size()));
    return read == nullptr ? "" : read;
}

}  // namespace

std::string openssl_text() {
    const unsigned long code = ERR_peek_last_error();
    ERR_clear_error();
    const char* reason = code == 0 ? nullptr : ERR_reason_error_string(code);
    return reason == nullptr ? "OpenSSL gave no reason" : reason;
}

Result<Identity> issue(const Order& order, const std::string& where) {
    Identity made;
    if (order.key != nullptr) EVP_PKEY_up_ref(order.key);
    made.key.reset(order.key != nullptr ? order.key : EVP_EC_gen("P-256"));
    if (!made.key) return refused("cannot generate a key: " + openssl_text(), where);
    made.certificate = signed_certificate(order, made.key.get());
    if (!made.certificate) return refused("cannot create a certificate: " + openssl_text(), where);
    return made;
}

Result<void> sign_again(X509* certificate, const Identity& issuer, Instant now,
                        const std::string& where) {
    const Span life = end_of(certificate) - begin_of(certificate);
    // A short life must not be due again at once.
    const Span early = std::min(backdate, Span{life.us / 4});
    if (set_serial(certificate) &&
        set_life(certificate, Span{life.us - early.us}, issuer.certificate.get(), now, early) &&
        X509_sign(certificate, issuer.key.get(), EVP_sha256()) != 0)
        return {};
    return refused("cannot create a certificate: " + openssl_text(), where);
}

Result<std::string> encoded(X509* certificate, const std::string& where) {
    const Memory memory(BIO_new(BIO_s_mem()));
    if (!memory || PEM_write_bio_X509(memory.get(), certificate) != 1)
        return refused("cannot encode a certificate: " + openssl_text(), where);
    return text_of(memory.get());
}

Result<std::string> encoded(EVP_PKEY* key, const std::string& where) {
    const Memory memory(BIO_new(BIO_s_mem()));
    if (!memory ||
        PEM_write_bio_PrivateKey(memory.get(), key, nullptr, nullptr, 0, nullptr, nullptr) != 1)
        return refused("cannot encode a key: " + openssl_text(), where);
    return text_of(memory.get());
}

std::vector<Certificate> certificates_in(const std::string& pem) {
    const Memory memory = memory_of(pem);
    std::vector<Certificate> found;
    while (Certificate next{PEM_read_bio_X509(memory.get(), nullptr, nullptr, nullptr)})
        found.push_back(std::move(next));
    if (!found.empty()) ERR_clear_error();  // drops the error that ends the list
    return found;
}

Key key_in(const std::string& pem) {
    // Without this callback, OpenSSL would ask the terminal for the password of an encrypted key.
    const auto no_password = [](char*, int, int, void*) { return -1; };
    return Key(PEM_read_bio_PrivateKey(memory_of(pem).get(), nullptr, no_password, nullptr));
}

bool belong_together(X509* certificate, EVP_PKEY* key) {
    const bool together = X509_check_private_key(certificate, key) == 1;
    ERR_clear_error();
    return together;
}

bool signed_by(X509* certificate, X509* ca) {
    const bool good = X509_verify(certificate, X509_get0_pubkey(ca)) == 1;
    ERR_clear_error();
    return good;
}

bool is_address(const std::string& name) {
    std::array<unsigned char, 16> address{};
    return ::inet_pton(AF_INET, name.c_str(), address.data()) == 1 ||
           ::inet_pton(AF_INET6, name.c_str(), address.data()) == 1;
}

bool covers(X509* certificate, const std::string& name) {
    if (is_address(name)) return X509_check_ip_asc(certificate, name.c_str(), 0) == 1;
    return X509_check_host(certificate, name.c_str(), name.size(),
                           X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, nullptr) == 1;
}

std::vector<std::string> names_in(X509* certificate) {
    const GeneralNames all(static_cast<GENERAL_NAMES*>(
        X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
    std::vector<std::string> names;
    for (int i = 0; all && i < sk_GENERAL_NAME_num(all.get()); ++i) {
        const GENERAL_NAME* name = sk_GENERAL_NAME_value(all.get(), i);
        if (name->type == GEN_IPADD) names.push_back(address_text(name->d.iPAddress));
        if (name->type == GEN_DNS)
            names.emplace_back(
                reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.dNSName)),
                static_cast<std::size_t>(ASN1_STRING_length(name->d.dNSName)));
    }
    return names;
}

std::string common_name_of(X509* certificate) {
    std::array<char, 256> text{};
    const int length = X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName,
                                                 text.data(), static_cast<int>(text.size()));
    return length <= 0 ? std::string() : std::string(text.data(), static_cast<std::size_t>(length));
}

std::string fingerprint_of(X509* certificate) {
    std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
    unsigned size = 0;
    if (X509_digest(certificate, EVP_sha256(), digest.data(), &size) != 1) return {};
    constexpr char digits[] = "0123456789abcdef";
    std::string text;
    for (std::size_t i = 0; i < 8; ++i) {
        text += digits[digest[i] >> 4];
        text += digits[digest[i] & 0xf];
    }
    return text;
}

Instant begin_of(X509* certificate) { return instant_of(X509_get0_notBefore(certificate)); }
Instant end_of(X509* certificate) { return instant_of(X509_get0_notAfter(certificate)); }

Instant due_of(X509* certificate) {
    const Instant begin = begin_of(certificate);
    return begin + Span{(end_of(certificate) - begin).us / 3 * 2};
}

bool needs_renewal(X509* certificate, X509* ca, Instant now) {
    if (now < begin_of(certificate)) return true;  // it was made with a wrong clock
    // If it ends with its CA, so would a new one, and the agents would renew it in turn.
    return now >= due_of(certificate) && end_of(certificate) < end_of(ca);
}

}  // namespace quorate::pki

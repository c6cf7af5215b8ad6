#include "adapters/pki/pki.hpp"

#include <stdlib.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstdio>
#include <iterator>
#include <system_error>
#include <utility>

#include "adapters/clock/clock.hpp"
#include "adapters/pki/ca.hpp"
#include "adapters/pki/file_set.hpp"
#include "adapters/pki/x509.hpp"

namespace quorate::pki {
namespace {

namespace fs = std::filesystem;

using Names = std::vector<std::string>;

std::unexpected<Failure> system_failed(const char* what, int error, const fs::path& path) {
    return refused(std::string(what) + ": " + std::generic_category().message(error), path);
}

std::unexpected<Failure> damaged(const std::string& what, const fs::path& path) {
    return refused(what + "; put back a copy from before the damage", path);
}

fs::path crt_of(const fs::path& dir, const std::string& file) { return dir / (file + ".crt"); }
fs::path key_of(const fs::path& dir, const std::string& file) { return dir / (file + ".key"); }

bool is_dns_name(const std::string& name) {
    return !name.empty() && name.size() <= 253 &&
           std::all_of(name.begin(), name.end(), [](unsigned char c) {
               return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_';
           });
}

Result<void> check_names(const Names& names, const fs::path& dir) {
    if (names.empty()) return refused("a peer certificate needs at least one name", dir);
    for (const std::string& name : names)
        if (!is_address(name) && !is_dns_name(name))
            return refused("neither a DNS name nor an IP address: \"" + name + "\"", dir);
    return {};
}

fs::path whole_path(const fs::path& dir) {
    std::error_code error;
    const fs::path whole = fs::absolute(dir, error).lexically_normal();
    return whole.has_filename() ? whole : whole.parent_path();
}

// --- reading -------------------------------------------------------------------------------------

Result<std::string> text_in(const fs::path& path) {
    auto text = QUORATE_TRY(read_file(path));
    if (!text) return damaged("is missing", path);
    return std::move(*text);
}

Result<std::vector<Certificate>> certificates_of(const fs::path& path) {
    auto text = QUORATE_TRY(text_in(path));
    auto found = certificates_in(text);
    if (found.empty()) return damaged("not a certificate: " + openssl_text(), path);
    return found;
}

// The key, and the certificate of the file that belongs to it.
Result<Identity> identity_of(const fs::path& dir, const std::string& file) {
    auto certificates = QUORATE_TRY(certificates_of(crt_of(dir, file)));
    auto text = QUORATE_TRY(text_in(key_of(dir, file)));
    Identity found;
    found.key = key_in(text);
    if (!found.key) return damaged("not a private key: " + openssl_text(), key_of(dir, file));
    for (Certificate& one : certificates)
        if (!found.certificate && belong_together(one.get(), found.key.get()))
            found.certificate = std::move(one);
    if (!found.certificate)
        return damaged("the key does not match its certificate " + crt_of(dir, file).string() +
                           ", so one of the two was replaced",
                       key_of(dir, file));
    return found;
}

struct Signer {
    Identity identity;
    std::vector<Certificate> trusted;
    std::vector<Certificate> former;
    bool is_only_trusted_signer = false;  // the others are about to be dropped
    Key agents_key;                       // null: each certificate has a new one
};

Result<Signer> signer_in(const fs::path& dir, Instant now) {
    auto identity = QUORATE_TRY(identity_of(dir, "ca"));
    if (end_of(identity.certificate.get()) <= now)
        return refused(
            "the certificate authority has expired; replace it: quorate certificates rotate "
            "--ca --finish (in Kubernetes, put kubectl in front)",
            crt_of(dir, "ca"));
    auto ca = QUORATE_TRY(read_ca(dir));
    Signer signer;
    signer.identity = std::move(identity);
    if (ca) signer.trusted = certificates_in(ca->certificates);
    if (ca) signer.former = certificates_in(ca->former);
    signer.is_only_trusted_signer = ca && ca->lock_out != 0;
    if (const auto key = QUORATE_TRY(read_file(dir / server_key_file)))
        if (!(signer.agents_key = key_in(*key)))
            return damaged("not a private key: " + openssl_text(), dir / server_key_file);
    return signer;
}

X509* signer_of(X509* certificate, const std::vector<Certificate>& cas) {
    for (const Certificate& one : cas)
        if (signed_by(certificate, one.get())) return one.get();
    return nullptr;
}

// --- leaves --------------------------------------------------------------------------------------

struct Leaf {
    std::string file;
    Role role;
    Names names = {};
};

enum class Missing { is_made, is_refused };

// The functions below need the lock of take_turn() (file_set.hpp).
Result<void> put_leaf(const fs::path& dir, const Leaf& leaf, const Signer& signer, Instant now) {
    const std::string where = crt_of(dir, leaf.file);
    Order order{leaf.role, &signer.identity, leaf.names, now};
    if (leaf.role == Role::agent) order.key = signer.agents_key.get();
    const auto made = QUORATE_TRY(issue(order, where));
    auto certificate = QUORATE_TRY(encoded(made.certificate.get(), where));
    auto own_key = QUORATE_TRY(encoded(made.key.get(), where));
    return replace_set(dir, leaf.file,
                       {{"crt", std::move(certificate), 0644}, {"key", std::move(own_key)}});
}

Result<bool> is_good(const fs::path& dir, const Leaf& leaf, const Signer& signer, Instant now,
                     Missing missing) {
    std::error_code error;
    // A crash can leave a key without a certificate.
    if (missing == Missing::is_made && !fs::exists(crt_of(dir, leaf.file), error)) return false;
    const auto found = QUORATE_TRY(identity_of(dir, leaf.file));
    X509* certificate = found.certificate.get();
    const bool trusted = signer_of(certificate, signer.trusted) != nullptr;
    if (!trusted && signer_of(certificate, signer.former) == nullptr)
        return damaged("the certificate is not signed by the ca.crt in its directory",
                       crt_of(dir, leaf.file));
    if (signer.is_only_trusted_signer && !signed_by(certificate, signer.identity.certificate.get()))
        return false;
    if (leaf.role == Role::agent && signer.agents_key &&
        !belong_together(certificate, signer.agents_key.get()))
        return false;
    const bool complete =
        std::all_of(leaf.names.begin(), leaf.names.end(),
                    [&](const std::string& name) { return covers(certificate, name); });
    return trusted && complete &&
           !needs_renewal(certificate, signer.identity.certificate.get(), now);
}

Result<void> ensure_leaves(const fs::path& dir, const std::vector<Leaf>& leaves,
                           std::optional<Instant> now, Missing missing) {
    const fs::path whole = whole_path(dir);
    const Instant at = now.value_or(clock::wall());
    std::error_code error;
    if (!fs::exists(whole, error)) return damaged("a CA file is missing", crt_of(whole, "ca"));
    const auto turn = QUORATE_TRY(take_turn(whole));
    const auto signer = QUORATE_TRY(signer_in(whole, at));
    // If one certificate is damaged, none is replaced.
    std::vector<Leaf> wanted;
    for (const Leaf& leaf : leaves) {
        const auto good = QUORATE_TRY(is_good(whole, leaf, signer, at, missing));
        if (!good) wanted.push_back(leaf);
    }
    for (const Leaf& leaf : wanted)
        QUORATE_TRY(put_leaf(whole, leaf, signer, at));
    return {};
}

std::vector<Leaf> leaves_of_etcd(const Names& names) {
    return {{"peer", Role::peer, names}, {"client", Role::client}};
}

// From the certificate's common name. nullopt: this library did not make it.
std::optional<Role> role_of(X509* certificate) {
    const std::string name = common_name_of(certificate);
    if (name == "quorate peer") return Role::peer;
    if (name == "quorate agent") return Role::agent;
    if (name == client_name) return Role::client;
    return std::nullopt;
}

std::string purpose_of(const std::string& file, X509* certificate) {
    if (file == "ca") return "signs the other certificates";
    const auto role = role_of(certificate);
    if (!role) return "not issued by quorate";
    if (*role == Role::peer) return "etcd server and peer connections";
    if (*role == Role::client) return "etcd clients";
    return "connections between agents";
}

// "peer" for peer.crt, in the order of names.
Result<Names> certificates_there(const fs::path& dir) {
    std::error_code error;
    Names files;
    for (const auto& entry : fs::directory_iterator(dir, error))
        if (entry.path().extension() == ".crt") files.push_back(entry.path().stem());
    if (error) return system_failed("cannot be read", error.value(), dir);
    std::sort(files.begin(), files.end());
    return files;
}

// --- creation ------------------------------------------------------------------------------------

Result<void> fill(const fs::path& dir, const Names& names, Instant now) {
    const auto ca = QUORATE_TRY(make_ca(now));
    QUORATE_TRY(write_ca(dir, ca));
    return ensure_leaves(dir, leaves_of_etcd(names), now, Missing::is_made);
}

// True: `dir` is now the new directory. False: another process was first.
Result<bool> create(const fs::path& dir, const Names& names, Instant now) {
    std::error_code error;
    fs::create_directories(dir.parent_path(), error);
    if (error) return system_failed("cannot create the directory", error.value(), dir);
    std::string made = (dir.parent_path() / ("." + dir.filename().string() + ".XXXXXX")).string();
    // mkdtemp makes it 0700, and the rename keeps that.
    if (::mkdtemp(made.data()) == nullptr)
        return system_failed("cannot create a directory", errno, made);
    const auto filled = fill(made, names, now);
    const bool moved = filled && ::rename(made.c_str(), dir.c_str()) == 0;
    const int why = errno;
    if (!moved) fs::remove_all(made, error);
    if (!filled) return std::unexpected(filled.error());
    if (!moved && why != ENOTEMPTY && why != EEXIST)
        return system_failed("cannot move the new certificates into place", why, dir);
    return moved;
}

}  // namespace

Result<void> ensure_pki(const fs::path& dir, const Names& names, std::optional<Instant> now) {
    const fs::path whole = whole_path(dir);
    QUORATE_TRY(check_names(names, whole));
    std::error_code error;
    const bool there = fs::exists(whole, error);
    if (error) return system_failed("cannot inspect the directory", error.value(), whole);
    const bool empty = there && fs::is_directory(whole, error) && fs::is_empty(whole, error);
    if (error) return system_failed("cannot inspect the directory", error.value(), whole);
    if (!there || empty) {
        const auto created = QUORATE_TRY(create(whole, names, now.value_or(clock::wall())));
        if (created) return {};
    }
    return ensure_leaves(whole, leaves_of_etcd(names), now, Missing::is_refused);
}

Result<void> ensure_etcd_certificates(const fs::path& dir, const Names& names,
                                      std::optional<Instant> now) {
    QUORATE_TRY(check_names(names, dir));
    return ensure_leaves(dir, leaves_of_etcd(names), now, Missing::is_made);
}

Result<void> ensure_certificate(const fs::path& dir, const std::string& file,
                                const std::string& name, std::optional<Instant> now) {
    QUORATE_TRY(check_names({name}, dir));
    return ensure_leaves(dir, {{file, Role::agent, {name}}}, now, Missing::is_made);
}

Result<Names> renew(const fs::path& dir, Names files, std::optional<Instant> now) {
    const Instant at = now.value_or(clock::wall());
    const auto turn = QUORATE_TRY(take_turn(dir));
    const auto signer = QUORATE_TRY(signer_in(dir, at));
    if (files.empty()) {
        files = QUORATE_TRY(certificates_there(dir));
    }
    Names renewed;
    for (const std::string& file : files) {
        const auto found = QUORATE_TRY(certificates_of(crt_of(dir, file)));
        X509* certificate = found.front().get();
        const auto role = role_of(certificate);
        if (!role) continue;
        QUORATE_TRY(put_leaf(dir, {file, *role, names_in(certificate)}, signer, at));
        renewed.push_back(file);
    }
    return renewed;
}

Result<std::vector<Listed>> list(const fs::path& dir) {
    const auto cas = QUORATE_TRY(certificates_of(crt_of(dir, "ca")));
    const auto files = QUORATE_TRY(certificates_there(dir));
    std::vector<Listed> all;
    const auto add = [&](const std::string& file, X509* certificate) {
        X509* signer = signer_of(certificate, cas);
        all.push_back({file + ".crt", purpose_of(file, certificate), common_name_of(certificate),
                       fingerprint_of(certificate), signer == nullptr ? "" : fingerprint_of(signer),
                       end_of(certificate), due_of(certificate)});
    };
    for (const Certificate& one : cas)
        add("ca", one.get());
    for (const std::string& file : files) {
        if (file == "ca") continue;
        const auto found = QUORATE_TRY(certificates_of(crt_of(dir, file)));
        add(file, found.front().get());
    }
    return all;
}

Result<Validity> validity_of(const fs::path& file) {
    const auto found = QUORATE_TRY(certificates_of(file));
    X509* const first = found.front().get();
    return Validity{end_of(first), due_of(first), begin_of(first)};
}

}  // namespace quorate::pki

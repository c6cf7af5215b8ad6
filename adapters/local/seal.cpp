#include "adapters/local/seal.hpp"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <cctype>
#include <mutex>
#include <nlohmann/json.hpp>
#include <vector>

#include "adapters/base/files.hpp"
#include "core/wire/record.hpp"

namespace quorate::local {
namespace {

using Json = nlohmann::json;

constexpr const char* mac_field = "mac";
// Far beyond what any cluster writes. Each change adds one, and none is possible after the highest.
constexpr RecordRevision revision_max{1ULL << 62};

std::string hmac(const std::string& key, const std::string& text) {
    unsigned char bytes[EVP_MAX_MD_SIZE];
    unsigned int size = 0;
    ::HMAC(::EVP_sha256(), key.data(), static_cast<int>(key.size()),
           reinterpret_cast<const unsigned char*>(text.data()), text.size(), bytes, &size);
    return {reinterpret_cast<const char*>(bytes), size};
}

std::string in_hex(const std::string& bytes) {
    constexpr char digits[] = "0123456789abcdef";
    std::string text;
    for (const char byte : bytes) {
        text += digits[static_cast<unsigned char>(byte) >> 4];
        text += digits[static_cast<unsigned char>(byte) & 15];
    }
    return text;
}

// nlohmann::json sorts the fields of an object.
std::string mac_of(Json record, const std::string& key) {
    record.erase(mac_field);
    return in_hex(hmac(key, record.dump()));
}

}  // namespace

struct Seal::Shared {
    std::filesystem::path pki;
    std::function<void(const std::string&)> warn;
    std::mutex mutex;
    std::optional<std::string> warned_of;  // an emptied record is a text, too

    // While one authority replaces another, some agents sign with the key of the one and some with
    // that of the other. All are read from one set, which is replaced as a whole
    // (pki/file_set.hpp).
    Result<std::vector<std::string>> keys() const {
        std::error_code error;
        const std::filesystem::path set = std::filesystem::canonical(pki / "pairs" / "ca", error);
        std::vector<std::filesystem::path> files{pki / "ca.key"};
        if (!error) files = {set / "key", set / "next.key", set / "former.key"};
        std::vector<std::string> keys;
        for (const std::filesystem::path& file : files) {
            auto text = read_file(file);
            if (!text) return tl::unexpected(text.error());
            std::string secret = text->value_or("");
            // A Secret and a file may differ in their line ends.
            std::erase_if(secret, [](unsigned char c) { return std::isspace(c) != 0; });
            if (!secret.empty()) keys.push_back(hmac(secret, "quorate cluster record"));
        }
        if (keys.empty())
            return unavailable("is missing; the cluster record is signed with it", files.front());
        return keys;
    }

    void warn_of(const std::string& text, const std::string& where) {
        const std::lock_guard guard(mutex);
        if (text == warned_of) return;
        warned_of = text;
        warn(where + ": was not written by an agent of this cluster, and is ignored");
    }
};

Seal::Seal(std::filesystem::path pki, std::function<void(const std::string&)> warn)
    : shared_(std::make_shared<Shared>()) {
    shared_->pki = std::move(pki);
    shared_->warn = std::move(warn);
}

Result<std::string> Seal::close(const ClusterRecord& record) const {
    std::string text = wire::to_json(record);
    if (!shared_) return text;
    const auto keys = shared_->keys();
    if (!keys) return tl::unexpected(keys.error());
    const std::string field = std::string(",\n \"") + mac_field + "\": \"" +
                              mac_of(Json::parse(text), keys->front()) + "\"\n}\n";
    text.replace(text.rfind("\n}"), std::string::npos, field);
    return text;
}

Result<std::optional<ClusterRecord>> Seal::open(const std::string& text,
                                                const std::string& where) const {
    Json json = Json::parse(text, nullptr, false);
    const bool has_mac = json.is_object() && json.contains(mac_field);
    if (shared_) {
        const auto keys = shared_->keys();
        if (!keys) return tl::unexpected(keys.error());
        const bool is_ours = std::any_of(keys->begin(), keys->end(), [&](const std::string& key) {
            return has_mac && json[mac_field] == mac_of(json, key);
        });
        if (!is_ours) {
            shared_->warn_of(text, where);
            return std::optional<ClusterRecord>();
        }
    }
    if (has_mac) json.erase(mac_field);
    std::string why;
    auto record = wire::from_json(has_mac ? json.dump() : text, why);
    if (!record) return refused(why, where);
    if (record->revision > revision_max)
        return refused("revision: " + std::to_string(record->revision.value) +
                           " is too high to have been written by an agent",
                       where);
    return record;
}

}  // namespace quorate::local

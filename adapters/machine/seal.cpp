#include "adapters/machine/seal.hpp"

#include <openssl/crypto.h>

#include <algorithm>
#include <cctype>
#include <mutex>
#include <string_view>
#include <vector>

#include "adapters/base/files.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/machine/record_json.hpp"

namespace quorate::machine {
namespace {

// Far beyond what any cluster writes. Each change adds one, and none is possible after the highest.
constexpr RecordRevision revision_max{1ULL << 62};

// A stored record is the signed bytes, then `mac_begins`, 64 hexadecimal digits and `mac_ends`.
constexpr std::string_view mac_begins = ",\n \"mac\": \"";
constexpr std::string_view mac_ends = "\"\n}";

std::string signature_of(std::string_view signed_bytes, const std::string& key) {
    return std::string(mac_begins) + hex_of(hmac_sha256(key, signed_bytes)) + std::string(mac_ends);
}

bool is_signed_with(std::string_view text, const std::string& key) {
    // A shell drops the last line end when it copies a text.
    text = text.substr(0, text.find_last_not_of('\n') + 1);
    const std::size_t end = text.rfind(mac_begins);
    if (end == std::string_view::npos) return false;
    const std::string expected = signature_of(text.substr(0, end), key);
    return text.size() - end == expected.size() &&
           ::CRYPTO_memcmp(text.data() + end, expected.data(), expected.size()) == 0;
}

}  // namespace

struct Seal::Shared {
    std::filesystem::path pki;
    std::function<void(const std::string&)> warn;
    std::mutex mutex;
    std::optional<std::string> warned_of;  // an emptied record is a text, too

    // While one CA replaces another, some agents sign with the old CA's key and some with
    // the new CA's key. All keys are read from one set, which is replaced as a whole
    // (pki/file_set.hpp).
    Result<std::vector<std::string>> keys() const {
        std::error_code error;
        const std::filesystem::path set = std::filesystem::canonical(pki / "pairs" / "ca", error);
        std::vector<std::filesystem::path> files{pki / "ca.key"};
        if (!error) files = {set / "key", set / "next.key", set / "former.key"};
        std::vector<std::string> keys;
        for (const std::filesystem::path& file : files) {
            auto text = QUORATE_TRY(read_file(file));
            std::string secret = text.value_or("");
            // A Secret and a file may differ in their line ends.
            std::erase_if(secret, [](unsigned char c) { return std::isspace(c) != 0; });
            if (!secret.empty()) keys.push_back(hmac_sha256(secret, "quorate cluster record"));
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
    std::string text = record_text(record);
    if (!shared_) return text;
    const auto keys = QUORATE_TRY(shared_->keys());
    text.resize(text.rfind("\n}"));
    return text + signature_of(text, keys.front()) + "\n";
}

Result<std::optional<ClusterRecord>> Seal::open(const std::string& text,
                                                const std::string& where) const {
    if (shared_) {
        const auto keys = QUORATE_TRY(shared_->keys());
        if (std::none_of(keys.begin(), keys.end(),
                         [&](const std::string& key) { return is_signed_with(text, key); })) {
            shared_->warn_of(text, where);
            return std::optional<ClusterRecord>();
        }
    }
    nlohmann::json json = parse_json(text, small_file_max);
    if (!json.is_object())
        return refused("is not a JSON object, or is too large or nested too deeply", where);
    json.erase("mac");
    std::string why;
    auto record = record_in(json, why);
    if (!record) return refused(why, where);
    if (record->revision > revision_max)
        return refused("revision: " + std::to_string(record->revision.value) +
                           " is too high to have been written by an agent",
                       where);
    return record;
}

}  // namespace quorate::machine

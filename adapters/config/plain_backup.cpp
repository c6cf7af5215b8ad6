#include "adapters/config/plain_backup.hpp"

#include <string_view>

#include "adapters/base/url.hpp"

namespace quorate::agent {

bool leaves_in_plain_text(const std::string& store, const std::vector<std::string>& encrypt_to) {
    const bool is_remote =
        store.starts_with("s3://") || store.starts_with("oci://") || store.starts_with("rclone:");
    return is_remote && encrypt_to.empty() && without_secrets(store) == store;
}

// age-keygen replaces no file, so the second command also works with the key of an earlier attempt.
std::string how_to_encrypt(const std::string& command, const std::string& option) {
    const auto with_key = [&](std::string_view key) {
        constexpr std::string_view word = "KEY";
        return std::string(option).replace(option.find(word), word.size(), key);
    };
    return "to accept that, use " + with_key("none") +
           ". To encrypt, make a key with the package age, and keep its file elsewhere, since no "
           "restore works without it; run: age-keygen -o backup-key.txt; " +
           command + " " + with_key("\"$(age-keygen -y backup-key.txt)\"");
}

}  // namespace quorate::agent

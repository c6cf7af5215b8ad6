// No backup leaves the machines in plain text unless a person has said so. These are the test for
// that, and the words with which commands and `status` ask.
#pragma once

#include <string>
#include <vector>

namespace quorate::agent {

// Whether the store is remote, and `encrypt_to` has neither a key nor the word "none". False for a
// URL with a password: open_store() refuses that URL, and no message may repeat it.
bool leaves_in_plain_text(const std::string& store, const std::vector<std::string>& encrypt_to);

// The two ways on, for the end of a message. `option` gives `command` a key, and has the word KEY.
std::string how_to_encrypt(const std::string& command,
                           const std::string& option = "--encrypt-to KEY");

inline constexpr const char* would_be_plain = "would get every key and Secret in plain text; ";
inline constexpr const char* is_plain = "every key and Secret leaves the machines in plain text; ";

}  // namespace quorate::agent

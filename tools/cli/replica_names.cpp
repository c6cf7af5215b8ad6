#include "tools/cli/replica_names.hpp"

#include <cctype>
#include <mutex>
#include <string_view>

namespace quorate::cli {
namespace {

std::mutex names_mutex;
ReplicaNames names_in_use;

bool is_word_character(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; }

// An ordinal has one digit. Empty: something else begins there.
std::string_view ordinal_at(std::string_view text) {
    const bool is_one = !text.empty() && std::isdigit(static_cast<unsigned char>(text[0])) != 0 &&
                        (text.size() == 1 || !is_word_character(text[1]));
    return text.substr(0, is_one ? 1 : 0);
}

// `rest` follows the word "replica". Returns how much of it is about replicas that all have a name,
// and adds that with their names to `named`.
std::size_t name_list(std::string_view rest, const ReplicaNames& names, std::string& named) {
    const bool is_list = rest.starts_with("s ");
    std::size_t taken = 0;
    for (std::string_view before = is_list ? "s " : " "; rest.substr(taken).starts_with(before);) {
        const std::string_view digit = ordinal_at(rest.substr(taken + before.size()));
        if (digit.empty()) break;
        const auto found = names.names.find(Ordinal{static_cast<std::uint32_t>(digit[0] - '0')});
        if (found == names.names.end()) return 0;
        named += std::string(before) + found->second;
        taken += before.size() + 1;
        if (!is_list) break;
        before = rest.substr(taken).starts_with(", ") ? ", " : " and ";
    }
    return taken;
}

}  // namespace

void use_replica_names(ReplicaNames names) {
    const std::lock_guard lock(names_mutex);
    names_in_use = std::move(names);
}

ReplicaNames replica_names() {
    const std::lock_guard lock(names_mutex);
    return names_in_use;
}

std::string with_names(const std::string& text, const ReplicaNames& names) {
    constexpr std::string_view word = "eplica";  // after r or R
    std::string result;
    std::size_t done = 0;
    for (std::size_t at = 0; (at = text.find(word, at + 1)) != std::string::npos;) {
        const char first = text[at - 1];
        // A word may follow the "m" that ends a colour.
        const char before = at > 1 && text[at - 2] != 'm' ? text[at - 2] : ' ';
        if ((first != 'r' && first != 'R') || is_word_character(before) || before == '-') continue;
        std::string named = names.kind;
        const std::size_t taken =
            name_list(std::string_view(text).substr(at + word.size()), names, named);
        if (taken == 0) continue;
        if (first == 'R') named[0] = static_cast<char>(std::toupper(named[0]));
        result += text.substr(done, at - 1 - done) + named;
        done = at + word.size() + taken;
    }
    return result + text.substr(done);
}

}  // namespace quorate::cli

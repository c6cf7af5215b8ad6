#include "adapters/base/url.hpp"

#include <charconv>

namespace quorate {
namespace {

constexpr std::size_t nowhere = std::string_view::npos;

// Where the part after the scheme begins; 0: there is no scheme.
std::size_t after_scheme(std::string_view url) {
    const std::size_t at = url.find("://");
    return at == nowhere ? 0 : at + 3;
}

bool ends_with_port(std::string_view authority) {
    const std::size_t at = authority.find_last_not_of("0123456789");
    return at != nowhere && at + 1 < authority.size() && authority[at] == ':';
}

// Without its @. Empty: there is none.
std::string_view user_part(std::string_view url) {
    const std::string_view rest = url.substr(after_scheme(url));
    const std::string_view authority = rest.substr(0, rest.find('/'));
    const std::size_t last = rest.rfind('@');
    if (last == nowhere) return {};
    // A later @ ends a password with a slash, unless it is in a path or in a parameter.
    const bool in_parameter = ends_with_port(authority) && rest.find('=', authority.size()) < last;
    if (authority.find(':') != nowhere && !in_parameter) return rest.substr(0, last);
    const std::size_t at = authority.rfind('@');
    return at == nowhere || after_scheme(url) == 0 ? std::string_view() : rest.substr(0, at);
}

}  // namespace

bool has_user_part(std::string_view url) {
    return after_scheme(url) > 0 && !user_part(url).empty();
}

bool has_password(std::string_view url) {
    return has_user_part(url) && user_part(url).find(':') != nowhere;
}

std::string without_secrets(std::string_view url) {
    constexpr std::string_view rclone = "rclone:";
    constexpr std::string_view password = "password=";
    std::string text(url);
    const auto hide_from = [&](std::size_t found, std::size_t kept) {
        if (found != nowhere) text.replace(found + kept, nowhere, "***");
    };
    if (url.starts_with(rclone)) {
        if (text.find(',') < text.find(':', rclone.size() + 1)) hide_from(text.find(','), 1);
        return text;
    }
    if (const auto user = user_part(url); !user.empty())
        text.replace(after_scheme(url), user.size(), "***");
    if (after_scheme(url) > 0) hide_from(text.find('?'), 1);
    hide_from(text.find(password), password.size());
    return text;
}

std::string percent_encoded(std::string_view text, std::string_view kept) {
    constexpr std::string_view digits = "0123456789ABCDEF";
    std::string out;
    for (const char c : text) {
        const auto byte = static_cast<unsigned char>(c);
        const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                           (c >= '0' && c <= '9') || std::string_view("-_.~").find(c) != nowhere;
        if (plain || kept.find(c) != nowhere)
            out += c;
        else
            out += {'%', digits[byte >> 4], digits[byte & 15]};
    }
    return out;
}

std::string percent_decoded(std::string_view text) {
    std::string out;
    for (std::size_t at = 0; at < text.size(); ++at) {
        unsigned char byte = 0;
        const char* digits = text.data() + at + 1;
        if (text[at] == '%' && at + 2 < text.size() &&
            std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2) {
            out += static_cast<char>(byte);
            at += 2;
        } else {
            out += text[at] == '+' ? ' ' : text[at];
        }
    }
    return out;
}

}  // namespace quorate

// Keeps the secrets that people put into URLs out of messages, statuses and logs.
//
//     if (has_user_part(url)) return refused("contains a user name", without_secrets(url));
#pragma once

#include <string>
#include <string_view>

namespace quorate {

// Whether there is a `user@` or `user:password@` before the host. A password with a slash, which
// is not valid in a URL, is recognized too.
bool has_user_part(std::string_view url);

// Whether that user part has a password.
bool has_password(std::string_view url);

// The URL with *** in place of its user part and of its parameters. Also takes what people give
// instead of a URL: a database's connection string, or rclone:REMOTE,option=value:path. A path is
// returned as it is.
std::string without_secrets(std::string_view url);

// RFC 3986: escapes all but the unreserved characters and those of `kept`.
std::string percent_encoded(std::string_view text, std::string_view kept = "");

// The reverse, as forms use it: a plus is a space. A malformed escape stays as it is.
std::string percent_decoded(std::string_view text);

}  // namespace quorate

// What S3, or its token service STS, says when it does not do what was asked.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "adapters/http/client.hpp"

namespace quorate::store {

struct S3Error {
    unsigned status = 0;
    std::string code;     // empty: the answer has none, as that to a HEAD
    std::string message;  // as the server wrote it
    std::string region;   // the bucket's, if the request was made for another one
};

S3Error error_in(const http::Response& answer);

// An answer with status 200 may be an error too, because S3 sends the status before it completes
// an upload.
bool is_success(const http::Response& answer);

// Whether Amazon's own clients repeat a request after this answer.
bool is_transient_in_s3(const http::Response& answer);

// Whether the server's disks are full, or a quota is used up.
bool lacks_room(const S3Error& error);

// Whether the object exists, but is in a storage class that cannot be read, such as Glacier.
bool is_archived(const S3Error& error);

// Whether the server does not accept the credentials at all, so that newer ones may help.
bool rejects_credentials(const S3Error& error);

// Whether the server's clock and this machine's differ too much.
bool rejects_time(const S3Error& error);

// "returned HTTP 403 AccessDenied: Access Denied", on one line. Each of `secrets` that the server
// repeats is replaced.
std::string describe(const S3Error& error, std::initializer_list<std::string_view> secrets);

}  // namespace quorate::store

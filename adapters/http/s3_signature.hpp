// AWS Signature Version 4 for S3. libcurl can sign too, but what it signs depends on its release:
// 7.88 takes a query as it is, and 8.14 to 8.18 sign an escaped plus as a space.
#pragma once

#include <string>
#include <vector>

#include "adapters/http/client.hpp"
#include "core/base/instant.hpp"

namespace quorate::http {

// All parts are as they are sent, with their escapes.
struct S3Request {
    std::string method;
    std::string host;  // with the port, unless that is the default of the scheme
    std::string path;
    std::string query;                 // without the question mark
    std::vector<std::string> headers;  // "Name: value"; S3 requires x-amz-content-sha256
};

// The headers to send: those of the request, then Host, X-Amz-Date and Authorization. The signature
// covers all of them. `wall`: since the Unix epoch.
std::vector<std::string> with_s3_signature(const S3Request& request, const S3Key& key,
                                           Instant wall);

}  // namespace quorate::http

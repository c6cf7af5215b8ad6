// Where S3 is, from the variables that every tool for S3 knows.
#pragma once

#include <filesystem>
#include <string>

#include "adapters/object_store/variables.hpp"

namespace quorate::store {

// Where a request names its bucket.
enum class Addressing {
    automatic,
    path,          // https://server/bucket/key
    virtual_host,  // https://bucket.server/key
};

struct S3Access {
    std::string endpoint;  // a valid URL without a slash at its end; empty: Amazon's
    std::string region;
    Addressing addressing = Addressing::automatic;
    std::filesystem::path ca;  // empty: the authorities of the system
    std::string encryption;    // the value of x-amz-server-side-encryption; empty: none is sent
    std::string kms_key;       // empty: the default key
};

// From AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL, AWS_REGION or AWS_DEFAULT_REGION,
// AWS_S3_ADDRESSING_STYLE, AWS_CA_BUNDLE, AWS_S3_SSE and AWS_S3_SSE_KMS_KEY_ID. Refused: one of
// them is invalid.
Result<S3Access> find_s3_access(const Variables& variables);

// The URL in this variable without a slash at its end; empty: it is not set. Refused: it is no
// HTTP URL, or has a user part. The error does not repeat the value.
Result<std::string> endpoint_in(const Variables& variables, const std::string& name);

// The URL of one of Amazon's services, such as "s3" or "sts".
std::string amazon_endpoint(const std::string& service, const std::string& region);

// Whether this can be the name of a region, and so a part of a host name.
bool is_region_name(const std::string& text);

}  // namespace quorate::store

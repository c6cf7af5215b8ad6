#include "adapters/object_store/s3_access.hpp"

#include <algorithm>

#include "adapters/base/url.hpp"
#include "adapters/object_store/origin.hpp"

namespace quorate::store {
namespace {

Result<S3Access> with_encryption(S3Access access, const Variables& variables) {
    access.kms_key = variables.get("AWS_S3_SSE_KMS_KEY_ID");
    access.encryption = variables.get("AWS_S3_SSE", access.kms_key.empty() ? "" : "aws:kms");
    const bool uses_kms = access.encryption == "aws:kms" || access.encryption == "aws:kms:dsse";
    if (!uses_kms && !access.encryption.empty() && access.encryption != "AES256")
        return refused("must be AES256, aws:kms or aws:kms:dsse", "AWS_S3_SSE");
    if (!uses_kms && !access.kms_key.empty())
        return refused("is AES256, which takes no key; use aws:kms, or unset AWS_S3_SSE_KMS_KEY_ID",
                       "AWS_S3_SSE");
    // It becomes part of a header, where a line end would begin another one.
    if (std::ranges::any_of(access.kms_key, [](char c) { return c <= ' ' || c > '~'; }))
        return refused("must be the ID, the alias or the ARN of a key", "AWS_S3_SSE_KMS_KEY_ID");
    return access;
}

}  // namespace

Result<std::string> endpoint_in(const Variables& variables, const std::string& name) {
    std::string url = variables.get(name);
    if (url.empty()) return url;
    if (has_user_part(url))
        return refused(
            "contains a user name or a password; put credentials in AWS_ACCESS_KEY_ID and "
            "AWS_SECRET_ACCESS_KEY, not in the URL",
            name);
    if (!origin_of(url))
        return refused("must begin with https:// or http://, followed by a host name", name);
    url.resize(url.find_last_not_of('/') + 1);
    return url;
}

std::string amazon_endpoint(const std::string& service, const std::string& region) {
    return "https://" + service + "." + region + ".amazonaws.com" +
           (region.starts_with("cn-") ? ".cn" : "");
}

bool is_region_name(const std::string& text) {
    return !text.empty() && text.size() < 64 && text.find_first_of(".~") == std::string::npos &&
           percent_encoded(text) == text;
}

Result<S3Access> find_s3_access(const Variables& variables) {
    S3Access access;
    access.region = variables.get("AWS_REGION", variables.get("AWS_DEFAULT_REGION", "us-east-1"));
    if (!is_region_name(access.region))
        return refused("is not the name of a region, such as eu-west-1", "AWS_REGION");
    const std::string name =
        variables.get("AWS_ENDPOINT_URL_S3").empty() ? "AWS_ENDPOINT_URL" : "AWS_ENDPOINT_URL_S3";
    const auto endpoint = QUORATE_TRY(endpoint_in(variables, name));
    if (endpoint.find_first_of("?#") != std::string::npos)
        return refused("contains parameters; remove them", name);
    access.endpoint = endpoint;
    const std::string style = variables.get("AWS_S3_ADDRESSING_STYLE", "auto");
    if (style == "path")
        access.addressing = Addressing::path;
    else if (style == "virtual")
        access.addressing = Addressing::virtual_host;
    else if (style != "auto")
        return refused("must be auto, path or virtual", "AWS_S3_ADDRESSING_STYLE");
    if (access.addressing == Addressing::virtual_host && !access.endpoint.empty() &&
        is_ip_address(origin_of(access.endpoint)->host))
        return refused("is virtual, which needs a host name in " + name + ", not an IP address",
                       "AWS_S3_ADDRESSING_STYLE");
    access.ca = variables.certificates("AWS_CA_BUNDLE");
    return with_encryption(std::move(access), variables);
}

}  // namespace quorate::store

#include "adapters/store/s3_access.hpp"

#include <boost/property_tree/ini_parser.hpp>
#include <boost/property_tree/ptree.hpp>
#include <cstdlib>
#include <initializer_list>

namespace quorate::store {
namespace {

namespace fs = std::filesystem;

// The first of these variables that is set and not empty.
std::string variable(std::initializer_list<const char*> names, const std::string& otherwise = "") {
    for (const char* name : names)
        if (const char* value = std::getenv(name); value != nullptr && *value != '\0') return value;
    return otherwise;
}

Result<void> read_profile(S3Access& access) {
    const fs::path file = variable({"AWS_SHARED_CREDENTIALS_FILE"},
                                   fs::path(variable({"HOME"}, "/")) / ".aws" / "credentials");
    const std::string profile = variable({"AWS_PROFILE"}, "default");
    boost::property_tree::ptree all;
    try {
        boost::property_tree::read_ini(file.string(), all);
    } catch (const boost::property_tree::ini_parser_error& error) {
        return refused("needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; " + file.string() +
                           " cannot be used instead: " + error.message(),
                       "S3");
    }
    // Names of profiles may contain dots, which would be a path otherwise.
    const auto found = all.find(profile);
    if (found == all.not_found()) return refused("has no profile [" + profile + "]", file);
    const auto field = [&](const char* name) { return found->second.get<std::string>(name, ""); };
    access.key.id = field("aws_access_key_id");
    access.key.secret = field("aws_secret_access_key");
    access.session = field("aws_session_token");
    if (access.key.id.empty() || access.key.secret.empty())
        return refused(
            "profile [" + profile + "] needs aws_access_key_id and aws_secret_access_key", file);
    return {};
}

}  // namespace

Result<S3Access> find_s3_access() {
    S3Access access;
    access.key.region = variable({"AWS_REGION", "AWS_DEFAULT_REGION"}, "us-east-1");
    access.endpoint = variable({"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"},
                               "https://s3." + access.key.region + ".amazonaws.com");
    while (access.endpoint.ends_with('/'))
        access.endpoint.pop_back();
    if (!access.endpoint.starts_with("https://") && !access.endpoint.starts_with("http://"))
        return refused("must begin with https:// or http://", "AWS_ENDPOINT_URL");
    access.ca = variable({"AWS_CA_BUNDLE"});
    access.key.id = variable({"AWS_ACCESS_KEY_ID"});
    access.key.secret = variable({"AWS_SECRET_ACCESS_KEY"});
    access.session = variable({"AWS_SESSION_TOKEN"});
    if (access.key.id.empty() != access.key.secret.empty())
        return refused("is not set; set both the access key ID and the secret access key",
                       access.key.id.empty() ? "AWS_ACCESS_KEY_ID" : "AWS_SECRET_ACCESS_KEY");
    if (access.key.id.empty())
        if (auto read = read_profile(access); !read) return tl::unexpected(read.error());
    return access;
}

}  // namespace quorate::store

#include "adapters/http/s3_signature.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <sstream>
#include <utility>

#include "adapters/base/sha256.hpp"
#include "adapters/base/url.hpp"
#include "adapters/base/utc_stamp.hpp"

namespace quorate::http {
namespace {

constexpr const char* signing_algorithm = "AWS4-HMAC-SHA256";

// A server decodes the path and the query, and escapes them again in one way. The URL of a redirect
// may have them in another.
std::string canonical_path(const std::string& path) {
    std::string escaped;
    for (const char c : path)  // only in a query does a plus stand for a space
        escaped += c == '+' ? "%2B" : std::string(1, c);
    return percent_encoded(percent_decoded(escaped), "/");
}

std::string canonical_query(const std::string& query) {
    std::vector<std::pair<std::string, std::string>> parameters;
    std::istringstream parts(query);
    for (std::string part; std::getline(parts, part, '&');) {
        if (part.empty()) continue;
        const std::size_t equals = part.find('=');
        const std::string value = equals == std::string::npos ? "" : part.substr(equals + 1);
        parameters.emplace_back(percent_encoded(percent_decoded(part.substr(0, equals))),
                                percent_encoded(percent_decoded(value)));
    }
    std::ranges::sort(parameters);
    std::string text;
    for (const auto& [name, value] : parameters)
        text.append(text.empty() ? "" : "&").append(name).append("=").append(value);
    return text;
}

// By name in lower case, with one space between the words of a value. No name may come twice.
std::map<std::string, std::string> canonical_headers(const std::vector<std::string>& lines) {
    std::map<std::string, std::string> headers;
    for (const std::string& line : lines) {
        const std::size_t colon = line.find(':');
        std::string name = line.substr(0, colon);
        for (char& c : name)
            if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
        std::string& value = headers[name];
        std::istringstream words(line.substr(colon + 1));
        for (std::string word; words >> word;)
            value.append(value.empty() ? "" : " ").append(word);
    }
    return headers;
}

}  // namespace

std::vector<std::string> with_s3_signature(const S3Request& request, const S3Key& key,
                                           Instant wall) {
    const std::string time = utc_stamp(wall);
    std::vector<std::string> lines = request.headers;
    lines.push_back("Host: " + request.host);
    lines.push_back("X-Amz-Date: " + time);

    std::map<std::string, std::string> headers = canonical_headers(lines);
    std::string listed;
    std::string names;
    for (const auto& [name, value] : headers) {
        listed.append(name).append(":").append(value).append("\n");
        names.append(names.empty() ? "" : ";").append(name);
    }
    Sha256 canonical_request;
    canonical_request.add(request.method + "\n" + canonical_path(request.path) + "\n" +
                          canonical_query(request.query) + "\n" + listed + "\n" + names + "\n" +
                          headers["x-amz-content-sha256"]);

    const std::string day = time.substr(0, time.find('T'));
    const std::string scope = day + "/" + key.region + "/s3/aws4_request";
    std::string signing_key = hmac_sha256("AWS4" + key.secret, day);
    for (const char* part : {key.region.c_str(), "s3", "aws4_request"})
        signing_key = hmac_sha256(signing_key, part);
    const std::string signature =
        hex_of(hmac_sha256(signing_key, std::string(signing_algorithm) + "\n" + time + "\n" +
                                            scope + "\n" + hex_of(canonical_request.finish())));
    lines.push_back(std::string("Authorization: ") + signing_algorithm + " Credential=" + key.id +
                    "/" + scope + ", SignedHeaders=" + names + ", Signature=" + signature);
    return lines;
}

}  // namespace quorate::http

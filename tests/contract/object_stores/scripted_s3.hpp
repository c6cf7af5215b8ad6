// A bucket named `backups` in memory, whose answers a test can replace. It checks no signature;
// s3_test.cpp leaves that to real servers.
#pragma once

#include <map>
#include <optional>

#include "adapters/base/url.hpp"
#include "tests/contract/object_stores/fixture.hpp"
#include "tests/contract/object_stores/scripted_server.hpp"

namespace quorate::store {

using test::HttpAnswer;
using test::HttpRequest;
using MaybeAnswer = std::optional<HttpAnswer>;

inline HttpAnswer s3_error(int status, const std::string& code, const std::string& message = "No") {
    return {status, "<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>"};
}

inline std::string s3_entry(const std::string& key, const std::string& size = "1") {
    return "<Contents><Key>" + key + "</Key><Size>" + size + "</Size></Contents>";
}

inline HttpAnswer s3_page(const std::string& content) {
    return {200, "<ListBucketResult>" + content + "</ListBucketResult>"};
}

inline bool has_in_target(const HttpRequest& request, const char* text) {
    return request.target.find(text) != std::string::npos;
}

struct ScriptedS3 : StoreTest {
    ScriptedS3() {
        set("AWS_ENDPOINT_URL", server.url());
        set("AWS_ACCESS_KEY_ID", "operator");
        set("AWS_SECRET_ACCESS_KEY", "correct-horse");
    }

    HttpAnswer as_bucket(const HttpRequest& request) {
        std::string key = request.target.substr(0, request.target.find('?'));
        key = percent_decoded(key.substr(key.rfind('/') + 1));
        if (has_in_target(request, "delimiter=")) {
            std::string entries;
            for (const auto& [name, bytes] : objects)
                entries += s3_entry(name, std::to_string(bytes.size()));
            return s3_page(entries);
        }
        if (has_in_target(request, "uploads=")) return {200, "<R><UploadId>1</UploadId></R>"};
        if (has_in_target(request, "uploadId=") && request.method != "POST") {
            parts = request.method == "PUT" ? parts + request.body : "";
            return {200, "", {"ETag: \"part\""}};
        }
        if (request.method == "PUT" || request.method == "POST") {
            if (objects.contains(key) && request.header("if-none-match") == "*")
                return s3_error(412, "PreconditionFailed");
            objects[key] = request.method == "PUT" ? request.body : std::exchange(parts, "");
            return {};
        }
        if (request.method == "DELETE") objects.erase(key);
        if (request.method == "DELETE") return {204};
        if (!objects.contains(key)) return s3_error(404, "NoSuchKey");
        const std::string range = request.header("range");
        if (range.empty()) return {200, objects[key]};
        return {206, objects[key].substr(std::stoul(range.substr(range.find('=') + 1)))};
    }

    // nullopt: the bucket answers.
    std::function<MaybeAnswer(const HttpRequest&)> instead = [](const auto&) {
        return std::nullopt;
    };
    std::map<std::string, std::string> objects;
    std::string parts;
    test::ScriptedServer server{[this](const HttpRequest& request) {
        const MaybeAnswer answer = instead(request);
        return answer ? *answer : as_bucket(request);
    }};
    const std::string url = "s3://backups";
};

}  // namespace quorate::store

// The repository `backups` of a registry in memory, with the restrictions of hosted registries. As
// Google Artifact Registry, it takes a blob only in one PUT. As Docker Hub, it counts each GET of a
// manifest as a pull. It knows no login.
#pragma once

#include <map>
#include <mutex>
#include <string>

#include "adapters/base/sha256.hpp"
#include "adapters/base/url.hpp"
#include "tests/contract/object_stores/scripted_server.hpp"

namespace quorate::store {

struct HostedRepository {
    static std::string digest(const std::string& bytes) {
        Sha256 hash;
        hash.add(bytes);
        return "sha256:" + hex_of(hash.finish());
    }

    test::HttpAnswer answer(const test::HttpRequest& request) {
        const std::scoped_lock lock(mutex);
        const std::string& target = request.target;
        const std::string last = percent_decoded(target.substr(target.find_last_of("/=") + 1));
        if (target.contains("/tags/list")) return list();
        if (target.contains("/manifests/")) return manifest(request, last);
        if (request.method == "POST") return {202, "", {"Location: /v2/backups/blobs/uploads/1"}};
        if (request.method == "PATCH") return {405};
        if (request.method == "PUT") {
            if (last != digest(request.body)) return {400};
            blobs[last] = request.body;
            return {201};
        }
        if (!blobs.contains(last)) return {404};
        const std::string range = request.header("range");
        if (range.empty()) return {200, blobs[last]};
        return {206, blobs[last].substr(std::stoul(range.substr(range.find('=') + 1)))};
    }

    test::HttpAnswer list() const {
        std::string listed;
        for (const auto& [tag, text] : tags)
            listed += (listed.empty() ? "\"" : ",\"") + tag + "\"";
        return {200, "{\"tags\": [" + listed + "]}"};
    }

    test::HttpAnswer manifest(const test::HttpRequest& request, const std::string& reference) {
        if (request.method == "PUT") {
            tags[reference] = request.body;
            return {201};
        }
        if (request.method == "DELETE") {
            const auto is_deleted = [&](const auto& tag) {
                return digest(tag.second) == reference;
            };
            return {std::erase_if(tags, is_deleted) > 0 ? 202 : 404};
        }
        if (!tags.contains(reference)) return {404};
        if (request.method == "GET") ++pulls;
        return {200, tags[reference], {"Docker-Content-Digest: " + digest(tags[reference])}};
    }

    std::mutex mutex;
    std::map<std::string, std::string> blobs;  // by digest
    std::map<std::string, std::string> tags;   // the manifest of each
    int pulls = 0;
};

}  // namespace quorate::store

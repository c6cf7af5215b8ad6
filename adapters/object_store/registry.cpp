// Objects in a repository of a container registry (OCI Distribution Specification 1.1): each is an
// artifact with one layer, whose tag is the name of the object.
#include <algorithm>
#include <utility>

#include "adapters/base/sha256.hpp"
#include "adapters/base/url.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/object_store/places.hpp"
#include "adapters/object_store/registry_repository.hpp"

namespace quorate::store {
namespace {

using Json = nlohmann::json;

constexpr const char* artifact_type = "application/vnd.quorate.backup.v1";
constexpr const char* empty_type = "application/vnd.oci.empty.v1+json";
constexpr const char* empty_config = "{}";

std::string digest_of(std::string_view bytes) {
    Sha256 hash;
    hash.add(bytes);
    return "sha256:" + hex_of(hash.finish());
}

std::string manifest_address(const Repository& repository, const std::string& reference) {
    return repository.address_of("manifests/" + percent_encoded(reference, ":"));
}

// One blob, in parts when it is large.
class Blob {
  public:
    explicit Blob(Repository& repository) : repository_(repository) {}

    std::uint64_t size() const { return size_; }

    Result<void> send(const std::string& part) {
        QUORATE_TRY(begin());
        const std::string range =
            std::to_string(size_) + "-" + std::to_string(size_ + part.size() - 1);
        size_ += part.size();
        return step({.method = "PATCH", .url = location_, .body = part, .range = range});
    }

    // `last`: may be the only part.
    Result<void> finish(const std::string& last, const std::string& digest) {
        QUORATE_TRY(begin());
        size_ += last.size();
        const char* joint = location_.find('?') == std::string::npos ? "?" : "&";
        return step({"PUT", location_ + joint + "digest=" + digest, last});
    }

  private:
    Result<void> begin() {
        if (!location_.empty()) return {};
        return step({"POST", repository_.address_of("blobs/uploads/")});
    }
    Result<void> step(const RegistryCall& call) {
        const auto answer = QUORATE_TRY(repository_.send(call));
        if (answer.status / 100 != 2) return repository_.failure_of("", answer);
        if (call.method == "PUT") return {};
        auto next = QUORATE_TRY(repository_.next_address(call.url, answer.header("location")));
        location_ = std::move(next);
        return {};
    }

    Repository& repository_;
    std::string location_;  // where it goes on; empty: it has not begun
    std::uint64_t size_ = 0;
};

class ArtifactUpload final : public Upload {
  public:
    ArtifactUpload(Repository& repository, std::string name)
        : repository_(repository), name_(std::move(name)), blob_(repository) {}

    Result<void> write(std::string_view bytes) override {
        hash_.add(bytes);
        while (!bytes.empty()) {
            const std::size_t taken = std::min(bytes.size(), upload_part_size - part_.size());
            part_ += bytes.substr(0, taken);
            bytes.remove_prefix(taken);
            if (part_.size() < upload_part_size) continue;
            QUORATE_TRY(blob_.send(part_));
            part_.clear();
        }
        return {};
    }

    Result<void> finish() override {
        const std::string digest = "sha256:" + hex_of(hash_.finish());
        QUORATE_TRY(blob_.finish(part_, digest));
        const std::string config = digest_of(empty_config);
        Blob empty(repository_);
        QUORATE_TRY(empty.finish(empty_config, config));
        const Json manifest = {
            {"schemaVersion", 2},
            {"mediaType", manifest_type},
            {"artifactType", artifact_type},
            {"config", {{"mediaType", empty_type}, {"digest", config}, {"size", 2}}},
            {"layers",
             Json::array({{{"mediaType", "application/octet-stream"},
                           {"digest", digest},
                           {"size", blob_.size()},
                           {"annotations", {{"org.opencontainers.image.title", name_}}}}})}};
        const auto answer = QUORATE_TRY(repository_.send(
            {"PUT", manifest_address(repository_, name_), manifest.dump(), manifest_type}));
        if (answer.status / 100 != 2) return repository_.failure_of(name_, answer);
        return {};
    }

  private:
    Repository& repository_;
    std::string name_;
    Blob blob_;
    Sha256 hash_;
    std::string part_;
};

class Registry final : public ObjectStore {
  public:
    Registry(RegistryAccess access, std::string name)
        : repository_(std::move(access), std::move(name)) {}

    Result<std::vector<Object>> objects() override {
        const auto names = QUORATE_TRY(tags());
        std::vector<Object> all;
        for (const std::string& name : names) {
            const auto manifest =
                QUORATE_TRY(repository_.send({"GET", manifest_address(repository_, name)}));
            if (manifest.status == 404) continue;  // deleted meanwhile
            if (manifest.status != 200) return repository_.failure_of(name, manifest);
            // Of an image, which is no object of ours, this is the size of the first layer.
            const std::int64_t size = number_field(parse_json(manifest.body), "/layers/0/size");
            all.push_back({name, static_cast<std::uint64_t>(std::max<std::int64_t>(size, 0))});
        }
        return sorted_by_name(std::move(all));
    }

    Result<void> read(const std::string& name, const Sink& to) override {
        return read_from(name, 0, to);
    }

    Result<void> read_from(const std::string& name, std::uint64_t offset, const Sink& to) override {
        const auto manifest = QUORATE_TRY(manifest_of(name));
        const std::string digest = text_field(parse_json(manifest.body), "/layers/0/digest");
        if (digest.empty())
            return refused("has no layer, so Quorate did not write it; delete this tag",
                           repository_.url_of(name));
        Download download{to, offset};
        const auto answer = repository_.send(
            {"GET", repository_.address_of("blobs/" + percent_encoded(digest, ":"))}, &download);
        if (!answer) return download.failure(answer.error());
        if (answer->status / 100 == 2) return {};
        const auto failure = repository_.failure_of(name, *answer);
        return answer->status == 404 ? failure : download.failure(failure.error());
    }

    Result<std::unique_ptr<Upload>> create(const std::string& name) override {
        // This is no HEAD, because the answer to that could not name the cause of an error.
        const auto answer =
            QUORATE_TRY(repository_.send({"GET", manifest_address(repository_, name)}));
        if (answer.status == 200) return refused("already exists", repository_.url_of(name));
        if (answer.status != 404) return repository_.failure_of(name, answer);
        return std::make_unique<ArtifactUpload>(repository_, name);
    }

    // The registry frees the space when it collects its garbage.
    Result<void> remove(const std::string& name) override {
        const auto manifest = QUORATE_TRY(manifest_of(name));
        const auto answer = QUORATE_TRY(
            repository_.send({"DELETE", manifest_address(repository_, digest_of(manifest.body))}));
        if (answer.status / 100 != 2) return repository_.failure_of(name, answer);
        return {};
    }

  private:
    Result<std::vector<std::string>> tags() {
        const auto no_list = refused(
            "the answer is not a list of tags; check that the URL names a container registry",
            repository_.url_of(""));
        std::vector<std::string> all;
        std::string page = repository_.address_of("tags/list?n=1000");
        for (std::size_t pages = 0; pages < listing_pages_max && all.size() < objects_max;
             ++pages) {
            const auto answer = QUORATE_TRY(repository_.send({"GET", page}));
            if (answer.status == 404 && pages == 0) return all;  // nothing was ever written there
            if (answer.status != 200) return repository_.failure_of("", answer);
            const Json json = parse_json(answer.body);
            const Json& listed = field(json, "/tags");  // null after the last one was deleted
            if (!json.is_object() || !(listed.is_array() || listed.is_null())) return no_list;
            for (const Json& tag : listed) {
                if (!tag.is_string()) return no_list;
                all.push_back(tag.get<std::string>());
            }
            const std::string link = answer.header("link");  // <URL>; rel="next"
            if (!link.starts_with('<')) return all;
            const auto next =
                QUORATE_TRY(repository_.next_address(page, link.substr(1, link.find('>') - 1)));
            if (next == page) break;
            page = next;
        }
        return endless_listing(repository_.url_of(""));
    }

    Result<http::Response> manifest_of(const std::string& name) {
        auto answer = repository_.send({"GET", manifest_address(repository_, name)});
        if (answer && answer->status == 404)
            return refused("the object does not exist", repository_.url_of(name));
        if (answer && answer->status == 200) return answer;
        const Failure cause =
            answer ? repository_.failure_of(name, *answer).error() : answer.error();
        return unavailable(cause.what, cause.where);
    }

    Repository repository_;
};

}  // namespace

Result<std::unique_ptr<ObjectStore>> open_registry(const std::string& url) {
    const std::string path = url.substr(std::string_view("oci://").size());
    const std::size_t slash = path.find('/');
    const std::string name = slash == std::string::npos ? "" : path.substr(slash + 1);
    // The characters of a name, by the specification.
    if (slash == 0 || name.empty() ||
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz"
                               "0123456789._-/") != std::string::npos)
        return refused(
            "does not specify a valid repository; use oci://registry/repository, in lower case and "
            "without a tag",
            url);
    auto access = QUORATE_TRY(find_registry_access(path.substr(0, slash)));
    return std::make_unique<Registry>(std::move(access), name);
}

}  // namespace quorate::store

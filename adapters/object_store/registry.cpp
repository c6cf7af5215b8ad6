// Objects in a repository of a container registry (OCI Distribution Specification 1.1), in the form
// that registry_artifact.hpp describes. Docker Hub counts each GET of a manifest as a pull and
// allows few of them, so a manifest is only fetched where a HEAD and the summary do not suffice.
#include <algorithm>
#include <map>
#include <mutex>
#include <optional>
#include <tuple>
#include <utility>

#include "adapters/base/url.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/object_store/places.hpp"
#include "adapters/object_store/registry_artifact.hpp"
#include "adapters/object_store/registry_repository.hpp"

namespace quorate::store {
namespace {

using Json = nlohmann::json;

std::string manifest_address(const Repository& repository, const std::string& reference) {
    return repository.address_of("manifests/" + percent_encoded(reference, ":"));
}

// The summaries that this process has seen, by the name of the object. Each listing replaces them,
// so there are no more than the store has objects.
class KnownSummaries {
  public:
    std::optional<ArtifactSummary> find(const std::string& name) const {
        const std::scoped_lock lock(mutex_);
        const auto found = all_.find(name);
        return found == all_.end() ? std::nullopt : std::optional(found->second);
    }
    void put(const std::string& name, ArtifactSummary summary) {
        const std::scoped_lock lock(mutex_);
        if (all_.size() < objects_max) all_[name] = std::move(summary);
    }
    void replace(std::map<std::string, ArtifactSummary> all) {
        const std::scoped_lock lock(mutex_);
        all_ = std::move(all);
    }

  private:
    mutable std::mutex mutex_;
    std::map<std::string, ArtifactSummary> all_;
};

class ArtifactUpload final : public Upload {
  public:
    ArtifactUpload(Repository& repository, KnownSummaries& summaries, std::string name)
        : repository_(repository), summaries_(summaries), name_(std::move(name)) {}

    Result<void> write(std::string_view bytes) override {
        while (!bytes.empty()) {
            const std::size_t taken = std::min(bytes.size(), upload_part_size - part_.size());
            part_ += bytes.substr(0, taken);
            bytes.remove_prefix(taken);
            if (part_.size() == upload_part_size) QUORATE_TRY(send_layer());
        }
        return {};
    }

    Result<void> finish() override {
        if (!part_.empty() || layers_.empty()) QUORATE_TRY(send_layer());
        QUORATE_TRY(send_blob(artifact_config));
        const std::string manifest = artifact_manifest(name_, layers_);
        QUORATE_TRY(tag(manifest, name_));
        const ArtifactSummary summary = summary_of(layers_);
        summaries_.put(name_, summary);
        // The object is complete. Without this tag, a listing fetches its manifest.
        std::ignore = tag(manifest, summary_tag(name_, summary));
        return {};
    }

  private:
    Result<void> send_layer() {
        auto digest = QUORATE_TRY(send_blob(part_));
        layers_.push_back({std::move(digest), part_.size()});
        part_.clear();
        return {};
    }

    // Returns the digest. Registries disagree about a blob in chunks, and some take none, but all
    // take a blob in one PUT.
    Result<std::string> send_blob(std::string_view bytes) {
        const std::string uploads = repository_.address_of("blobs/uploads/");
        const auto begun = QUORATE_TRY(repository_.send({"POST", uploads}));
        if (begun.status / 100 != 2) return repository_.failure_of("", begun);
        const auto to = QUORATE_TRY(repository_.next_address(uploads, begun.header("location")));
        std::string digest = digest_of(bytes);
        const auto answer = QUORATE_TRY(repository_.send(
            {"PUT", to + (to.contains('?') ? "&" : "?") + "digest=" + digest, bytes}));
        if (answer.status / 100 != 2) return repository_.failure_of("", answer);
        return digest;
    }

    Result<void> tag(const std::string& manifest, const std::string& with) {
        const auto answer = QUORATE_TRY(repository_.send(
            {"PUT", manifest_address(repository_, with), manifest, manifest_type}));
        if (answer.status / 100 != 2) return repository_.failure_of(name_, answer);
        return {};
    }

    Repository& repository_;
    KnownSummaries& summaries_;
    std::string name_;
    std::vector<Layer> layers_;
    std::string part_;
};

class Registry final : public ObjectStore {
  public:
    Registry(RegistryAccess access, std::string name)
        : repository_(std::move(access), std::move(name)) {}

    Result<std::vector<Object>> objects() override {
        std::vector<Object> all;
        std::map<std::string, ArtifactSummary> seen;
        auto listed = summaries_among(QUORATE_TRY(tags()));
        for (auto& [name, summary] : listed) {
            if (!summary) summary = summaries_.find(name);
            if (!summary) {
                const auto manifest = QUORATE_TRY(find_manifest("GET", name));
                if (manifest.status == 404) continue;  // deleted meanwhile
                summary = summary_of(layers_in(manifest.body));
                summaries_.put(name, *summary);  // A listing that a rate limit ends goes on here.
            }
            all.push_back({name, summary->size});
            seen.emplace(name, std::move(*summary));
        }
        summaries_.replace(std::move(seen));
        return all;
    }

    Result<void> read(const std::string& name, const Sink& to) override {
        return read_from(name, 0, to);
    }

    Result<void> read_from(const std::string& name, std::uint64_t offset, const Sink& to) override {
        const auto layers = QUORATE_TRY(layers_of(name));
        for (const Layer& layer : layers) {
            if (offset < layer.size) QUORATE_TRY(read_layer(name, layer, {to, offset}));
            offset -= std::min(offset, layer.size);
        }
        return {};
    }

    Result<std::unique_ptr<Upload>> create(const std::string& name) override {
        const auto answer = QUORATE_TRY(find_manifest("HEAD", name));
        if (answer.status == 200) return refused("already exists", repository_.url_of(name));
        return std::make_unique<ArtifactUpload>(repository_, summaries_, name);
    }

    // Both tags go with the manifest. The registry frees the space when it collects its garbage.
    Result<void> remove(const std::string& name) override {
        const auto head = QUORATE_TRY(ask_for_manifest("HEAD", name));
        std::string digest = head.header("docker-content-digest");
        if (digest.empty()) {
            const auto manifest = QUORATE_TRY(ask_for_manifest("GET", name));
            digest = digest_of(manifest.body);
        }
        const auto answer =
            QUORATE_TRY(repository_.send({"DELETE", manifest_address(repository_, digest)}));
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

    // The answer to a GET or a HEAD has status 200. Refused: there is no such tag.
    Result<http::Response> ask_for_manifest(const std::string& method, const std::string& name) {
        auto answer = find_manifest(method, name);
        if (!answer) return unavailable(answer.error().what, answer.error().where);
        if (answer->status == 200) return answer;
        return refused("the object does not exist", repository_.url_of(name));
    }

    // The answer has status 200 or 404.
    Result<http::Response> find_manifest(const std::string& method, const std::string& name) {
        auto answer = QUORATE_TRY(repository_.send({method, manifest_address(repository_, name)}));
        if (answer.status == 200 || answer.status == 404) return answer;
        // The answer to a HEAD cannot name the cause of an error.
        if (method == "HEAD" && !is_transient_status(answer)) return find_manifest("GET", name);
        return repository_.failure_of(name, answer);
    }

    Result<std::vector<Layer>> layers_of(const std::string& name) {
        if (const auto known = summaries_.find(name); known && !known->only_digest.empty()) {
            // A blob outlives its tag, and another program may have moved the tag.
            const auto head = QUORATE_TRY(ask_for_manifest("HEAD", name));
            std::vector<Layer> layers{{known->only_digest, known->size}};
            if (head.header("docker-content-digest") == digest_of(artifact_manifest(name, layers)))
                return layers;
        }
        const auto manifest = QUORATE_TRY(ask_for_manifest("GET", name));
        auto layers = layers_in(manifest.body);
        if (layers.empty())
            return refused("has no layer, so Quorate did not write it; delete this tag",
                           repository_.url_of(name));
        summaries_.put(name, summary_of(layers));
        return layers;
    }

    Result<void> read_layer(const std::string& name, const Layer& layer, Download download) {
        const auto answer = repository_.send(
            {"GET", repository_.address_of("blobs/" + percent_encoded(layer.digest, ":"))},
            &download);
        if (!answer) return download.failure(answer.error());
        if (answer->status / 100 == 2) return {};
        const auto failure = repository_.failure_of(name, *answer);
        return answer->status == 404 ? failure : download.failure(failure.error());
    }

    Repository repository_;
    KnownSummaries summaries_;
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

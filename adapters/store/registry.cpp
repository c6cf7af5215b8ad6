// Objects in a repository of a container registry (OCI Distribution Specification 1.1): each is an
// artifact with one layer, whose tag is the name of the object.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "adapters/base/sha256.hpp"
#include "adapters/store/patient_client.hpp"
#include "adapters/store/places.hpp"
#include "adapters/store/registry_access.hpp"

namespace quorate::store {
namespace {

using Json = nlohmann::json;

constexpr std::size_t part_size = std::size_t{8} << 20;
constexpr const char* manifest_type = "application/vnd.oci.image.manifest.v1+json";
constexpr const char* artifact_type = "application/vnd.quorate.backup.v1";
constexpr const char* empty_type = "application/vnd.oci.empty.v1+json";
constexpr const char* empty_config = "{}";

std::string digest_of(std::string_view bytes) {
    Sha256 hash;
    hash.add(bytes);
    return "sha256:" + hex_of(hash.finish());
}

Json json_of(const http::Response& answer) {
    Json json = Json::parse(answer.body, nullptr, false);
    return json.is_object() ? json : Json::object();
}

// The value of a parameter in `Bearer realm="https://...",service="..."`; empty: there is none.
std::string parameter(const std::string& challenge, const std::string& name) {
    const std::size_t at = challenge.find(name + "=\"");
    if (at == std::string::npos) return "";
    const std::size_t from = at + name.size() + 2;
    return challenge.substr(from, challenge.find('"', from) - from);
}

struct Call {
    std::string method;
    std::string path;  // below the repository, or a whole URL
    std::string body = "";
    std::string type = "application/octet-stream";  // of the body
    std::string wanted = "";                        // the header to return
    std::string range = "";
};

class Repository {
  public:
    Repository(RegistryAccess access, std::string name)
        : access_(std::move(access)), name_(std::move(name)) {}

    Result<http::Response> ask(const Call& call) {
        if (!logged_in_)
            if (auto logged_in = log_in(); !logged_in) return tl::unexpected(logged_in.error());
        auto answer = client_.ask(request(call));
        if (!answer || answer->status != 401) return answer;
        // The token has expired.
        if (auto logged_in = log_in(); !logged_in) return tl::unexpected(logged_in.error());
        return client_.ask(request(call));
    }

    Result<http::Response> read(const std::string& digest, const Sink& to) {
        const Call call{.method = "GET", .path = "blobs/" + digest, .wanted = "Location"};
        auto answer = client_.read(request(call), to);
        if (!answer || answer->status / 100 != 3) return answer;
        // Large registries keep the data elsewhere, where their token is not valid.
        http::Request elsewhere = request(call);
        elsewhere.url = answer->header;
        elsewhere.headers.clear();
        return client_.read(elsewhere, to);
    }

    tl::unexpected<Failure> refusal(const std::string& object, const http::Response& answer) const {
        const Json errors = json_of(answer).value("errors", Json::array());
        const Json first = errors.empty() ? Json::object() : errors.front();
        const std::string code = first.value("code", "");
        const std::string what =
            "returned HTTP " + std::to_string(answer.status) +
            (code.empty() ? "" : " " + code + ": " + first.value("message", ""));
        if (answer.status == 401 || answer.status == 403)
            return refused(what + "; log in with docker login, and check this user's permissions",
                           place(object));
        if (answer.status == 405)
            return refused(
                what + "; the registry does not allow this operation (deletion may be disabled)",
                place(object));
        return answer.status >= 500 ? unavailable(what, place(object))
                                    : refused(what, place(object));
    }

    std::string place(const std::string& object) const {
        return "oci://" + access_.server.substr(access_.server.find("://") + 3) + "/" + name_ +
               (object.empty() ? "" : ":" + object);
    }

  private:
    // GET /v2/ says how to log in.
    Result<void> log_in() {
        http::Request first;
        first.url = access_.server + "/v2/";
        first.wanted = "Www-Authenticate";
        first.ca = access_.ca;
        first.through_proxy = true;
        const auto answer = client_.ask(first);
        if (!answer) return tl::unexpected(answer.error());
        authorization_ = access_.login.empty() ? "" : basic();
        logged_in_ = true;
        if (!answer->header.starts_with("Bearer ")) return {};
        http::Request token = first;
        token.url = parameter(answer->header, "realm") +
                    "?service=" + parameter(answer->header, "service") +
                    "&scope=repository:" + name_ + ":pull,push,delete";
        if (!access_.login.empty()) token.headers.push_back(basic());
        const auto given = client_.ask(token);
        if (!given) return tl::unexpected(given.error());
        if (given->status != 200) return refusal("", *given);
        const Json json = json_of(*given);
        authorization_ =
            "Authorization: Bearer " + json.value("token", json.value("access_token", ""));
        return {};
    }

    std::string basic() const { return "Authorization: Basic " + access_.login; }

    http::Request request(const Call& call) const {
        http::Request request;
        request.method = call.method;
        request.url = call.path.starts_with("http") ? call.path
                      : call.path.starts_with("/")
                          ? access_.server + call.path
                          : access_.server + "/v2/" + name_ + "/" + call.path;
        request.headers = {std::string("Accept: ") + manifest_type, "Expect:"};
        if (!authorization_.empty()) request.headers.push_back(authorization_);
        if (!call.body.empty()) request.headers.push_back("Content-Type: " + call.type);
        if (call.body.empty() && call.method != "GET" && call.method != "HEAD")
            request.headers.emplace_back("Content-Length: 0");
        if (!call.range.empty()) request.headers.push_back("Content-Range: " + call.range);
        request.body = call.body;
        request.wanted = call.wanted;
        request.ca = access_.ca;
        request.through_proxy = true;
        return request;
    }

    RegistryAccess access_;
    std::string name_;
    bool logged_in_ = false;
    std::string authorization_;  // a header; empty: the registry is open to everyone
    PatientClient client_{access_.server, "check the registry name and the network"};
};

// One blob, in parts when it is large.
class Blob {
  public:
    explicit Blob(Repository& repository) : repository_(repository) {}

    std::uint64_t size() const { return size_; }

    Result<void> send(const std::string& part) {
        if (auto begun = begin(); !begun) return begun;
        const std::string range =
            std::to_string(size_) + "-" + std::to_string(size_ + part.size() - 1);
        const auto answer = repository_.ask({.method = "PATCH",
                                             .path = location_,
                                             .body = part,
                                             .wanted = "Location",
                                             .range = range});
        size_ += part.size();
        return done(answer);
    }

    // `last`: may be the only part.
    Result<void> finish(const std::string& last, const std::string& digest) {
        if (auto begun = begin(); !begun) return begun;
        size_ += last.size();
        const char* joint = location_.find('?') == std::string::npos ? "?" : "&";
        return done(repository_.ask({.method = "PUT",
                                     .path = location_ + joint + "digest=" + digest,
                                     .body = last,
                                     .wanted = "Location"}));
    }

  private:
    Result<void> begin() {
        if (!location_.empty()) return {};
        return done(
            repository_.ask({.method = "POST", .path = "blobs/uploads/", .wanted = "Location"}));
    }
    Result<void> done(const Result<http::Response>& answer) {
        if (!answer) return tl::unexpected(answer.error());
        if (answer->status / 100 != 2) return repository_.refusal("", *answer);
        location_ = answer->header;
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
            const std::size_t taken = std::min(bytes.size(), part_size - part_.size());
            part_ += bytes.substr(0, taken);
            bytes.remove_prefix(taken);
            if (part_.size() < part_size) continue;
            if (auto sent = blob_.send(part_); !sent) return sent;
            part_.clear();
        }
        return {};
    }

    Result<void> finish() override {
        const std::string digest = "sha256:" + hex_of(hash_.finish());
        if (auto sent = blob_.finish(part_, digest); !sent) return sent;
        const std::string config = digest_of(empty_config);
        Blob empty(repository_);
        if (auto sent = empty.finish(empty_config, config); !sent) return sent;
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
        const auto answer = repository_.ask({.method = "PUT",
                                             .path = "manifests/" + name_,
                                             .body = manifest.dump(),
                                             .type = manifest_type});
        if (!answer) return tl::unexpected(answer.error());
        if (answer->status / 100 != 2) return repository_.refusal(name_, *answer);
        return {};
    }

  private:
    Repository& repository_;
    std::string name_;
    Blob blob_;
    Sha256 hash_;
    std::string part_;
};

struct Layer {
    std::string digest;
    std::uint64_t size = 0;
};

class Registry final : public ObjectStore {
  public:
    Registry(RegistryAccess access, std::string name)
        : repository_(std::move(access), std::move(name)) {}

    Result<std::vector<Object>> objects() override {
        std::vector<Object> all;
        for (std::string page = "tags/list?n=1000"; !page.empty();) {
            const auto answer = repository_.ask({.method = "GET", .path = page, .wanted = "Link"});
            if (!answer) return tl::unexpected(answer.error());
            if (answer->status == 404) return all;  // nothing was ever written there
            if (answer->status != 200) return repository_.refusal("", *answer);
            const Json tags = json_of(*answer).value("tags", Json());
            for (const Json& tag : tags.is_array() ? tags : Json::array()) {
                const auto name = tag.get<std::string>();
                const auto manifest =
                    repository_.ask({.method = "GET", .path = "manifests/" + name});
                if (!manifest) return tl::unexpected(manifest.error());
                if (manifest->status == 404) continue;  // deleted meanwhile
                if (manifest->status != 200) return repository_.refusal(name, *manifest);
                all.push_back({name, layer_in(*manifest).size});
            }
            // <URL>; rel="next"
            const std::string& link = answer->header;
            page = link.starts_with('<') ? link.substr(1, link.find('>') - 1) : "";
        }
        std::sort(all.begin(), all.end(),
                  [](const Object& a, const Object& b) { return a.name < b.name; });
        return all;
    }

    Result<void> read(const std::string& name, const Sink& to) override {
        const auto manifest = manifest_of(name);
        if (!manifest) return tl::unexpected(manifest.error());
        const auto answer = repository_.read(layer_in(*manifest).digest, to);
        if (!answer) return tl::unexpected(answer.error());
        if (answer->status / 100 != 2) return repository_.refusal(name, *answer);
        return {};
    }

    Result<std::unique_ptr<Upload>> create(const std::string& name) override {
        const auto answer = repository_.ask({.method = "HEAD", .path = "manifests/" + name});
        if (!answer) return tl::unexpected(answer.error());
        if (answer->status == 200) return refused("already exists", repository_.place(name));
        if (answer->status != 404) return repository_.refusal(name, *answer);
        return std::make_unique<ArtifactUpload>(repository_, name);
    }

    // The registry frees the space when it collects its garbage.
    Result<void> remove(const std::string& name) override {
        const auto manifest = manifest_of(name);
        if (!manifest) return tl::unexpected(manifest.error());
        const auto answer =
            repository_.ask({.method = "DELETE", .path = "manifests/" + digest_of(manifest->body)});
        if (!answer) return tl::unexpected(answer.error());
        if (answer->status / 100 != 2) return repository_.refusal(name, *answer);
        return {};
    }

  private:
    Result<http::Response> manifest_of(const std::string& name) {
        auto answer = repository_.ask({.method = "GET", .path = "manifests/" + name});
        if (answer && answer->status == 404)
            return refused("the object does not exist", repository_.place(name));
        if (answer && answer->status != 200) return repository_.refusal(name, *answer);
        return answer;
    }
    // Of an image, which is no object of ours, it is the first one.
    static Layer layer_in(const http::Response& manifest) {
        const Json layers = json_of(manifest).value("layers", Json::array());
        if (!layers.is_array() || layers.empty()) return {};
        return {layers.front().value("digest", ""), layers.front().value("size", std::uint64_t{0})};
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
    auto access = find_registry_access(path.substr(0, slash));
    if (!access) return tl::unexpected(access.error());
    return std::make_unique<Registry>(std::move(*access), name);
}

}  // namespace quorate::store

// Objects in a bucket of S3, or of any server that speaks its protocol.
#include <algorithm>
#include <boost/property_tree/ptree.hpp>
#include <boost/property_tree/xml_parser.hpp>
#include <sstream>
#include <utility>

#include "adapters/base/sha256.hpp"
#include "adapters/store/patient_client.hpp"
#include "adapters/store/places.hpp"
#include "adapters/store/s3_access.hpp"

namespace quorate::store {
namespace {

using Xml = boost::property_tree::ptree;

// S3 takes at most 10,000 parts, and each but the last must have at least 5 MiB.
constexpr std::size_t part_size = std::size_t{8} << 20;

// RFC 3986: all but unreserved characters, as the signature wants it. A path keeps its slashes.
std::string escaped(const std::string& text, bool path) {
    constexpr std::string_view digits = "0123456789ABCDEF";
    std::string out;
    for (const char c : text) {
        const auto byte = static_cast<unsigned char>(c);
        const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                           (c >= '0' && c <= '9') ||
                           std::string_view("-_.~").find(c) != std::string_view::npos;
        if (plain || (path && c == '/'))
            out += c;
        else
            out += {'%', digits[byte >> 4], digits[byte & 15]};
    }
    return out;
}

std::string sha256_of(const std::string& bytes) {
    Sha256 hash;
    hash.add(bytes);
    return hex_of(hash.finish());
}

// An empty tree when the answer is not XML, such as a page of a proxy.
Xml parsed(const std::string& text) {
    Xml xml;
    std::istringstream in(text);
    try {
        boost::property_tree::read_xml(in, xml);
    } catch (const boost::property_tree::xml_parser_error&) {
        return {};
    }
    return xml;
}

struct Asked {
    std::string method;
    std::string query = "";  // sorted by name, as the signature wants it
    std::string body = "";
    std::string wanted = "";  // the header to return
};

class Bucket {
  public:
    Bucket(S3Access access, std::string bucket, std::string prefix)
        : access_(std::move(access)), bucket_(std::move(bucket)), prefix_(std::move(prefix)) {}

    const std::string& prefix() const { return prefix_; }

    Result<http::Response> ask(const std::string& name, const Asked& asked) {
        return client_.ask(request(name, asked));
    }

    Result<void> read(const std::string& name, const Sink& to) {
        const auto answer = client_.read(request(name, {"GET"}), to);
        if (!answer) return tl::unexpected(answer.error());
        if (answer->status / 100 == 2) return {};
        return answer->status == 404 && !says(*answer, "NoSuchBucket")
                   ? refused("the object does not exist", place(name))
                   : refusal(name, *answer);
    }

    tl::unexpected<Failure> refusal(const std::string& name, const http::Response& answer) const {
        const Xml xml = parsed(answer.body);
        const auto code = xml.get<std::string>("Error.Code", "");
        const auto message = xml.get<std::string>("Error.Message", "");
        const std::string what = "returned HTTP " + std::to_string(answer.status) +
                                 (code.empty() ? "" : " " + code) +
                                 (message.empty() ? "" : ": " + message);
        if (code == "NoSuchBucket") return refused("the bucket does not exist; create it", bucket_);
        if (answer.status == 401 || answer.status == 403)
            return refused(what + "; check the access key and its permissions", place(name));
        if (answer.status == 301 || code == "AuthorizationHeaderMalformed")
            return refused(what + "; set AWS_REGION to the bucket's region", place(name));
        return answer.status >= 500 ? unavailable(what, place(name)) : refused(what, place(name));
    }

    // The whole answer may be an error although its status is 200 (CompleteMultipartUpload).
    static bool is_done(const http::Response& answer) {
        return answer.status / 100 == 2 && !parsed(answer.body).get_child_optional("Error");
    }

    std::string place(const std::string& name) const {
        return "s3://" + bucket_ + "/" + prefix_ + name;
    }

  private:
    static bool says(const http::Response& answer, const std::string& code) {
        return parsed(answer.body).get<std::string>("Error.Code", "") == code;
    }
    http::Request request(const std::string& name, const Asked& asked) const {
        http::Request request;
        request.method = asked.method;
        // A query asks the bucket, unless it is about the parts of an object.
        request.url = access_.endpoint + "/" + bucket_;
        if (!name.empty()) request.url += "/" + escaped(prefix_ + name, true);
        if (!asked.query.empty()) request.url += "?" + asked.query;
        request.headers = {"x-amz-content-sha256: " + sha256_of(asked.body), "Expect:"};
        if (!asked.body.empty())
            request.headers.emplace_back("Content-Type: application/octet-stream");
        if (!access_.session.empty())
            request.headers.push_back("x-amz-security-token: " + access_.session);
        request.body = asked.body;
        request.wanted = asked.wanted;
        request.s3 = access_.key;
        request.ca = access_.ca;
        request.through_proxy = true;
        return request;
    }

    S3Access access_;
    std::string bucket_;
    std::string prefix_;  // empty, or with a slash at the end
    PatientClient client_{access_.endpoint, "check AWS_ENDPOINT_URL and the network"};
};

// One request for a small object; parts for a large one, so that memory stays small.
class PartsUpload final : public Upload {
  public:
    PartsUpload(Bucket& bucket, std::string name) : bucket_(bucket), name_(std::move(name)) {}
    ~PartsUpload() override {
        // Parts of an unfinished upload cost money until they are deleted.
        if (!id_.empty()) std::ignore = bucket_.ask(name_, {"DELETE", "uploadId=" + id_});
    }

    Result<void> write(std::string_view bytes) override {
        while (!bytes.empty()) {
            const std::size_t taken = std::min(bytes.size(), part_size - part_.size());
            part_ += bytes.substr(0, taken);
            bytes.remove_prefix(taken);
            if (part_.size() < part_size) continue;
            if (auto sent = send_part(); !sent) return sent;
        }
        return {};
    }

    Result<void> finish() override {
        if (id_.empty()) return done(bucket_.ask(name_, {"PUT", "", part_}));
        if (!part_.empty())
            if (auto sent = send_part(); !sent) return sent;
        const std::string list =
            "<CompleteMultipartUpload>" + parts_ + "</CompleteMultipartUpload>";
        auto completed = done(bucket_.ask(name_, {"POST", "uploadId=" + id_, list}));
        if (completed) id_.clear();
        return completed;
    }

  private:
    Result<void> done(const Result<http::Response>& answer) const {
        if (!answer) return tl::unexpected(answer.error());
        if (!Bucket::is_done(*answer)) return bucket_.refusal(name_, *answer);
        return {};
    }

    Result<void> begin() {
        const auto answer = bucket_.ask(name_, {"POST", "uploads="});
        if (auto begun = done(answer); !begun) return begun;
        const auto id =
            parsed(answer->body).get<std::string>("InitiateMultipartUploadResult.UploadId", "");
        if (id.empty()) return refused("the response has no UploadId", bucket_.place(name_));
        id_ = escaped(id, false);
        return {};
    }

    Result<void> send_part() {
        if (id_.empty())
            if (auto begun = begin(); !begun) return begun;
        const std::string number = std::to_string(++number_);
        const auto answer =
            bucket_.ask(name_, {"PUT", "partNumber=" + number + "&uploadId=" + id_, part_, "ETag"});
        if (auto sent = done(answer); !sent) return sent;
        parts_ += "<Part><PartNumber>" + number + "</PartNumber><ETag>" + answer->header +
                  "</ETag></Part>";
        part_.clear();
        return {};
    }

    Bucket& bucket_;
    std::string name_;
    std::string id_;  // of the upload in parts; empty: none has begun
    int number_ = 0;
    std::string part_;
    std::string parts_;
};

class S3 final : public ObjectStore {
  public:
    S3(S3Access access, std::string bucket, std::string prefix)
        : bucket_(std::move(access), std::move(bucket), std::move(prefix)) {}

    Result<std::vector<Object>> objects() override {
        std::vector<Object> all;
        std::string next;
        do {
            const auto answer = bucket_.ask(
                "", {"GET",
                     (next.empty() ? "" : "continuation-token=" + next + "&") +
                         "delimiter=%2F&list-type=2&prefix=" + escaped(bucket_.prefix(), false)});
            if (!answer) return tl::unexpected(answer.error());
            const Xml page = parsed(answer->body).get_child("ListBucketResult", {});
            if (answer->status != 200 || page.empty()) return bucket_.refusal("", *answer);
            for (const auto& [kind, object] : page)
                if (kind == "Contents")
                    all.push_back(
                        {object.get<std::string>("Key", "").substr(bucket_.prefix().size()),
                         object.get<std::uint64_t>("Size", 0)});
            next = escaped(page.get<std::string>("NextContinuationToken", ""), false);
        } while (!next.empty());
        std::sort(all.begin(), all.end(),
                  [](const Object& a, const Object& b) { return a.name < b.name; });
        return all;
    }

    Result<void> read(const std::string& name, const Sink& to) override {
        return bucket_.read(name, to);
    }

    Result<std::unique_ptr<Upload>> create(const std::string& name) override {
        const auto answer = bucket_.ask(name, {"HEAD"});
        if (!answer) return tl::unexpected(answer.error());
        if (answer->status == 200) return refused("already exists", bucket_.place(name));
        if (answer->status != 404) return bucket_.refusal(name, *answer);
        return std::make_unique<PartsUpload>(bucket_, name);
    }

    Result<void> remove(const std::string& name) override {
        const auto answer = bucket_.ask(name, {"DELETE"});
        if (!answer) return tl::unexpected(answer.error());
        if (!Bucket::is_done(*answer)) return bucket_.refusal(name, *answer);
        return {};
    }

  private:
    Bucket bucket_;
};

}  // namespace

Result<std::unique_ptr<ObjectStore>> open_s3(const std::string& url) {
    const std::string path = url.substr(std::string_view("s3://").size());
    const std::string bucket = path.substr(0, path.find('/'));
    std::string prefix = path.substr(std::min(bucket.size() + 1, path.size()));
    if (bucket.empty()) return refused("does not specify a bucket; use s3://bucket/prefix", url);
    if (bucket.find_first_not_of(
            "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_") !=
        std::string::npos)
        return refused(
            "has an invalid bucket name; credentials belong in AWS_ACCESS_KEY_ID and "
            "AWS_SECRET_ACCESS_KEY, not in the URL",
            url);
    if (!prefix.empty() && !prefix.ends_with('/')) prefix += '/';
    auto access = find_s3_access();
    if (!access) return tl::unexpected(access.error());
    return std::make_unique<S3>(std::move(*access), bucket, std::move(prefix));
}

}  // namespace quorate::store

// Objects in a bucket of S3, or of any server that speaks its protocol.
#include <algorithm>
#include <charconv>
#include <tuple>
#include <utility>

#include "adapters/base/url.hpp"
#include "adapters/object_store/places.hpp"
#include "adapters/object_store/s3_bucket.hpp"
#include "adapters/object_store/s3_error.hpp"
#include "adapters/object_store/xml.hpp"

namespace quorate::store {
namespace {

constexpr const char* may_put = "s3:PutObject";
constexpr const char* may_get = "s3:GetObject";

std::string xml_escaped(const std::string& text) {
    std::string out;
    for (const char c : text)
        out += c == '&' ? "&amp;" : c == '<' ? "&lt;" : std::string(1, c);
    return out;
}

// One request for a small object; parts for a large one, so that memory stays small.
class PartsUpload final : public Upload {
  public:
    // `only_if_new`: the server has to check that the name is free.
    PartsUpload(Bucket& bucket, std::string name, bool only_if_new)
        : bucket_(bucket), name_(std::move(name)), only_if_new_(only_if_new) {}
    ~PartsUpload() override {
        // Parts of an unfinished upload cost money until they are deleted.
        if (id_.empty()) return;
        std::ignore = bucket_.send({"DELETE", "s3:AbortMultipartUpload", name_, "uploadId=" + id_});
    }

    Result<void> write(std::string_view bytes) override {
        while (!bytes.empty()) {
            const std::size_t taken = std::min(bytes.size(), upload_part_size - part_.size());
            part_ += bytes.substr(0, taken);
            bytes.remove_prefix(taken);
            if (part_.size() < upload_part_size) continue;
            QUORATE_TRY(send_part());
        }
        return {};
    }

    Result<void> finish() override {
        if (id_.empty()) return commit({"PUT", may_put, name_, "", part_});
        if (!part_.empty()) QUORATE_TRY(send_part());
        const std::string list =
            "<CompleteMultipartUpload>" + parts_ + "</CompleteMultipartUpload>";
        auto completed = commit({"POST", may_put, name_, "uploadId=" + id_, list});
        if (completed) id_.clear();
        return completed;
    }

  private:
    // Sends the request that makes the object appear.
    Result<void> commit(S3Call call) {
        call.only_if_new = only_if_new_;
        auto answer = bucket_.send(call);
        if (answer && answer->status == 501 &&
            call.only_if_new) {  // the server knows no conditions
            call.only_if_new = false;
            answer = bucket_.send(call);
        }
        if (!answer) return std::unexpected(answer.error());
        if (is_success(*answer)) return {};
        // An attempt whose answer was lost may have completed the upload.
        if (error_in(*answer).code == "NoSuchUpload" && is_complete()) return {};
        return bucket_.failure_of(call, *answer);
    }

    bool is_complete() {
        const auto answer = bucket_.must({"HEAD", may_get, name_});
        return answer && answer->header("content-length") == std::to_string(sent_);
    }

    Result<void> begin() {
        const auto answer = QUORATE_TRY(bucket_.must({"POST", may_put, name_, "uploads="}));
        id_ = percent_encoded(parse_xml(answer.body).child("UploadId").text);
        if (!id_.empty()) return {};
        return refused("the server gave no UploadId; check that it supports multipart uploads",
                       bucket_.url_of(name_));
    }

    Result<void> send_part() {
        if (id_.empty()) QUORATE_TRY(begin());
        const std::string number = std::to_string(++number_);
        const auto answer = QUORATE_TRY(bucket_.must(
            {"PUT", may_put, name_, "partNumber=" + number + "&uploadId=" + id_, part_}));
        parts_ += "<Part><PartNumber>" + number + "</PartNumber><ETag>" +
                  xml_escaped(answer.header("etag")) + "</ETag></Part>";
        sent_ += part_.size();
        part_.clear();
        return {};
    }

    Bucket& bucket_;
    std::string name_;
    bool only_if_new_;
    std::string id_;  // of the upload in parts; empty: none has begun
    int number_ = 0;
    std::uint64_t sent_ = 0;  // bytes
    std::string part_;
    std::string parts_;
};

// Where a listing goes on; both are empty at its start and at its end.
struct Cursor {
    std::string token;
    std::string marker;  // the last key, for servers that know only the first version of the call
    bool operator==(const Cursor&) const = default;
};

std::string listing_query(const Cursor& cursor, const std::string& prefix) {
    // Keys are asked for in escaped form, because XML cannot hold every character of a key.
    return (cursor.token.empty() ? ""
                                 : "continuation-token=" + percent_encoded(cursor.token) + "&") +
           "delimiter=%2F&encoding-type=url&" +
           (cursor.marker.empty() ? "list-type=2" : "marker=" + percent_encoded(cursor.marker)) +
           "&prefix=" + percent_encoded(prefix);
}

// Adds the objects of a page to `all`. nullopt: it is not a page of a listing with this prefix.
std::optional<Cursor> read_page(const XmlElement& page, const std::string& prefix,
                                std::vector<Object>& all) {
    if (page.name != "ListBucketResult") return std::nullopt;
    const auto key_in = [escaped = page.child("EncodingType").text == "url"](const XmlElement& at) {
        return escaped ? percent_decoded(at.text) : at.text;
    };
    std::string key;
    for (const XmlElement& entry : page.children) {
        if (entry.name != "Contents") continue;
        key = key_in(entry.child("Key"));
        const std::string& digits = entry.child("Size").text;
        std::uint64_t size = 0;
        const auto [end, error] =
            std::from_chars(digits.data(), digits.data() + digits.size(), size);
        if (key.empty() || !key.starts_with(prefix) || error != std::errc() || *end != '\0')
            return std::nullopt;
        // Consoles mark a folder with an empty object of the folder's name.
        if (key != prefix) all.push_back({key.substr(prefix.size()), size});
    }
    if (const std::string& token = page.child("NextContinuationToken").text; !token.empty())
        return Cursor{token, ""};
    if (page.child("IsTruncated").text != "true") return Cursor{};
    key = std::max(key, key_in(page.child("NextMarker")));
    return key.empty() ? std::nullopt : std::optional(Cursor{"", key});
}

class S3 final : public ObjectStore {
  public:
    explicit S3(S3Place parts) : bucket_(std::move(parts.bucket), std::move(parts.prefix)) {}

    Result<std::vector<Object>> objects() override {
        std::vector<Object> all;
        Cursor cursor;
        for (std::size_t pages = 0; pages < listing_pages_max && all.size() < objects_max;
             ++pages) {
            const auto answer = QUORATE_TRY(bucket_.must(
                {"GET", "s3:ListBucket", "", listing_query(cursor, bucket_.prefix())}));
            const auto next = read_page(parse_xml(answer.body), bucket_.prefix(), all);
            if (!next)
                return refused(
                    "the answer is not a list of this prefix's objects; check that "
                    "AWS_ENDPOINT_URL names an S3 server, without the bucket",
                    bucket_.url_of(""));
            if (*next == Cursor{}) return sorted_by_name(std::move(all));
            if (*next == cursor) break;
            cursor = *next;
        }
        return endless_listing(bucket_.url_of(""));
    }

    Result<void> read(const std::string& name, const Sink& to) override {
        return read_from(name, 0, to);
    }

    Result<void> read_from(const std::string& name, std::uint64_t offset, const Sink& to) override {
        const S3Call call{"GET", may_get, name};
        Download download{to, offset};
        const auto answer = bucket_.send(call, &download);
        if (!answer) return download.failure(answer.error());
        if (answer->status / 100 == 2) return {};
        const S3Error error = error_in(*answer);
        if (error.status == 404 && (error.code == "NoSuchKey" || error.code.empty()))
            return refused("the object does not exist", bucket_.url_of(name));
        const auto failure = bucket_.failure_of(call, *answer);
        return is_archived(error) ? failure : download.failure(failure.error());
    }

    Result<std::unique_ptr<Upload>> create(const std::string& name) override {
        const S3Call call{"HEAD", may_get, name};
        const auto answer = QUORATE_TRY(bucket_.send(call));
        if (answer.status == 200) return refused("already exists", bucket_.url_of(name));
        if (is_transient_in_s3(answer)) return bucket_.failure_of(call, answer);
        // After any other answer than 404 the upload goes on: the key may be one that may only
        // write, and if not, the answer to the upload names the cause, which this one cannot.
        return std::make_unique<PartsUpload>(bucket_, name, answer.status != 404);
    }

    Result<void> remove(const std::string& name) override {
        const auto answer = bucket_.must({"DELETE", "s3:DeleteObject", name});
        return answer ? Result<void>() : std::unexpected(answer.error());
    }

  private:
    Bucket bucket_;
};

}  // namespace

Result<S3Place> s3_place_of(const std::string& url) {
    const std::string path = url.substr(std::string_view("s3://").size());
    const std::string bucket = path.substr(0, path.find('/'));
    std::string prefix = path.substr(std::min(bucket.size() + 1, path.size()));
    if (bucket.empty()) return refused("does not specify a bucket; use s3://bucket/prefix", url);
    if (percent_encoded(bucket) != bucket)
        return refused(
            "has an invalid bucket name; use s3://bucket/prefix, and AWS_ENDPOINT_URL for the "
            "server",
            url);
    if (!prefix.empty() && !prefix.ends_with('/')) prefix += '/';
    const auto variables = QUORATE_TRY(Variables::read());
    QUORATE_TRY(find_s3_access(variables));
    QUORATE_TRY(check_credentials_source(variables));
    return S3Place{bucket, std::move(prefix)};
}

Result<std::unique_ptr<ObjectStore>> open_s3(const std::string& url) {
    return std::make_unique<S3>(QUORATE_TRY(s3_place_of(url)));
}

}  // namespace quorate::store

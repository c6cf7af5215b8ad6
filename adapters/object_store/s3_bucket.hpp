// Sends requests to one bucket of S3: signs them with the current credentials, finds the bucket's
// region and its form of address, follows redirects, and turns errors into one line.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "adapters/object_store/retrying_client.hpp"
#include "adapters/object_store/s3_credentials.hpp"

namespace quorate::store {

struct S3Call {
    std::string method;
    std::string permission;      // that the call needs, such as s3:PutObject
    std::string object = {};     // below the prefix; empty: the call is about the bucket
    std::string query = {};      // escaped, and sorted by name, as the signature wants it
    std::string_view body = {};  // outlives the call
    bool only_if_new = false;    // the server answers 412 if the object exists
};

class Bucket {
  public:
    // `prefix`: empty, or with a slash at its end.
    Bucket(std::string name, std::string prefix);

    const std::string& prefix() const { return prefix_; }
    std::string url_of(const std::string& object) const;  // s3://bucket/prefix/object

    // Returns the server's final answer, which may be an error. Fails if there is no answer, or if
    // the variables or the credentials cannot be read.
    Result<http::Response> send(const S3Call& call, Download* download = nullptr);

    // The same, but an error of the server is a failure too.
    Result<http::Response> must(const S3Call& call);

    // The cause and the next step for an error that send() has just returned.
    std::unexpected<Failure> failure_of(const S3Call& call, const http::Response& answer) const;

  private:
    Result<void> reload();
    std::string endpoint() const;
    bool may_try_virtual_host() const;
    bool answers_as_virtual_host() const;
    std::string address_of(const S3Call& call, bool virtual_host) const;
    http::Request request_for(const S3Call& call, std::string url) const;
    std::string advice_for(const S3Call& call, const http::Response& answer) const;

    std::string name_;
    std::string prefix_;
    RetryingClient client_;
    CredentialsProvider provider_;
    // As they were read for the last request.
    S3Access access_;
    Credentials credentials_;
    // What the server's answers have shown.
    std::string region_;  // empty: the configured one
    bool needs_virtual_host_ = false;
    std::optional<std::string> working_endpoint_;  // as configured when a request succeeded
};

}  // namespace quorate::store

// Sends requests to one bucket of S3: signs them with the current credentials, finds the bucket's
// region and its form of address, follows redirects, and turns errors into one line. Several
// threads may send at once; what one learns about the bucket serves all.
#pragma once

#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "adapters/object_store/retrying_client.hpp"
#include "adapters/object_store/s3_credentials.hpp"
#include "adapters/object_store/shared_attempt.hpp"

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
    // All that decides how a request is sent. Each call works with a copy of its own.
    struct Route {
        S3Access access;
        Credentials credentials;
        bool needs_virtual_host = false;
        std::optional<std::string> working_endpoint;  // as configured when a request succeeded

        std::string endpoint() const;
        bool may_try_virtual_host() const;
    };

    // Reads the variables and the credentials again. `rejected`: what the server has refused.
    Result<Route> reload(const std::optional<Credentials>& rejected = std::nullopt);
    Route last_route() const;
    bool answers_as_virtual_host(const Route& route) const;
    std::string address_of(const Route& route, const S3Call& call, bool virtual_host) const;
    static http::Request request_for(const Route& route, const S3Call& call, std::string url);
    static std::string advice_for(const Route& route, const S3Call& call,
                                  const http::Response& answer);
    std::string advice_for_archived(const S3Call& call, const http::Response& answer) const;

    const std::string name_;
    const std::string prefix_;
    RetryingClient client_;
    SharedAttempt reloading_;
    CredentialsProvider provider_;  // only used within `reloading_`
    mutable std::mutex mutex_;      // for the next two members; never held during a request
    Route route_;
    std::string region_;  // as the server has named it; empty: the configured one
};

}  // namespace quorate::store

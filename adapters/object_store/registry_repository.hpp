// Sends requests to one repository of a container registry: logs in when the registry asks for it,
// follows redirects, and turns errors into one line. The login goes only to the registry's own
// origin and to the https server for tokens that the registry names. Several threads may send at
// once, and share one login.
#pragma once

#include <mutex>
#include <string>
#include <string_view>

#include "adapters/object_store/registry_access.hpp"
#include "adapters/object_store/retrying_client.hpp"
#include "adapters/object_store/shared_attempt.hpp"

namespace quorate::store {

struct RegistryCall {
    std::string method;
    std::string url;
    std::string_view body = {};                     // outlives the call
    std::string type = "application/octet-stream";  // of the body
};

class Repository {
  public:
    Repository(RegistryAccess access, std::string name);

    // The URL of a path below the repository, such as tags/list.
    std::string address_of(const std::string& path) const;
    // oci://registry/repository:object
    std::string url_of(const std::string& object) const;

    // Returns the final answer, which may be an error.
    Result<http::Response> send(RegistryCall call, Download* download = nullptr);

    // The URL for a Location or a Link in the answer to a request for `from`. Refused: it is
    // invalid, or leads from https to http.
    Result<std::string> next_address(const std::string& from, const std::string& location) const;

    // The cause and the next step for an error that send() has returned.
    std::unexpected<Failure> failure_of(const std::string& object,
                                        const http::Response& answer) const;

  private:
    struct Login {
        std::string authorization;  // the value of that header; empty: none is sent
        bool is_for_deletion = false;
    };

    Login last_login() const;
    // Returns the login to try after `denial`, the answer to a request with `rejected`.
    Result<Login> log_in(const Login& rejected, const http::Response& denial, bool deletes);
    Result<std::string> fetch_token(const std::string& password, bool deletes);
    http::Request request_for(const RegistryCall& call, const Login& login) const;

    const RegistryAccess access_;
    const std::string name_;
    SharedAttempt logging_in_;
    std::string challenge_;  // the registry's last WWW-Authenticate; only used within `logging_in_`
    mutable std::mutex mutex_;  // for `login_`
    Login login_;
    RetryingClient client_;
};

}  // namespace quorate::store

// Sends requests to one repository of a container registry: logs in when the registry asks for it,
// follows redirects, and turns errors into one line. The login goes only to the registry's own
// origin and to the https server for tokens that the registry names.
#pragma once

#include <string>
#include <string_view>

#include "adapters/object_store/registry_access.hpp"
#include "adapters/object_store/retrying_client.hpp"

namespace quorate::store {

inline constexpr const char* manifest_type = "application/vnd.oci.image.manifest.v1+json";

struct RegistryCall {
    std::string method;
    std::string url;
    std::string_view body = {};                     // outlives the call
    std::string type = "application/octet-stream";  // of the body
    std::string range = {};                         // of the body within its blob: FIRST-LAST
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
    Result<void> log_in();
    Result<std::string> fetch_token(const std::string& login);
    http::Request request_for(const RegistryCall& call) const;

    RegistryAccess access_;
    std::string name_;
    std::string challenge_;      // the registry's last WWW-Authenticate
    std::string authorization_;  // the value of that header; empty: none is sent
    RetryingClient client_;
};

}  // namespace quorate::store

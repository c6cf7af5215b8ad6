// An etcd that Quorate does not run, named as etcdctl and kube-apiserver name it: by the addresses
// of one or more of its members, with commas between them.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/backup/member.hpp"

namespace quorate::backup {

// The URL of each entry. HOST:PORT gets https:// if the client has certificates, and http://
// otherwise. Refused: an entry is no address of etcd.
Result<std::vector<std::string>> endpoint_urls(const std::string& list, bool has_certificates);

// The list with a scheme before each entry. Any other text is returned as it is.
std::string with_schemes(const std::string& list, bool has_certificates);

// Whether both are such lists, and name one host and port in common.
bool share_an_address(const std::string& list, const std::string& other);

// Finds a member to read from, and another one after that has failed.
class Endpoints {
  public:
    // `scratch`: as for member_at().
    Endpoints(std::string list, EtcdAccess access, std::filesystem::path scratch);

    // The first listed member that serves, or else one that learn_members() has found, or else one
    // that answers without a quorum. Its origin has the first URL of the list as its name. Fails as
    // member_at() does. Also refused: the list names members of several clusters, and no earlier
    // call shows which is meant.
    Result<ServingMember> member();

    // From now on member() also tries the client URLs that the members of this cluster advertise.
    void learn_members(const ServingMember& member);

  private:
    std::string list_;
    EtcdAccess access_;
    std::filesystem::path scratch_;
    std::optional<ClusterId> cluster_;  // of the member that was returned last
    std::vector<std::string> advertised_;
};

}  // namespace quorate::backup

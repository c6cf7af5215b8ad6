// Reads the evidence for a check-up from every member of a running etcd. It changes nothing.
#pragma once

#include "adapters/backup/member.hpp"
#include "core/rules/checkup/checkup.hpp"

namespace quorate::checkup {

// Fails as backup::member_at() does.
Result<RunningEtcd> survey(const std::string& url, const backup::EtcdAccess& access,
                           const std::filesystem::path& scratch);

// The URL that leads from here to one that a member advertises; empty: none.
using Route = std::function<std::string(const std::string& url)>;
Result<RunningEtcd> survey(const backup::ServingMember& first,
                           const std::optional<etcd::Login>& login, const Route& route = {});

}  // namespace quorate::checkup

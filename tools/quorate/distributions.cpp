#include "tools/quorate/distributions.hpp"

#include <unistd.h>

#include <iostream>

#include "adapters/revisions/import/kine.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/user/directory_owner.hpp"

namespace quorate::cli {
namespace {

Result<void> check_none_has_sqlite() {
    for (const Distribution& one : distributions())
        if (const std::string file = one.data_dir + "/server/db/state.db";
            !one.data_dir.empty() && revisions::kine_database_is_present(file))
            return bad_input(one.name +
                                 " has this SQLite database, and no etcd of its own; "
                                 "docs/servers/k3s.md has the way to one",
                             file);
    return {};
}

}  // namespace

Result<void> default_to_distribution(const std::string& dir, std::string& endpoint,
                                     backup::EtcdAccess& access, std::vector<std::string> paths) {
    if (!endpoint.empty() || dir != working_dir || present(dir)) return {};
    const auto found = QUORATE_TRY(distribution_with_etcd());
    if (!found) return check_none_has_sqlite();
    if (::geteuid() != 0)
        return bad_input(
            "has an etcd of " + found->name + "; to use its keys, run this command with sudo",
            "this machine");
    endpoint = endpoint_of_distributions;
    access.keys = found->keys;
    std::cerr << "using the etcd of " << found->name << ": --endpoint " << endpoint
              << " --cert-dir " << access.keys << std::endl;
    std::erase(paths, "");
    paths.insert(paths.begin(), access.keys);
    return become_directory_owner({"", std::nullopt, {endpoint}, std::nullopt, paths});
}

}  // namespace quorate::cli

// The PostgreSQL or MySQL on which a virtual cluster has run. Its address has the password, so the
// agent reads it from vCluster's own Secret, and neither quorate.yaml nor the pod's spec has it.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include "adapters/base/result.hpp"
#include "adapters/migration/source.hpp"

namespace quorate::pod {

struct DatabaseLogin {
    std::string address;  // as adapters/sql/connection.hpp expects it
    std::string password;
    bool operator==(const DatabaseLogin&) const = default;
};

// `data_source`: as kine expects it.
DatabaseLogin login_in(const std::string& data_source);

// `values`: vCluster's config.yaml, with controlPlane.backingStore.database.external.
Result<std::unique_ptr<migration::Source>> open_external_database(
    const std::filesystem::path& values);

}  // namespace quorate::pod

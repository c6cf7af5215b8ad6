// Signs the cluster record and checks the signature, so that only agents of the cluster can change
// it. The record is stored as the JSON of core/wire/record.hpp with one more field at its end,
// `mac`: an HMAC-SHA256 of all bytes before that field, under a key derived from the authority's
// key. The signature is checked before anything is parsed. A program that may write the ConfigMap,
// but holds no such key, can do no more than delete the record or put an older one back.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "adapters/base/result.hpp"
#include "core/model/record.hpp"

namespace quorate::machine {

class Seal {
  public:
    // Neither signs nor checks: there is no authority, or the record is only printed.
    Seal() = default;
    // `pki`: the directory that holds ca.key, once there is one. `warn`: called once for each text
    // that fails the check, on the thread that read it.
    Seal(std::filesystem::path pki, std::function<void(const std::string&)> warn);

    // Unavailable: the authority's key cannot be read.
    Result<std::string> close(const ClusterRecord& record) const;

    // nullopt: the signature is missing or wrong, as in a file that was emptied or cut. That counts
    // as no record, and agents write theirs again. Refused: this release cannot read `text` as a
    // record. `where`: for the Failure.
    Result<std::optional<ClusterRecord>> open(const std::string& text,
                                              const std::string& where) const;

  private:
    struct Shared;
    std::shared_ptr<Shared> shared_;
};

}  // namespace quorate::machine

// Where `quorate history` reads: a store or a snapshot file that a person names, or else the
// cluster's own backup, and in either case a member that serves, if there is one.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "adapters/backup/history.hpp"
#include "adapters/base/scratch.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/restore/source.hpp"

namespace quorate::cli {

struct HistoryPlace : TargetArguments {
    using TargetArguments::TargetArguments;

    Source source;
    std::string endpoint;  // instead of the cluster
    backup::EtcdAccess access;
};

class OpenHistory {
  public:
    static Result<std::unique_ptr<OpenHistory>> open(const HistoryPlace& place);

    const backup::HistorySources& sources() const { return sources_; }
    // Null: the history is not that of a cluster that this command can reach.
    const Remote* cluster() const { return is_of_target_ ? target_.get() : nullptr; }
    const std::string& store() const { return source_.place; }  // empty: none is read

  private:
    Result<void> find_cluster(const HistoryPlace& place);
    Result<void> open_source();

    std::unique_ptr<Remote> target_;
    bool is_of_target_ = false;
    std::optional<Scratch> scratch_;
    Source source_;
    std::optional<ServingMember> member_;
    std::unique_ptr<store::ObjectStore> store_;
    backup::HistorySources sources_;
};

}  // namespace quorate::cli

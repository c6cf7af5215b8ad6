// The part of a Remote that a restore and a salvage need before the agents take over: it reads the
// backup, and puts the chosen data on the volume of one replica. It changes none of etcd's data.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "tools/quorate/remote/remote.hpp"
#include "tools/quorate/restore/partial.hpp"
#include "tools/quorate/restore/preview.hpp"

namespace quorate::cli {

// All that `restore apply` needs to know of a plan.
struct PlannedRestore {
    RestorePlan plan;
    PartialRestoreArguments partial = {};
};

struct UploadPlace {
    Ordinal seed;
    Bytes quota;  // of its etcd, as its agent reports it
};

class Restores {
  public:
    virtual ~Restores() = default;

    // Its signature is not checked. nullopt: there is none.
    virtual Result<std::optional<ClusterRecord>> record() const = 0;
    // Makes the source readable for this process, and adds what a fetch must know of the cluster.
    // Call it while the process has one thread.
    virtual Result<Source> reach(Source source) const = 0;
    // The folder with changes that have not reached the cluster's store. Empty: none can be read.
    virtual std::filesystem::path spool() const { return {}; }

    // Refused: the plain snapshot in this file is known to exceed the cluster's quota.
    virtual Result<void> check_size(const std::filesystem::path& /*snapshot*/) const { return {}; }
    // nullopt: what the preview has measured says nothing about the replicas.
    virtual std::optional<RestoreTime> expected_time(const RestorePreview&) const {
        return std::nullopt;
    }
    // The servers restart the API servers beside them after a restore.
    virtual bool restarts_control_plane() const { return false; }

    // Returns the command that carries the plan out. It names all of the plan unless that is kept.
    virtual Result<std::string> keep_plan(const PlannedRestore& planned) const = 0;
    // The one that was kept last, if it may be carried out now.
    virtual Result<PlannedRestore> kept_plan() const = 0;

    virtual bool can_upload_to(Ordinal) const { return true; }
    // Puts the plan's source on the seed's volume (adapters/seed/staged_source.hpp). Where no plan
    // is kept, it must be a plain snapshot in a file. Fails as fetch() and agent::check_source().
    virtual Result<void> upload(const UploadPlace& place, OperationId id,
                                const RestorePlan& plan) const = 0;
};

}  // namespace quorate::cli

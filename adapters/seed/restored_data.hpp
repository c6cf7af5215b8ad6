// The steps of a restore on the volume of its seed. Each can be repeated after a crash at any
// point, because the disk shows how far it came:
//
//     <workplace>/restoring/<id>/source           the upload (staged_source.hpp), moved here first
//     <workplace>/restoring/<id>/restored         the prepared data directory
//     .../restored/member/quorate-restore-<id>    written last; it moves in with the data
#pragma once

#include <filesystem>
#include <functional>
#include <string>

#include "adapters/base/result.hpp"
#include "adapters/seed/staged_source.hpp"
#include "core/model/command.hpp"

namespace quorate::agent {

// All that the preparation needs. It holds no secret.
struct PreparationJob {
    PrepareData command;
    Seed seed;
    std::filesystem::path etcd;
    Version etcd_version;
    std::filesystem::path log;             // of etcd's restore tool
    bool is_beginning = false;             // Settings::begins_with asked for this restore
    std::filesystem::path beginning = {};  // as in RestoreSpec
    BackupOwner former = {};  // the cluster until now, without its signer; empty: there is none
};

// One line of JSON, for the process that does the job.
std::string to_text(const PreparationJob& job);
Result<PreparationJob> parse_preparation_job(const std::string& text);

// Writes the source of a beginning that was not staged before, and commits it.
using FetchBeginning = std::function<Result<void>(const Staging&)>;

// Takes minutes for a large store. Refused, or a full disk: another attempt would fail too.
Result<void> prepare_data(const PreparationJob& job, const FetchBeginning& fetch);

// False: the prepared data is gone, and nothing was changed.
Result<bool> install_data(const disk::Volume& volume, const InstallData& command);

// If the restore's data is in place, `beginning` (RestoreSpec) is deleted too.
Result<void> discard_prepared_data(const disk::Volume& volume, OperationId id,
                                   const std::filesystem::path& beginning);

// Deletes uploads and prepared data that no process has touched for `age`, except those of the
// operation that runs.
Result<void> delete_abandoned_restores(const disk::Volume& volume, OperationId running, Span age);

}  // namespace quorate::agent

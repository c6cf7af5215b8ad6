// The log of an adopted etcd that runs with --wal-dir. The link <volume>/wal names that directory.
// All other code finds the log at member/wal, which is normally a link to it. The log is a real
// folder there only on its way out with the data, or in with restored data.
//
// Both steps copy first and then rename, so a crash leaves a whole log in at least one place.
#pragma once

#include <filesystem>

#include "adapters/disk/volume.hpp"

namespace quorate::disk {

// Empty: the volume has none.
std::filesystem::path separate_wal_of(const Volume& volume);

// Where a running etcd has its log. A new member's is not linked before the next examination.
std::filesystem::path running_wal_of(const Volume& volume);

// Puts the log where etcd reads it, and links member/wal to it. Refused: both places have a log,
// and they differ.
Result<void> link_separate_wal(const Volume& volume);

// Moves the log into member/wal, so that it is set aside with the data. No etcd may run.
Result<void> gather_separate_wal(const Volume& volume);

}  // namespace quorate::disk

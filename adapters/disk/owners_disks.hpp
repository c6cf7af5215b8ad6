// The volume of an adopted member links to folders of its owner, as <root>/etcd and <root>/wal. A
// disk that is not mounted and a folder that was deleted look alike there. So the volume remembers
// the mount points on the way to each folder, in <root>/etcd.mounts and <root>/wal.mounts.
#pragma once

#include "adapters/disk/volume.hpp"

namespace quorate::disk {

// Notes the present mount points. A note that names a missing one stays, and so does the lack of a
// note while the data directory is missing.
Result<void> note_owners_disks(const Volume& volume);

// Unavailable: a disk that was noted is not mounted, so nothing is known of the data. If all are
// mounted and the data directory was deleted, creates it again, empty, where that is permitted.
Result<void> check_owners_disks(const Volume& volume);

}  // namespace quorate::disk

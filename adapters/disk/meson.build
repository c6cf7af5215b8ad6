adapters_disk = static_library('adapters_disk',
  'bbolt.cpp', 'checksum.cpp', 'examine.cpp', 'file.cpp', 'identity.cpp', 'membership.cpp', 'snap.cpp',
  'volume.cpp', 'wal.cpp', 'wal_commit.cpp', 'bbolt_writer.cpp', 'member_log.cpp',
  'wal_salvage.cpp', 'separate_wal.cpp', 'owners_disks.cpp',
  include_directories: root, link_with: [adapters_files, core_wire],
  dependencies: [optimized, json], override_options: together)

adapters_base = static_library('adapters_base', 'loop.cpp', include_directories: root,
  dependencies: [boost, threads], override_options: light)

# Also for programs that have no loop.
adapters_files = static_library('adapters_files', 'base64.cpp', 'file_writer.cpp', 'files.cpp', 'lock_holders.cpp', 'random.cpp', 'scratch.cpp', 'set_aside.cpp', 'sha256.cpp', 'units.cpp', 'url.cpp',
  'deleted_on_signal.cpp', 'spawn.cpp', 'environment.cpp', '../json/text.cpp', 'wording.cpp',
  include_directories: root, dependencies: [json, openssl], override_options: light)

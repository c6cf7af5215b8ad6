adapters_base = static_library('adapters_base', 'loop.cpp', include_directories: root,
  dependencies: [light, boost, threads])

# Also for programs that have no loop.
adapters_files = static_library('adapters_files', 'base64.cpp', 'file_writer.cpp', 'files.cpp', 'lock_holders.cpp', 'random.cpp', 'scratch.cpp', 'set_aside.cpp', 'sha256.cpp', 'units.cpp', 'url.cpp',
  'deleted_on_signal.cpp', 'spawn.cpp', 'environment.cpp', '../json/reader.cpp', '../json/text.cpp', 'wording.cpp', 'opened_files.cpp',
  'reserve.cpp', 'secret_file.cpp', 'typed_time.cpp',
  include_directories: root, dependencies: [light, json, openssl], override_options: together)

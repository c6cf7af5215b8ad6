adapters_formats = static_library('adapters_formats', 'numbers.cpp', '../json/unknown_fields.cpp',
  include_directories: root, link_with: adapters_files, dependencies: [light, json], override_options: together)

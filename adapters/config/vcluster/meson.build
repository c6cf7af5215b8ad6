# The schema is part of the program: an image needs no file beside it.
schema_text = configure_file(input: 'schema_text.cpp.in', output: 'schema_text.cpp', configuration: {
  'schema': import('fs').read(meson.project_source_root() / 'deploy/chart/values.schema.json'),
})

if not compiler.has_header('valijson/validator.hpp')
  error('valijson is missing: tools/setup installs it')
endif

adapters_vcluster = static_library('adapters_vcluster',
  'config.cpp', 'document.cpp', 'former.cpp', 'schema.cpp', schema_text,
  include_directories: root,
  cpp_args: '-DVALIJSON_USE_EXCEPTIONS=1',
  link_with: adapters_config,
  dependencies: [light, json, yaml], override_options: together)

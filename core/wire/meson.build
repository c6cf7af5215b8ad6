core_wire_frame = static_library('core_wire_frame', 'crc32c.cpp', 'frame.cpp',
  include_directories: root, link_with: core_base, dependencies: optimized)

# No code is generated for the messages: the structs of the core say how they are written. The
# program has the schema for the names in JSON.
wire_schema = custom_target('wire_schema',
  input: 'quorate.proto',
  output: 'schema.cpp',
  command: [find_program('python3'), files('schema.py'), find_program('protoc'), '@SOURCE_ROOT@', '@INPUT@', '@OUTPUT@'],
  depend_files: 'schema.py')

core_wire = static_library('core_wire',
  'codec.cpp', 'digest.cpp', 'entry.cpp', 'messages.cpp', 'record.cpp', 'shape.cpp', wire_schema,
  include_directories: root, override_options: together, link_with: [core_model, core_wire_frame],
  dependencies: [optimized, protobuf, boost])

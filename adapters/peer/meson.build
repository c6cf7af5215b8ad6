# The proto file is named from the root, so that its descriptor never collides with another
# "peers.proto".
peer_generated = custom_target('peer_pb',
  input: 'peers.proto',
  output: ['peers.pb.cc', 'peers.pb.h'],
  command: [protoc, '--proto_path=@SOURCE_ROOT@', '--cpp_out=@BUILD_ROOT@', '@INPUT@'])

peer_wire = static_library('peer_wire', peer_generated,
  include_directories: root,
  cpp_args: ['-w'],
  dependencies: [light, protobuf])

adapters_peer = static_library('adapters_peer',
  'client.cpp', 'signed_report.cpp', 'server.cpp', 'trust.cpp', 'wire.cpp',
  peer_generated[1],
  include_directories: root,
  cpp_args: ['-isystem', meson.project_build_root()],
  link_with: [core_consensus, adapters_pki, core_wire, peer_wire, adapters_base, adapters_clock, adapters_files, adapters_http],
  dependencies: [light, protobuf, openssl, threads], override_options: together)

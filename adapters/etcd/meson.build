# Generated code is compiled without our warnings and included as a system header. The proto files
# are named from the root, so that their descriptors never collide with another "rpc.proto".
protoc = find_program('protoc')
grpc_cpp_plugin = find_program('grpc_cpp_plugin')

etcd_generated = custom_target('etcd_rpc_pb',
  input: 'rpc.proto',
  output: ['rpc.pb.cc', 'rpc.pb.h'],
  command: [protoc, '--proto_path=@SOURCE_ROOT@', '--cpp_out=@BUILD_ROOT@', '@INPUT@'])
etcd_headers = etcd_generated[1]

etcd_wire = static_library('etcd_wire', etcd_generated,
  include_directories: root,
  cpp_args: ['-w'],
  dependencies: [light, protobuf])

adapters_etcd = static_library('adapters_etcd',
  'changes.cpp', 'client.cpp', 'compaction.cpp',
  'errors.cpp',
  'handshake.cpp',
  'link.cpp',
  'peer_http.cpp', 'publication.cpp',
  'snapshot_file.cpp',
  'texts.cpp',
  'url.cpp',
  'v2_keys.cpp',
  'client_use.cpp',
  'held_watch.cpp',
  'auth_status.cpp',
  'user_admin.cpp',
  'client_urls.cpp',
  etcd_headers,
  include_directories: root,
  cpp_args: ['-isystem', meson.project_build_root()],
  link_with: [etcd_wire, adapters_clock, adapters_files, adapters_http],
  dependencies: [light, protobuf, grpcpp, openssl, threads], override_options: together)

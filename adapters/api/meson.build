# The proto file is named from the root, so that its descriptor never collides with another
# "agent.proto".
api_generated = custom_target('api_agent_pb',
  input: 'agent.proto',
  output: ['agent.pb.cc', 'agent.pb.h', 'agent.grpc.pb.cc', 'agent.grpc.pb.h'],
  command: [protoc, '--proto_path=@SOURCE_ROOT@', '--cpp_out=@BUILD_ROOT@',
    '--grpc_out=@BUILD_ROOT@', '--plugin=protoc-gen-grpc=' + grpc_cpp_plugin.full_path(),
    '@INPUT@'])

api_wire = static_library('api_wire', api_generated,
  include_directories: root,
  cpp_args: ['-w'],
  dependencies: [light, protobuf, grpcpp])

adapters_api = static_library('adapters_api',
  'client.cpp', 'convert.cpp', 'server.cpp',
  api_generated[1], api_generated[3],
  include_directories: root,
  cpp_args: ['-isystem', meson.project_build_root()],
  link_with: api_wire,
  dependencies: [light, protobuf, grpcpp, threads], override_options: together)

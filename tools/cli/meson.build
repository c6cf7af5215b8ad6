# Shared by quorate and its simulator: the command line, exit codes, and the search for free ports.
cli11 = dependency('CLI11', include_type: 'system')

# A library of its own: after a commit, only one small file is compiled again before the programs are linked.
commit_lib = static_library('commit', include_directories: root, cpp_args: '-DQUORATE_VERSION="' + meson.project_version() + '"',
  sources: vcs_tag(input: 'commit.cpp.in', output: 'commit.cpp', fallback: 'unknown',
    command: ['git', '--no-optional-locks', 'describe', '--always', '--dirty', '--exclude=*']))

cli_lib = static_library('cli', 'command_line.cpp', 'completion.cpp', 'duration.cpp', 'failure.cpp', 'help.cpp',
  'ports.cpp', 'printable.cpp', 'wrap.cpp', 'replica_names.cpp', 'outcome.cpp',
  include_directories: root,
  link_with: [commit_lib, adapters_process, adapters_settings, core_rules], dependencies: [light, cli11, json], override_options: together)

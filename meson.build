project('quorate', 'cpp',
  version: '0.2.0',
  license: 'Apache-2.0',
  meson_version: '>= 1.0',
  default_options: ['warning_level=3', 'buildtype=debugoptimized', 'werror=true'])

compiler = meson.get_compiler('cpp')
gcc = compiler.get_id() == 'gcc'
# tools/arm64 uses Debian's cross compiler, which is older.
if gcc and compiler.version().version_compare('< 16') and not meson.is_cross_build()
  error('Quorate needs GCC 16 or newer, and c++ is GCC @0@; see docs/development/building.md'.format(compiler.version()))
endif
# The option cpp_std of Debian 12's Meson ends at C++20.
add_project_arguments('-std=c++23', language: 'cpp')
add_project_arguments(compiler.get_supported_arguments(
  '-Wconversion', '-Wshadow', '-Wswitch-enum', '-Wnon-virtual-dtor', '-Wold-style-cast'), language: 'cpp')
add_project_arguments(get_option('debug') ? ['-g1'] : [], language: 'cpp')

# tools/up compiles without optimization, since an agent mostly waits.
optimizes = get_option('optimization') != '0'

# g++ collects its garbage from 128 MiB on, which nearly every file here passes. This is in KiB.
add_project_arguments(gcc ? ['--param=ggc-min-heapsize=786432'] : [], language: 'cpp')

# Meson would give these to some targets only, which then could not share precompiled headers.
add_project_arguments('-fPIC', '-pthread', language: 'cpp')
# With -fPIC alone the compiler inlines no public function, since a shared library might replace it.
add_project_arguments('-fno-semantic-interposition', language: 'cpp')

# On arm64 the compiler would fuse a multiplication and an addition, and so round otherwise than on amd64.
if host_machine.cpu_family() == 'aarch64'
  add_project_arguments('-ffp-contract=off', language: 'cpp')
endif

# Files that are compiled together are included by absolute path. Without this, __FILE__ would put the folder of the
# checkout into the program, and a second checkout could not use the compiler cache of the first.
add_project_arguments('-fmacro-prefix-map=@0@/='.format(meson.project_build_root()), language: 'cpp')

add_project_link_arguments(compiler.get_supported_link_arguments('-fuse-ld=lld'), language: 'cpp')

# What Debian hardens its own packages with. Sanitizers check the same and more.
if get_option('b_sanitize') == 'none'
  add_project_arguments('-fstack-protector-strong', '-U_FORTIFY_SOURCE', '-D_GLIBCXX_ASSERTIONS', language: 'cpp')
  add_project_arguments(optimizes ? ['-D_FORTIFY_SOURCE=2'] : [], language: 'cpp')
  add_project_link_arguments('-Wl,-z,relro,-z,now', language: 'cpp')
endif

# Linked into the program, with all they need: a process that opens fifty shared libraries less starts in
# half the time and keeps a sixth less memory. OpenSSL and zlib come with libcurl, which Debian has only as
# a shared library. A sanitizer identifies code that it does not know by the library that it is in.
archives = get_option('b_sanitize') == 'none'
shared = ['ssl', 'crypto', 'z', 'dl', 'rt', 'atomic']
linked = {}
found = {}
foreach name, unnamed : {'protobuf': [], 'grpc++': [], 'rocksdb': ['snappy', 'lz4', 'zstd', 'bz2', 'z'], 'yaml-cpp': []}
  parts = [dependency(name, include_type: 'system').partial_dependency(compile_args: true, includes: true)]
  words = run_command('pkg-config', '--static', '--libs-only-l', name, check: true).stdout().split()
  foreach word : words
    library = word.substring(2)
    if library not in found
      found += {library: compiler.find_library(library, static: archives and library not in shared)}
    endif
    parts += found[library]
  endforeach
  foreach library : unnamed
    parts += compiler.find_library(library)
  endforeach
  linked += {name: declare_dependency(dependencies: parts)}
endforeach
protobuf = linked['protobuf']
# Debian's Abseil includes <ciso646>, which libstdc++ answers with a #warning.
grpcpp = declare_dependency(dependencies: linked['grpc++'], compile_args: '-Wno-cpp')
rocksdb = linked['rocksdb']
yaml = linked['yaml-cpp']
sqlite = compiler.find_library('sqlite3', static: archives)
# Shared, since nearly all they need comes with libcurl.
postgres = dependency('libpq', include_type: 'system')
mariadb = dependency('libmariadb', include_type: 'system')

root = include_directories('.')

# Most of what it costs to compile a file are headers and templates, which its neighbours need as well. With
# `override_options: together` the compiler takes up to 32 files of a target at once. These share their anonymous
# namespaces: no two of them may define one name.
together = ['unity=on', 'unity_size=32']
# For the core, its tests and the simulator, where a change should be compiled soon.
in_eights = ['unity=on', 'unity_size=8']
# For g++ such a file is a header, and a class of a header should have no field of a type that is local to it.
add_project_arguments(compiler.get_supported_arguments('-Wno-subobject-linkage'), language: 'cpp')

subdir('tools/precompiled')
subdir('core')
subdir('replay')
if get_option('product')
  subdir('adapters')
endif
subdir('sim')
if get_option('product')
  subdir('incident')
  subdir('tools')
endif
if not meson.is_cross_build()
  subdir('tests')
endif

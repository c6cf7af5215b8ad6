# Sourced by the scripts of this folder: where the checkout is, and how it is configured and built. All
# messages go to stderr, so that a script's stdout has only its result.

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

# Outside of the checkout and shared by all checkouts of this user.
cache=${QUORATE_CACHE:-${XDG_CACHE_HOME:-${HOME-}/.cache}/quorate}

# A clone in another folder can use the compiler cache of an earlier one: paths below the checkout are not
# part of the key.
export CCACHE_BASEDIR=$root CCACHE_NOHASHDIR=1

# Lets ccache keep what was compiled with a precompiled header, and find it under another LANG.
export CCACHE_SLOPPINESS=pch_defines,time_macros,locale

# One line that names the cause and the next step; the script ends.
die() {
    echo "${0##*/}: $*" >&2
    exit 1
}

# The number of compiler jobs: one for each core, but no more than the memory allows. The heaviest files
# (state machines, gRPC) take up to 1.5 GB each.
build_jobs() {
    local cores memory_kb by_memory
    cores=$(nproc)
    memory_kb=$(awk '/^MemAvailable:/ { print $2 }' /proc/meminfo)
    by_memory=$((memory_kb / 1500000))
    ((by_memory >= 1)) || by_memory=1
    echo $((cores < by_memory ? cores : by_memory))
}

# configure DIR [MESON OPTION...]: runs meson once; ninja notices later changes of meson files.
configure() {
    local dir=$1
    shift
    [[ -e $dir/build.ninja ]] && return
    meson setup "$dir" "$root" --buildtype=debugoptimized "$@" >&2 ||
        die "meson could not configure $dir: its message is above"
}

# The build of tools/up, on which the short tests run too. An agent mostly waits, and without optimization it is
# compiled much sooner.
up_build=$root/build-up
configure_up() { configure "$up_build" -Doptimization=0 -Ddebug=false; }

# build DIR [TARGET...]: all targets when none is named.
build() {
    local dir=$1
    shift
    # ccache knows a compiler by its name. If c++ is a script, ccache would take precompiled headers only from a
    # checkout with the same file times, and so a second checkout would compile everything again. Only GCC gets
    # this option (tools/precompiled/meson.build).
    if grep -q -e -fpch-preprocess "$dir/build.ninja"; then local -x CCACHE_COMPILERTYPE=gcc; fi
    [[ $(ninja -C "$dir" -n "$@" 2>&1) == *'no work to do'* ]] && return
    ninja -C "$dir" -j "$(build_jobs)" "$@" >&2 || die "the build in $dir failed: the first error is above"
}

# install_other_etcds DIR ETCD...: each goes to DIR/etcd-MINOR, so that its path outlasts a new patch release.
install_other_etcds() {
    local other release
    for other in "${@:2}"; do
        release=$(basename "${other%/*}")
        install -D --mode=755 --target-directory="$1/etcd-${release%.*}" "${other%/*}"/{etcd,etcdutl}
    done
}

# Sourced after common.bash by the scripts that build or pack programs for arm64 on another machine.
# The libraries for that are Debian's own, unpacked into the cache; the machine's stay as they are.

# architecture_of PROGRAM: amd64 or arm64, by the field e_machine of its ELF header.
architecture_of() {
    case $(od --address-radix=n --skip-bytes=18 --read-bytes=2 --format=x1 "$1") in
        ' 3e 00') echo amd64 ;;
        ' b7 00') echo arm64 ;;
        *) die "$1 is no program for amd64 or arm64" ;;
    esac
}

# use_architecture NAME: sets `architecture`, `triplet`, `sysroot` (empty for this machine's own) and
# `emulator` (the words before a program), and makes Go and dpkg-query work for it.
use_architecture() {
    architecture=$1 sysroot='' emulator=()
    triplet=$(dpkg-architecture --host-arch "$1" --query DEB_HOST_MULTIARCH 2>/dev/null)
    unset GOARCH DPKG_ADMINDIR
    [[ $1 != "$(dpkg --print-architecture)" ]] || return 0
    sysroot=$cache/sysroot-$1
    emulator=("qemu-${triplet%%-*}" -L "$sysroot")
    export GOARCH=$1 DPKG_ADMINDIR=$sysroot/var/lib/dpkg
}

# loader_of PROGRAM: its path on this machine.
loader_of() {
    local loader
    loader=$(patchelf --print-interpreter "$1")
    echo "$sysroot$loader"
}

# libraries_of PROGRAM: the paths of its shared libraries on this machine, without the loader.
libraries_of() {
    local list
    list=$("${emulator[@]}" "$(loader_of "$1")" --list "$1" 2>&1) || die "$list"
    awk -v root="$sysroot" '$2 == "=>" && $1 !~ /ld-linux/ { print root $3 }' <<<"$list"
}

# install_libraries DIR LIBRARY...: those of a GCC that is not Debian's have 20 MB of debug information.
install_libraries() {
    local library
    for library in "${@:2}"; do
        case ${library##*/} in
            libstdc++.* | libgcc_s.*) "$triplet-strip" -o "$1/${library##*/}" "$library" ;;
            *) cp "$library" "$1" ;;
        esac
        chmod 644 "$1/${library##*/}"
    done
}

# Sourced by tools/test, whose functions and variables it uses: runs one part of tests/parts.toml. A function
# step_NAME is a step that is no test of meson; `tools/parts check` demands a part for each of them.
# shellcheck disable=SC2154  # root, results and cores are those of tools/test

run_part() {
    local part=$1 commands command tests
    echo "== part $part"
    configure "$root/build"
    build "$root/build" build.ninja
    mapfile -t commands < <("$root/tools/parts" prepare "$part")
    for command in "${commands[@]}"; do (cd "$root" && eval "$command"); done

    mapfile -t tests < <("$root/tools/parts" tests "$part" "$root/build")
    if ((${#tests[@]})); then
        build_suites "$root/build" "${tests[@]/#/name:}"
        run_tests "$root/build" $((2 * cores)) "$part" "${tests[@]}"
    fi

    mapfile -t commands < <("$root/tools/parts" steps "$part")
    ((${#tests[@]} + ${#commands[@]})) || die "the part $part has no test; see tests/parts.toml"
    for command in "${commands[@]}"; do eval "$command"; done
}

# with_plain_lives COMMAND...: the lives of another build must be the same as those of the plain build.
with_plain_lives() {
    build "$root/build" tests/property/sim_digests
    run_tests "$root/build" 1 lives sim_digests
    QUORATE_DIGESTS=$root/build/sim_digests.txt "$@"
}

# compare_lives DIR [MESON OPTION...]: builds core and simulator with other options.
compare_lives() {
    local dir=$1
    shift
    configure "$dir" -Dproduct=false -Dwerror=false "$@"
    build "$dir" tests/property/sim_digests
    run_tests "$dir" 1 lives sim_digests
}

# sanitize SUITE...
sanitize() {
    configure_sanitizers
    build_suites "$root/build-sanitize" "$@"
    run_sanitized "$@"
}

step_sources() { check_sources; }

step_tidy() {
    build "$root/build" tools/quorate/quorate
    count "$root/tools/tidy"
}

step_unoptimized() { with_plain_lives compare_lives "$root/build-O0" -Doptimization=0; }

step_clang() { with_plain_lives compare_lives_of_clang; }
compare_lives_of_clang() { CXX='ccache clang++-22' compare_lives "$root/build-clang"; }

step_sanitized_units() { sanitize unit scenario; }

step_sanitized_laws() { with_plain_lives sanitize property; }

# Only the agent has threads. Debian's gRPC and RocksDB are not compiled for this sanitizer; the suppressions
# name them. After a race a test exits with 66; agents that run as child processes write a log file.
step_threads() {
    local dir=$root/build-thread logs=$results.threads log
    local -x TSAN_OPTIONS="suppressions=$root/tools/thread-suppressions.txt:ignore_noninstrumented_modules=1:exitcode=66"
    configure "$dir" -Dwerror=false -Doptimization=1 -Db_sanitize=thread -Db_lundef=false
    build "$dir" tests/contract/{journal/journal_test,process/process_test,local/local_test} \
        tests/contract/{questions/agent_socket_test,etcd/etcd_contract} tests/e2e/e2e tools/quorate/quorate
    run_tests "$dir" 1 threads journal process local agent_socket etcd
    TSAN_OPTIONS+=:log_path=$logs
    QUORATE_E2E_ETCD=3.4 QUORATE_BINARY=$dir/tools/quorate/quorate \
        count "$dir/tests/e2e/e2e" --gtest_filter=Damage.ADeletedVolumeIsFilledAgainAlsoThatOfReplicaZero
    for log in "$logs".*; do
        [[ -e $log ]] || continue
        cat "$log"
        rm "$log"
        # shellcheck disable=SC2034  # tools/test reads it
        failed=true
    done
}

step_arm64() {
    [[ $(dpkg --print-architecture) == arm64 ]] || count "$root/tools/arm64" --test
}

# fuzz FUZZER...
fuzz() { count "$root/tools/fuzz" "$@"; }

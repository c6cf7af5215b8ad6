# Sourced: starts processes that outlive the command that started them, and ends exactly these. The state is
# below $home: commands/NAME has the command, pids/NAME the pid, log/NAME.log the output. The kernel reuses
# pids, so pids/NAME has the start time of the process too.

# Wraps every process. It writes the pid file, so that this exists even if the starting command is killed. It
# closes inherited descriptors, so that no other process waits for a lock or a pipe that a daemon keeps open.
# shellcheck disable=SC2016
become_daemon='
for fd in /proc/self/fd/*; do fd=${fd##*/}; ((fd <= 2)) || eval "exec $fd>&-"; done
read -ra self </proc/self/stat
echo "${self[0]} ${self[21]}" >"$1.new"
mv "$1.new" "$1"
eval "exec $2"'

# A clean environment: for example, a proxy for the internet must not be used inside the cluster.
clean_environment=(env --ignore-environment PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LC_ALL=C)

# await SECONDS WHAT COMMAND...: repeats the command until it succeeds. WHAT is for the error, such as "dns
# did not start".
await() {
    local seconds=$1 what=$2 deadline
    shift 2
    deadline=$((SECONDS + seconds))
    until "$@" >/dev/null 2>&1; do
        ((SECONDS < deadline)) || die "after $seconds s: $what; the logs are in $home/log"
        sleep 0.1
    done
}

# pid_of NAME: prints the pid and succeeds while exactly this process runs. A zombie counts as ended once its
# last thread has released its files and ports.
pid_of() {
    local pid started self threads
    { read -r pid started <"$home/pids/$1" && read -ra self <"/proc/$pid/stat"; } 2>/dev/null || return 1
    threads=(/proc/"$pid"/task/*)
    [[ ${self[21]} == "$started" && (${self[2]} != Z || ${#threads[@]} -gt 1) ]] || return 1
    echo "$pid"
}

is_gone() {
    ! pid_of "$1" >/dev/null
}

# define NAME COMMAND...: sets the command that `start NAME` runs, now and later.
define() {
    local name=$1
    shift
    printf '%q ' "$@" >"$home/commands/$name"
}

start() {
    is_gone "$1" || die "$1 is already running"
    rm -f "$home/pids/$1"
    setsid "${clean_environment[@]}" bash -c "$become_daemon" "$1" "$home/pids/$1" "$(<"$home/commands/$1")" \
        >>"$home/log/$1.log" 2>&1 </dev/null &
    disown # or this shell would print a message when it runs `down` too
    await 10 "$1 did not start" test -e "$home/pids/$1"
}

define_and_start() {
    define "$@"
    start "$1"
}

# signal NAME SIGNAL
signal() {
    local pid
    pid=$(pid_of "$1") || die "$1 is not running"
    kill -"$2" "$pid"
}

# stop NAME: kills it at once, as a power loss would. It is no error when it does not run.
stop() {
    local pid
    if pid=$(pid_of "$1"); then kill -KILL "$pid" 2>/dev/null || true; fi
    await 10 "$1 did not exit" is_gone "$1"
}

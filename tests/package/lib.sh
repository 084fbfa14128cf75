# lib.sh -- what the tests of the package share. Sourced, bash.
# shellcheck shell=bash

# step FUNCTION: runs it up to its first command that fails, and says "ok" or "FAIL", into the file RESULTS too;
# after a failure, its failed tests, its last commands and their output. Not to be called in a condition, which turns `set -e` off.
step() {
    local log counts since=$SECONDS result=ok
    log=$(mktemp -p "${RESULTS%/*}")
    (
        set -ex
        "$1"
    ) &>"$log" </dev/null
    # shellcheck disable=SC2181 # see above
    [ $? -eq 0 ] || result=FAIL
    counts=$(grep -xE '[0-9]+ passed, [0-9]+ failed, [0-9]+ skipped' "$log" | tail -n 1)
    echo "$result $1, $((SECONDS - since)) s${counts:+ ($counts)}" | tee -a "$RESULTS"
    [ $result = ok ] || { grep -a '^FAIL' "$log"; tail -n 100 "$log"; } | cut -c 1-300 | sed 's/^/  | /'
}

# `set -e` ignores a command that is negated with `!`, but not a failing function.
not() {
    ! "$@"
}

# says PATTERN COMMAND...: it succeeds, and a line of its output matches.
says() {
    local said
    said=$("${@:2}") && grep -qE -- "$1" <<<"$said"
}

# eventually COMMAND...: it succeeds within a minute.
eventually() {
    local deadline=$((SECONDS + 60))
    until "$@"; do
        [ $SECONDS -lt $deadline ] || return 1
        read -r -t 0.1 <> <(:) || true
    done
}

# system_boot CGROUP DIRECTORY [ARGUMENT...]: runs the directory's systemd until it powers off. The arguments are for
# systemd-nspawn. The calling shell moves into the cgroup.
system_boot() {
    echo "$BASHPID" >"$1/cgroup.procs"
    # systemd-nspawn treats the cgroup of process 1 as the root cgroup.
    unshare --mount --cgroup --pid --fork --mount-proc sh -ec 'mount -t tmpfs tmpfs /run
        mount -t tmpfs tmpfs /sys/fs/cgroup; mount -t cgroup2 cgroup2 /sys/fs/cgroup; "$@"; exit' sh \
        env -u NOTIFY_SOCKET systemd-nspawn --directory "$2" --register=no --keep-unit --link-journal=no \
        --resolv-conf=off --boot "${@:3}"
}

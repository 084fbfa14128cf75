# shellcheck shell=bash
# Helpers for the tests of `raftkv lock`. A job is a command that logs its start and then runs until the test ends it.

PATH=$RK_BUILD:$PATH
declare -A JOBS

# job_start JOB ARGUMENT...: starts `raftkv lock ARGUMENT...` in the background, and sets JOBS[JOB] to its PID.
job_start() {
    local job=$1
    shift
    mkfifo "$WORK/$job.fifo"
    # shellcheck disable=SC2016 # the command's shell expands it
    raftkv lock "$@" -- sh -c 'echo "$RAFTKV_FENCE $0" >>"$1/started"; read -r _ <"$1/$0.fifo"' "$job" "$WORK" 2>"$WORK/$job.err" &
    JOBS[$job]=$!
    CHILDREN+=($!)
}

job_has_started() {
    grep -qs " $1\$" "$WORK/started"
}

job_await() {
    wait_for 20 "the start of $1" job_has_started "$1"
}

# job_end JOB: lets the command exit once it has started, and expects raftkv to succeed.
job_end() {
    job_await "$1"
    echo >"$WORK/$1.fifo"
    wait "${JOBS[$1]}" || fail "$1 exited with $?: $(cat "$WORK/$1.err")"
}

# job_is_listed JOB: `raftkv locks` shows the job as a holder or a waiter.
job_is_listed() {
    raftkv locks | input_has "pid ${JOBS[$1]}\$"
}

job_queue() {
    job_start "$@"
    wait_for 20 "$1 in the queue" job_is_listed "$1"
}

# expect_order JOB...: exactly these jobs have started since the last call, in this order and with rising fencing tokens.
expect_order() {
    [ "$(cut -d ' ' -f 2 "$WORK/started" | xargs)" = "$*" ] || fail "not the order $*: $(xargs <"$WORK/started")"
    sort -ncu "$WORK/started" || fail "a fencing token does not rise"
    rm "$WORK/started"
}

# expect_exit STATUS TEXT ARGUMENT...: raftkv exits with STATUS and prints TEXT.
expect_exit() {
    local status=$1 text=$2 output
    shift 2
    output=$(raftkv "$@" 2>&1)
    [[ $? = "$status" && $output == *"$text"* ]] || fail "raftkv $*: not $status and '$text': $output"
}

#!/bin/bash
# A node keeps leading, writing and stopping normally while its standard error pipe is not read. The lines,
# including the last ones, arrive when reading resumes. A closed standard error also works.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 3
mkfifo "$WORK/pipe"
exec {held}<>"$WORK/pipe" # never without a reader: one that does not read
cat >"$WORK/into_pipe" <<'END'
#!/bin/bash
exec "$@" 2>"$(dirname "$0")/pipe"
END
chmod +x "$WORK/into_pipe"
dd if=/dev/zero of="$WORK/pipe" bs=4096 oflag=nonblock 2>"$WORK/dd" # until it is full
WRAP[1]=$WORK/into_pipe WRAP[2]=$WORK/into_pipe
cluster_start
for i in 1 2 3; do
    kill -HUP "${PID[$i]}" # each has something to say
    put $i "written-$i" yes
    expect_get $i "written-$i" yes
done
from=$(now_ms)
node_stop 1
took=$(($(now_ms) - from))
bench_limit "$took" 5000 "milliseconds to stop"
cluster_wait
put 2 still yes

# A start that fails says so within a bounded time, too.
"$WORK/into_pipe" "$UNPRIVILEGED" "$RAFTKVD" --node-id n1 --data-dir "$WORK/d1" --client-listen "${CLIENT[2]}" &
PID[1]=$!
node_wait 1 5
[ "$ENDED" -eq 1 ] || fail "a start on a port in use ended with $ENDED"

cat "$WORK/pipe" {held}>&- >"$WORK/read" &
CHILDREN+=("$!")
# shellcheck disable=SC2317 # wait_for calls it
has_read() {
    grep -qa "$1" "$WORK/read"
}
wait_for 5 "the lines of the node that went on" has_read 'self=n2 .*event=reload_has_nothing_to_change'
node_stop 2
wait_for 5 "its last line" has_read 'self=n2 .*event=stopped'

unset "WRAP[1]"
cat >"$WORK/without" <<'END'
#!/bin/bash
exec "$@" <&- >&- 2>&-
END
chmod +x "$WORK/without"
WRAP[2]=$WORK/without
node_start 1
node_start 2
cluster_wait
put 2 silent yes
[ "$(readlink "/proc/${PID[2]}/fd/2")" = /dev/null ] || fail "standard error is $(readlink "/proc/${PID[2]}/fd/2")"
node_stop 2
finish

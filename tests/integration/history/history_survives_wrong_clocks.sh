#!/bin/bash
# A wrong clock on one member is reported and does not affect the key history. If all clocks are
# wrong, a revert to a time in that period is refused, and later times work again.
# shellcheck disable=SC2317 # wait_for calls the conditions
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

YEAR_S=31622400

# clocks_set AHEAD_S NODE...
clocks_set() {
    local n
    for n in "${@:2}"; do
        shim_set "$n" "$1" 0 0
    done
}

cli() {
    RAFTKV_ADDR=$(url "$LEADER") "$RK_BUILD/raftkv" "$@" >"$WORK/out" 2>&1
}

status_warns() {
    cli status && grep -q "warning: n. has a clock that differs: it is $1" "$WORK/out"
}

status_is_quiet() {
    cli status && ! grep -q 'warning: the clock' "$WORK/out"
}

both_differ() {
    [ "$(grep -c event=clock_differs "$WORK/n$LEADER.log")" -ge 2 ]
}

# write_is_dated AHEAD_S: a new write gets a time that is about this far ahead of the true time.
write_is_dated() {
    local error
    put "$LEADER" probe "$RANDOM$RANDOM"
    error=$(fetch "$LEADER" '/v1/kv/probe?history' |
        jq --argjson ahead "$1" '.[0].Time[:19] + "Z" | fromdate - now - $ahead | fabs | floor')
    [ "$error" -lt 3600 ]
}

# Prints a time that is more than a second after the previous write and before the next one.
point_take() {
    pause 1.1
    date -u +%FT%T.%3NZ
    pause 1.1
}

cluster_new 3
shims_use 1 2 3
cluster_start
leader_wait
put "$LEADER" shop/db retired
status_is_quiet || fail "raftkv status: $(cat "$WORK/out")"

clocks_set "$YEAR_S" "$LEADER"
wait_for 10 "the leader logs both members" both_differ
wait_for 10 "raftkv status warns" status_warns "[0-9]* s behind the clock of the leader, n$LEADER"
wait_for 10 "the majority's clock dates writes" write_is_dated 0

clocks_set "$YEAR_S" 1 2 3
wait_for 10 "the wrong clocks date writes" write_is_dated "$YEAR_S"
log_comes_to_say "$LEADER" event=clock_agrees
put "$LEADER" shop/db misdated
during=$(point_take)
put "$LEADER" shop/db good

clocks_set 0 1 2 3
wait_for 10 "writes get true times again" write_is_dated 0
wait_for 10 "raftkv status stops warning" status_is_quiet
after=$(point_take)
put "$LEADER" shop/db broken

! cli kv revert shop --recurse --to "$during" --yes || fail "reverted to an ambiguous time"
grep -q 'does not identify one index' "$WORK/out" || fail "the refusal: $(cat "$WORK/out")"
expect_get "$LEADER" shop/db broken
cli kv revert shop --recurse --to "$after" --yes || fail "revert: $(cat "$WORK/out")"
expect_get "$LEADER" shop/db good
finish

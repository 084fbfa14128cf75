#!/bin/bash
# A cluster at this version's highest feature level admits no node of the previous release, and a node with a lower
# feature-level-max neither opens its data nor restores its backups.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=versions.sh
. "$HERE/versions.sh"

cluster_new 2
INITIAL=n1=${PEER[1]}
JOIN[2]=${PEER[1]}
version_start new 1
cluster_wait
level_wait "$NEW_LEVEL"
put 1 key value
fetch 1 /v1/snapshot -f -o "$WORK/backup" || fail "no backup"

version_start old 2
wait_for 10 "the newcomer's reason" readyz_says 2 'too old for the cluster'
said=$("${CLI[new]}" member add n2 "${PEER[2]}" --addr "${CLIENT[1]}" 2>&1) && fail "member add succeeded"
[[ $said == *"n2 cannot join: it is too old"* ]] || fail "member add says: $said"
log_comes_to_say 1 'event=member_too_old member=n2'
[ "$(member_list 1 '.[] | select(.name == "n2").seen')" = false ] || fail "the newcomer was admitted"
! node_is_ready 2 || fail "the newcomer is ready"
version_change new 2
wait_for 20 "the upgraded newcomer to vote" voters_are 1 2
cluster_wait
expect_get 2 key value

version_change new 2 "$OLD_LEVEL"
node_wait 2
[ "$ENDED" -eq 1 ] || fail "the node with feature-level-max exited with status $ENDED"
[[ $(tail -n 1 "$WORK/n2.log") == *"feature level $NEW_LEVEL"* ]] || fail "its reason is: $(tail -n 1 "$WORK/n2.log")"

node_kill 1
rm -r "$WORK/d1"
version_start new 1 "$OLD_LEVEL"
cluster_wait
put 1 key kept
http PUT "$(url 1)/v1/snapshot" --data-binary "@$WORK/backup"
[[ $STATUS != 200 && $HEADERS == *feature-level-too-low* ]] || fail "the restore gave $STATUS: $BODY"
expect_get 1 key kept
level_is "$OLD_LEVEL" || fail "the restore has raised the feature level"
for command in status doctor; do
    said=$("${CLI[new]}" "$command" --addr "${CLIENT[1]}" 2>&1 | tr -s ' \n' ' ')
    [[ $said == *"stays at feature level $OLD_LEVEL instead of $NEW_LEVEL, because n1"* ]] || fail "$command says: $said"
done

# At that level, a node of the previous release joins an encrypted cluster only with a key.
node_kill 1
rm -r "$WORK"/d[12]
"${CLI[new]}" encryption init "$WORK/keys" >/dev/null || fail "no key"
RAFTKV_ENCRYPTION_KEY_FILE=$WORK/keys version_start new 1 "$OLD_LEVEL"
cluster_wait
version_start old 2
said=$("${CLI[new]}" member add n2 "${PEER[2]}" --addr "${CLIENT[1]}" 2>&1) && fail "a member without a key was added"
[[ $said == *"n2 cannot join: "*encryption-key-file* && $(node_field 2 .last_index) = 0 ]] || fail "member add says: $said"
RAFTKV_ENCRYPTION_KEY_FILE=$WORK/keys version_change old 2
wait_for 20 "the newcomer to vote" voters_are 1 2
finish

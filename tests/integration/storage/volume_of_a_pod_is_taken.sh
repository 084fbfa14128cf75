#!/bin/bash
# A volume as Kubernetes mounts it for `fsGroup`: its top belongs to root, its group may write, and at each
# mount the group gets write access to all that is in it. A node that is not root comes up on it and comes
# back, in a directory of its own or in the top itself. Needs root.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

[ "$(id -u)" -eq 0 ] || skip "giving a volume to another user needs root"
command -v setpriv >/dev/null || skip "no setpriv"
user=8500
setpriv --reuid $user --regid $user --clear-groups test -x "$RAFTKVD" || skip "user $user cannot run $RAFTKVD"

# What the kubelet does.
mount_volume() {
    chgrp -R $user "$WORK/volume"
    find "$WORK/volume" -type d -exec chmod ug+rwx,g+s {} +
    find "$WORK/volume" -type f -exec chmod ug+rw {} +
}

cluster_new 1
chmod 711 "$WORK"
WRAP[1]="setpriv --reuid $user --regid $user --clear-groups"
for place in volume/data volume; do
    rm -rf "$WORK/volume"
    mkdir -m 755 "$WORK/volume"
    EXTRA[1]="--data-dir $WORK/$place"
    mount_volume
    node_start 1
    wait_for 10 "a first start in $place" node_is_ready 1
    put 1 kept "$place"
    kill -USR1 "${PID[1]}"
    wait_for 10 "a snapshot in $place" compgen -G "$WORK/$place/snapshots/snap-*.rks"
    node_stop 1
    mount_volume
    node_start 1
    wait_for 10 "a second start in $place" node_is_ready 1
    expect_get 1 kept "$place"
    found=$(find "$WORK/$place/" -mindepth 1 -perm /022 ! -path '*/snapshots/*')
    [ -z "$found" ] || fail "others can write to $found"
    node_stop 1
done
[ "$(stat -c %a "$WORK/volume")" = 2775 ] || fail "the top of the volume was changed"
log_comes_to_say 1 'level=warn.* event=data_dir_open_to_group'
finish

#!/bin/sh
# install.sh -- installs or upgrades the programs of this folder in /usr/local, with their systemd units and their user.
# It keeps the configuration and the data, and starts nothing that was not running.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
target=/usr/local/lib/raftkv
units=/usr/local/lib/systemd/system
folders='/var/lib/raftkv /var/lib/raftkv-backups /var/log/raftkv'
stopped=$target.stopped # lists the units that this script has stopped, so that a repetition starts them too

die() {
    echo "install.sh: $*" >&2
    exit 1
}

# An interrupted `raftkv cluster` command leaves only the second file, so that no node starts on half-moved data.
has_config() { # FOLDER
    [ -e "$1/raftkv.conf" ] || [ -e "$1/raftkv.conf.before-setup" ]
}

# In a rolling upgrade, the next node must not be stopped until this node is ready again.
wait_until_ready() {
    for _ in $(seq 60); do
        status=$(systemctl show --property=StatusText raftkvd.service)
        case $status in
        StatusText=ready*) return 0 ;;
        esac
        sleep 1
    done
    die "installed, but the node is not ready after a minute (${status#*=}); do not upgrade the next one yet"
}

user_create() {
    id raftkv >/dev/null 2>&1 || useradd --system --user-group --home-dir /var/lib/raftkv --shell /sbin/nologin raftkv
}

# Sets $private to the place where a unit with DynamicUser keeps the folder. Fails if the folder is not kept there.
is_private() { # FOLDER
    private=${1%/*}/private/${1##*/}
    [ -d "$private" ] && { [ ! -e "$1" ] || [ "$(readlink -f "$1")" = "$(readlink -f "$private")" ]; }
}

# Only a rename is safe to interrupt, and it cannot move a mount or leave one.
folders_are_movable() {
    for folder in $folders; do
        if is_private "$folder" && { mountpoint -q "$private" || mountpoint -q "${private%/*}"; }; then
            echo "install.sh: $private is mounted, so the folders remain links. To change that, stop the node," \
                "unmount it, replace the link $folder with a folder, mount the data there, and repeat install.sh" >&2
            return 1
        fi
    done
}

units_stop() {
    for unit in raftkv-backup.timer raftkvd.service; do
        case $(systemctl is-active $unit) in
        active | activating) echo $unit >>"$stopped" ;;
        esac
    done
    for unit in raftkv-backup.timer raftkv-backup.service raftkvd.service; do
        [ ! -e "$units/$unit" ] || systemctl stop $unit
    done
}

# This precedes the new units, because the former ones find their folders in either place.
folders_move() {
    for folder in $folders; do
        is_private "$folder" || continue
        [ ! -d /run/systemd/system ] || units_stop
        user_create
        chown -hR raftkv: "$private"
        rm -f "$folder"
        mv -T "$private" "$folder"
        sync "${folder%/*}"
    done
}

[ $# -eq 0 ] || die "takes no arguments"
[ "$(id -u)" = 0 ] || die "run it as root"
[ ! -e /usr/bin/raftkvd ] || die "RaftKV is already installed in /usr/bin; upgrade that package instead"
# The node would open that installation's data without its settings, and `raftkv cluster` would write to the wrong folder.
if has_config /etc/raftkv && [ ! -e "$target" ]; then
    die "/etc/raftkv is from another installation; move it to /usr/local/etc/raftkv, and update the paths in its files"
fi

umask 022
mkdir -p /usr/local/bin /usr/local/etc/raftkv "$units" /usr/local/libexec/raftkv
# The old programs stay in place until the new ones are complete, have run, and have accepted the settings.
rm -rf "$target.new" "$target.old"
cp -R "$here/." "$target.new"
chmod -R a+rX "$target.new"
"$target.new/raftkvd" --version || die "these programs do not run on this machine"
if ! "$target.new/check-settings.sh" /usr/local/bin /usr/local/etc/raftkv; then
    rm -rf "$target.new"
    exit 1
fi
[ ! -e "$target" ] || mv "$target" "$target.old"
mv "$target.new" "$target"
rm -rf "$target.old"

ln -sf "$target/raftkv" "$target/raftkvd" /usr/local/bin
cp "$target/system/raftkv-backup" /usr/local/libexec/raftkv
if folders_are_movable; then
    folders_move
    rm -f "$units/raftkvd.service.d/00-dynamic-user.conf" "$units/raftkv-backup.service.d/00-dynamic-user.conf"
else
    for unit in raftkvd raftkv-backup; do
        install -D -m 644 -t "$units/$unit.service.d" "$target/system/00-dynamic-user.conf"
    done
fi
cp "$target"/system/*.service "$target"/system/*.timer "$units"
has_config /usr/local/etc/raftkv || cp "$target/system/raftkv.conf" /usr/local/etc/raftkv
# An image that is being built has systemd, but does not run it.
if [ -d /run/systemd/system ] || [ -e /lib/systemd/systemd ]; then
    user_create
fi
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload
    systemctl try-restart raftkvd.service raftkv-proxy.service
    if [ -e "$stopped" ]; then
        while read -r unit; do systemctl start "$unit"; done <"$stopped"
        rm "$stopped"
    fi
    case $(systemctl is-active raftkvd.service) in
    active | activating) wait_until_ready ;;
    esac
fi

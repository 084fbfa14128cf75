#!/bin/sh
# install.sh -- installs or upgrades the programs of this folder in /usr/local, with their systemd units and their user.
# It keeps the configuration and the data, and starts nothing that was not running.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
target=/usr/local/lib/raftkv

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

[ $# -eq 0 ] || die "takes no arguments"
[ "$(id -u)" = 0 ] || die "run it as root"
[ ! -e /usr/bin/raftkvd ] || die "RaftKV is already installed in /usr/bin; upgrade that package instead"
# The node would open that installation's data without its settings, and `raftkv cluster` would write to the wrong folder.
if has_config /etc/raftkv && [ ! -e "$target" ]; then
    die "/etc/raftkv is from another installation; move it to /usr/local/etc/raftkv, and update the paths in its files"
fi

umask 022
mkdir -p /usr/local/bin /usr/local/etc/raftkv /usr/local/lib/systemd/system /usr/local/libexec/raftkv
# The old programs stay in place until the new ones are complete and have run.
rm -rf "$target.new" "$target.old"
cp -R "$here/." "$target.new"
chmod -R a+rX "$target.new"
"$target.new/raftkvd" --version || die "these programs do not run on this machine"
[ ! -e "$target" ] || mv "$target" "$target.old"
mv "$target.new" "$target"
rm -rf "$target.old"

ln -sf "$target/raftkv" "$target/raftkvd" /usr/local/bin
cp "$target/system/raftkv-backup" /usr/local/libexec/raftkv
cp "$target"/system/*.service "$target"/system/*.timer /usr/local/lib/systemd/system
has_config /usr/local/etc/raftkv || cp "$target/system/raftkv.conf" /usr/local/etc/raftkv
if [ -d /run/systemd/system ]; then
    id raftkv >/dev/null 2>&1 || useradd --system --user-group --home-dir /var/lib/raftkv --shell /sbin/nologin raftkv
    systemctl daemon-reload
    systemctl try-restart raftkvd.service raftkv-proxy.service
    case $(systemctl is-active raftkvd.service) in
    active | activating) wait_until_ready ;;
    esac
fi

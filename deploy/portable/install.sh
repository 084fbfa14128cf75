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

[ $# -eq 0 ] || die "takes no arguments"
[ "$(id -u)" = 0 ] || die "run it as root"
[ ! -e /usr/bin/raftkvd ] || die "RaftKV is already installed in /usr/bin; upgrade that package instead"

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
[ -e /usr/local/etc/raftkv/raftkv.conf ] || cp "$target/system/raftkv.conf" /usr/local/etc/raftkv
if [ -d /run/systemd/system ]; then
    id raftkv >/dev/null 2>&1 || useradd --system --user-group --home-dir /var/lib/raftkv --shell /sbin/nologin raftkv
    systemctl daemon-reload
    systemctl try-restart raftkvd.service raftkv-proxy.service
fi

#!/bin/bash
# refused_settings.sh ETC INSTALLER... -- the installer refuses settings with which the new node or proxy would not work, and
# leaves the installed node alone. installed.sh and drill.sh run this as root on a booted system with a ready node,
# whose raftkv.conf is in ETC. In the end, the new version is installed.
set -eu
[ "$(systemd-detect-virt --container)" = systemd-nspawn ] || { echo "run bare_debian.sh instead" >&2; exit 1; }
# shellcheck source-path=SCRIPTDIR source=lib.sh
. "$(dirname "$0")/lib.sh"
CONF=$1/raftkv.conf
INSTALLER=("${@:2}")
PROGRAM=$(PATH=/usr/local/bin:/usr/bin command -v raftkvd)
DROP_IN=/etc/systemd/system/raftkvd.service.d/test.conf
PROXY_DROP_IN=/etc/systemd/system/raftkv-proxy.service.d/test.conf
TOKEN=$1/proxy.token
ADVICE='remove this setting'
FILES=$(mktemp -d /srv/settings-XXXXXX)
chmod 755 "$FILES"
mkdir -p "${DROP_IN%/*}"
set -x

unit() {
    systemctl show --value --property="$1" raftkvd
}

# systemd is not told, as when an operator has forgotten daemon-reload.
drop_in() { # LINE...
    printf '%s\n' '[Service]' "$@" >$DROP_IN
}

is_refused() { # PATTERN
    local file pid said
    file=$(stat -L -c %i "$PROGRAM")
    pid=$(unit MainPID)
    if said=$("${INSTALLER[@]}" 2>&1); then return 1; fi
    grep -E -- "$1" <<<"$said"
    test "$(stat -L -c %i "$PROGRAM")" = "$file"
    test "$(unit MainPID)" = "$pid"
    # Until the package's guard has ended, a daemon-reload can still load its drop-ins.
    eventually says '^inactive$' systemctl show --value --property=ActiveState raftkv-refused-upgrade
    says '^no$' unit RefuseManualStop
    not says raftkv-check ls /run /run/systemd/system
}

is_installed() {
    local file
    file=$(stat -L -c %i "$PROGRAM")
    "${INSTALLER[@]}"
    test "$(stat -L -c %i "$PROGRAM")" != "$file"
}

echo 'feature-level-max = 13' >>"$CONF"
is_refused "raftkv.conf.*$ADVICE"
sed -i '$d' "$CONF"

printf '%s\n' 'client-listen = 0.0.0.0:8500' >"$FILES/open"
drop_in ExecStart= "ExecStart=$PROGRAM --config $FILES/open"
is_refused 'systemctl edit raftkvd.*RAFTKV_INSECURE=yes'

# The installed version could not restart with this one either.
drop_in Environment=RAFTKV_LOG_LEVL=info
is_refused 'did you mean RAFTKV_LOG_LEVEL'

echo RAFTKV_FEATURE_LEVEL_MAX=13 >"$FILES/variables"
drop_in "EnvironmentFile=$FILES/variables"
is_refused "RAFTKV_FEATURE_LEVEL_MAX.*$ADVICE"

# shellcheck disable=SC2016 # systemd joins the lines and expands the variable
drop_in 'Environment="FLAGS=--feature-level-max 13"' ExecStart= "ExecStart=$PROGRAM \\" '  $FLAGS'
is_refused "--feature-level-max.*$ADVICE"

install -m 600 /dev/null "$FILES/for-root"
drop_in ExecStart= "ExecStart=$PROGRAM --config $FILES/for-root"
is_refused 'for-root.*Permission denied'

systemctl stop raftkvd
drop_in Environment=RAFTKV_FEATURE_LEVEL_MAX=13
is_refused "$ADVICE"

drop_in Environment=RAFTKV_LOG_LEVL=info
systemctl disable --now raftkvd
is_installed
systemctl enable raftkvd

# The check gets the credentials under both of their names, and runs none of the unit's other commands.
install -m 600 "$CONF" "$FILES/for-root"
for folder in %d /run/credentials/raftkvd.service; do
    drop_in "LoadCredential=conf:$FILES/for-root" "ExecStartPre=+/bin/sh -c 'echo >>$FILES/starts'" ExecStart= \
        "ExecStart=$PROGRAM --config $folder/conf --data-dir /var/lib/raftkv"
    systemctl daemon-reload
    systemctl restart raftkvd
    rm "$FILES/starts"
    is_installed
    says '^1$' grep -c '' "$FILES/starts"
done

# A proxy of 0.9.0 spoke plain HTTP to this address, which now means HTTPS.
mkdir -p "${PROXY_DROP_IN%/*}"
printf '%s\n' '[Service]' "Environment=PROXY_PORT=8599 RAFTKV_CLIENT_ENV=$FILES/client.env" >$PROXY_DROP_IN
echo secret | install -m 644 /dev/stdin "$TOKEN"
echo RAFTKV_ADDR=127.0.0.1 | install -m 644 /dev/stdin "$FILES/client.env"
systemctl daemon-reload
systemctl start raftkv-proxy
echo RAFTKV_ADDR=10.255.0.1 >"$FILES/client.env"
is_refused 'without a scheme'
echo RAFTKV_ADDR=http://127.0.0.1:8500 >"$FILES/client.env"
is_installed
systemctl is-active raftkv-proxy
systemctl stop raftkv-proxy

rm -r $DROP_IN $PROXY_DROP_IN "$TOKEN" "$FILES"
systemctl daemon-reload
systemctl restart raftkvd
eventually says ^ready unit StatusText

#!/bin/bash
# drill.sh IMAGE package|tarball -- upgrades a cluster from the previous release, loses all of its members, and rebuilds
# it from backups that were copied away. The commands for the setup, the copy and the rebuild are read from the manual.
#
# machines.sh starts this as it starts cluster.sh. Each step builds on the previous one.
# shellcheck disable=SC2317,SC2016 # step calls the functions, and the systems' shells expand the commands
set -u
declare WORK
[ $$ -eq 1 ] || { echo "drill.sh: run bare_debian.sh --drill instead" >&2; exit 1; }
# shellcheck source-path=SCRIPTDIR source=lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source-path=SCRIPTDIR source=systems.sh
. "$(dirname "$0")/systems.sh"
IMAGE=$1
FORM=$2
SYSTEMS=$WORK/$FORM
RESULTS=$WORK/results
APP=20 # runs the service, and keeps the copies
BACKUPS=/var/lib/raftkv-backups
APT_INSTALL='apt-get install --yes --reinstall --allow-downgrades --no-install-recommends' # new libraries are in apt's cache
ETC=/etc/raftkv
[ "$FORM" = package ] || ETC=/usr/local/etc/raftkv

follow() { # N PAGE BLOCK
    local commands
    commands=$(awk -v name="<!-- block: $3 -->" '/^ *```/ { shown = last == name } { sub(/^ */, ""); last = $0 } shown && sub(/^\$ /, "")' \
        "$(dirname "$0")/../../docs/operations/$2" | grep .)
    on "$1" "${commands//\/etc\/raftkv/$ETC}"
}

release_install() { # old|new N...
    local n
    for n in "${@:2}"; do
        if [ "$FORM" = package ]; then
            on "$n" "sudo $APT_INSTALL /srv/$1.deb" || return
        else
            on "$n" "rm -rf raftkv-*-linux-*; tar -xf /srv/$1.tar.gz; sudo raftkv-*-linux-*/install.sh" || return
        fi
    done
}

has_data() { # N
    eventually says '^hello$' on 1 "sudo raftkv kv get greeting --stale --addr 10.0.0.$1"
}

fence_rises() {
    local fence
    fence=$(on 1 'sudo raftkv lock job -- printenv RAFTKV_FENCE')
    [ "$fence" -gt "$(cat "$SYSTEMS/fence")" ]
    echo "$fence" >"$SYSTEMS/fence"
}

service_is_found() {
    eventually says '"Port": ?8080' on $APP 'curl --silent --fail "localhost:8500/v1/health/service/web?passing"'
}

service_pids() {
    on $APP 'systemctl show --value --property=MainPID web raftkv-proxy'
}

previous_release_is_set_up() {
    network_create
    systems_boot 1 2 3 $APP
    release_install old 1 2 3 $APP
    follow 1 setup.md create
    on 1 'sudo raftkv cluster invite --service web | ssh 10.0.0.20 sudo raftkv cluster join'
    on 1 'sudo raftkv kv put greeting hello'
    echo 0 >"$SYSTEMS/fence"
    fence_rises
    for n in 1 2 3; do
        eventually on $n "sudo sh -c 'sha256sum $BACKUPS/*.rkb' >sums"
        on $n "echo 'feature-level-max = 15' | sudo tee -a $ETC/raftkv.conf" # for the downgrade below
    done
}

# This system is not a member, because the test stops its node.
upgrade_is_refused_if_the_node_would_not_start() {
    local installer="$APT_INSTALL /srv/new.deb"
    systems_boot 4
    release_install old 4
    if [ "$FORM" = tarball ]; then
        on 4 'rm -r raftkv-*-linux-*; tar -xf /srv/new.tar.gz; sudo systemctl enable --now raftkvd'
        installer='raftkv-*-linux-*/install.sh'
    fi
    cp "$(dirname "$0")"/{lib.sh,refused_settings.sh} "$SYSTEMS/4/root/srv"
    on 4 "sudo /srv/refused_settings.sh $ETC $installer"
    system_destroy 4
}

# The script is killed between deleting a link and moving its folder. Then n3 reboots, and n2 stays stopped.
upgrade_is_interrupted() {
    for n in 3 2; do
        on $n "test -L $BACKUPS" || return 0
        install /dev/stdin "$SYSTEMS/$n/root/usr/local/bin/mv" <<'END'
#!/bin/sh
case $* in *-backups) rm "$0"; kill -KILL $PPID; exit 1 ;; esac
exec /bin/mv "$@"
END
        not release_install new $n
        if [ $n = 3 ]; then
            system_restart $n
            has_data $n
        fi
    done
}

upgrade_keeps_everything_in_real_folders() {
    release_install new 2 3 1 $APP
    for n in 1 2 3; do
        has_data $n
        on $n 'sudo sha256sum --check sums'
        says '^directory raftkv$' on $n "stat -c '%F %U' /var/lib/raftkv $BACKUPS /var/log/raftkv | sort -u | xargs"
    done
    on 1 'sudo grep -q name=greeting /var/log/raftkv/audit.log'
    eventually on 1 'sudo raftkv doctor'
}

# These systems are containers, so the command sees another boot ID than the proxy in its sandbox.
machine_joins_again_under_its_name() {
    on 1 'sudo raftkv cluster invite --service web | ssh 10.0.0.20 sudo raftkv cluster join --node m20'
}

member_and_proxy_are_downgraded_and_upgraded() {
    for release in old new; do
        release_install $release 3 $APP
        eventually on $APP 'curl --silent --fail localhost:8500/v1/catalog/services'
        has_data 3
        on 3 'sudo sha256sum --check sums'
    done
}

node_starts_with_a_data_disk_and_without_its_backup_disk() {
    on 3 "sudo mount --bind /var/lib/raftkv /var/lib/raftkv; sudo mount -t tmpfs -o ro tmpfs $BACKUPS
        sudo systemctl restart raftkvd"
    has_data 3
    eventually refused 1 'n3 cannot store its backups' 'sudo raftkv doctor'
    on 3 "echo 'none $BACKUPS missingfs nofail 0 0' | sudo tee -a /etc/fstab"
    system_restart 3
    eventually says backups.mount on 3 'systemctl --failed'
    has_data 3
}

# A node without a backup takes one at once, which stands for the next scheduled one.
backups_are_copied_away() {
    on 1 "sudo sh -c 'rm $BACKUPS/*.rkb'"
    eventually on 1 "sudo sh -c 'ls $BACKUPS/*.rkb'"
    follow $APP backup-and-restore.md copy-backups
}

service_registers_once_after_the_backup() {
    on $APP 'sudo systemd-run --unit=web raftkvd --dev --client-listen 0.0.0.0:8080 --peer-listen 127.0.0.1:8380'
    eventually on $APP 'curl --silent --fail -X PUT localhost:8500/v1/agent/service/register \
        -d "{\"Name\": \"web\", \"Port\": 8080, \"Check\": {\"HTTP\": \"http://10.0.0.20:8080/healthz\", \"Interval\": \"2s\"}}"'
    service_is_found
    service_pids >"$SYSTEMS/pids"
    for _ in $(seq 20); do fence_rises; done
}

all_members_are_lost_and_rebuilt() {
    on 1 "sudo tar -C $ETC -c private | ssh 10.0.0.20 tar -x"
    for n in 1 2 3; do system_destroy $n; done
    systems_boot 1 2 3
    release_install new 1 2 3
    on $APP 'rsync -a private 10.0.0.1:; rsync -a "$(ls raftkv-backups/raftkv-*.rkb | tail -n 1)" 10.0.0.1:nightly.rkb'
    follow 1 disaster-recovery.md rebuild-first
    follow 1 disaster-recovery.md rebuild-others
    for n in 1 2 3; do has_data $n; done
    fence_rises
}

# A member is asked first, because the proxy could answer from its cache.
service_is_found_without_a_restart() {
    eventually says '"Port": ?8080' on 1 "curl --silent --fail --cacert $ETC/ca.pem \
        -H \"X-Consul-Token: \$(sudo cat $ETC/private/management.token)\" 'https://10.0.0.1:8500/v1/health/service/web?passing'"
    service_is_found
    service_pids | diff - "$SYSTEMS/pids"
    eventually on 1 'sudo raftkv doctor'
}

survivor_is_recovered() {
    local id flags="--data-dir /var/lib/raftkv --encryption-key-file $ETC/encryption.keys"
    for n in 2 3; do system_destroy $n; done
    on 1 'sudo systemctl stop raftkvd'
    id=$(on 1 "sudo -u raftkv raftkv inspect $flags" | sed -n 's/.*"cluster_id": *"\([0-9a-f]*\)".*/\1/p' | tail -n 1)
    on 1 "sudo -u raftkv raftkv recover $flags --cluster-id $id; sudo raftkv cluster init n1=10.0.0.1"
    has_data 1
    fence_rises
}

steps=(
    previous_release_is_set_up
    upgrade_is_refused_if_the_node_would_not_start
    upgrade_is_interrupted
    upgrade_keeps_everything_in_real_folders
    member_and_proxy_are_downgraded_and_upgraded
    node_starts_with_a_data_disk_and_without_its_backup_disk
    machine_joins_again_under_its_name
    backups_are_copied_away
    service_registers_once_after_the_backup
    all_members_are_lost_and_rebuilt
    service_is_found_without_a_restart
    survivor_is_recovered
)
echo "The drill with the $FORM:"
for name in "${steps[@]}"; do
    step "$name"
    tail -n 1 "$RESULTS" | grep -q '^ok' || { journals_print; break; }
done

#!/bin/bash
# cluster.sh IMAGE -- tests `raftkv cluster` with the package, on several systems that each boot their own systemd.
# Each system is an overlay of the directory IMAGE in a network namespace. The commands are those of
# docs/operations/setup.md, run by an ordinary user with sudo and ssh. Each step builds on the previous one.
#
# machines.sh starts this as the first process of new mount, network and PID namespaces, and sets WORK and CGROUP.
# shellcheck disable=SC2317,SC2016 # step calls the functions, and the systems' shells expand the commands
set -u
declare WORK CGROUP
[ $$ -eq 1 ] || { echo "cluster.sh: run bare_debian.sh instead" >&2; exit 1; }
# shellcheck source-path=SCRIPTDIR source=lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source-path=SCRIPTDIR source=systems.sh
. "$(dirname "$0")/systems.sh"
IMAGE=$1
SYSTEMS=$WORK/cluster
RESULTS=$WORK/results
APP=20    # the system that only runs programs
SINGLE=30 # the system whose single node was in use

# Boots new systems, and installs the package on them.
systems_create() { # N...
    local n
    systems_boot "$@"
    for n in "$@"; do
        on "$n" 'sudo dpkg --install /srv/old.deb'
        eventually on "$n" 'raftkv status --check'
    done
}

# ---- Checks ----

# Prints the commands of a console block of the installed manual.
manual_commands() { # PAGE NAME
    on 1 "grep -v '^<!-- test:' /usr/share/doc/raftkv/docs/$1" |
        awk -v name="<!-- block: $2 -->" '/^```/ { shown = last == name } { last = $0 } shown && sub(/^\$ /, "")' |
        grep .
}

voters_are() { # NAMES
    says "^$1\$" on 1 "sudo raftkv member list | awk '/voter/ { print \$1 }' | sort | xargs"
}

cluster_is_healthy() {
    eventually on 1 'sudo raftkv doctor'
}

node_pid() { # N
    on "$1" 'systemctl show --value --property=MainPID raftkvd'
}

newest_backup() {
    on "$1" 'sudo find /var/lib/raftkv-backups -name "*.rkb" | sort | tail -n 1'
}

acknowledged_count() {
    wc -l <"$SYSTEMS/$APP/root/srv/acknowledged"
}

acknowledged_exceeds() { # COUNT
    [ "$(acknowledged_count)" -gt "$1" ]
}

writes_continue() {
    eventually acknowledged_exceeds $(($(acknowledged_count) + 2))
}

# A stale read shows the member's own replica.
member_has_acknowledged_writes() { # N
    on 1 "sudo raftkv kv get written/ --recurse --stale --addr 10.0.0.$1" >"$SYSTEMS/stored" &&
        says '^0$' awk 'FILENAME == ARGV[1] { stored[$0]; next } !($0 in stored) { lost++ } END { print lost + 0 }' \
            "$SYSTEMS/stored" "$SYSTEMS/$APP/root/srv/acknowledged"
}

# ---- Steps ----

systems_boot_and_install_the_package() {
    network_create
    systems_create 1 2 3 $APP
}

three_commands_give_a_healthy_cluster() {
    local commands
    commands=$(manual_commands operations/setup.md create)
    on 1 "$commands"
    voters_are 'n1 n2 n3'
    cluster_is_healthy
    refused 1 'Permission denied' 'raftkv kv put greeting hello'
    on 1 'sudo raftkv kv put greeting hello'
    not on 1 'curl --silent --fail http://10.0.0.2:8500/v1/status/leader'
    on 1 'curl --silent --fail --cacert /etc/raftkv/ca.pem https://10.0.0.2:8500/v1/status/leader'
    eventually on 1 'sudo grep -q name=greeting /var/log/raftkv/audit.log'
}

unused_nodes_are_set_aside_and_secrets_are_private() {
    for n in 1 2 3; do
        on $n 'sudo test -s /var/lib/raftkv/before-setup/raft.db; test -s /etc/raftkv/raftkv.conf.before-setup'
        says '^raftkv$' on $n "stat -c %U /proc/$(node_pid $n)"
        says '^ca.pem client.env raftkv.conf raftkv.conf.before-setup$' \
            on $n 'find /etc/raftkv -mindepth 1 -maxdepth 1 -readable -printf "%f\n" | sort | xargs'
        not on $n 'sudo grep -rq hello /var/lib/raftkv'
    done
    not on 1 'sudo -u raftkv ls /etc/raftkv/private'
    not on 2 'test -e /etc/raftkv/private'
}

every_member_stores_backups() {
    local n
    for n in 1 2 3; do
        eventually says 'rkb$' newest_backup $n
        not on $n 'systemctl is-enabled raftkv-backup.timer'
    done
    not on 1 'sudo raftkv acl token list | grep "Scheduled backups"'
    on 1 "sudo raftkv snapshot verify $(newest_backup 1) --encryption-key-file /etc/raftkv/private/encryption.keys"
}

# The unit is adapted as its comment says. The program is a development node, because that serves /healthz.
machine_for_programs_runs_an_app() {
    local commands
    on 1 'sudo raftkv kv put config/shop-prod/settings.yaml "pool: 20"
        sudo raftkv app set shop/prod --layer config/shop-prod/settings.yaml --steps 1,100%'
    commands=$(manual_commands guides/apps.md invite-app)
    on 1 "$commands"
    not on $APP 'systemctl is-active raftkvd || systemctl is-enabled raftkvd'
    refused $APP 'Permission denied' 'sudo raftkv kv get greeting'
    install /dev/stdin "$SYSTEMS/$APP/root/usr/local/bin/shop" <<'END'
#!/bin/sh
exec raftkvd --dev --client-listen 10.0.0.20:8080 --peer-listen 127.0.0.1:8380
END
    on $APP 'sed -e "s|/etc/raftkv/shop.token|/etc/raftkv/apps/shop/prod.token|" -e "/RAFTKV_CA=/d; /RAFTKV_ADDR=/d" \
            /usr/share/doc/raftkv/deploy/shop.service | sudo tee /etc/systemd/system/shop.service
        sudo systemctl enable --now shop'
    eventually says '^Healthy: +1 of 1' on 1 'sudo raftkv app status shop/prod'
}

# The writer finds the members through client.env, and records only the writes that were acknowledged.
writes_begin() {
    install /dev/stdin "$SYSTEMS/$APP/root/usr/local/bin/writer" <<'END'
#!/bin/bash
for ((i = 1; ; i++)); do
    timeout 10 raftkv kv put "written/$i" "value-$i" && printf 'written/%s\tvalue-%s\n' $i $i >>/srv/acknowledged
    read -r -t 0.1 <> <(:) # limits the rate of writes
done
END
    on 1 'echo "key_prefix \"written/\" { policy = \"write\" }" | sudo raftkv acl policy create writer -
        sudo raftkv acl token create --policy writer | ssh 10.0.0.20 "cat >writer.token"'
    on $APP 'sudo touch /srv/acknowledged
        sudo systemd-run --unit=writer --setenv=RAFTKV_TOKEN_FILE=/home/admin/writer.token writer'
    writes_continue
}

dns_flag_serves_the_app() {
    not on $APP 'drill -t -p 8600 shop-prod.service.consul @10.0.0.1'
    on 1 'sudo raftkv cluster init n1=10.0.0.1 --dns'
    eventually says 'A\s+10\.0\.0\.20$' on $APP 'drill -p 8600 shop-prod.service.consul @10.0.0.1'
    writes_continue
}

# n5 is invited with a copy of the private folder, and gets a short-lived certificate.
cluster_grows_to_five() {
    systems_create 4 5
    on 1 'sudo tar -C /etc/raftkv -c private | ssh 10.0.0.20 tar -x'
    on 1 'sudo raftkv cluster invite n4=10.0.0.4 | ssh 10.0.0.4 sudo raftkv cluster join'
    voters_are 'n1 n2 n3 n4'
    on $APP 'raftkv cluster invite n5=10.0.0.5 --private ./private --days 5 | ssh 10.0.0.5 sudo raftkv cluster join'
    voters_are 'n1 n2 n3 n4 n5'
    for n in 4 5; do
        eventually says 'A\s+10\.0\.0\.20$' on $APP "drill -p 8600 shop-prod.service.consul @10.0.0.$n"
    done
    writes_continue
}

first_machine_is_lost_while_it_leads() {
    eventually on 1 'sudo raftkv leader transfer n1'
    system_destroy 1
    writes_continue
    eventually refused $APP '^FAIL +n1 ' 'raftkv doctor --token-file private/management.token'
}

first_machine_is_replaced() {
    local commands
    systems_create 1
    on $APP 'tar -c private | ssh 10.0.0.1 sudo tar -C /etc/raftkv -x --no-same-owner'
    commands=$(manual_commands operations/membership.md replace-first)
    on 1 "$commands"
    voters_are 'n1 n2 n3 n4 n5'
    every_member_stores_backups
    writes_continue
}

certificate_is_renewed_without_a_restart() {
    local before
    before=$(node_pid 5)
    says 'n5 has a new certificate' on 1 'sudo raftkv cluster invite n5=10.0.0.5 | ssh 10.0.0.5 sudo raftkv cluster join'
    cluster_is_healthy
    test "$(node_pid 5)" = "$before"
    writes_continue
}

restarted_systems_return_to_the_cluster() {
    for n in 1 5; do
        system_restart $n
        eventually on $n "raftkv status --check --addr 10.0.0.$n"
        writes_continue
    done
    cluster_is_healthy
}

no_acknowledged_write_is_lost() {
    on $APP 'sudo systemctl stop writer'
    for n in 1 2 3 4 5; do
        eventually member_has_acknowledged_writes $n
    done
}

restarted_machine_for_programs_runs_only_its_app() {
    system_restart $APP
    eventually on $APP 'curl --silent --fail http://10.0.0.20:8080/healthz'
    eventually says '^Healthy: +1 of 1' on 1 'sudo raftkv app status shop/prod'
    not on $APP 'systemctl is-active raftkvd'
    # This comes last, because an instance whose program has exited stays critical for a minute.
    says '^20$' on $APP 'sudo raftkv app run shop/prod --port 0 --no-restart -- printenv POOL'
}

machine_for_services_gets_a_proxy() {
    on 1 'sudo raftkv cluster invite --service web | ssh 10.0.0.20 sudo raftkv cluster join'
    on $APP 'systemctl is-enabled raftkv-proxy'
    not on 2 'systemctl is-enabled raftkv-proxy || systemctl is-active raftkv-proxy'
    eventually says shop on $APP 'curl --silent --fail localhost:8500/v1/catalog/services'
    eventually on $APP 'sudo test -s /var/lib/raftkv-proxy/members'
    on $APP 'curl --silent --fail -X PUT localhost:8500/v1/session/create'
    on $APP 'cd /etc/raftkv && echo unknown | sudo install -b -o raftkv -m 600 /dev/stdin proxy.token'
    says 'ACL not found' on $APP 'curl --silent -X PUT localhost:8500/v1/session/create'
    on $APP 'sudo mv /etc/raftkv/proxy.token~ /etc/raftkv/proxy.token'
}

proxy_on_a_member_has_its_own_user() {
    local service grants=
    for service in web mail; do
        grants+=" --service $service"
        on 1 "sudo raftkv cluster invite $grants | ssh 10.0.0.2 sudo raftkv cluster join --port 8501"
        says '^raftkv-proxy$' on 2 'systemctl show --value --property=User raftkv-proxy'
        on 2 "curl --silent --fail -X PUT localhost:8501/v1/kv/locks/$service/a"
    done
}

node_with_a_key_is_refused_and_its_data_can_be_kept() {
    local before advice='raftkv snapshot save FILE.*raftkv snapshot restore FILE --keep-tokens'
    systems_create $SINGLE
    on $SINGLE 'raftkv kv put mine precious'
    before=$(node_pid $SINGLE)
    refused 1 "$advice" 'sudo raftkv cluster invite n6=10.0.0.30 | ssh 10.0.0.30 sudo raftkv cluster join'
    voters_are 'n1 n2 n3 n4 n5'
    refused $SINGLE 'stop the node, move' 'sudo raftkv cluster init own=10.0.0.30'
    refused $SINGLE "$advice" 'sudo raftkv cluster init own=10.0.0.30'
    test "$(node_pid $SINGLE)" = "$before"
    says '^raftkv.conf$' on $SINGLE 'ls -A /etc/raftkv | xargs'
    on $SINGLE 'raftkv snapshot save old.rkb
        sudo systemctl stop raftkvd
        sudo sh -c "mkdir /srv/old && mv /var/lib/raftkv/* /srv/old"
        sudo raftkv cluster init own=10.0.0.30
        sudo raftkv snapshot restore old.rkb --keep-tokens'
    says '^precious$' on $SINGLE 'sudo raftkv kv get mine'
    eventually says 'rkb$' newest_backup $SINGLE
}

steps=(
    systems_boot_and_install_the_package
    three_commands_give_a_healthy_cluster
    unused_nodes_are_set_aside_and_secrets_are_private
    every_member_stores_backups
    machine_for_programs_runs_an_app
    writes_begin
    dns_flag_serves_the_app
    cluster_grows_to_five
    first_machine_is_lost_while_it_leads
    first_machine_is_replaced
    certificate_is_renewed_without_a_restart
    restarted_systems_return_to_the_cluster
    no_acknowledged_write_is_lost
    restarted_machine_for_programs_runs_only_its_app
    machine_for_services_gets_a_proxy
    proxy_on_a_member_has_its_own_user
    node_with_a_key_is_refused_and_its_data_can_be_kept
)
for name in "${steps[@]}"; do
    step "$name"
    grep -q "^ok $name," "$RESULTS" || { journals_print; break; }
done

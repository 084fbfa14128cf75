#!/bin/bash
# installed.sh -- tests the package's lifecycle under systemd; each step builds on the previous one. It purges
# node data, so it runs only in the network-isolated container of bare_debian.sh.
set -u
if [ "$0" != /srv/installed.sh ] || [ "$(systemd-detect-virt --container)" != systemd-nspawn ]; then
    echo "installed.sh: run bare_debian.sh instead" >&2
    exit 1
fi
# shellcheck source-path=SCRIPTDIR source=lib.sh
. /srv/lib.sh
export DEBIAN_FRONTEND=noninteractive RK_LOOPBACK_ONLY=1
RESULTS=/srv/results
CONF=/etc/raftkv/raftkv.conf
EXAMPLES=/usr/share/doc/raftkv/deploy
CLIENTS=/usr/share/raftkv/clients
DROP_INS=/etc/systemd/system/raftkvd.service.d
TIMER_DROP_INS=/etc/systemd/system/raftkv-backup.timer.d
BACKUPS=/var/lib/raftkv-backups
MEMBERS=n1=127.0.0.1:8300,n2=n2.test:8320,n3=n3.test:8330

unit() {
    systemctl show --value --property="$1" raftkvd
}

journal() {
    journalctl --quiet --output=cat --identifier=raftkvd "$@"
}

ask() { # PATH [FLAG...]
    curl --silent --show-error --fail --max-time 60 "http://127.0.0.1:8500$1" "${@:2}"
}

restart() {
    systemctl daemon-reload
    systemctl restart raftkvd
    eventually says ^ready unit StatusText
}

# Runs before the package brings the libraries.
portable_tarball_runs_without_the_libraries() {
    not says libmicrohttpd ldconfig --print-cache
    mkdir /srv/portable
    tar -C /srv/portable -xf /srv/portable.tar.gz --strip-components=1
    systemd-run --unit=portable --property=DynamicUser=yes --service-type=notify /srv/portable/raftkvd --dev
    eventually /srv/portable/raftkv status --check
    /srv/portable/raftkv kv put greeting portable
    says ^portable /srv/portable/raftkv kv get greeting
    systemctl stop portable
}

installing_starts_a_node_that_answers() {
    apt-get -qy --no-install-recommends install /srv/old.deb
    says ^ok ask /healthz
    eventually says ^ready unit StatusText
    raftkv kv put greeting hello
    systemctl is-enabled raftkvd
    says '^raftkv$' stat -c %U "/proc/$(unit MainPID)"
    says '^directory raftkv 700$' stat -c '%F %U %a' /var/lib/raftkv
}

system_has_no_compiler() {
    find / -xdev -xtype f -executable \
        \( -name cc -o -name cc1 -o -name '*gcc' -o -name 'gcc-[0-9]*' -o -name 'clang*' \) | not grep .
}

files_are_where_debian_looks() {
    man -w raftkv raftkvd raftkv.conf
    says raftkv bash -c '. /usr/share/bash-completion/completions/raftkv && complete -p raftkv'
    says '^#compdef raftkv' head -n 1 /usr/share/zsh/vendor-completions/_raftkv
    test -s /usr/share/fish/vendor_completions.d/raftkv.fish
    ls $CLIENTS/go/{go.mod,instance.go} $CLIENTS/python/{README.md,pyproject.toml,raftkv/__init__.py}
    test "$(raftkvd --version)" = "raftkvd $(dpkg-query --show raftkv | cut -f 2)"
}

page_and_metrics_are_served() {
    says '<title>' ask /ui/
    says '^# TYPE raftkv_' ask /metrics
    test -s $EXAMPLES/grafana/raftkv.json
    grep -rq 'alert:' $EXAMPLES/prometheus
}

ordinary_user_runs_both_programs_from_another_folder() {
    useradd --create-home guest
    local as_guest=(runuser -u guest -- env -C /home/guest)
    says ^hello "${as_guest[@]}" raftkv kv get greeting
    not "${as_guest[@]}" ls /var/lib/raftkv
    systemd-run --unit=own --uid=guest --working-directory=/home/guest --service-type=notify \
        raftkvd --client-listen 127.0.0.1:8501 --peer-listen 127.0.0.1:8301
    eventually "${as_guest[@]}" raftkv status --check --addr 127.0.0.1:8501
    systemctl stop own
    test -f /home/guest/raftkv-data/raft.db
}

confined_node_runs_checks_and_serves_dns() {
    printf '%s\n' 'dns-listen = 127.0.0.1:8600' 'check-targets = 127.0.0.0/8' >>$CONF
    restart
    systemd-analyze security --threshold=13 raftkvd
    grep -E '^Seccomp:\s2' "/proc/$(unit MainPID)/status"
    systemd-run --unit=web --service-type=notify raftkvd --dev --client-listen 127.0.0.1:8502 \
        --peer-listen 127.0.0.1:8302
    ask /v1/agent/service/register -X PUT -d '{"Name": "web", "Address": "127.0.0.1", "Port": 8502,
        "Check": {"HTTP": "http://127.0.0.1:8502/healthz", "Interval": "1s"}}'
    eventually says '"Status": ?"passing"' ask /v1/health/checks/web
    says 'IN\sA\s127.0.0.1' drill -p 8600 web.service.consul @127.0.0.1
    says 'SRV\s.* 8502 ' drill -t -p 8600 web.service.consul @127.0.0.1 SRV
}

journal_has_priorities() {
    not systemd-run --wait raftkvd --no-such-flag
    eventually says '^raftkvd: .*no-such-flag' journal --priority=err
    eventually says '^time=.*event=started' journal --priority=info..info
}

# Purging keeps the backups and the timer's stamp, which purging_leaves_no_file would find.
backup_traces_remove() {
    systemctl disable --now raftkv-backup.timer || true
    systemctl stop raftkv-backup.service || true
    rm -rf $BACKUPS /etc/raftkv/backup.env $TIMER_DROP_INS /var/lib/systemd/timers/stamp-raftkv-backup.timer
    systemctl daemon-reload
}

backup_timer_saves_and_rotates_once_enabled() {
    local old=$BACKUPS/raftkv-20000101T000000Z.rkb
    trap backup_traces_remove EXIT
    not systemctl is-enabled raftkv-backup.timer
    not systemctl is-active raftkv-backup.timer
    timeout 50 systemctl start raftkv-backup.service
    says '^directory raftkv 700$' stat -c '%F %U %a' $BACKUPS
    mv $BACKUPS/raftkv-*.rkb $old

    echo BACKUP_KEEP=1 >/etc/raftkv/backup.env
    mkdir $TIMER_DROP_INS
    printf '[Timer]\nOnActiveSec=1s\nAccuracySec=1ms\nRandomizedDelaySec=0\n' >$TIMER_DROP_INS/soon.conf
    systemctl daemon-reload
    systemctl enable --now raftkv-backup.timer
    eventually test ! -e $old
    eventually says '^inactive$' systemctl show --value --property=ActiveState raftkv-backup.service
    says '^greeting:1:hello$' raftkv kv grep hello --from-snapshot $BACKUPS/raftkv-*.rkb
}

upgrade_keeps_data_and_configuration_and_restarts_in_order() {
    local before
    before=$(unit MainPID)
    apt-get -qy install /srv/new.deb
    says ^ready unit StatusText
    test "$(unit MainPID)" != "$before"
    eventually says event=stopped journal "_PID=$before"
    says ^hello raftkv kv get greeting
    grep ^dns-listen $CONF
}

upgrade_is_refused_if_the_node_would_not_start() {
    /srv/refused_settings.sh /etc/raftkv dpkg --install /srv/new.deb
    not says . dpkg --audit
}

watchdog_restarts_a_node_that_hangs() {
    mkdir -p $DROP_INS
    printf '[Service]\nWatchdogSec=3s\nWatchdogSignal=KILL\nRestartSec=0\n' >$DROP_INS/soon.conf
    restart
    kill -STOP "$(unit MainPID)"
    eventually says '^[1-9]' unit NRestarts
    rm $DROP_INS/soon.conf
    restart
}

credentials_give_the_node_tls() {
    mkdir -m 700 /etc/raftkv/tls
    cd /etc/raftkv/tls || exit
    raftkv tls init
    raftkv tls cert node
    cp $EXAMPLES/raftkvd-tls.conf $DROP_INS/
    restart
    says ^hello raftkv kv get greeting --addr https://127.0.0.1:8500 --ca ca.pem
    not ask /v1/kv/greeting
    systemctl reload raftkvd
    rm -r $DROP_INS /etc/raftkv/tls
}

removing_stops_the_node_and_keeps_its_data() {
    dpkg --remove raftkv
    says '^0$' unit MainPID
    test ! -e /usr/bin/raftkvd
    grep ^dns-listen $CONF
    dpkg --install /srv/new.deb
    says ^hello raftkv kv get greeting
}

purging_leaves_no_file() {
    install -D /dev/null $CLIENTS/python/raftkv/__pycache__/module.pyc
    dpkg --purge raftkv
    not says . find /etc /usr /var/lib /var/log -name '*raftkv*'
}

# Up to version 0.5.0, raftkv.conf was a conffile. The --refuse options undo any that the system's dpkg.cfg forces.
upgrade_from_a_conffile_asks_nothing() {
    local package
    cd "$(mktemp -d)" || return
    install -D -m 644 /dev/null model$CONF
    install -d -m 755 model/DEBIAN
    echo $CONF >model/DEBIAN/conffiles
    printf '%s\n' 'Package: raftkv' 'Version: 0.1' 'Architecture: all' 'Maintainer: none' 'Description: model' \
        >model/DEBIAN/control
    dpkg-deb --build model
    dpkg --install model.deb
    echo 'node-id = mine' | tee own.conf >$CONF
    for package in old new; do
        dpkg --refuse-confold,confdef --install /srv/$package.deb
        cmp own.conf $CONF
    done
    purging_leaves_no_file
}

first_of_three_starts_and_says_what_it_waits_for() {
    echo '127.0.0.1 n2.test n3.test' >>/etc/hosts
    mkdir /etc/raftkv
    printf '%s\n' 'node-id = n1' "initial-cluster = $MEMBERS" >$CONF
    apt-get -qy install /srv/new.deb
    systemctl is-active raftkvd
    says '^waiting: .' unit StatusText
}

# Whether it leads or forwards, a write needs a connection of its own to a peer.
confined_node_resolves_the_names_of_its_peers() {
    for i in 2 3; do
        systemd-run --unit=n$i --service-type=notify raftkvd --node-id n$i --data-dir /srv/n$i \
            --initial-cluster $MEMBERS --client-listen 127.0.0.1:85${i}0 --peer-listen 127.0.0.1:83${i}0
    done
    eventually says ^ready unit StatusText
    raftkv kv put greeting 'to three'
}

failed_start_and_missing_node_are_explained() {
    systemctl stop n2 n3
    dpkg --purge raftkv
    mkdir -p /etc/raftkv
    echo 'no-such-setting = 1' >$CONF
    says 'did not start.*journalctl' sh -c 'dpkg --install /srv/new.deb 2>&1'
    says 'default address.*RAFTKV_ADDR' sh -c '! raftkv status 2>&1'
    not says 'default address' sh -c '! raftkv status --addr 127.0.0.1 2>&1'
}

# Prints a code block of the installed deployment guide, for root and with loopback addresses.
guide_block() { # NAME
    awk -v name="<!-- block: $1 -->" '/^```/ { shown = last == name; last = ""; next } { last = $0 } shown' \
        $EXAMPLES/../docs/operations/manual-setup.md | sed -e 's/^sudo //' -e 's/10\.0\.0\./127.0.0./g'
}

# The packaged service is n1. The app's program is a development node, because that serves /healthz.
deployment_guide_leads_to_an_app_that_survives_a_bad_change() {
    cd "$(mktemp -d)" || exit
    eval "$(guide_block keys)"
    guide_block configuration >raftkv.conf
    eval "$(guide_block install)"
    for i in 2 3; do
        systemd-run --same-dir --service-type=notify raftkvd --config $CONF --node-id n$i --data-dir n$i \
            --client-listen 127.0.0.$i:8500 --peer-listen 127.0.0.$i:8300 --tls-cert n$i.pem --tls-key n$i-key.pem \
            --audit-log audit$i.log
    done
    for i in 1 2 3; do
        eventually raftkv status --check --ca ca.pem --addr 127.0.0.$i
    done
    eval "$(guide_block bootstrap)"
    eventually raftkv encryption status
    raftkv acl token create --app probe
    eval "$(guide_block define-app)"

    install /dev/stdin /usr/local/bin/shop <<'END'
#!/bin/sh
[ "$POOL" -gt 0 ] && exec raftkvd --dev --client-listen 127.0.0.1:8080 --peer-listen 127.0.0.1:8380
END
    sed 's/10\.0\.0\./127.0.0./g' $EXAMPLES/shop.service >shop.service
    eval "$(guide_block install-app)"
    eventually says '^Healthy: +1 of 1' raftkv app status shop/prod
    raftkv kv put config/shop-prod/settings.yaml 'pool: 0'
    eventually says '^Held back: +pool' raftkv app status shop/prod
    eventually says '^Healthy: +1 of 1' raftkv app status shop/prod
    systemctl stop shop
    not systemctl is-failed shop
    says '^Healthy: +0 of 0' raftkv app status shop/prod
}

step portable_tarball_runs_without_the_libraries
step installing_starts_a_node_that_answers
step system_has_no_compiler
step files_are_where_debian_looks
step page_and_metrics_are_served
step ordinary_user_runs_both_programs_from_another_folder
step confined_node_runs_checks_and_serves_dns
step journal_has_priorities
step backup_timer_saves_and_rotates_once_enabled
step upgrade_keeps_data_and_configuration_and_restarts_in_order
step upgrade_is_refused_if_the_node_would_not_start
step watchdog_restarts_a_node_that_hangs
step credentials_give_the_node_tls
step removing_stops_the_node_and_keeps_its_data
step purging_leaves_no_file
step upgrade_from_a_conffile_asks_nothing
step first_of_three_starts_and_says_what_it_waits_for
step confined_node_resolves_the_names_of_its_peers
step failed_start_and_missing_node_are_explained
step deployment_guide_leads_to_an_app_that_survives_a_bad_change
not grep -q ^FAIL $RESULTS || journalctl --unit=raftkvd --unit=raftkv-backup --lines=40 | sed 's/^/    /'
echo "all has run"

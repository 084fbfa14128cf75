# systems.sh -- boots overlays of the directory IMAGE in a private network. System N has the address 10.0.0.N.
# Sourced, bash.
# shellcheck shell=bash
declare IMAGE SYSTEMS CGROUP

network_create() {
    mount -t tmpfs tmpfs /run # for the names of the network namespaces
    ip link add switch up type bridge
}

system_pid() { # N
    grep -sm 1 . "$(cat "$SYSTEMS/$1/cgroup")/payload/init.scope/cgroup.procs"
}

# on N COMMANDS: runs the shell commands as the user admin, with no RAFTKV_* variable.
on() {
    { local - && set +x; } 2>/dev/null # the call is already traced
    env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin timeout 180 nsenter --target "$(system_pid "$1")" --all \
        runuser -u admin -- env -C /home/admin PATH=/usr/bin:/bin bash -e -o pipefail -c "$2"
}

# refused N PATTERN COMMANDS: the commands fail, and a line of their output matches.
refused() {
    local said
    ! said=$(on "$1" "exec 2>&1; $3") && grep -qE -- "$2" <<<"$said"
}

system_start() { # N
    local cgroup
    cgroup=$(mktemp -d "$CGROUP/system-XXXXXX")
    chmod 755 "$cgroup"
    echo "$cgroup" >"$SYSTEMS/$1/cgroup"
    system_boot "$cgroup" "$SYSTEMS/$1/root" --network-namespace-path="$SYSTEMS/$1/network" &>"$SYSTEMS/$1/console" &
}

system_is_up() { # N
    system_pid "$1" && on "$1" 'systemctl is-active multi-user.target ssh'
}

system_is_down() { # N
    grep -qx 'populated 0' "$(cat "$SYSTEMS/$1/cgroup")/cgroup.events"
}

# Boots new systems.
systems_boot() { # N...
    local n root
    for n in "$@"; do
        root=$SYSTEMS/$n/root
        mkdir -p "$SYSTEMS/$n"/{root,upper,work}
        mount -t overlay overlay -o "lowerdir=$IMAGE,upperdir=$SYSTEMS/$n/upper,workdir=$SYSTEMS/$n/work" "$root"
        echo "m$n" >"$root/etc/hostname"
        printf '127.0.0.1 localhost\n127.0.1.1 m%s\n' "$n" >"$root/etc/hosts"
        ip netns add "m$n"
        touch "$SYSTEMS/$n/network"
        mount --bind "/run/netns/m$n" "$SYSTEMS/$n/network" # system_boot hides /run
        ip link add "m$n" up master switch type veth peer name eth0 netns "m$n"
        ip -n "m$n" address add "10.0.0.$n/24" dev eth0
        # A replacement gets the same MAC address, so that nobody waits for an ARP entry to expire.
        ip -n "m$n" link set eth0 address "02:00:00:00:00:$(printf %02d "$n")" up
        ip -n "m$n" link set lo up
        system_start "$n"
    done
    for n in "$@"; do
        eventually system_is_up "$n"
    done
}

# The link goes first, so that the other systems get no reset or other sign of the failure.
system_destroy() { # N
    ip link delete "m$1"
    kill -KILL "$(system_pid "$1")"
    eventually system_is_down "$1"
    ip netns delete "m$1"
    umount "$SYSTEMS/$1"/{root,network}
    rm -r "${SYSTEMS:?}/$1"
}

system_restart() { # N
    on "$1" 'sudo systemctl --no-block poweroff' || true # the shutdown may kill the command
    eventually system_is_down "$1"
    system_start "$1"
    eventually system_is_up "$1"
}

journals_print() {
    local system
    for system in "$SYSTEMS"/*/; do
        on "$(basename "$system")" 'sudo journalctl --unit="raftkv*" --unit=shop --unit=writer --lines=10' ||
            tail "$system/console"
    done 2>&1 | cut -c 1-300 | sed 's/^/    /'
}

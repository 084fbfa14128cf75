#!/bin/bash
# machines.sh -- the steps of bare_debian.sh, which starts this as the first process of new namespaces and sets
# WORK, FOLDER, MIRROR, CGROUP, CODENAME and MODE.
# shellcheck disable=SC2317 # step calls them
set -u
[ $$ -eq 1 ] || { echo "machines.sh: run bare_debian.sh instead" >&2; exit 1; }
top=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source-path=SCRIPTDIR source=lib.sh
. "$top/tests/package/lib.sh"
umask 022
systems=${FOLDER:-$WORK}/$CODENAME
mount -t tmpfs tmpfs "$WORK" && mkdir -p "$systems" && cd "$systems" || exit 1
RESULTS=$WORK/results
APT=(apt-get -q -y --no-install-recommends)

# inside [--offline] MACHINE COMMAND...: runs the command in a chroot with a clean environment. It shares the
# host's network, for the mirror; with --offline it has only a private loopback interface.
inside() {
    local network=()
    if [ "$1" = --offline ]; then
        network=(--net sh -ec 'ip link set lo up; exec "$@"' sh)
        shift
    fi
    # shellcheck disable=SC2016 # for the inner shell
    env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root DEBIAN_FRONTEND=noninteractive RK_LOOPBACK_ONLY=1 \
        http_proxy="${http_proxy:-}" no_proxy=localhost,127.0.0.1 CONFIGURE_FLAGS="${CONFIGURE_FLAGS:-}" \
        unshare --mount "${network[@]}" sh -ec 'mount --bind "$1" "$1"; mount -t proc proc "$1/proc"
            mount -t devpts devpts "$1/dev/pts"; exec chroot "$@"' sh "$@"
}

debian_is_bootstrapped() {
    [ ! -d target ] || return 0
    [ -x builder/usr/bin/apt-get ] || debootstrap --variant=minbase "$CODENAME" builder "$MIRROR"
    cp /etc/hosts builder/etc/hosts
    # No daemon may start on this machine's network.
    printf '#!/bin/sh\nexit 101\n' >builder/usr/sbin/policy-rc.d
    chmod +x builder/usr/sbin/policy-rc.d
    printf 'Acquire::Languages "none";\n' >builder/etc/apt/apt.conf.d/no-languages
    echo 'man-db man-db/auto-update boolean false' | inside builder debconf-set-selections
    cp -a builder target
}

target_gets_systemd() {
    inside target "${APT[@]}" install systemd-sysv dbus curl ldnsutils lintian
}

source_is_copied() {
    rm -rf builder/source
    mkdir builder/source
    tar -C "$top" -c --anchored --exclude={./.git,'./build*',./autom4te.cache,./configure} \
        --exclude={./aclocal.m4,./Makefile.in,'./config.*'} . | tar -C builder/source -x --no-same-owner
}

cluster_is_simulated() {
    inside builder /source/scripts/simulate_cluster.sh
}

cluster_is_simulated_with_tls() {
    inside --offline builder /source/scripts/simulate_cluster.sh --tls
}

http_tests_pass() {
    inside builder "${APT[@]}" install python3 openssl iproute2
    inside --offline builder make -s -C /source/build -j"$(nproc)" check-http
}

arm64_tools_are_installed() {
    inside builder dpkg --add-architecture arm64
    inside builder "${APT[@]}" update
    inside builder "${APT[@]}" install autoconf automake make gcc-aarch64-linux-gnu libc6-dev-arm64-cross qemu-user \
        python3 openssl ca-certificates {pkgconf,check,zlib1g-dev}:arm64 \
        lib{sqlite3,microhttpd,curl4-openssl,gnutls28,jansson,msgpack,unistring,yaml}-dev:arm64
}

arm64_unit_tests_pass() {
    inside --offline builder /source/tests/portability/arm64.sh
}

all_tests_pass() {
    inside builder /source/scripts/check.sh
}

package_is_built() { # NAME [FLAG...]
    inside builder /source/scripts/package.sh --build /source/build --output /srv "${@:2}"
    mv builder/srv/raftkv_*.deb "target/srv/$1.deb"
}

packages_are_built() {
    inside builder "${APT[@]}" install debhelper
    package_is_built old
    package_is_built new --suffix +1
    inside target "${APT[@]}" install --download-only /srv/old.deb
}

lintian_has_no_errors_or_warnings() {
    inside target runuser -u nobody -- lintian --fail-on error,warning /srv/old.deb
}

# On a copy, so that a target that is kept never had the package.
target_boots_and_ends() {
    cp -a target "$WORK/booted"
    rm "$WORK/booted/usr/sbin/policy-rc.d"
    cp "$top"/tests/package/{installed.sh,lib.sh} "$WORK/booted/srv/"
    cp "$top/tests/package/installed.service" "$WORK/booted/etc/systemd/system/"
    echo "$BASHPID" >"$CGROUP/cgroup.procs"
    # systemd-nspawn treats the cgroup of process 1 as the root cgroup.
    unshare --mount --cgroup --pid --fork --mount-proc sh -ec 'mount -t tmpfs tmpfs /run
        mount -t tmpfs tmpfs /sys/fs/cgroup; mount -t cgroup2 cgroup2 /sys/fs/cgroup; "$@"; exit' sh \
        env -u NOTIFY_SOCKET systemd-nspawn --directory "$WORK/booted" --private-network --register=no \
        --keep-unit --link-journal=no --resolv-conf=off --boot systemd.unit=installed.service \
        systemd.setenv=RK_LOOPBACK_ONLY=1
    grep -qx 'all has run' "$WORK/booted/srv/log"
}

finish() {
    wait
    awk '{ n[$1]++ } END { printf "%d passed, %d failed, %d skipped\n", n["ok"], n["FAIL"], n["skipped"]
        exit n["FAIL"] > 0 }' "$RESULTS"
    exit
}

# A step without which the later ones cannot run.
needed() {
    step "$1"
    grep -q "^ok $1," "$RESULTS" || finish
}

needed debian_is_bootstrapped
needed source_is_copied
if [ "$MODE" = arm64 ]; then
    needed arm64_tools_are_installed
    step arm64_unit_tests_pass
    finish
fi
step target_gets_systemd &
needed cluster_is_simulated
step cluster_is_simulated_with_tls
wait
case $MODE in
http) step http_tests_pass ;;
check) step all_tests_pass ;;
esac
needed packages_are_built
step lintian_has_no_errors_or_warnings
if [ -n "$CGROUP" ]; then
    step target_boots_and_ends
    tee -a "$RESULTS" <"$WORK/booted/srv/log"
else
    echo "skipped the installation: systemd needs a cgroup2, and none can be made here" | tee -a "$RESULTS"
fi
finish

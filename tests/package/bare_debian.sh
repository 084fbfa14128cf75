#!/bin/bash
# bare_debian.sh [--release 12|13] [--http|--check[-all]|--arm64|--tarball FILE|--drill DIR] [--folder DIR] -- tests this tree on a
# minimal Debian system, which debootstrap installs from the host's mirror. Ends with "N passed, N failed, N skipped".
#
# One copy of the system, "builder", runs scripts/simulate_cluster.sh, plain and with TLS, and builds the package.
# Another, "target", has no compiler; it boots its own systemd without a network and runs installed.sh.
# Then cluster.sh sets up a cluster on several copies of the target, in a private network.
#
#   --release N     the Debian release, independent of the host's; the default is 12
#   --http          also runs the HTTP, TLS and contract tests (make check-http)
#   --check         also runs scripts/check.sh
#   --check-all     also runs scripts/check.sh --all
#   --arm64         instead cross-compiles for arm64 and runs the unit tests under qemu-user
#   --tarball FILE  builds FILE instead of this tree, and applies the checks of `make distcheck` to that build
#   --drill DIR     instead runs drill.sh with old.deb, new.deb, old.tar.gz and new.tar.gz (portable) from DIR
#   --folder DIR    keeps the systems in DIR/CODENAME and reuses them; by default they take about 2.5 GB of memory
#
# CONFIGURE_FLAGS are passed to configure. The test is skipped without root, a mirror, debootstrap or
# systemd-container. Everything runs in mount and PID namespaces that end with this script.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source-path=SCRIPTDIR source=../../scripts/lib.sh
. "$here/../../scripts/lib.sh"

usage="usage: bare_debian.sh [--release 12|13] [--http|--check[-all]|--arm64|--tarball FILE|--drill DIR] [--folder DIR]"
export CODENAME=bookworm CACHE='' MODE='' TARBALL='' DRILL='' FOLDER='' MIRROR='' CGROUP='' WORK=''
while [ $# -gt 0 ]; do
    case $1 in
    --release)
        shift
        case ${1:-} in
        12) CODENAME=bookworm ;;
        13) CODENAME=trixie ;;
        *) die "--release must be 12 or 13" ;;
        esac
        ;;
    --http | --check | --check-all | --arm64)
        [ -z "$MODE" ] || die "$usage"
        MODE=${1#--}
        ;;
    --tarball) TARBALL=$(realpath -e -- "${2:?--tarball needs a file}") && shift || exit 1 ;;
    --drill) DRILL=$(realpath -e -- "${2:?--drill needs a directory}") && shift || exit 1 ;;
    --folder) FOLDER=$(realpath -e -- "${2:?--folder needs a directory}") && shift || exit 1 ;;
    *) die "$usage" ;;
    esac
    shift
done
[ -z "$MODE" ] || [ -z "$TARBALL" ] || die "$usage"
[ -z "$DRILL" ] || [ -z "$MODE$TARBALL" ] || die "$usage"
CACHE=$(cache_directory)/debian/$CODENAME

skip() {
    printf 'skipped: %s\n0 passed, 0 failed, 1 skipped\n' "$*"
    exit 0
}

mirror_find() {
    # shellcheck disable=SC2016 # apt fills it in
    MIRROR=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | head -n 1)
    [ -n "$MIRROR" ] || skip "apt knows no Debian mirror; apt-get update may help"
    eval "$(apt-config shell http_proxy Acquire::http::Proxy)"
    export http_proxy
    /usr/lib/apt/apt-helper download-file "${MIRROR}dists/$CODENAME/InRelease" "$WORK/release" &>/dev/null ||
        skip "the mirror does not serve $CODENAME"
}

# Creates a child of our cgroup. The booted systemd sees and manages only that child.
cgroup_make() {
    local mounted
    mounted=$(findmnt --first-only --noheadings --types cgroup2 --output TARGET) || return 0
    CGROUP=$(mktemp -d "$mounted$(sed -n 's/^0:://p' /proc/self/cgroup)/raftkv-XXXXXX") || return 0
    chmod 755 "$CGROUP"
}

# unshare waits for its child, which exits only when its namespace is empty.
clean_up() {
    local job
    trap '' INT TERM HUP
    for job in $(jobs -pr); do
        pkill -KILL -P "$job" || kill -KILL "$job" || true
    done
    wait
    [ -z "$CGROUP" ] || find "$CGROUP" -type d -delete
    rm -rf "$WORK"
}

[ "$(id -u)" -eq 0 ] || skip "needs root"
for tool in apt-get debootstrap systemd-nspawn ip pkill; do
    command -v $tool >/dev/null || skip "needs $tool"
done
unshare --mount --pid --net --cgroup --fork true || skip "namespaces cannot be made here"
WORK=$(mktemp -d "${TMPDIR:-/tmp}/raftkv-bare-XXXXXX")
trap clean_up EXIT
trap 'exit 130' INT TERM HUP
mirror_find
cgroup_make
setpriv --pdeathsig KILL unshare --mount --pid --fork --kill-child --mount-proc "$here/machines.sh" &
wait $!

#!/bin/bash
# bare_debian.sh [OPTION...] -- tests this tree on a minimal Debian system, which debootstrap installs from the host's
# mirror. Ends with "N passed, N failed, N skipped".
#
# One copy of the system, "builder", gets the `gcc` and `python3` of the host's PATH, read-only. It runs
# scripts/simulate_cluster.sh, plain and with TLS, and builds the package and the portable tarball.
# Another, "target", has no compiler; it boots its own systemd without a network and runs installed.sh.
# Then cluster.sh sets up a cluster on several copies of the target, in a private network.
#
#   --release N     the Debian release, independent of the host's; the default is 12
#   --http          also runs the HTTP, TLS and contract tests (make check-http)
#   --tarball FILE  builds FILE instead of this tree, and applies the checks of `make distcheck` to that build
#   --thorough      also runs scripts/check.sh --all; with --tarball, it instead runs scripts/check.sh and all of
#                   `make check`, and builds this tree too. The builder gets the host's Node.js for these.
#   --arm64         instead cross-compiles for arm64 and runs the unit tests under qemu-user
#   --drill DIR     instead runs drill.sh with old.deb, new.deb, old.tar.gz and new.tar.gz (portable) from DIR
#   --folder DIR    keeps the systems in DIR/CODENAME and reuses them; by default they take about 2.5 GB of memory
#
# CONFIGURE_FLAGS are passed to configure. The test is skipped without root or a mirror.
# Everything runs in mount and PID namespaces that end with this script.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source-path=SCRIPTDIR source=../../scripts/lib.sh
. "$here/../../scripts/lib.sh"

usage="usage: bare_debian.sh [--release 12|13] [[--http|--tarball FILE] [--thorough]|--arm64|--drill DIR] [--folder DIR]"
export CODENAME=bookworm MODE='' THOROUGH='' TARBALL='' DRILL='' FOLDER=''
export CACHE='' MIRROR='' SECURITY_MIRROR='' CGROUP='' WORK=''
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
    --http | --arm64)
        [ -z "$MODE" ] || die "$usage"
        MODE=${1#--}
        ;;
    --thorough) THOROUGH=yes ;;
    --tarball) TARBALL=$(realpath -e -- "${2:?--tarball needs a file}") && shift || exit 1 ;;
    --drill) DRILL=$(realpath -e -- "${2:?--drill needs a directory}") && shift || exit 1 ;;
    --folder) FOLDER=$(realpath -e -- "${2:?--folder needs a directory}") && shift || exit 1 ;;
    *) die "$usage" ;;
    esac
    shift
done
[ -z "$MODE" ] || [ -z "$TARBALL" ] || die "$usage"
[ "$MODE" != arm64 ] || [ -z "$THOROUGH" ] || die "$usage"
[ -z "$DRILL" ] || [ -z "$MODE$TARBALL$THOROUGH" ] || die "$usage"
CACHE=$(cache_directory)/debian/$CODENAME

skip() {
    printf 'skipped: %s\n0 passed, 0 failed, 1 skipped\n' "$*"
    exit 0
}

mirror_find() {
    # shellcheck disable=SC2016 # apt fills it in
    MIRROR=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | head -n 1)
    [ -n "$MIRROR" ] || skip "apt knows no Debian mirror; apt-get update may help"
    # shellcheck disable=SC2016
    SECURITY_MIRROR=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian-Security' | head -n 1)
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
for tool in apt-get debootstrap systemd-nspawn ip pkill readelf gcc python3; do
    command -v $tool >/dev/null || die "needs $tool"
done
unshare --mount --pid --net --cgroup --fork true || skip "namespaces cannot be made here"
WORK=$(mktemp -d "${TMPDIR:-/tmp}/raftkv-bare-XXXXXX")
trap clean_up EXIT
trap 'exit 130' INT TERM HUP
mirror_find
cgroup_make
setpriv --pdeathsig KILL unshare --mount --pid --fork --kill-child --mount-proc "$here/machines.sh" &
wait $!

#!/bin/sh
# bootstrap.sh [build|test|site|asan|clients|generators|bench|ci] -- installs the packages needed to build and test on Debian 12 or 13.
# Returns at once if none is missing. Servers that it installs are not started, now or at the next boot.
#   build     only what the build and scripts/simulate_cluster.sh need
#   test      only what scripts/check.sh needs without --all
#   site      only MkDocs and what else make site needs
#   asan      also clang and its sanitizers, for scripts/asan.sh
#   clients   also the third-party programs that make check-clients and make check-openapi run
#   generators  also Java, Maven, npm and venv, for make check-generators
#   bench     also unbound, valgrind and the load generators; the benchmarks need Go 1.27 too
#   ci        also the clients, MkDocs, ccache, clang, pip and the linters
set -eu
. "$(dirname "$0")/lib.sh"

build='autoconf automake make gcc libc6-dev pkgconf libsqlite3-dev libmicrohttpd-dev
    libcurl4-openssl-dev libgnutls28-dev libisal-dev libjansson-dev libldns-dev libmsgpack-dev libunistring-dev
    libyaml-dev zlib1g-dev check curl jq'
test='openssl python3 python3-yaml python3-dnspython bind9-dnsutils iproute2 procps ca-certificates json-schema-test-suite'
check="$test universal-ctags mandoc shellcheck binutils patch python3-consul e2fsprogs git clang-format-22"
site='mkdocs python3-cmarkgfm libjs-lunr'
asan='clang-22 libclang-rt-22-dev llvm-22'
ci='ccache xz-utils zsh fish clang-tidy-22 flake8 mypy eslint node-v8-compile-cache
    node-typescript chromium prometheus debootstrap systemd-container musl-tools python3-pip python3-setuptools
    python3-wheel'
clients='knot-dnsutils dnsmasq-base gunicorn haproxy nginx patroni python3-gevent python3-jsonschema
    python3-prometheus-client python3-venv redis-server uwsgi-core uwsgi-plugin-python3'
bench='unbound dnsperf wrk valgrind nftables time'
generators='python3-jsonschema python3-venv'
# These tests need npm, Java and Maven. Use an existing installation if there is one.
command -v npm >/dev/null || clients="$clients nodejs npm" generators="$generators nodejs npm"
command -v javac >/dev/null || generators="$generators default-jdk-headless"
command -v mvn >/dev/null || generators="$generators maven"

command -v dpkg-query >/dev/null || {
    echo "bootstrap.sh: not Debian; docs/operations/installing.md lists the packages to install" >&2
    exit 0
}
# shellcheck disable=SC2086 # lists of words
case ${1:-} in
'') missing=$(packages_missing $build $check) ;;
build) missing=$(packages_missing $build) ;;
test) missing=$(packages_missing $build $test) ;;
site) missing=$(packages_missing $site) ;;
asan) missing=$(packages_missing $build $check $asan) ;;
clients) missing=$(packages_missing $build $check $clients) ;;
generators) missing=$(packages_missing $build $check $generators) ;;
bench) missing=$(packages_missing $build $check $bench) ;;
ci) missing=$(packages_missing $build $check $asan $clients $site $ci) ;;
*) die "usage: bootstrap.sh [build|test|site|asan|clients|generators|bench|ci]" ;;
esac
[ -n "$missing" ] || exit 0

sudo=
if [ "$(id -u)" -ne 0 ]; then
    sudo=sudo
    command -v sudo >/dev/null || die "run as root, or install: $missing"
fi

# Debian starts a server on installation unless policy-rc.d forbids it. An existing policy file is left alone.
servers_hold_back() {
    policy=/usr/sbin/policy-rc.d
    if [ ! -e $policy ] && [ ! -L $policy ]; then
        trap '$sudo rm -f $policy' EXIT
        trap 'exit 130' INT TERM HUP
        printf '#!/bin/sh\nexit 101\n' | $sudo tee $policy >/dev/null
        $sudo chmod 755 $policy
    fi
}

server_disable() {
    if [ -d /run/systemd/system ]; then
        $sudo systemctl -q disable --now "$1"
    else
        $sudo update-rc.d "$1" disable
    fi
}

# Only the servers that this run installs. Those installed earlier may be in use.
servers=
for package in $missing; do
    case $package in
    haproxy | nginx | patroni | prometheus | unbound | redis-server) servers="$servers $package" ;;
    esac
done
[ -z "$servers" ] || servers_hold_back

apt_log=$(mktemp "${TMPDIR:-/tmp}/raftkv-packages-XXXXXX.log")
say "installing $missing"
echo "   the output of apt-get is in $apt_log"
quietly "$apt_log" $sudo apt-get update -q
# shellcheck disable=SC2086
quietly "$apt_log" $sudo env DEBIAN_FRONTEND=noninteractive \
    apt-get -o DPkg::Lock::Timeout=300 install -q -y --no-install-recommends $missing
for server in $servers; do
    server_disable "$server" || say "$server could not be disabled: it may start at the next boot"
done

#!/bin/sh
# bootstrap.sh [MODE] -- installs what is needed to build and test on Debian 12 or 13, apart from the toolchains.
# If one of those is missing or too old, it names it and installs nothing. Returns at once if nothing is missing.
# Servers that it installs are not started, now or at the next boot. Python modules and npm's linters go into the
# cache directory, where tools_enable of lib.sh finds them.
#
#   MODE        installs what is needed by                    toolchains
#   build       the build and scripts/simulate_cluster.sh     C
#   test        scripts/check.sh                              C, Python
#   (none)      scripts/check.sh --all                        C, Python, Node.js
#   site        make site                                     C, Python
#   asan        scripts/asan.sh                               Python
#   clients     make check-clients, check-openapi, check-ui   C, Python, Node.js
#   libraries   make check-libraries, check-frameworks        C, Python, Go
#   generators  make check-generators                         C, Python, Node.js, Go, Java, Maven
#   bench       the benchmarks                                C, Python, Go
#   ci          .ci/run                                       C, Python, Node.js, Go
set -eu
cd "$(dirname "$0")/.."
. scripts/lib.sh

compiling='binutils libc6-dev'
build="$compiling autoconf automake make pkgconf libsqlite3-dev libmicrohttpd-dev
    libcurl4-openssl-dev libgnutls28-dev libisal-dev libjansson-dev libldns-dev libmsgpack-dev libunistring-dev
    libyaml-dev zlib1g-dev check curl jq"
test="$build openssl bind9-dnsutils iproute2 procps ca-certificates json-schema-test-suite"
# Debian's Patroni reaches Consul through python3-consul.
check="$test universal-ctags mandoc shellcheck patch e2fsprogs git clang-format-22 patroni python3-consul"
site="$compiling ca-certificates libjs-lunr"
asan='clang-22 libclang-rt-22-dev llvm-22'
clients='knot-dnsutils dnsmasq-base haproxy nginx redis-server'
libraries='git redis-server'
bench='unbound dnsperf wrk valgrind nftables time'
ci='ccache xz-utils zsh fish clang-tidy-22 chromium prometheus debootstrap systemd-container musl-tools'

# requirements.txt has their versions. pip compiles cmarkgfm.
test_modules='PyYAML dnspython'
check_modules="$test_modules py-consul gunicorn prometheus_client jsonschema"
site_modules='mkdocs cmarkgfm'
libraries_modules='gevent gunicorn pyuwsgi setuptools'

mode=${1:-}
case $mode in
build) toolchains=c packages=$build modules='' ;;
test) toolchains='c python' packages=$test modules=$test_modules ;;
'') toolchains='c python node' packages=$check modules=$check_modules ;;
site) toolchains='c python' packages=$site modules=$site_modules ;;
asan) toolchains=python packages="$check $asan" modules=$check_modules ;;
clients) toolchains='c python node' packages="$check $clients" modules=$check_modules ;;
libraries) toolchains='c python go' packages="$test $libraries" modules=$libraries_modules ;;
generators) toolchains='c python node go java maven' packages=$test modules="$test_modules jsonschema" ;;
bench) toolchains='c python go' packages="$check $bench" modules=$check_modules ;;
ci)
    toolchains='c python node go' packages="$check $asan $clients $libraries $site $ci"
    modules="$check_modules $site_modules $libraries_modules flake8 mypy"
    ;;
*) die "usage: bootstrap.sh [build|test|site|asan|clients|libraries|generators|bench|ci]" ;;
esac

read -r python_version <.python-version
tools=$(cache_directory)/tools
environment=$tools/python

# toolchain_require NAME MINIMUM SOURCE COMMAND...: the first number that COMMAND prints must be MINIMUM or higher.
toolchain_require() {
    name=$1 minimum=$2 source=$3
    shift 3
    if output=$("$@" 2>&1 </dev/null); then
        found=$(printf '%s\n' "$output" | grep -v 'Picked up' | grep -oE '[0-9]+(\.[0-9]+)*' | head -n 1)
        printf '%s\n' "$minimum" "$found" | sort -C -V && return
        problem="is version ${found:-unknown}"
    elif command -v "$1" >/dev/null; then
        problem='does not run'
    else
        problem='is not on PATH'
    fi
    echo "bootstrap.sh: needs $name $minimum, but $1 $problem; get it from $source" >&2
    return 1
}

# shellcheck disable=SC2086 # CC can have arguments
toolchain_check() {
    case $1 in
    c)
        case ${CC:-}:$(${CC:-gcc} --version 2>/dev/null) in
        *clang*) toolchain_require clang 22 https://apt.llvm.org/ ${CC:-gcc} -dumpversion ;;
        *) toolchain_require GCC 16 https://gcc.gnu.org/install/ ${CC:-gcc} -dumpversion ;;
        esac
        ;;
    # Debian's own python3 is older, and every way to install another adds the name with the version.
    python) toolchain_require Python "$python_version" https://www.python.org/downloads/ "$python" --version ;;
    node) toolchain_require Node.js 26 https://nodejs.org/en/download node --version ;;
    go) toolchain_require Go 1.27 https://go.dev/dl/ go version ;;
    # The launcher answers this without starting a virtual machine.
    java) toolchain_require Java 25 https://adoptium.net/ javac -J-fullversion ;;
    maven) toolchain_require Maven 3.10 https://maven.apache.org/download.cgi mvn --batch-mode --version ;;
    esac
}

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

# shellcheck disable=SC2046,SC2086 # lists of words
packages_install() {
    if ! command -v dpkg-query >/dev/null; then
        echo "bootstrap.sh: not Debian; docs/operations/installing.md lists the packages to install" >&2
        return
    fi
    missing=$(packages_missing $(printf '%s\n' $packages | sort -u))
    [ -n "$missing" ] || return 0

    sudo=
    if [ "$(id -u)" -ne 0 ]; then
        sudo=sudo
        command -v sudo >/dev/null || die "run as root, or install: $missing"
    fi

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
    quietly "$apt_log" $sudo env DEBIAN_FRONTEND=noninteractive \
        apt-get -o DPkg::Lock::Timeout=300 install -q -y --no-install-recommends $missing
    for server in $servers; do
        server_disable "$server" || say "$server could not be disabled: it may start at the next boot"
    done
    # ccache does not notice a clang-22 that is installed after it.
    [ ! -x /usr/sbin/update-ccache-symlinks ] || $sudo /usr/sbin/update-ccache-symlinks
}

# The folder `installed` has an empty file for each module that was asked for, and the requirements.txt of that time.
# shellcheck disable=SC2086 # a list of words
modules_install() {
    if [ ! -x "$environment/bin/python$python_version" ] || [ ! -d "$environment/installed" ]; then
        say "creating a Python environment in $environment"
        # The real path avoids a version manager's links, which can be in a home that other users cannot enter.
        interpreter=$("$python" -c 'import os, sys; print(os.path.realpath(sys.executable))')
        quietly "$tools/python.log" "$interpreter" -m venv --clear "$environment"
    fi
    if ! cmp -s requirements.txt "$environment/installed/requirements.txt"; then
        rm -rf "$environment/installed"
        mkdir "$environment/installed"
        cat requirements.txt >"$environment/installed/requirements.txt"
    fi
    missing=
    for module in $(printf '%s\n' $modules | sort -u); do
        [ -e "$environment/installed/$module" ] || missing="$missing $module"
    done
    [ -n "$missing" ] || return 0
    say "installing the Python modules$missing"
    quietly "$tools/python.log" "$environment/bin/python3" -m pip install --constraint requirements.txt $missing
    (cd "$environment/installed" && touch $missing)
}

# An existing environment answers sooner than a version manager.
python=$environment/bin/python$python_version
[ -x "$python" ] || python=python$python_version

status=0
for toolchain in $toolchains; do
    toolchain_check "$toolchain" || status=1
done
[ $status -eq 0 ] || exit 1

packages_install
[ -n "$modules" ] || exit 0
# Targets of make and other checkouts can get here at the same time.
mkdir -p "$tools"
exec 9<"$tools"
flock 9
modules_install
[ "$mode" != ci ] || scripts/npm-install.sh scripts/linters "$tools/npm"

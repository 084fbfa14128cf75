#!/bin/bash
# machines.sh -- the steps of bare_debian.sh, which starts this as the first process of new namespaces and sets
# WORK, CACHE, FOLDER, TARBALL, DRILL, MIRROR, SECURITY_MIRROR, CGROUP, CODENAME, MODE and THOROUGH.
# shellcheck disable=SC2317 # step calls them
set -u
[ $$ -eq 1 ] || { echo "machines.sh: run bare_debian.sh instead" >&2; exit 1; }
top=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source-path=SCRIPTDIR source=lib.sh
. "$top/tests/package/lib.sh"
umask 022
systems=${FOLDER:-$WORK}/$CODENAME
mount -t tmpfs tmpfs "$WORK" && mkdir -p "$systems" "$CACHE" && cd "$systems" || exit 1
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
    env -i PATH=/toolchain/ccache:/usr/lib/ccache:/toolchain/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root \
        DEBIAN_FRONTEND=noninteractive CONFIGURE_FLAGS="${CONFIGURE_FLAGS:-}" \
        http_proxy="${http_proxy:-}" https_proxy="${https_proxy:-}" no_proxy=localhost,127.0.0.1 \
        RK_LOOPBACK_ONLY=1 RK_CACHE=/cache CCACHE_DIR=/cache/ccache CCACHE_DEPEND=1 CCACHE_NOHASHDIR=1 \
        unshare --mount "${network[@]}" sh -ec 'mount --rbind "$1" "$1"; mount -t proc proc "$1/proc"
            mount -t devpts devpts "$1/dev/pts"; exec chroot "$@"' sh "$@"
}

# Installs only the tools of the test. Whatever RaftKV needs is installed by its own scripts and package in every run.
systems_create() {
    debootstrap --variant=minbase "$CODENAME" builder "$MIRROR"
    cp /etc/hosts builder/etc/hosts
    # No daemon may start on this machine's network.
    printf '#!/bin/sh\nexit 101\n' >builder/usr/sbin/policy-rc.d
    chmod +x builder/usr/sbin/policy-rc.d
    printf 'Acquire::Languages "none";\n' >builder/etc/apt/apt.conf.d/no-languages
    echo 'man-db man-db/auto-update boolean false' | inside builder debconf-set-selections
    cp -a builder target
    # A GCC or a Python that was built from source needs these libraries.
    inside builder "${APT[@]}" install ccache libmpc3 libisl23 libffi8 libsqlite3-0 libssl3
    inside target "${APT[@]}" install systemd-sysv dbus curl ldnsutils lintian
    rm -f {builder,target}/var/cache/apt/archives/*.deb
}

# The archive is used for a week, so that Debian's updates arrive, and only while its recipe is the same.
systems_restore_or_create() {
    local archive
    archive=$CACHE/systems-$({ declare -f systems_create; echo "$MIRROR $HOSTTYPE ${APT[*]}"; } | sha256sum | cut -c -16).tar
    find "$CACHE" -maxdepth 1 -name 'systems-*' -mtime +6 -delete
    if ! tar -xf "$archive" --numeric-owner; then
        rm -rf builder target
        systems_create
        tar -cf "$archive.${WORK##*-}" --numeric-owner builder target
        mv "$archive.${WORK##*-}" "$archive"
    fi
}

debian_is_bootstrapped() {
    [ -x target/usr/bin/lintian ] || systems_restore_or_create
    # The host's network and the mirror's packages may have changed since the systems were created.
    cp /etc/{hosts,resolv.conf} builder/etc
    cp /etc/{hosts,resolv.conf} target/etc
    inside target "${APT[@]}" update
    mkdir -p "$CACHE/ccache" builder/cache/ccache
    mount --bind "$CACHE/ccache" builder/cache/ccache
}

# Makes a file or folder of the host visible in the builder, read-only. It keeps its path, which a wrapper may name.
host_path_share() { # PATH
    if [ "$1" = /usr ]; then
        echo "FAIL: a toolchain in /usr cannot be shared; put one that has its own folder first on PATH"
        return 1
    fi
    if [ -d "$1" ]; then
        mkdir -p "builder$1"
    elif [ ! -e "builder$1" ]; then
        install -D /dev/null "builder$1"
    fi
    mount --bind -o ro "$1" "builder$1"
}

# Debian ships neither toolchain. The builder's PATH gets only these commands, and no other program of the host.
toolchains_are_shared() {
    local gcc python
    rm -rf builder/toolchain
    mkdir -p builder/toolchain/{bin,ccache}

    # The command may be a wrapper outside the installation, which has its libraries in PREFIX/lib/gcc/TARGET/VERSION.
    gcc=$(type -aP gcc | xargs -d '\n' realpath | grep -m 1 -v '/ccache$')
    host_path_share "$(realpath "$("$gcc" -print-search-dirs | sed -n 's/^install: //p')/../../../..")"
    host_path_share "$gcc"
    ln -s "$gcc" builder/toolchain/bin/gcc
    ln -s "$gcc" builder/toolchain/bin/cc
    # Debian makes such links only for its own compilers.
    ln -s /usr/bin/ccache builder/toolchain/ccache/gcc
    ln -s /usr/bin/ccache builder/toolchain/ccache/cc

    # The command may belong to a virtual environment, or to a version manager that reads .python-version.
    python=$(realpath "$(env -C "$top" python3 -c 'import sys; print(sys.executable)')")
    host_path_share "$(realpath "$("$python" -c 'import sys; print(sys.base_prefix)')")"
    ln -s "$python" builder/toolchain/bin/python3
    ln -sf "$python" builder/toolchain/bin # with the version in its name
    pip_configure "$python"

    if ! inside builder gcc -E - || ! inside builder python3 -c 'import ctypes, sqlite3, ssl'; then
        echo "FAIL: the host's GCC and Python must run on $CODENAME; docs/operations/installing.md names builds that do"
        return 1
    fi
}

# The integration tests run npm's Consul client.
node_is_shared() {
    local node npm
    node=$(realpath "$(node --print process.execPath)")
    host_path_share "$node"
    ln -s "$node" builder/toolchain/bin/node
    npm=$(realpath "${node%/*}/npm")
    host_path_share "${npm%/bin/*}"
    ln -s "$npm" builder/toolchain/bin/npm
    { echo cafile=/toolchain/certificates.pem && printf registry= && npm config get registry; } |
        install -m 600 /dev/stdin builder/root/.npmrc
    inside builder "${APT[@]}" install libatomic1
    inside builder npm --version
}

# The builder's pip uses the host's index, and trusts the same certificates.
pip_configure() { # PYTHON
    { local - && set +x; } 2>/dev/null # the index's address may contain a password
    local settings certificates
    settings=$("$1" -m pip config list | sed -nE "s/^(global|install|:env:)\.([a-z-]+)='(.*)'$/\1 \2 \3/p" |
        awk '$1 == ":env:" { fixed[$2] } $1 == ":env:" || !($2 in fixed) { name = $2; $1 = $2 = ""; value[name] = $0 }
            END { for (name in value) print name " =" value[name] }')
    certificates=$(sed -n 's/^cert = *//p' <<<"$settings")
    cp "${certificates:-/etc/ssl/certs/ca-certificates.crt}" builder/toolchain/certificates.pem
    {
        printf '[global]\ncert = /toolchain/certificates.pem\n'
        sed -nE 's/\\n/ /g; /^(index-url|extra-index-url|trusted-host|proxy|timeout|default-timeout) =/p' <<<"$settings"
    } | install -m 600 /dev/stdin builder/etc/pip.conf
}

# Copies the files that a clean clone has.
tree_copy() { # FOLDER
    tar -C "$top" -c --anchored --exclude={./.git,'./build*',./autom4te.cache,./configure} \
        --exclude={./aclocal.m4,./Makefile.in,'./config.*'} . | tar -C "$1" -x --no-same-owner
}

source_is_copied() {
    rm -rf builder/source
    mkdir builder/source
    if [ -n "$TARBALL" ]; then
        tar -C builder/source -xf "$TARBALL" --no-same-owner --strip-components=1
        # Only build/ is writable. File modes would not stop root.
        mkdir builder/source/build
        mount --bind builder/source builder/source
        mount --bind builder/source/build builder/source/build
        mount -o remount,bind,ro builder/source
    else
        tree_copy builder/source
    fi
}

builder_make() { # ARGUMENT...
    inside --offline builder make -s -C /source/build -j"$(nproc)" "$@"
}

# Unlike the tarball, a clone needs the Autoconf and Automake of this Debian release.
clone_is_built() {
    rm -rf builder/clone
    mkdir builder/clone
    tree_copy builder/clone
    inside --offline builder sh -ec 'cd /clone; . scripts/lib.sh; tree_build build'
}

cluster_is_simulated() {
    inside builder /source/scripts/simulate_cluster.sh
}

cluster_is_simulated_with_tls() {
    inside --offline builder /source/scripts/simulate_cluster.sh --tls
}

http_tests_pass() {
    inside builder /source/scripts/bootstrap.sh test
    builder_make check-http
}

arm64_tools_are_installed() {
    inside builder dpkg --add-architecture arm64
    inside builder "${APT[@]}" update
    inside builder "${APT[@]}" install autoconf automake make clang-22 binutils-aarch64-linux-gnu qemu-user \
        openssl ca-certificates json-schema-test-suite {libc6-dev,libgcc-14-dev,pkgconf,check,zlib1g-dev}:arm64 \
        lib{sqlite3,microhttpd,curl4-openssl,gnutls28,isal,jansson,ldns,msgpack,unistring,yaml}-dev:arm64
}

arm64_unit_tests_pass() {
    inside --offline builder /source/tests/portability/arm64.sh
}

readme_tests_pass() {
    inside builder /source/scripts/check.sh
}

all_tests_pass() {
    inside builder /source/scripts/check.sh --all
}

package_is_built() { # NAME [FLAG...]
    inside builder /source/scripts/package.sh --build /source/build --output /srv "${@:2}"
    mv builder/srv/raftkv_*.deb "target/srv/$1.deb"
}

packages_are_built() {
    inside builder "${APT[@]}" install debhelper ca-certificates
    package_is_built old
    package_is_built new --suffix +1
    inside target "${APT[@]}" install --download-only /srv/old.deb
    builder_make portable
    mv builder/source/build/raftkv-*-linux-*.tar.gz target/srv/portable.tar.gz
}

# debhelper depends on Debian's GCC, which must not have compiled anything. It also strips the section .comment, so
# the package's programs are identified by their machine code.
programs_are_from_gcc_16() {
    local program copy compilers
    mkdir "$WORK"/{deb,portable}
    dpkg-deb --extract target/srv/old.deb "$WORK/deb"
    tar -C "$WORK/portable" -xf target/srv/portable.tar.gz --strip-components=1
    for program in raftkvd raftkv; do
        compilers=$(readelf -p .comment "builder/source/build/$program" | grep '^ *\[')
        not grep -vE 'GCC: \(.*\) (1[6-9]|[2-9][0-9])\.' <<<"$compilers"
        objcopy -O binary -j .text "builder/source/build/$program" "$WORK/built.text"
        for copy in deb/usr/bin portable/lib; do
            objcopy -O binary -j .text "$WORK/$copy/$program" "$WORK/shipped.text"
            cmp "$WORK"/{built,shipped}.text
        done
    done
}

# Starts from an empty directory, so that distclean need not remove the logs of check.sh. The objects are in ccache.
tarball_passes_make_check() {
    # Debian 12 has clang-format 22 only among its security updates.
    echo "deb $SECURITY_MIRROR $CODENAME-security main" >builder/etc/apt/sources.list.d/security.list
    inside builder /source/scripts/bootstrap.sh
    find builder/source/build -mindepth 1 -delete
    inside --offline builder sh -ec 'cd /source; . scripts/lib.sh; tree_build build'
    builder_make check VERBOSE=1
}

# The steps of `make distcheck`, without another build. The tarball has every committed file, so one test program is
# enough to show that tests work with a read-only source tree and that distclean removes their results.
tarball_passes_distcheck() {
    local program=tests/unit/options_tests
    local tests=("$program" tests/mutants/check scripts/check-{docs,sizes,layering,deploy})
    inside builder /source/scripts/bootstrap.sh test
    inside builder "${APT[@]}" install universal-ctags mandoc
    builder_make check check_PROGRAMS="$program" TESTS="${tests[*]}" VERBOSE=1
    rm -rf builder/tmp/{prefix,staged}
    builder_make install prefix=/tmp/prefix DESTDIR=/tmp/staged
    [ ! -e builder/tmp/prefix ]
    builder_make install prefix=/tmp/prefix
    builder_make installcheck prefix=/tmp/prefix
    diff -r builder/tmp/prefix builder/tmp/staged/tmp/prefix
    builder_make uninstall prefix=/tmp/prefix DESTDIR=/tmp/staged
    builder_make uninstall prefix=/tmp/prefix
    find builder/tmp/{prefix,staged} -type f | not grep .
    builder_make dist XZ_OPT=-0
    rm builder/source/build/{raftkv-*.tar.xz,build.log,.configure-flags} # the last two are from tree_build
    builder_make distcleancheck
}

lintian_has_no_errors_or_warnings() {
    inside target runuser -u nobody -- lintian --fail-on error,warning /srv/old.deb
}

# On a copy, so that a target that is kept never had the package.
target_boots_and_ends() {
    cp -a target "$WORK/booted"
    rm "$WORK/booted/usr/sbin/policy-rc.d"
    cp "$top"/tests/package/{installed.sh,lib.sh,refused_settings.sh} "$WORK/booted/srv/"
    cp "$top/tests/package/installed.service" "$WORK/booted/etc/systemd/system/"
    system_boot "$CGROUP" "$WORK/booted" --private-network systemd.unit=installed.service \
        systemd.setenv=RK_LOOPBACK_ONLY=1
    grep -qx 'all has run' "$WORK/booted/srv/log"
}

# The image has the package's dependencies, but not the package. Its user can log in to every copy of it.
cluster_image_is_prepared() {
    local image=$WORK/image needs
    cp -a target "$image"
    needs=$(dpkg-deb --field target/srv/old.deb Pre-Depends Depends | cut -d ' ' -f 2- | paste -sd ,)
    inside "$image" "${APT[@]}" satisfy "sudo, ${DRILL:+rsync, }openssh-server, $needs"
    [ -z "$DRILL" ] || inside "$image" "${APT[@]}" install --download-only /srv/new.deb
    inside "$image" useradd --create-home --shell /bin/bash admin
    inside "$image" runuser -u admin -- ssh-keygen -q -t ed25519 -N '' -f /home/admin/.ssh/id_ed25519
    cp -p "$image"/home/admin/.ssh/{id_ed25519.pub,authorized_keys}
    echo "10.0.0.* $(cat "$image/etc/ssh/ssh_host_ed25519_key.pub")" >"$image/etc/ssh/ssh_known_hosts"
    echo 'KexAlgorithms curve25519-sha256' >"$image/etc/ssh/ssh_config.d/fast.conf"
    echo 'admin ALL=(ALL) NOPASSWD: ALL' >"$image/etc/sudoers.d/admin"
    rm "$image"/{usr/sbin/policy-rc.d,etc/resolv.conf}
}

# The script records the results of its own steps.
cluster_test() { # SCRIPT [ARGUMENT]
    unshare --mount --net --pid --fork --mount-proc "$top/tests/package/$1" "$WORK/image" "${@:2}" ||
        echo "FAIL $*" | tee -a "$RESULTS"
}

releases_are_copied() {
    [ -n "$CGROUP" ]
    cp "$DRILL"/{old,new}.{deb,tar.gz} target/srv
}

finish() {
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
if [ -n "$DRILL" ]; then
    needed releases_are_copied
    needed cluster_image_is_prepared
    cluster_test drill.sh package
    cluster_test drill.sh tarball
    finish
fi
needed toolchains_are_shared
[ -z "$THOROUGH" ] || needed node_is_shared
needed source_is_copied
if [ "$MODE" = arm64 ]; then
    needed arm64_tools_are_installed
    step arm64_unit_tests_pass
    finish
fi
needed cluster_is_simulated
step cluster_is_simulated_with_tls
[ "$MODE" != http ] || step http_tests_pass
if [ -n "$THOROUGH" ] && [ -n "$TARBALL" ]; then
    step clone_is_built
    step readme_tests_pass
elif [ -n "$THOROUGH" ]; then
    step all_tests_pass
fi
needed packages_are_built
step programs_are_from_gcc_16
if [ -n "$TARBALL" ]; then
    [ -z "$THOROUGH" ] || step tarball_passes_make_check
    step tarball_passes_distcheck
fi
step lintian_has_no_errors_or_warnings
if [ -n "$CGROUP" ]; then
    step target_boots_and_ends
    tee -a "$RESULTS" <"$WORK/booted/srv/log"
    needed cluster_image_is_prepared
    cluster_test cluster.sh
else
    echo "skipped the installation: systemd needs a cgroup2, and none can be made here" | tee -a "$RESULTS"
fi
finish

#!/bin/sh
# bundle.sh RAFTKV FOLDER [RAFTKVD] -- creates FOLDER with a client that runs in any Linux root of the same architecture.
# With RAFTKVD, the folder also has the server, its systemd units and install.sh.
# Needs Debian 12 or later, whose C library resolves names without loading modules.
set -eu
here=$(dirname "$0")
# shellcheck source-path=SCRIPTDIR source=../../scripts/lib.sh
. "$here/../../scripts/lib.sh"

[ $# -eq 2 ] || [ $# -eq 3 ] || die "usage: bundle.sh RAFTKV FOLDER [RAFTKVD]"
client=$1 folder=$2 server=${3:-}
[ ! -e "$folder" ] || die "$folder already exists"
needed=$(LC_ALL=C ldd "$client" ${server:+"$server"}) || die "cannot list the libraries of $client $server"
! echo "$needed" | grep 'not found' >&2 || die "libraries are missing"

program_add() { # FILE NAME
    install -s "$1" "$folder/lib/$2"
    # The kernel names the process after the loader's file, and ps and pgrep should show the program's name.
    install "$(LC_ALL=C ldd "$1" | awk '$1 ~ /^\// { print $1 }')" "$folder/loader/$2"
    ${CC:-cc} -D_GNU_SOURCE -DPROGRAM="\"$2\"" -O2 -Wall -Wextra -fPIE -static-pie -s -o "$folder/$2" "$here/launcher.c"
}

umask 022
mkdir -p "$folder/lib" "$folder/loader" "$folder/licenses"
program_add "$client" raftkv
if [ -n "$server" ]; then
    program_add "$server" raftkvd
    install "$here/install.sh" "$here/../check-settings.sh" "$folder"
    install -D -t "$folder/system" "$here/../raftkv-backup"
    install -m 644 "$here"/../raftkv*.service "$here"/../raftkv*.timer "$here/../00-dynamic-user.conf" \
        "$here/../../etc/raftkv.conf" "$folder/system"
fi
set --
for library in $(echo "$needed" | awk '$2 == "=>" { print $3 }' | sort -u); do
    install -m 644 "$library" "$folder/lib"
    set -- "$@" "*${library#/usr}"
done
{
    echo "The libraries in lib come unchanged from these Debian packages. Each has its license in licenses/PACKAGE."
    echo "To get the source of one, run: apt-get source SOURCE=VERSION"
    printf '\n%-24s %-20s %s\n' PACKAGE SOURCE VERSION
    for package in $(dpkg-query -S "$@" | sed -n 's/^\([^ ]*\): .*/\1/p' | sort -u) ca-certificates; do
        install -m 644 "/usr/share/doc/${package%:*}/copyright" "$folder/licenses/${package%:*}"
        dpkg-query -W -f '${Package;-24} ${source:Package;-20} ${source:Version}\n' "$package"
    done
} >"$folder/LIBRARIES"
cp -R /usr/share/common-licenses "$folder/licenses"
install -m 644 "$here/../../LICENSE" "$folder/licenses/raftkv"
# The system's bundle is not copied, because it may include private CAs of the build machine.
awk 1 /usr/share/ca-certificates/mozilla/*.crt >"$folder/public-cas.pem"

#!/bin/sh
# check-settings.sh BIN ETC [SUFFIX] -- fails if a new program would refuse the settings of its systemd unit.
#
# The package's preinst and the tarball's install.sh run this before they replace or stop anything. BIN and ETC are
# the installed folders of the programs and of raftkv.conf. The new programs are beside this script, and their names
# end in SUFFIX.
#
# systemd runs each check in a temporary copy of the unit. The program thus gets the unit's arguments, environment,
# credentials, user and sandbox, and this script does not have to interpret any of them.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
bin=$1 etc=$2 suffix=${3:-}
copy=raftkv-check-$$.service
copy_file=/run/systemd/system/$copy
output=/run/raftkv-check-$$.log

# A masked unit is not "loaded", and neither is any unit in a chroot.
is_in_use() { # UNIT
    [ "$(systemctl show --property=LoadState "$1" 2>/dev/null)" = LoadState=loaded ] || return 1
    case $(systemctl is-active "$1") in
    active | activating | reloading) return 0 ;;
    esac
    case $(systemctl is-enabled "$1" 2>/dev/null) in
    enabled*) return 0 ;;
    esac
    return 1
}

# Prints the unit's conditions and its [Service] section, with the check as its only command. Dependencies and other
# commands are omitted, because they would act on the running service. Fails if the unit does not start PROGRAM.
copy_print() { # UNIT PROGRAM FLAG
    systemctl cat "$1" | awk -v unit="$1" -v program="$2" -v flag="$3" -v bin="$bin" -v new="$here/$2$suffix" '
        { sub(/^[ \t]+/, ""); sub(/[ \t\r]+$/, "") }
        /^[#;]/ { next }
        /\\$/ { begun = begun substr($0, 1, length($0) - 1) " "; next }
        { $0 = begun $0; begun = "" }
        /^\[/ { section = $0; if (/^\[(Unit|Service)\]/) print; next }
        { gsub(/%n/, unit); gsub(/%[Np]/, substr(unit, 1, index(unit, ".") - 1)) }
        section == "[Unit]" && /^Condition/ { print }
        section != "[Service]" { next }
        /^ExecStart[ \t]*=/ { command = $0 " "; sub(/=[ \t]*-?/, "=", command); next }
        /^(Exec(Condition|Start|Stop|Reload)|Restart|PIDFile|Sockets|FailureAction|StartLimit)/ { next }
        { print }
        END {
            if (!match(command, "[=+!: \t\"\047](" bin "/|/bin/)?" program "[\"\047]?[ \t]")) exit 1
            rest = substr(command, RSTART + 1)
            sub("[^ \t]*" program, new, rest)
            sub(/[ \t]/, " " flag " ", rest)
            print "[Service]\n" substr(command, 1, RSTART) rest
        }'
}

# These go into a drop-in, so that they also override the drop-ins that apply to all services.
overrides_print() { # UNIT
    cat <<END
[Unit]
Description=Check of the settings of $1
[Service]
Type=oneshot
Restart=no
RemainAfterExit=no
SuccessExitStatus=
WatchdogSec=0
TimeoutStartSec=60
RuntimeMaxSec=infinity
RuntimeDirectoryPreserve=yes
StandardOutput=null
StandardError=file:$output
END
    # A configuration file cannot use %d, so it names the credentials by the path that they have in the real unit.
    if grep -qE '^(Load|Set|Import)Credential' "$copy_file"; then
        echo "BindReadOnlyPaths=-/run/credentials/$copy:/run/credentials/$1"
    fi
}

copy_remove() {
    systemctl reset-failed "$copy" 2>/dev/null || true
    rm -rf "$copy_file" "$copy_file.d" "$output"
}

refuse() { # UNIT PROGRAM
    echo "raftkv: the new $2 would not work with the settings of $1:"
    grep -s . "$output" || echo "'journalctl -u $copy' shows the cause"
    if grep -qs RAFTKV_INSECURE "$output"; then
        echo "raftkv: 0.9.0 refuses the line in raftkv.conf, so use the variable: run 'systemctl edit $1', and add" \
            "'Environment=RAFTKV_INSECURE=yes' below '[Service]'."
    fi
    echo "raftkv: nothing was installed. Correct the setting, and repeat the installation. 'systemctl cat $1' shows" \
        "the unit's flags, variables and files. To skip this check, run the command with 'sudo RAFTKV_SKIP_CHECK=1'."
    exit 1
} >&2

# Exits if the new PROGRAM fails when FLAG is put before the unit's arguments.
unit_check() { # UNIT PROGRAM FLAG
    is_in_use "$1" || return 0
    systemctl daemon-reload # a reboot would also apply the drop-ins that systemd has not read yet
    trap copy_remove EXIT
    trap 'exit 1' HUP INT TERM
    if copy_print "$@" >"$copy_file"; then
        mkdir "$copy_file.d"
        overrides_print "$1" >"$copy_file.d/zz-check.conf"
        systemctl daemon-reload
        systemctl start "$copy" 2>/dev/null || refuse "$1" "$2"
    else
        echo "raftkv: the settings of $1 were not checked, because its ExecStart does not name $bin/$2" >&2
    fi
    copy_remove
}

[ -d /run/systemd/system ] && [ "${RAFTKV_SKIP_CHECK:-}" != 1 ] || exit 0
umask 077 # the copy may hold secrets from a drop-in

# An interrupted `raftkv cluster` command leaves only the second file, and keeps the node stopped on purpose.
if [ -e "$etc/raftkv.conf" ] || [ ! -e "$etc/raftkv.conf.before-setup" ]; then
    unit_check raftkvd.service raftkvd --check-config
fi
unit_check raftkv-proxy.service raftkv --dry-run

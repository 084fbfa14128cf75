#!/bin/bash
# Repeating `raftkv cluster init` or the pipe gives what the arguments say, keeps the rest, or refuses.
# shellcheck disable=SC2015,SC2317 # `fail` follows any failure, and helpers call the functions
# shellcheck source-path=SCRIPTDIR source=machines.sh
. "$(dirname "$0")/machines.sh"

init() { # [,NAMES [FLAG...]]
    raftkv cluster init "n1=$NET.1${1:-}" --dir m1 --timeout 1m "${@:2}" >/dev/null
}

pipe() { # I [,NAMES [FLAG...]]
    raftkv cluster invite "n$1=$NET.$1${2:-}" --dir m1 --timeout 1m "${@:3}" >"invitation$1" &&
        raftkv cluster join --dir "m$1" --timeout 1m <"invitation$1" >/dev/null
}

has_name() { # I NAME
    curl -s -o /dev/null --noproxy '*' --cacert m1/ca.pem --connect-to "::$NET.$1:" "https://$2:8500/healthz"
}

export CURL_CA_BUNDLE=$WORK/m1/ca.pem
init ,a.test && pipe 2 ,a.test,127.0.0.99 || fail "the set-up"
for i in 1 2; do
    [[ $(node_field $i .tls.expires) > $(date -u -d '3648 days' +%F) ]] || fail "n$i expires before the CA"
done

note "keys have the 32 bytes of RFC 5915"
must tls init --dir keys >/dev/null
must tls cert c{1..20} --client --dir keys >/dev/null
for key in keys/*-key.pem; do
    sed /-----/d "$key" | base64 -d | od -An -v -tx1 -w200 | grep -q '02 01 01 04 20' || fail "$key is malformed"
done

note "names"
init '' --days 825 && has_name 1 a.test || fail "init has dropped a name"
[[ $(node_field 1 .tls.expires) < $(date -u -d '827 days' +%F) ]] || fail "init has ignored --days"
init ,b.test && has_name 1 b.test && ! has_name 1 a.test || fail "init has ignored the new name"
pipe 2 && pipe 2 '' --renew && has_name 2 a.test && has_name 2 127.0.0.99 || fail "the pipe has dropped a name"
pipe 2 ,b.test && has_name 2 b.test && ! has_name 2 a.test || fail "the pipe has ignored the new name"
machine_kill m2
refused "as n2=$NET.2,b.test" pipe 2 '' --renew
pipe 2 ,b.test --renew || fail "the suggested operand"
machines_finish

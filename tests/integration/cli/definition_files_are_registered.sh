#!/bin/bash
# raftkv service register --file registers what Consul registers for the same directory.
# definitions/expected is the output of definitions/summary.jq for Consul 1.7.3, started with -config-dir.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

definitions=$HERE/definitions
cluster_new 1
cluster_start
cd "$WORK" || exit 1

says() { # STATUS TEXT ARGUMENT...
    local said status
    said=$("$RK_BUILD/raftkv" --addr "$(url 1)" service "${@:3}" --node h 2>&1)
    status=$?
    [[ $status == "$1" && $said == *"$2"* ]] || fail "service ${*:3}: $status, no '$2' in: $said"
}

summary() {
    { fetch 1 '/v1/agent/services?node=h'; fetch 1 '/v1/agent/checks?node=h'; } |
        jq -scSf "$definitions/summary.jq"
}

rejects() { # CONTENT MESSAGE
    printf '%b' "$1" >d/z.hcl
    says 2 "d/z.hcl$2" register --file d
}

# One invalid file prevents every registration.
mkdir d
echo 'service { name = "valid" }' >d/a.hcl
rejects 'service {\n name = "a"\n port = "80"\n}' ':3: port must be a number'
rejects '{"service": {\n"name": "a",\n"port": 65536}}' ':3: port must be a number'
rejects '\nservice {\n name = "a"\n' ':2: this { is not closed'
rejects 'service {\n name = a }' ':2: expected a value'
rejects 'service { port = 1 }' ':1: the service needs a name'
rejects 'service { name = "a\\x00" }' ':1: the string is not UTF-8 text'
rejects 'service { name = "a" token = "a\\r\\nb" }' ':1: token must be the SecretID'
rejects 'service { name = "a"\n check { tcp = "localhost:1" } }' ':2: the check needs an interval'
rejects 'check { name = "a" ttl = "10" }' ':1: ttl must be a duration'
rejects 'check { name = "a" udp = "localhost:1" }' ':1: udp checks are not supported'
rejects "a = $(printf '[%.0s' {1..100})" ':1: blocks and lists are nested too deeply'
rejects "$(printf '%1048577s' '')" ' is larger than'
says 2 'found no definitions' register --file - <<<'datacenter = "dc1"'
says 2 'cannot be combined' register --file d/a.hcl --port 1
says 2 'usage:' register
says 0 'Would register service valid' register --file d/a.hcl --dry-run
[ -z "$(summary)" ] || fail "registered: $(summary)"

says 0 'not service or check definitions: datacenter' register --file "$definitions/consul.d"
summary | diff "$definitions/expected" - || fail "the registrations differ from Consul's"

# Loading the files again keeps the status of a check that is defined outside its service.
fetch 1 '/v1/agent/check/pass/cache-warm?node=h' -X PUT
says 0 'replaces the definition of "repeated-2"' register --file "$definitions/consul.d"
summary | input_has '"cache-warm".*"passing"' || fail "$(summary)"

says 0 'Deregistered check disk' deregister --file "$definitions/consul.d"
[ -z "$(summary)" ] || fail "still registered: $(summary)"

says 2 'standard input:2: unknown field "prot"' register --file - <<<$'service { name = "a"\nprot = 1 }'
says 0 '"SidecarService":{"Port":2}' register --json --file - \
    <<<'service { name = "a" connect { sidecar_service { port = 2 } } }'
says 0 '"SidecarService":{"Port":3}' register --json --file - \
    <<<'service { name = "a" connect { sidecar_service { port = 3 namespace = "default" partition = "default" connect { native = false } } } }'
says 2 'only "default" exists' register --file - <<<'service { name = "a" connect { sidecar_service { namespace = "b" } } }'
says 1 '1 of 2 definitions succeeded' register --file - \
    <<<'service { name = "a" check { args = ["true"] interval = "1s" } } service { name = "b" }'
cp d/a.hcl a.hcl
says 0 'use --file a.hcl' register a.hcl
finish

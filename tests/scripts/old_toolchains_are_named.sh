#!/bin/bash
# bootstrap.sh names each missing or old toolchain of its mode in one line, before it installs anything.
set -eu
script=$(realpath "${srcdir:-.}/scripts/bootstrap.sh")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
mkdir bin
for tool in awk basename dirname env grep head mktemp realpath sort tail sed; do
    ln -s "$(command -v $tool)" bin
done

# fake NAME OUTPUT [STATUS]
fake() {
    printf '#!/bin/sh\necho "%s"\nexit %s\n' "$2" "${3:-0}" >"bin/$1"
    chmod +x "bin/$1"
}

fake_current() {
    fake gcc 16
    fake python3.15 'Python 3.15.0'
    fake node v26.0.0
    fake go 'go version go1.27.1 linux/amd64'
    fake javac $'Picked up JAVA_TOOL_OPTIONS: -Xmx2g\njavac full version 25+36'
    fake mvn $'Apache Maven 3.10.0\nJava version: 25'
}

# Without packages, root or sudo, a run that accepts the toolchains stops where it would begin to install.
fake dpkg-query '' 1
fake id 1000
accepted='run as root, or install: *binutils*libc6-dev*'

# expect MODE PATTERN...: the run fails, and prints one line for each pattern.
expect() {
    local mode=$1 status=0 lines line
    shift
    env -i PATH="$work/bin" RK_CACHE="$work/cache" CC="${compiler:-}" "$script" "$mode" >output 2>&1 || status=$?
    mapfile -t lines <output
    [[ $status -eq 1 && ${#lines[@]} -eq $# && ! -e cache ]] || status=wrong
    for line in "${lines[@]}"; do
        # shellcheck disable=SC2053 # a pattern
        [[ $line == "bootstrap.sh: "${1:-} ]] || status=wrong
        shift || true
    done
    if [ $status = wrong ]; then
        echo "line ${BASH_LINENO[0]}: unexpected status or output in the mode '$mode':"
        cat output
        exit 1
    fi
}

gcc='needs GCC 16, but gcc is not on PATH; get it from https://gcc.gnu.org/*'
python='needs Python 3.15, but python3.15 is not on PATH; get it from https://www.python.org/*'
node='needs Node.js 26, but node is not on PATH; get it from https://nodejs.org/*'
go='needs Go 1.27, but go is not on PATH; get it from https://go.dev/*'
java='needs Java 25, but javac is not on PATH; get it from https://adoptium.net/*'
maven='needs Maven 3.10, but mvn is not on PATH; get it from https://maven.apache.org/*'
fake python3 'Python 3.11.2'
expect build "$gcc"
expect test "$gcc" "$python"
expect site "$gcc" "$python"
expect asan "$python"
expect '' "$gcc" "$python" "$node"
expect clients "$gcc" "$python" "$node"
expect libraries "$gcc" "$python" "$go"
expect bench "$gcc" "$python" "$go"
expect ci "$gcc" "$python" "$node" "$go"
expect generators "$gcc" "$python" "$node" "$go" "$java" "$maven"

fake gcc 16
expect build "$accepted"
fake_current
expect generators "$accepted"

# too_old TOOL OUTPUT PATTERN
too_old() {
    fake "$1" "$2"
    expect generators "needs $3; get it from https://*"
    fake_current
}

too_old gcc 14 'GCC 16, but gcc is version 14'
too_old node v8.17.0 'Node.js 26, but node is version 8.17.0'
too_old go 'go version go1.9.7 linux/amd64' 'Go 1.27, but go is version 1.9.7'
too_old javac 'javac full version 17.0.9+9' 'Java 25, but javac is version 17.0.9'
too_old mvn $'Apache Maven 3.9.9\nJava version: 25' 'Maven 3.10, but mvn is version 3.9.9'
too_old mvn 'no number' 'Maven 3.10, but mvn is version unknown'

# A version manager's shim exists even if the version is not installed.
fake python3.15 "pyenv: version 3.15 is not installed" 127
expect test 'needs Python 3.15, but python3.15 does not run; *'
fake_current

fake gcc 12
fake gcc-17 17.1.0
compiler='gcc-17 -m64' expect build "$accepted"
compiler=gcc-18 expect build 'needs GCC 16, but gcc-18 is not on PATH; *'
fake cc 'clang version 19.1.7'
compiler=cc expect build 'needs clang 22, but cc is version 19.1.7; *'
fake cc 'clang version 22.1.0'
compiler=cc expect build "$accepted"

#!/bin/sh
# image.sh [BUILDAH_FLAG...] -- builds deploy/Dockerfile with buildah. The image must have no compiler, and run the
# programs that GCC 16 built. Its client must also run in an empty image.
# Needs root, a Debian mirror, and the images gcc:16 and debian:13-slim or access to their registry. Without those, tag a
# minimal Debian 13 as debian:13-slim, and name one that has GCC 16 with `--build-arg BUILD_IMAGE=NAME`.
set -eu
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
image=localhost/raftkv-test-$$
trap 'buildah rmi "$image-empty" "$image" >/dev/null; rm -rf "$work"' EXIT

buildah build --isolation chroot --format docker -f deploy/Dockerfile -t "$image" "$@" .
cat >"$work/Dockerfile" <<END
FROM $image AS server
USER 0
RUN ! find / -xdev -xtype f -executable '(' -name cc -o -name cc1 -o -name '*gcc' -o -name 'clang*' ')' | grep .
USER 8500
RUN grep -aqE 'GCC: [(][^)]*[)] 16[.]' /usr/bin/raftkvd && grep -aqE 'GCC: [(][^)]*[)] 16[.]' /usr/bin/raftkv
RUN raftkvd --version && raftkv --version
FROM scratch
COPY --from=server /opt/raftkv /opt/raftkv
USER 1000
RUN ["/opt/raftkv/raftkv", "--version"]
END
buildah build --isolation chroot --format docker --pull=never -t "$image-empty" "$work"

# A Debian 13 image with raftkvd and raftkv. Build it from the top of the source tree:
#   docker build -f deploy/Dockerfile -t raftkv:0.10.0 .
#   buildah build --format docker -f deploy/Dockerfile -t raftkv:0.10.0 .
# /opt/raftkv holds a client for any other image: COPY --from=raftkv:0.10.0 /opt/raftkv /opt/raftkv
# To run one node without TLS and ACLs (compose.yaml runs three):
#   docker run -d -v raftkv:/var/lib/raftkv -p 127.0.0.1:8500:8500 raftkv:0.10.0 --insecure

# Debian has no GCC 16. The build image must be Debian 13 too, because the programs link to its libraries.
ARG BUILD_IMAGE=docker.io/library/gcc:16
FROM $BUILD_IMAGE AS build
RUN apt-get update \
    && apt-get install -y --no-install-recommends \
        autoconf automake make binutils libc6-dev pkgconf ca-certificates \
        libsqlite3-dev libmicrohttpd-dev libcurl4-openssl-dev libjansson-dev libgnutls28-dev zlib1g-dev \
        libisal-dev libldns-dev libmsgpack-dev libunistring-dev libyaml-dev \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /source
COPY . .
ARG CFLAGS=-O2
RUN autoreconf -fi \
    && mkdir /build \
    && cd /build \
    && /source/configure --prefix=/usr --sysconfdir=/etc --without-tests --enable-lto \
    && make -j"$(nproc)" \
    && HARDEN_LDFLAGS=yes /source/scripts/check-elf \
    && make install-strip DESTDIR=/image \
    && CC=gcc /source/deploy/portable/bundle.sh raftkv /image/opt/raftkv

FROM debian:13-slim
RUN apt-get update \
    && apt-get install -y --no-install-recommends \
        ca-certificates libsqlite3-0 libmicrohttpd12t64 libcurl4t64 libjansson4 libgnutls30t64 libmsgpack-c2 \
        zlib1g libisal2 libldns3t64 libunistring5 libyaml-0-2 \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --system --uid 8500 --home-dir /var/lib/raftkv --create-home raftkv \
    && chmod 0700 /var/lib/raftkv
COPY --from=build /image/ /
USER 8500:8500
VOLUME /var/lib/raftkv
EXPOSE 8500 8300
ENV RAFTKV_DATA_DIR=/var/lib/raftkv \
    RAFTKV_CLIENT_LISTEN=0.0.0.0:8500 \
    RAFTKV_PEER_LISTEN=0.0.0.0:8300
# The health check tests readiness, so it fails while the cluster has no quorum. Docker only reports the result.
# If your platform restarts unhealthy containers, probe /healthz instead: a restart cannot restore a quorum.
# It connects to RAFTKV_CLIENT_LISTEN, unless RAFTKV_ADDR is set in the environment or in client.env.
HEALTHCHECK --interval=5s --timeout=4s --start-period=60s CMD at=${RAFTKV_CLIENT_LISTEN:-:8500}; case ${at%:*} in ''|0.0.0.0|'[::]') at=127.0.0.1:${at##*:};; esac; [ -n "${RAFTKV_ADDR:-}" ] || unset RAFTKV_ADDR; grep -qs '^[^#]*RAFTKV_ADDR' "${RAFTKV_CLIENT_ENV:-/etc/raftkv/client.env}" || export RAFTKV_ADDR="${RAFTKV_ADDR:-$at}"; exec raftkv status --check
STOPSIGNAL SIGTERM
ENTRYPOINT ["raftkvd"]

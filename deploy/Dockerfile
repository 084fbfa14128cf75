# An image with raftkvd and raftkv on Debian 12. From the top of the source tree:
#   docker build -f deploy/Dockerfile -t raftkv:0.1.0 .
# One node, whose name stays when its container is made anew; several are in compose.yaml:
#   docker run -d -e RAFTKV_NODE_ID=n1 -v raftkv:/var/lib/raftkv -p 127.0.0.1:8500:8500 raftkv:0.1.0
FROM debian:12-slim AS build
RUN apt-get update \
    && apt-get install -y --no-install-recommends \
        autoconf automake make gcc libc6-dev pkg-config \
        libsqlite3-dev libmicrohttpd-dev libcurl4-openssl-dev libjansson-dev libgnutls28-dev zlib1g-dev \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /source
COPY . .
RUN autoreconf -fi \
    && mkdir /build \
    && cd /build \
    && /source/configure --prefix=/usr --sysconfdir=/etc --without-tests \
    && make -j"$(nproc)" \
    && make install-strip DESTDIR=/image

FROM debian:12-slim
RUN apt-get update \
    && apt-get install -y --no-install-recommends \
        ca-certificates libsqlite3-0 libmicrohttpd12 libcurl4 libjansson4 libgnutls30 zlib1g \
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
# Unhealthy: the node would not serve a request now, for it has no quorum, say. Docker only shows it. Where
# something restarts containers for it, ask /healthz instead: a restart brings no quorum back.
HEALTHCHECK --interval=5s --timeout=4s --start-period=60s CMD ["raftkv", "status", "--check"]
STOPSIGNAL SIGTERM
ENTRYPOINT ["raftkvd"]

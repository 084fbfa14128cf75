# Enables TLS for the three nodes in compose.yaml. Run these commands in this directory:
#   raftkv tls init --dir tls
#   raftkv tls cert --dir tls n1 n2 n3
#   sudo chown 8500 tls/n?-key.pem      # Compose keeps the owner of a secret file; the image runs as UID 8500
#   docker compose -f compose.yaml -f compose-tls.yaml up -d
#   raftkv status --addr https://127.0.0.1:8501 --ca tls/ca.pem
x-tls: &tls
  RAFTKV_TLS_CA: /run/secrets/ca.pem
  RAFTKV_TLS_CERT: /run/secrets/node.pem
  RAFTKV_TLS_KEY: /run/secrets/node-key.pem
  RAFTKV_CLIENT_TLS: require
  RAFTKV_PEER_TLS: require
  # Used by the raftkv CLI inside the container, including the health check.
  RAFTKV_ADDR: https://127.0.0.1:8500
  RAFTKV_CA: /run/secrets/ca.pem

services:
  n1:
    environment: *tls
    secrets:
      - {source: ca, target: ca.pem}
      - {source: n1, target: node.pem}
      - {source: n1-key, target: node-key.pem}
  n2:
    environment: *tls
    secrets:
      - {source: ca, target: ca.pem}
      - {source: n2, target: node.pem}
      - {source: n2-key, target: node-key.pem}
  n3:
    environment: *tls
    secrets:
      - {source: ca, target: ca.pem}
      - {source: n3, target: node.pem}
      - {source: n3-key, target: node-key.pem}

secrets:
  ca: {file: tls/ca.pem}
  n1: {file: tls/n1.pem}
  n1-key: {file: tls/n1-key.pem}
  n2: {file: tls/n2.pem}
  n2-key: {file: tls/n2-key.pem}
  n3: {file: tls/n3.pem}
  n3-key: {file: tls/n3-key.pem}

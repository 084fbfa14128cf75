# Runs a three-node cluster on one machine: docker compose -f deploy/compose.yaml up
# The client ports are published only on loopback, and the peer ports are not published.
# The nodes have no ACLs, so every container in their network can read and change all data.
name: raftkv

x-node: &node
  image: raftkv:0.10.0
  # The n1 service builds the image. Never pull it: a registry image with this name is not from this project.
  pull_policy: never
  # Also restarts the node after the host reboots.
  restart: unless-stopped
  # A node needs up to 5 s to finish the requests in flight.
  stop_grace_period: 10s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits:
    nofile: 65536

x-cluster: &cluster
  RAFTKV_INITIAL_CLUSTER: n1=n1:8300,n2=n2:8300,n3=n3:8300
  RAFTKV_INSECURE: "yes"

services:
  n1:
    <<: *node
    build:
      context: ..
      dockerfile: deploy/Dockerfile
    pull_policy: build
    environment:
      <<: *cluster
      RAFTKV_NODE_ID: n1
      RAFTKV_PEER_ADVERTISE: n1:8300
      RAFTKV_CLIENT_ADVERTISE: n1:8500
    ports: ["127.0.0.1:8501:8500"]
    volumes: ["n1:/var/lib/raftkv"]
  n2:
    <<: *node
    environment:
      <<: *cluster
      RAFTKV_NODE_ID: n2
      RAFTKV_PEER_ADVERTISE: n2:8300
      RAFTKV_CLIENT_ADVERTISE: n2:8500
    ports: ["127.0.0.1:8502:8500"]
    volumes: ["n2:/var/lib/raftkv"]
  n3:
    <<: *node
    environment:
      <<: *cluster
      RAFTKV_NODE_ID: n3
      RAFTKV_PEER_ADVERTISE: n3:8300
      RAFTKV_CLIENT_ADVERTISE: n3:8500
    ports: ["127.0.0.1:8503:8500"]
    volumes: ["n3:/var/lib/raftkv"]

volumes:
  n1:
  n2:
  n3:

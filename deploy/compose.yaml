# Three nodes on one machine: docker compose -f deploy/compose.yaml up
# The client ports are published on loopback only; the peer ports stay in the network.
name: raftkv

x-node: &node
  image: raftkv:0.1.0
  # n1 builds the image. An image of this name in a registry would be somebody else's.
  pull_policy: never
  # After a reboot too.
  restart: unless-stopped
  # A node takes up to 5 s to answer what is under way.
  stop_grace_period: 10s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits:
    nofile: 65536

x-cluster: &cluster
  RAFTKV_INITIAL_CLUSTER: n1=n1:8300,n2=n2:8300,n3=n3:8300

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

apiVersion: v2
name: raftkv
description: A Consul-compatible configuration service
version: 0.10.0
appVersion: 0.10.0

# Scrapes one RaftKV cluster. The alert rules require the job name raftkv. See docs/operations/monitoring.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - raftkv.rules.yml

scrape_configs:
  - job_name: raftkv
    # If the cluster uses TLS:
    # scheme: https
    # tls_config: {ca_file: /etc/prometheus/raftkv-ca.pem}
    # If ACLs are enabled, supply a token with operator:read, and with app:read and service:read so that alerts have names:
    # authorization: {credentials_file: /etc/prometheus/raftkv.token}
    static_configs:
      # List the client address of every node. Do not scrape through a load balancer.
      - targets: ["127.0.0.1:8500"]

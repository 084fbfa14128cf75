# Watches one cluster. The rules need the job's name, raftkv. See docs/operations/monitoring.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - raftkv.rules.yml

scrape_configs:
  - job_name: raftkv
    # With TLS:
    # scheme: https
    # tls_config: {ca_file: /etc/prometheus/raftkv-ca.pem}
    # With tokens, one that has operator:read:
    # authorization: {credentials_file: /etc/prometheus/raftkv.token}
    static_configs:
      # The client address of every node, never a load balancer's.
      - targets: ["127.0.0.1:8500"]

# promtool test rules raftkv.rules.test.yml
# The series have one sample per minute. Each test checks that an alert is inactive, then fires, then resolves.
rule_files:
  - raftkv.rules.yml

tests:
  - name: RaftKVNodeDown
    interval: 1m
    input_series:
      - series: up{job="raftkv",instance="a"}
        values: 1x9 0x19 1x30
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftKVNodeDown}
      - eval_time: 29m
        alertname: RaftKVNodeDown
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: critical}
            exp_annotations:
              summary: Prometheus cannot scrape a
              runbook: docs/operations/sizing-and-supervising.md#exit-status
      - {eval_time: 60m, alertname: RaftKVNodeDown}

  - name: RaftKVNodeStuck
    interval: 1m
    input_series:
      - series: raftkv_alive{job="raftkv",instance="a"}
        values: 1x9 0x19 1x30
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftKVNodeStuck}
      - eval_time: 29m
        alertname: RaftKVNodeStuck
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: critical}
            exp_annotations:
              summary: The event loop or the disk of a is stalled
              runbook: docs/operations/monitoring.md#health-endpoints
      - {eval_time: 60m, alertname: RaftKVNodeStuck}

  - name: RaftKVNoLeader
    interval: 1m
    input_series:
      - series: raftkv_raft_has_leader{job="raftkv",instance="a"}
        values: 1x9 0x19 1x30
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftKVNoLeader}
      - eval_time: 29m
        alertname: RaftKVNoLeader
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: critical}
            exp_annotations:
              summary: a has no Raft leader
              runbook: docs/operations/monitoring.md#readiness-failures
      - {eval_time: 60m, alertname: RaftKVNoLeader}

  - name: RaftKVNotReady
    interval: 1m
    input_series:
      - series: raftkv_ready{job="raftkv",instance="a"}
        values: 1x9 0x19 1x30
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftKVNotReady}
      - eval_time: 29m
        alertname: RaftKVNotReady
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: critical}
            exp_annotations:
              summary: a is not ready; see its /readyz endpoint for the reason
              runbook: docs/operations/monitoring.md#readiness-failures
      - {eval_time: 60m, alertname: RaftKVNotReady}

  - name: RaftKVDiskNearlyFull
    interval: 1m
    input_series:
      - series: raftkv_disk_nearly_full{job="raftkv",instance="a"}
        values: 0x9 1x19 0x30
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftKVDiskNearlyFull}
      - eval_time: 29m
        alertname: RaftKVDiskNearlyFull
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: critical}
            exp_annotations:
              summary: The disk of a is nearly full
              runbook: docs/operations/storage-failures.md#full-disk
      - {eval_time: 60m, alertname: RaftKVDiskNearlyFull}

  - name: RaftKVStateFull
    interval: 1m
    input_series:
      - series: raftkv_state_quota_used_bytes{job="raftkv",instance="a"}
        values: 999x9 1000x19 999x30
      - series: raftkv_state_quota_bytes{job="raftkv",instance="a"}
        values: 1000x60
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftKVStateFull}
      - eval_time: 29m
        alertname: RaftKVStateFull
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: critical}
            exp_annotations:
              summary: The data stored on a has reached max-state-size
              runbook: docs/operations/storage-failures.md#state-size-limit
      - {eval_time: 60m, alertname: RaftKVStateFull}

  - name: RaftKVStateDiffers
    interval: 1m
    input_series:
      - series: raftkv_state_differs{job="raftkv",instance="a"}
        values: 0x9 1x19 0x30
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftKVStateDiffers}
      - eval_time: 29m
        alertname: RaftKVStateDiffers
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: critical}
            exp_annotations:
              summary: The state of a has diverged from the other members
              runbook: docs/operations/storage-failures.md#diverged-replica
      - {eval_time: 60m, alertname: RaftKVStateDiffers}

  - name: RaftKVErrorLogged
    interval: 1m
    input_series:
      - series: raftkv_log_lines_total{job="raftkv",instance="a",level="error"}
        values: 0+0x9 1+1x19 20+0x30
      - series: raftkv_log_lines_total{job="raftkv",instance="a",level="warn"}
        values: 0+1x9 10+1x19 30+1x30
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftKVErrorLogged}
      - eval_time: 29m
        alertname: RaftKVErrorLogged
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: critical, level: error}
            exp_annotations:
              summary: a has logged an error
              runbook: docs/operations/logging.md#error-events
      - {eval_time: 60m, alertname: RaftKVErrorLogged}

  - name: an error before the first scrape
    interval: 1m
    input_series:
      - series: raftkv_log_lines_total{job="raftkv",instance="a",level="error"}
        values: 1x10
      - series: process_start_time_seconds{job="raftkv",instance="a"}
        values: 0x10
    alert_rule_test:
      - eval_time: 1m
        alertname: RaftKVErrorLogged
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: critical, level: error}
            exp_annotations:
              summary: a has logged an error
              runbook: docs/operations/logging.md#error-events
      - {eval_time: 6m, alertname: RaftKVErrorLogged}

  - name: RaftKVCertificateExpiring
    interval: 1m
    input_series:
      - series: raftkv_tls_certificate_expiry_timestamp_seconds{job="raftkv",instance="a"}
        values: 87600x29 9000000x30
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftKVCertificateExpiring}
      - eval_time: 29m
        alertname: RaftKVCertificateExpiring
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: critical}
            exp_annotations:
              summary: A TLS certificate or CA of a expires in less than a day
              runbook: docs/operations/tls.md#renewing-certificates
      - {eval_time: 60m, alertname: RaftKVCertificateExpiring}

  - name: RaftKVEncryptionKeyMissing
    interval: 1m
    input_series:
      - series: raftkv_encryption_key_missing{job="raftkv",instance="a"}
        values: 0x9 1x19 0x30
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftKVEncryptionKeyMissing}
      - eval_time: 29m
        alertname: RaftKVEncryptionKeyMissing
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: critical}
            exp_annotations:
              summary: a cannot restart from its encryption key file, so keep it running
              runbook: docs/operations/encryption.md#an-overwritten-key-file
      - {eval_time: 60m, alertname: RaftKVEncryptionKeyMissing}

  - name: RaftKVRestarted
    interval: 1m
    input_series:
      - series: process_start_time_seconds{job="raftkv",instance="a"}
        values: 0x24 1500x35
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftKVRestarted}
      - eval_time: 29m
        alertname: RaftKVRestarted
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: warning}
            exp_annotations:
              summary: a has restarted
              runbook: docs/operations/sizing-and-supervising.md#exit-status
      - {eval_time: 60m, alertname: RaftKVRestarted}

  - name: RaftKVPeerUnreachable
    interval: 1m
    input_series:
      - series: raftkv_peer_up{job="raftkv",instance="a",peer="n2"}
        values: 1x9 0x19 1x30
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftKVPeerUnreachable}
      - eval_time: 29m
        alertname: RaftKVPeerUnreachable
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: warning, peer: n2}
            exp_annotations:
              summary: The leader cannot reach n2
              runbook: docs/operations/logging.md#warning-events
      - {eval_time: 60m, alertname: RaftKVPeerUnreachable}

  - name: RaftKVNoFailureTolerance
    interval: 1m
    input_series:
      - series: raftkv_raft_failure_tolerance{job="raftkv",instance="a"}
        values: 0x29 1x30
      - series: raftkv_raft_voters{job="raftkv",instance="a"}
        values: 1x9 3x50
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftKVNoFailureTolerance}
      - eval_time: 29m
        alertname: RaftKVNoFailureTolerance
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: warning}
            exp_annotations:
              summary: The cluster led by a will lose its quorum if one more voter fails
              runbook: docs/operations/membership.md#replacing-a-member
      - {eval_time: 60m, alertname: RaftKVNoFailureTolerance}

  - name: RaftKVPeerLagging
    interval: 1m
    input_series:
      - series: raftkv_raft_commit_index{job="raftkv",instance="a"}
        values: 10+100x60
      - series: raftkv_peer_applied_index{job="raftkv",instance="a",peer="n2"}
        values: 0+100x9 910+10x19 3000+100x30
      - series: raftkv_peer_up{job="raftkv",instance="a",peer="n2"}
        values: 1x60
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftKVPeerLagging}
      - eval_time: 29m
        alertname: RaftKVPeerLagging
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: warning, peer: n2}
            exp_annotations:
              summary: n2 is more than 30 seconds behind the leader
              runbook: docs/operations/monitoring.md#readiness-failures
      - {eval_time: 60m, alertname: RaftKVPeerLagging}

  - name: RaftKVFrequentElections
    interval: 1m
    input_series:
      - series: raftkv_raft_leader_changes_total{job="raftkv",instance="a"}
        values: 0+0x9 1+1x19 20+0x30
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftKVFrequentElections}
      - eval_time: 29m
        alertname: RaftKVFrequentElections
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: warning}
            exp_annotations:
              summary: a has seen more than four leader changes in 15 minutes
              runbook: docs/operations/sizing-and-supervising.md#election-timeout
      - {eval_time: 60m, alertname: RaftKVFrequentElections}

  - name: RaftKVDiskFillingUp
    interval: 1m
    input_series:
      - series: raftkv_disk_free_bytes{job="raftkv",instance="a"}
        values: 9000x9 8800-200x19 9000x30
      - series: raftkv_disk_soft_limit_bytes{job="raftkv",instance="a"}
        values: 64x60
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftKVDiskFillingUp}
      - eval_time: 29m
        alertname: RaftKVDiskFillingUp
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: warning}
            exp_annotations:
              summary: The disk of a is predicted to fill up within four hours
              runbook: docs/operations/storage-failures.md#full-disk
      - {eval_time: 60m, alertname: RaftKVDiskFillingUp}

  - name: RaftKVStateNearLimit
    interval: 1m
    input_series:
      - series: raftkv_state_quota_used_bytes{job="raftkv",instance="a"}
        values: 799x9 800x19 799x30
      - series: raftkv_state_quota_bytes{job="raftkv",instance="a"}
        values: 1000x60
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftKVStateNearLimit}
      - eval_time: 29m
        alertname: RaftKVStateNearLimit
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: warning}
            exp_annotations:
              summary: The data stored on a has reached 80% of max-state-size
              runbook: docs/operations/storage-failures.md#state-size-limit
      - {eval_time: 60m, alertname: RaftKVStateNearLimit}

  - name: RaftKVQuotaNearLimit
    interval: 1m
    input_series:
      - series: raftkv_folder_bytes{job="raftkv",instance="a",prefix="large/"}
        values: 799x9 800x19 799x30
      - series: raftkv_folder_limit_bytes{job="raftkv",instance="a",prefix="large/"}
        values: 1000x60
      - series: raftkv_folder_bytes{job="raftkv",instance="b",prefix="large/"}
        values: 799x9 800x19 799x30
      - series: raftkv_folder_limit_bytes{job="raftkv",instance="b",prefix="large/"}
        values: 1000x60
      - series: raftkv_folder_keys{job="raftkv",instance="a",prefix="large/"}
        values: 500x60
      - series: raftkv_folder_keys{job="raftkv",instance="a",prefix="many/"}
        values: 7x9 8x19 7x30
      - series: raftkv_folder_limit_keys{job="raftkv",instance="a",prefix="many/"}
        values: 10x60
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftKVQuotaNearLimit}
      - eval_time: 29m
        alertname: RaftKVQuotaNearLimit
        exp_alerts:
          - exp_labels: {job: raftkv, prefix: large/, severity: warning}
            exp_annotations:
              summary: The folder large/ has reached 80% of its quota
              runbook: docs/reference/quotas.md#monitoring
          - exp_labels: {job: raftkv, prefix: many/, severity: warning}
            exp_annotations:
              summary: The folder many/ has reached 80% of its quota
              runbook: docs/reference/quotas.md#monitoring
      - {eval_time: 60m, alertname: RaftKVQuotaNearLimit}

  - name: RaftKVSlowDisk
    interval: 1m
    input_series:
      - series: raftkv_stage_duration_seconds_sum{job="raftkv",instance="a",stage="disk_sync"}
        values: 0+4x9 45+9x19 220+4x30
      - series: raftkv_stage_duration_seconds_count{job="raftkv",instance="a",stage="disk_sync"}
        values: 0+1000x9 10000+1000x19 30000+1000x30
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftKVSlowDisk}
      - eval_time: 29m
        alertname: RaftKVSlowDisk
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: warning, stage: disk_sync}
            exp_annotations:
              summary: The mean fsync latency on a is above 5 ms
              runbook: docs/operations/monitoring.md#diagnosing-latency
      - {eval_time: 60m, alertname: RaftKVSlowDisk}

  - name: RaftKVOverloaded
    interval: 1m
    input_series:
      - series: raftkv_request_delay_seconds{job="raftkv",instance="a"}
        values: 3+0x3 0.9+0x20
      - series: raftkv_request_delay_seconds{job="raftkv",instance="b"}
        values: 0+0x4 1+0x9 0+0x9
    alert_rule_test:
      - {eval_time: 3m, alertname: RaftKVOverloaded}
      - eval_time: 12m
        alertname: RaftKVOverloaded
        exp_alerts:
          - exp_labels: {job: raftkv, instance: b, severity: warning}
            exp_annotations:
              summary: b is overloaded, which pauses all rollouts
              runbook: docs/operations/sizing-and-supervising.md#overload
      - {eval_time: 20m, alertname: RaftKVOverloaded}

  - name: RaftKVThreadBusy
    interval: 1m
    input_series:
      - series: raftkv_thread_busy_seconds_total{job="raftkv",instance="a",thread="node"}
        values: 0+50x9 508+58x19 1660+50x30
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftKVThreadBusy}
      - eval_time: 29m
        alertname: RaftKVThreadBusy
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: warning, thread: node}
            exp_annotations:
              summary: Thread node of a is busy more than 90% of the time
              runbook: docs/operations/monitoring.md#diagnosing-latency
      - {eval_time: 60m, alertname: RaftKVThreadBusy}

  - name: RaftKVWritesPilingUp
    interval: 1m
    input_series:
      - series: raftkv_pending_writes_sum{job="raftkv",instance="a"}
        values: 0+70x9 720+90x19 2500+70x30
      - series: raftkv_pending_writes_count{job="raftkv",instance="a"}
        values: 0+1x9 10+1x19 30+1x30
      - series: raftkv_raft_max_pending_writes{job="raftkv",instance="a"}
        values: 100x60
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftKVWritesPilingUp}
      - eval_time: 29m
        alertname: RaftKVWritesPilingUp
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: warning}
            exp_annotations:
              summary: Pending writes on a exceed 80% of max-pending-writes
              runbook: docs/operations/monitoring.md#diagnosing-latency
      - {eval_time: 60m, alertname: RaftKVWritesPilingUp}

  - name: RaftKVRequestsFailing
    interval: 1m
    input_series:
      - series: raftkv_http_requests_total{job="raftkv",instance="a",route="/v1/kv/",code="500"}
        values: 0+1x9 29+20x19 410+1x30
      - series: raftkv_http_requests_total{job="raftkv",instance="a",route="/v1/operator/autopilot/health",code="429"}
        values: 0+100x9 1000+100x19 3000+100x30
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftKVRequestsFailing}
      - eval_time: 29m
        alertname: RaftKVRequestsFailing
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: warning}
            exp_annotations:
              summary: More than 5% of the requests to a fail with status 429 or 500
              runbook: docs/operations/monitoring.md#readiness-failures
      - {eval_time: 60m, alertname: RaftKVRequestsFailing}

  - name: RaftKVConnectionsNearLimit
    interval: 1m
    input_series:
      - series: raftkv_http_connections{job="raftkv",instance="a"}
        values: 79x9 81x19 79x30
      - series: raftkv_http_max_connections{job="raftkv",instance="a"}
        values: 100x60
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftKVConnectionsNearLimit}
      - eval_time: 29m
        alertname: RaftKVConnectionsNearLimit
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: warning}
            exp_annotations:
              summary: Client connections to a exceed 80% of max-connections
              runbook: docs/operations/logging.md#warning-events
      - {eval_time: 60m, alertname: RaftKVConnectionsNearLimit}

  - name: RaftKVLogLinesLost
    interval: 1m
    input_series:
      - series: raftkv_log_lost_lines_total{job="raftkv",instance="a"}
        values: 0+0x9 1+1x19 20+0x30
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftKVLogLinesLost}
      - eval_time: 29m
        alertname: RaftKVLogLinesLost
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: warning}
            exp_annotations:
              summary: a has dropped log lines
              runbook: docs/operations/logging.md#log-buffering
      - {eval_time: 60m, alertname: RaftKVLogLinesLost}

  - name: RaftKVCertificateNeedsRenewal
    interval: 1m
    input_series:
      - series: raftkv_tls_certificate_renewal_timestamp_seconds{job="raftkv",instance="a"}
        values: 1200x29 9000000x30
      - series: raftkv_tls_certificate_expiry_timestamp_seconds{job="raftkv",instance="b"}
        values: 7777200x60
      - series: raftkv_tls_certificate_renewal_timestamp_seconds{job="raftkv",instance="b"}
        values: 1200x29 9000000x30
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftKVCertificateNeedsRenewal}
      - eval_time: 29m
        alertname: RaftKVCertificateNeedsRenewal
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: warning}
            exp_annotations:
              summary: A TLS certificate or CA of a is due for renewal
              runbook: docs/operations/tls.md#renewing-certificates
          - exp_labels: {job: raftkv, instance: b, severity: warning}
            exp_annotations:
              summary: A TLS certificate or CA of b is due for renewal
              runbook: docs/operations/tls.md#renewing-certificates
      - {eval_time: 60m, alertname: RaftKVCertificateNeedsRenewal}

  - name: RaftKVMemberNotEncrypted
    interval: 1m
    input_series:
      - series: raftkv_encryption_enabled{job="raftkv",instance="a"}
        values: 0x29 1x30
      - series: raftkv_encryption_enabled{job="raftkv",instance="b"}
        values: 0x9 1x50
      - series: raftkv_encryption_enabled{job="raftkv",instance="c"}
        values: 0x9 1x50
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftKVMemberNotEncrypted}
      - eval_time: 29m
        alertname: RaftKVMemberNotEncrypted
        exp_alerts:
          - exp_labels: {job: raftkv, instance: a, severity: warning}
            exp_annotations:
              summary: a stores in plaintext what other members encrypt
              runbook: docs/operations/encryption.md#members-without-a-key
      - {eval_time: 60m, alertname: RaftKVMemberNotEncrypted}

  - name: RaftKVServiceVanished until one service returns, and for an hour for one that was retired
    interval: 1m
    input_series:
      - series: raftkv_services{job="raftkv",instance="a"}
        values: 3x9 1x9 2x60
      - series: raftkv_service_health{job="raftkv",instance="a",service_name="db",status="passing"}
        values: 1x80
      - series: raftkv_service_health{job="raftkv",instance="a",service_name="web",status="passing"}
        values: 1x9 stale _x9 0x60
      - series: raftkv_service_health{job="raftkv",instance="a",service_name="old",status="passing"}
        values: 0x9 stale
      - series: raftkv_services{job="raftkv",instance="b"}
        values: 3x9 1x9 2x60
      - series: raftkv_service_health{job="raftkv",instance="b",service_name="db",status="passing"}
        values: 1x80
      - series: raftkv_service_health{job="raftkv",instance="b",service_name="web",status="passing"}
        values: 1x9 stale _x9 0x60
      - series: raftkv_service_health{job="raftkv",instance="b",service_name="old",status="passing"}
        values: 0x9 stale
    alert_rule_test:
      - {eval_time: 11m, alertname: RaftKVServiceVanished}
      - eval_time: 12m
        alertname: RaftKVServiceVanished
        exp_alerts:
          - exp_labels: {job: raftkv, service_name: old, severity: warning}
            exp_annotations:
              summary: old no longer has any instance
              runbook: docs/operations/monitoring.md#services-that-vanish
          - exp_labels: {job: raftkv, service_name: web, severity: warning}
            exp_annotations:
              summary: web no longer has any instance
              runbook: docs/operations/monitoring.md#services-that-vanish
      - eval_time: 20m
        alertname: RaftKVServiceVanished
        exp_alerts:
          - exp_labels: {job: raftkv, service_name: old, severity: warning}
            exp_annotations:
              summary: old no longer has any instance
              runbook: docs/operations/monitoring.md#services-that-vanish
      - eval_time: 68m
        alertname: RaftKVServiceVanished
        exp_alerts:
          - exp_labels: {job: raftkv, service_name: old, severity: warning}
            exp_annotations:
              summary: old no longer has any instance
              runbook: docs/operations/monitoring.md#services-that-vanish
      - {eval_time: 70m, alertname: RaftKVServiceVanished}

  - name: RaftKVServiceVanished for the last service, although a node that is cut off still has it
    interval: 1m
    input_series:
      - series: raftkv_services{job="raftkv",instance="a"}
        values: 1x9 0x20
      - series: raftkv_service_health{job="raftkv",instance="a",service_name="web",status="passing"}
        values: 1x9 stale
      - series: raftkv_services{job="raftkv",instance="b"}
        values: 1x30
      - series: raftkv_service_health{job="raftkv",instance="b",service_name="web",status="passing"}
        values: 1x30
      - series: raftkv_raft_has_leader{job="raftkv",instance="b"}
        values: 1x4 0x25
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftKVServiceVanished}
      - eval_time: 12m
        alertname: RaftKVServiceVanished
        exp_alerts:
          - exp_labels: {job: raftkv, service_name: web, severity: warning}
            exp_annotations:
              summary: web no longer has any instance
              runbook: docs/operations/monitoring.md#services-that-vanish

  - name: RaftKVServiceVanished is not raised by too many services, a lost permission, a restart without a leader, or stopped nodes
    interval: 1m
    input_series:
      - series: raftkv_services{job="raftkv",instance="a",namespace="large"}
        values: 2x9 501x20
      - series: raftkv_service_health{job="raftkv",instance="a",namespace="large",service_name="db",status="passing"}
        values: 1x30
      - series: raftkv_service_health{job="raftkv",instance="a",namespace="large",service_name="web",status="passing"}
        values: 1x9 stale
      - series: raftkv_services{job="raftkv",instance="a",namespace="denied"}
        values: 1x30
      - series: raftkv_service_health{job="raftkv",instance="a",namespace="denied",service_name="web",status="passing"}
        values: 1x9 stale
      - series: raftkv_services{job="raftkv",instance="a",namespace="restarted"}
        values: 1x9 0x20
      - series: raftkv_service_health{job="raftkv",instance="a",namespace="restarted",service_name="web",status="passing"}
        values: 1x9 stale
      - series: raftkv_services{job="raftkv",instance="a",namespace="stopped"}
        values: 1x9 stale
      - series: raftkv_service_health{job="raftkv",instance="a",namespace="stopped",service_name="web",status="passing"}
        values: 1x9 stale
      - series: raftkv_raft_has_leader{job="raftkv",instance="a",namespace="restarted"}
        values: 1x9 0x20
      - series: raftkv_services{job="raftkv",instance="a",namespace="empty"}
        values: 0x30
    alert_rule_test:
      - {eval_time: 13m, alertname: RaftKVServiceVanished}
      - {eval_time: 25m, alertname: RaftKVServiceVanished}

  - name: RaftKVServiceDown without names, then for one service and a second, then with one unnamed
    interval: 1m
    input_series:
      - series: raftkv_services_down{job="raftkv",instance="a"}
        values: 0x9 1x9 1x9 2x9 3x9 0x10
      - series: raftkv_service_down{job="raftkv",instance="a",service_name="web"}
        values: _x20 1x29 stale
      - series: raftkv_service_down{job="raftkv",instance="a",service_name="db"}
        values: _x30 1x19 stale
      - series: raftkv_services_down{job="raftkv",instance="b"}
        values: 0x9 1x9 1x9 2x9 3x9 0x10
      - series: raftkv_service_down{job="raftkv",instance="b",service_name="web"}
        values: _x20 1x29 stale
      - series: raftkv_service_down{job="raftkv",instance="b",service_name="db"}
        values: _x30 1x19 stale
    alert_rule_test:
      - {eval_time: 11m, alertname: RaftKVServiceDown}
      - eval_time: 12m
        alertname: RaftKVServiceDown
        exp_alerts:
          - exp_labels: {job: raftkv, severity: critical}
            exp_annotations:
              summary: A service has no healthy instance
              runbook: docs/operations/monitoring.md#services
      - eval_time: 29m
        alertname: RaftKVServiceDown
        exp_alerts:
          - exp_labels: {job: raftkv, service_name: web, severity: critical}
            exp_annotations:
              summary: web has no healthy instance
              runbook: docs/operations/monitoring.md#services
      - eval_time: 39m
        alertname: RaftKVServiceDown
        exp_alerts:
          - exp_labels: {job: raftkv, service_name: web, severity: critical}
            exp_annotations:
              summary: web has no healthy instance
              runbook: docs/operations/monitoring.md#services
          - exp_labels: {job: raftkv, service_name: db, severity: critical}
            exp_annotations:
              summary: db has no healthy instance
              runbook: docs/operations/monitoring.md#services
      - eval_time: 49m
        alertname: RaftKVServiceDown
        exp_alerts:
          - exp_labels: {job: raftkv, service_name: web, severity: critical}
            exp_annotations:
              summary: web has no healthy instance
              runbook: docs/operations/monitoring.md#services
          - exp_labels: {job: raftkv, service_name: db, severity: critical}
            exp_annotations:
              summary: db has no healthy instance
              runbook: docs/operations/monitoring.md#services
          - exp_labels: {job: raftkv, severity: critical}
            exp_annotations:
              summary: A service has no healthy instance
              runbook: docs/operations/monitoring.md#services
      - {eval_time: 51m, alertname: RaftKVServiceDown}

  - name: RaftKVServiceDown lasts through an election, and ignores a member that is cut off
    interval: 1m
    input_series:
      - series: raftkv_raft_has_leader{job="raftkv",instance="a"}
        values: 1x9 0 1x20
      - series: raftkv_services_down{job="raftkv",instance="a"}
        values: 1x19 0x10
      - series: raftkv_service_down{job="raftkv",instance="a",service_name="web"}
        values: 1x19 stale
      - series: raftkv_raft_has_leader{job="raftkv",instance="b"}
        values: 1x4 0x25
      - series: raftkv_services_down{job="raftkv",instance="b"}
        values: 1x30
      - series: raftkv_service_down{job="raftkv",instance="b",service_name="web"}
        values: 1x30
    alert_rule_test:
      - eval_time: 10m
        alertname: RaftKVServiceDown
        exp_alerts:
          - exp_labels: {job: raftkv, service_name: web, severity: critical}
            exp_annotations:
              summary: web has no healthy instance
              runbook: docs/operations/monitoring.md#services
      - eval_time: 11m
        alertname: RaftKVServiceDown
        exp_alerts:
          - exp_labels: {job: raftkv, service_name: web, severity: critical}
            exp_annotations:
              summary: web has no healthy instance
              runbook: docs/operations/monitoring.md#services
      - {eval_time: 21m, alertname: RaftKVServiceDown}

  - name: RaftKVAppBroken without names, then for an old app and a new one, then with one unnamed
    interval: 1m
    input_series:
      - series: raftkv_apps_broken{job="raftkv",instance="a"}
        values: 0x9 1x9 1x9 2x9 3x9 0x10
      - series: raftkv_app_attention{job="raftkv",instance="a",state="broken",app_name="old"}
        values: _x20 1x29 stale
      - series: raftkv_apps_broken{job="raftkv",instance="b"}
        values: 0x9 1x9 1x9 2x9 3x9 0x10
      - series: raftkv_app_attention{job="raftkv",instance="b",state="broken",app_name="old"}
        values: _x20 1x29 stale
      - series: raftkv_app_attention{job="raftkv",instance="a",state="broken",app_name="new"}
        values: _x30 1x19 stale
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftKVAppBroken}
      - eval_time: 19m
        alertname: RaftKVAppBroken
        exp_alerts:
          - exp_labels: {job: raftkv, severity: warning}
            exp_annotations:
              summary: An app cannot be merged, so changes do not reach it
              runbook: docs/operations/on-call.md#alerts
      - eval_time: 39m
        alertname: RaftKVAppBroken
        exp_alerts:
          - exp_labels: {job: raftkv, app_name: old, state: broken, severity: warning}
            exp_annotations:
              summary: old cannot be merged, so changes do not reach it
              runbook: docs/operations/on-call.md#alerts
          - exp_labels: {job: raftkv, app_name: new, state: broken, severity: warning}
            exp_annotations:
              summary: new cannot be merged, so changes do not reach it
              runbook: docs/operations/on-call.md#alerts
      - eval_time: 49m
        alertname: RaftKVAppBroken
        exp_alerts:
          - exp_labels: {job: raftkv, app_name: old, state: broken, severity: warning}
            exp_annotations:
              summary: old cannot be merged, so changes do not reach it
              runbook: docs/operations/on-call.md#alerts
          - exp_labels: {job: raftkv, app_name: new, state: broken, severity: warning}
            exp_annotations:
              summary: new cannot be merged, so changes do not reach it
              runbook: docs/operations/on-call.md#alerts
          - exp_labels: {job: raftkv, severity: warning}
            exp_annotations:
              summary: An app cannot be merged, so changes do not reach it
              runbook: docs/operations/on-call.md#alerts
      - {eval_time: 60m, alertname: RaftKVAppBroken}

  - name: RaftKVRolloutFailed without names, then for an old app and a new one, then with one unnamed
    interval: 1m
    input_series:
      - series: raftkv_rollouts{job="raftkv",instance="a",state="failed"}
        values: 0x9 1x9 1x9 2x9 3x9 0x10
      - series: raftkv_app_attention{job="raftkv",instance="a",state="failed",app_name="old"}
        values: _x20 1x29 stale
      - series: raftkv_rollouts{job="raftkv",instance="b",state="failed"}
        values: 0x9 1x9 1x9 2x9 3x9 0x10
      - series: raftkv_app_attention{job="raftkv",instance="b",state="failed",app_name="old"}
        values: _x20 1x29 stale
      - series: raftkv_app_attention{job="raftkv",instance="a",state="failed",app_name="new"}
        values: _x30 1x19 stale
      - series: raftkv_rollouts{job="raftkv",instance="a",state="running"}
        values: 1x60
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftKVRolloutFailed}
      - eval_time: 19m
        alertname: RaftKVRolloutFailed
        exp_alerts:
          - exp_labels: {job: raftkv, state: failed, severity: warning}
            exp_annotations:
              summary: A rollout or rollback of an app has failed
              runbook: docs/operations/on-call.md#alerts
      - eval_time: 39m
        alertname: RaftKVRolloutFailed
        exp_alerts:
          - exp_labels: {job: raftkv, app_name: old, state: failed, severity: warning}
            exp_annotations:
              summary: A rollout or rollback of old has failed
              runbook: docs/operations/on-call.md#alerts
          - exp_labels: {job: raftkv, app_name: new, state: failed, severity: warning}
            exp_annotations:
              summary: A rollout or rollback of new has failed
              runbook: docs/operations/on-call.md#alerts
      - eval_time: 49m
        alertname: RaftKVRolloutFailed
        exp_alerts:
          - exp_labels: {job: raftkv, app_name: old, state: failed, severity: warning}
            exp_annotations:
              summary: A rollout or rollback of old has failed
              runbook: docs/operations/on-call.md#alerts
          - exp_labels: {job: raftkv, app_name: new, state: failed, severity: warning}
            exp_annotations:
              summary: A rollout or rollback of new has failed
              runbook: docs/operations/on-call.md#alerts
          - exp_labels: {job: raftkv, state: failed, severity: warning}
            exp_annotations:
              summary: A rollout or rollback of an app has failed
              runbook: docs/operations/on-call.md#alerts
      - {eval_time: 60m, alertname: RaftKVRolloutFailed}

  - name: A second failure of the same app is a new alert
    interval: 1m
    input_series:
      - series: raftkv_rollouts{job="raftkv",instance="a",state="failed"}
        values: 1x20
      - series: raftkv_app_attention{job="raftkv",instance="a",state="failed",app_name="shop",app_version="2"}
        values: 1x9 stale
      - series: raftkv_app_attention{job="raftkv",instance="a",state="failed",app_name="shop",app_version="3"}
        values: _x10 1x10
    alert_rule_test:
      - eval_time: 9m
        alertname: RaftKVRolloutFailed
        exp_alerts:
          - exp_labels: {job: raftkv, app_name: shop, app_version: "2", state: failed, severity: warning}
            exp_annotations:
              summary: A rollout or rollback of shop has failed
              runbook: docs/operations/on-call.md#alerts
      - eval_time: 10m
        alertname: RaftKVRolloutFailed
        exp_alerts:
          - exp_labels: {job: raftkv, app_name: shop, app_version: "3", state: failed, severity: warning}
            exp_annotations:
              summary: A rollout or rollback of shop has failed
              runbook: docs/operations/on-call.md#alerts

  - name: RaftKVLongFreeze fires once for the cluster, until the freeze is lifted
    interval: 1m
    input_series:
      - series: raftkv_app_freezes_overdue{job="raftkv",instance="a"}
        values: 0x9 1x9 0x9
      - series: raftkv_app_freezes_overdue{job="raftkv",instance="b"}
        values: 0x9 1x9 0x9
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftKVLongFreeze}
      - eval_time: 15m
        alertname: RaftKVLongFreeze
        exp_alerts:
          - exp_labels: {job: raftkv, severity: warning}
            exp_annotations:
              summary: Apps have been frozen for more than four hours, so changes do not reach them
              runbook: docs/operations/on-call.md#alerts
      - {eval_time: 25m, alertname: RaftKVLongFreeze}

  - name: RaftKVRolloutStuck without names, then for an old app and a new one, then with one unnamed
    interval: 1m
    input_series:
      - series: raftkv_rollouts_stuck{job="raftkv",instance="a"}
        values: 0x9 1x9 1x9 2x9 3x9 0x10
      - series: raftkv_app_attention{job="raftkv",instance="a",state="stuck",app_name="old"}
        values: _x20 1x29 stale
      - series: raftkv_rollouts_stuck{job="raftkv",instance="b"}
        values: 0x9 1x9 1x9 2x9 3x9 0x10
      - series: raftkv_app_attention{job="raftkv",instance="b",state="stuck",app_name="old"}
        values: _x20 1x29 stale
      - series: raftkv_app_attention{job="raftkv",instance="a",state="stuck",app_name="new"}
        values: _x30 1x19 stale
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftKVRolloutStuck}
      - eval_time: 19m
        alertname: RaftKVRolloutStuck
        exp_alerts:
          - exp_labels: {job: raftkv, severity: warning}
            exp_annotations:
              summary: The rollout of an app is overdue or blocked by its predecessor
              runbook: docs/operations/on-call.md#alerts
      - eval_time: 39m
        alertname: RaftKVRolloutStuck
        exp_alerts:
          - exp_labels: {job: raftkv, app_name: old, state: stuck, severity: warning}
            exp_annotations:
              summary: The rollout of old is overdue or blocked by its predecessor
              runbook: docs/operations/on-call.md#alerts
          - exp_labels: {job: raftkv, app_name: new, state: stuck, severity: warning}
            exp_annotations:
              summary: The rollout of new is overdue or blocked by its predecessor
              runbook: docs/operations/on-call.md#alerts
      - eval_time: 49m
        alertname: RaftKVRolloutStuck
        exp_alerts:
          - exp_labels: {job: raftkv, app_name: old, state: stuck, severity: warning}
            exp_annotations:
              summary: The rollout of old is overdue or blocked by its predecessor
              runbook: docs/operations/on-call.md#alerts
          - exp_labels: {job: raftkv, app_name: new, state: stuck, severity: warning}
            exp_annotations:
              summary: The rollout of new is overdue or blocked by its predecessor
              runbook: docs/operations/on-call.md#alerts
          - exp_labels: {job: raftkv, severity: warning}
            exp_annotations:
              summary: The rollout of an app is overdue or blocked by its predecessor
              runbook: docs/operations/on-call.md#alerts
      - {eval_time: 60m, alertname: RaftKVRolloutStuck}

  - name: RaftKVAppStalled without names, then for an old app and a new one, then with one unnamed
    interval: 1m
    input_series:
      - series: raftkv_apps_stalled{job="raftkv",instance="a"}
        values: 0x9 1x9 1x9 2x9 3x9 0x10
      - series: raftkv_app_attention{job="raftkv",instance="a",state="stalled",app_name="old"}
        values: _x20 1x29 stale
      - series: raftkv_apps_stalled{job="raftkv",instance="b"}
        values: 0x9 1x9 1x9 2x9 3x9 0x10
      - series: raftkv_app_attention{job="raftkv",instance="b",state="stalled",app_name="old"}
        values: _x20 1x29 stale
      - series: raftkv_app_attention{job="raftkv",instance="a",state="stalled",app_name="new"}
        values: _x30 1x19 stale
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftKVAppStalled}
      - eval_time: 19m
        alertname: RaftKVAppStalled
        exp_alerts:
          - exp_labels: {job: raftkv, severity: warning}
            exp_annotations:
              summary: Switched instances of an app have not recovered, so no others may switch
              runbook: docs/operations/on-call.md#alerts
      - eval_time: 39m
        alertname: RaftKVAppStalled
        exp_alerts:
          - exp_labels: {job: raftkv, app_name: old, state: stalled, severity: warning}
            exp_annotations:
              summary: Switched instances of old have not recovered, so no others may switch
              runbook: docs/operations/on-call.md#alerts
          - exp_labels: {job: raftkv, app_name: new, state: stalled, severity: warning}
            exp_annotations:
              summary: Switched instances of new have not recovered, so no others may switch
              runbook: docs/operations/on-call.md#alerts
      - eval_time: 49m
        alertname: RaftKVAppStalled
        exp_alerts:
          - exp_labels: {job: raftkv, app_name: old, state: stalled, severity: warning}
            exp_annotations:
              summary: Switched instances of old have not recovered, so no others may switch
              runbook: docs/operations/on-call.md#alerts
          - exp_labels: {job: raftkv, app_name: new, state: stalled, severity: warning}
            exp_annotations:
              summary: Switched instances of new have not recovered, so no others may switch
              runbook: docs/operations/on-call.md#alerts
          - exp_labels: {job: raftkv, severity: warning}
            exp_annotations:
              summary: Switched instances of an app have not recovered, so no others may switch
              runbook: docs/operations/on-call.md#alerts
      - {eval_time: 60m, alertname: RaftKVAppStalled}

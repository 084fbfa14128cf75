# Alerts for RaftKV. `runbook` names the section of the manual that helps.
groups:
  - name: raftkv
    rules:
      - alert: RaftKVNodeDown
        expr: up{job="raftkv"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer scrapes"
          runbook: docs/operations/deploying.md#exit-status

      - alert: RaftKVNodeStuck
        expr: raftkv_alive == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The loop or the disk of {{ $labels.instance }} is stuck"
          runbook: docs/operations/deploying.md#health

      - alert: RaftKVNoLeader
        expr: raftkv_raft_has_leader == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows no leader"
          runbook: docs/operations/deploying.md#health

      - alert: RaftKVNotReady
        expr: raftkv_ready == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not ready; its /readyz says why"
          runbook: docs/operations/deploying.md#health

      - alert: RaftKVDiskNearlyFull
        expr: raftkv_disk_nearly_full == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full"
          runbook: docs/operations/deploying.md#a-full-disk

      - alert: RaftKVStateFull
        expr: raftkv_state_quota_used_bytes >= raftkv_state_quota_bytes
        labels: {severity: critical}
        annotations:
          summary: "The state of {{ $labels.instance }} has reached max-state-size"
          runbook: docs/operations/deploying.md#a-full-state

      - alert: RaftKVStateDiffers
        expr: raftkv_state_differs == 1
        labels: {severity: critical}
        annotations:
          summary: "The state of {{ $labels.instance }} differs from that of the others"
          runbook: docs/operations/deploying.md#a-replica-that-differs

      # An error at start comes before the first scrape, so it is no increase.
      - alert: RaftKVErrorLogged
        expr: |
          increase(raftkv_log_lines_total{level="error"}[5m]) > 0
          or (raftkv_log_lines_total{level="error"} > 0
              and ignoring (level) time() - process_start_time_seconds < 300)
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has logged an error"
          runbook: docs/operations/deploying.md#errors

      - alert: RaftKVCertificateExpiring
        expr: raftkv_tls_certificate_expiry_timestamp_seconds - time() < 86400
        labels: {severity: critical}
        annotations:
          summary: "The certificate chain of {{ $labels.instance }} has less than a day left"
          runbook: docs/operations/deploying.md#a-certificate-that-expires

      - alert: RaftKVRestarted
        expr: changes(process_start_time_seconds{job="raftkv"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} was restarted"
          runbook: docs/operations/deploying.md#exit-status

      - alert: RaftKVPeerUnreachable
        expr: raftkv_peer_up == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} does not answer its leader"
          runbook: docs/operations/deploying.md#warnings

      - alert: RaftKVNoFailureTolerance
        expr: raftkv_raft_failure_tolerance == 0 and raftkv_raft_voters > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "One more failure stops the cluster of {{ $labels.instance }}"
          runbook: docs/operations/deploying.md#changing-the-members

      # In time, not in entries: a healthy peer is many entries behind under load.
      - alert: RaftKVPeerLagging
        expr: |
          raftkv_peer_applied_index < ignoring (peer) group_left raftkv_raft_commit_index offset 30s
          and raftkv_peer_up == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} is more than 30 s behind its leader"
          runbook: docs/operations/deploying.md#health

      - alert: RaftKVFrequentElections
        expr: increase(raftkv_raft_leader_changes_total[15m]) > 4
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} sees leaders change often"
          runbook: docs/operations/deploying.md#settings

      - alert: RaftKVDiskFillingUp
        expr: predict_linear(raftkv_disk_free_bytes[30m], 4 * 3600) < raftkv_disk_soft_limit_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within four hours"
          runbook: docs/operations/deploying.md#a-full-disk

      - alert: RaftKVStateNearLimit
        expr: raftkv_state_quota_used_bytes / raftkv_state_quota_bytes >= 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The state of {{ $labels.instance }} is above 80 % of max-state-size"
          runbook: docs/operations/deploying.md#a-full-state

      - alert: RaftKVSlowDisk
        expr: |
          rate(raftkv_stage_duration_seconds_sum{stage="disk_sync"}[5m])
          / rate(raftkv_stage_duration_seconds_count{stage="disk_sync"}[5m]) > 0.005
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "An fsync on {{ $labels.instance }} takes more than 5 ms"
          runbook: docs/operations/deploying.md#where-the-time-goes

      - alert: RaftKVThreadBusy
        expr: rate(raftkv_thread_busy_seconds_total[5m]) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Thread {{ $labels.thread }} of {{ $labels.instance }} is near its limit"
          runbook: docs/operations/deploying.md#where-the-time-goes

      - alert: RaftKVWritesPilingUp
        expr: |
          rate(raftkv_pending_writes_sum[5m]) / rate(raftkv_pending_writes_count[5m])
          > 0.8 * raftkv_raft_max_pending_writes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is about to refuse writes with 429"
          runbook: docs/operations/deploying.md#where-the-time-goes

      # The routes left out use 429 to say that something else is unwell.
      - alert: RaftKVRequestsFailing
        expr: |
          sum without (method, route, code) (rate(raftkv_http_requests_total{
            code=~"429|500", route!~"/v1/(agent|operator/autopilot)/health.*"}[5m]))
          / sum without (method, route, code) (rate(raftkv_http_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} fails or refuses more than 5 % of its requests"
          runbook: docs/operations/deploying.md#health

      - alert: RaftKVConnectionsNearLimit
        expr: raftkv_http_connections > 0.9 * raftkv_http_max_connections
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is near max-connections"
          runbook: docs/operations/deploying.md#warnings

      - alert: RaftKVLogLinesLost
        expr: increase(raftkv_log_lost_lines_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has lost lines of its log"
          runbook: docs/operations/deploying.md#the-log

      - alert: RaftKVCertificateNeedsRenewal
        expr: raftkv_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate chain of {{ $labels.instance }} has less than 14 days left"
          runbook: docs/operations/deploying.md#a-certificate-that-expires

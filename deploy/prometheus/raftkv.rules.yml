# Alert rules for RaftKV. Each `runbook` annotation points to the relevant section of the manual.
# The rules that combine the members of a cluster assume that only the labels instance, pod and node differ among them.
groups:
  - name: raftkv
    rules:
      - alert: RaftKVNodeDown
        expr: up{job="raftkv"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
          runbook: docs/operations/sizing-and-supervising.md#exit-status

      - alert: RaftKVNodeStuck
        expr: raftkv_alive == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The event loop or the disk of {{ $labels.instance }} is stalled"
          runbook: docs/operations/monitoring.md#health-endpoints

      - alert: RaftKVNoLeader
        expr: raftkv_raft_has_leader == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no Raft leader"
          runbook: docs/operations/monitoring.md#readiness-failures

      - alert: RaftKVNotReady
        expr: raftkv_ready == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not ready; see its /readyz endpoint for the reason"
          runbook: docs/operations/monitoring.md#readiness-failures

      - alert: RaftKVDiskNearlyFull
        expr: raftkv_disk_nearly_full == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full"
          runbook: docs/operations/storage-failures.md#full-disk

      - alert: RaftKVStateFull
        expr: raftkv_state_quota_used_bytes >= raftkv_state_quota_bytes
        labels: {severity: critical}
        annotations:
          summary: "The data stored on {{ $labels.instance }} has reached max-state-size"
          runbook: docs/operations/storage-failures.md#state-size-limit

      - alert: RaftKVStateDiffers
        expr: raftkv_state_differs == 1
        labels: {severity: critical}
        annotations:
          summary: "The state of {{ $labels.instance }} has diverged from the other members"
          runbook: docs/operations/storage-failures.md#diverged-replica

      # increase() misses errors logged before the first scrape, so the second clause covers recent starts.
      - alert: RaftKVErrorLogged
        expr: |
          increase(raftkv_log_lines_total{level="error"}[5m]) > 0
          or (raftkv_log_lines_total{level="error"} > 0
              and ignoring (level) time() - process_start_time_seconds < 300)
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has logged an error"
          runbook: docs/operations/logging.md#error-events

      - alert: RaftKVCertificateExpiring
        expr: raftkv_tls_certificate_expiry_timestamp_seconds - time() < 86400
        labels: {severity: critical}
        annotations:
          summary: "A TLS certificate or CA of {{ $labels.instance }} expires in less than a day"
          runbook: docs/operations/tls.md#renewing-certificates

      - alert: RaftKVEncryptionKeyMissing
        expr: raftkv_encryption_key_missing == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot restart from its encryption key file, so keep it running"
          runbook: docs/operations/encryption.md#an-overwritten-key-file

      - alert: RaftKVRestarted
        expr: changes(process_start_time_seconds{job="raftkv"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has restarted"
          runbook: docs/operations/sizing-and-supervising.md#exit-status

      - alert: RaftKVPeerUnreachable
        expr: raftkv_peer_up == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The leader cannot reach {{ $labels.peer }}"
          runbook: docs/operations/logging.md#warning-events

      - alert: RaftKVNoFailureTolerance
        expr: raftkv_raft_failure_tolerance == 0 and raftkv_raft_voters > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The cluster led by {{ $labels.instance }} will lose its quorum if one more voter fails"
          runbook: docs/operations/membership.md#replacing-a-member

      # Lag is measured in time, because under load even a healthy follower is many entries behind.
      - alert: RaftKVPeerLagging
        expr: |
          raftkv_peer_applied_index < ignoring (peer) group_left raftkv_raft_commit_index offset 30s
          and raftkv_peer_up == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} is more than 30 seconds behind the leader"
          runbook: docs/operations/monitoring.md#readiness-failures

      - alert: RaftKVFrequentElections
        expr: increase(raftkv_raft_leader_changes_total[15m]) > 4
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has seen more than four leader changes in 15 minutes"
          runbook: docs/operations/sizing-and-supervising.md#election-timeout

      - alert: RaftKVDiskFillingUp
        expr: predict_linear(raftkv_disk_free_bytes[30m], 4 * 3600) < raftkv_disk_soft_limit_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is predicted to fill up within four hours"
          runbook: docs/operations/storage-failures.md#full-disk

      - alert: RaftKVStateNearLimit
        expr: raftkv_state_quota_used_bytes / raftkv_state_quota_bytes >= 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The data stored on {{ $labels.instance }} has reached 80% of max-state-size"
          runbook: docs/operations/storage-failures.md#state-size-limit

      # Every member reports the same folders, so the alert has no instance.
      - alert: RaftKVQuotaNearLimit
        expr: |
          max without (instance, pod, node) (raftkv_folder_bytes / raftkv_folder_limit_bytes) >= 0.8
          or max without (instance, pod, node) (raftkv_folder_keys / raftkv_folder_limit_keys) >= 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The folder {{ $labels.prefix }} has reached 80% of its quota"
          runbook: docs/reference/quotas.md#monitoring

      - alert: RaftKVSlowDisk
        expr: |
          rate(raftkv_stage_duration_seconds_sum{stage="disk_sync"}[5m])
          / rate(raftkv_stage_duration_seconds_count{stage="disk_sync"}[5m]) > 0.005
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The mean fsync latency on {{ $labels.instance }} is above 5 ms"
          runbook: docs/operations/monitoring.md#diagnosing-latency

      - alert: RaftKVOverloaded
        expr: raftkv_request_delay_seconds >= 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is overloaded, which pauses all rollouts"
          runbook: docs/operations/sizing-and-supervising.md#overload

      - alert: RaftKVThreadBusy
        expr: rate(raftkv_thread_busy_seconds_total[5m]) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Thread {{ $labels.thread }} of {{ $labels.instance }} is busy more than 90% of the time"
          runbook: docs/operations/monitoring.md#diagnosing-latency

      - alert: RaftKVWritesPilingUp
        expr: |
          rate(raftkv_pending_writes_sum[5m]) / rate(raftkv_pending_writes_count[5m])
          > 0.8 * raftkv_raft_max_pending_writes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Pending writes on {{ $labels.instance }} exceed 80% of max-pending-writes"
          runbook: docs/operations/monitoring.md#diagnosing-latency

      # The excluded health routes return 429 to report an unhealthy service or cluster, not a failed request.
      - alert: RaftKVRequestsFailing
        expr: |
          sum without (method, route, code) (rate(raftkv_http_requests_total{
            code=~"429|500", route!~"/v1/(agent|operator/autopilot)/health.*"}[5m]))
          / sum without (method, route, code) (rate(raftkv_http_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 5% of the requests to {{ $labels.instance }} fail with status 429 or 500"
          runbook: docs/operations/monitoring.md#readiness-failures

      - alert: RaftKVConnectionsNearLimit
        expr: raftkv_http_connections > 0.8 * raftkv_http_max_connections
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Client connections to {{ $labels.instance }} exceed 80% of max-connections"
          runbook: docs/operations/logging.md#warning-events

      - alert: RaftKVLogLinesLost
        expr: increase(raftkv_log_lost_lines_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has dropped log lines"
          runbook: docs/operations/logging.md#log-buffering

      - alert: RaftKVCertificateNeedsRenewal
        expr: raftkv_tls_certificate_renewal_timestamp_seconds < time()
        labels: {severity: warning}
        annotations:
          summary: "A TLS certificate or CA of {{ $labels.instance }} is due for renewal"
          runbook: docs/operations/tls.md#renewing-certificates

      - alert: RaftKVMemberNotEncrypted
        expr: raftkv_encryption_enabled == 0 and ignoring (instance, pod, node) raftkv_encryption_enabled == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} stores in plaintext what other members encrypt"
          runbook: docs/operations/encryption.md#members-without-a-key

      # A node forgets its backups when it restarts, so this rule searches the history of all members. The last clause
      # gives a new cluster time for its first backup.
      - alert: RaftKVBackupMissing
        expr: |
          group without (instance, pod, node) (raftkv_backup_sent_timestamp_seconds)
          unless max without (instance, pod, node) (max_over_time(raftkv_backup_sent_timestamp_seconds[26h]))
            > time() - 26 * 3600
          unless min without (instance, pod, node) (min_over_time(process_start_time_seconds{job="raftkv"}[26h]))
            > time() - 26 * 3600
        labels: {severity: warning}
        annotations:
          summary: "No backup has been taken in the last 26 hours"
          runbook: docs/operations/backup-and-restore.md#missing-backups

      # One alert for each service, and one without a name if a node counts more services than it names, for example because
      # the token of Prometheus lacks service:read. A node that is cut off has an outdated catalog, and is ignored.
      - alert: RaftKVServiceDown
        expr: |
          max without (instance, pod, node) (
            (raftkv_service_down
              or raftkv_services_down > 0 unless raftkv_services_down <= count without (service_name) (raftkv_service_down))
            unless ignoring (service_name) max_over_time(raftkv_raft_has_leader[1m]) == 0)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ or $labels.service_name "A service" }} has no healthy instance'
          runbook: docs/operations/monitoring.md#services

      # A service that was retired looks the same, so the alert ends after an hour. It needs a node that has a leader and names
      # all its services: otherwise a missing series proves nothing.
      - alert: RaftKVServiceVanished
        expr: |
          max without (instance, pod, node, status) (max_over_time(raftkv_service_health{status="passing"}[60m]))
          unless max without (instance, pod, node, status) (
            raftkv_service_health unless ignoring (service_name, status) max_over_time(raftkv_raft_has_leader[1m]) == 0)
          and ignoring (service_name) max without (instance, pod, node) (
            (raftkv_services == 0
              or raftkv_services <= count without (service_name, status) (raftkv_service_health{status="passing"}))
            unless max_over_time(raftkv_raft_has_leader[1m]) == 0)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.service_name }} no longer has any instance'
          runbook: docs/operations/monitoring.md#services-that-vanish

      # The following rules raise one alert for each app. Their second part raises one without a name if a node counts more
      # apps than it names, for example because the token of Prometheus lacks app:read.
      - alert: RaftKVAppBroken
        expr: |
          max without (instance, pod, node) (raftkv_app_attention{state="broken"})
          or max without (instance, pod, node) (raftkv_apps_broken) > 0
            unless ignoring (state) max without (instance, pod, node) (raftkv_apps_broken)
              <= ignoring (state) count without (app_name) (
                max without (instance, pod, node, app_version) (raftkv_app_attention{state="broken"}))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ or $labels.app_name "An app" }} cannot be merged, so changes do not reach it'
          runbook: docs/operations/on-call.md#alerts

      - alert: RaftKVRolloutFailed
        expr: |
          max without (instance, pod, node) (raftkv_app_attention{state="failed"})
          or max without (instance, pod, node) (raftkv_rollouts{state="failed"}) > 0
            unless ignoring (state) max without (instance, pod, node) (raftkv_rollouts{state="failed"})
              <= ignoring (state) count without (app_name) (
                max without (instance, pod, node, app_version) (raftkv_app_attention{state="failed"}))
        labels: {severity: warning}
        annotations:
          summary: 'A rollout or rollback of {{ or $labels.app_name "an app" }} has failed'
          runbook: docs/operations/on-call.md#alerts

      - alert: RaftKVRolloutStuck
        expr: |
          max without (instance, pod, node) (raftkv_app_attention{state="stuck"})
          or max without (instance, pod, node) (raftkv_rollouts_stuck) > 0
            unless ignoring (state) max without (instance, pod, node) (raftkv_rollouts_stuck)
              <= ignoring (state) count without (app_name) (
                max without (instance, pod, node, app_version) (raftkv_app_attention{state="stuck"}))
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The rollout of {{ or $labels.app_name "an app" }} is overdue or blocked by its predecessor'
          runbook: docs/operations/on-call.md#alerts

      - alert: RaftKVLongFreeze
        expr: max without (instance, pod, node) (raftkv_app_freezes_overdue) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Apps have been frozen for more than four hours, so changes do not reach them
          runbook: docs/operations/on-call.md#alerts

      - alert: RaftKVAppStalled
        expr: |
          max without (instance, pod, node) (raftkv_app_attention{state="stalled"})
          or max without (instance, pod, node) (raftkv_apps_stalled) > 0
            unless ignoring (state) max without (instance, pod, node) (raftkv_apps_stalled)
              <= ignoring (state) count without (app_name) (
                max without (instance, pod, node, app_version) (raftkv_app_attention{state="stalled"}))
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Switched instances of {{ or $labels.app_name "an app" }} have not recovered, so no others may switch'
          runbook: docs/operations/on-call.md#alerts

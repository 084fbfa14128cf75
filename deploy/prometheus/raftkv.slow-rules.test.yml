# promtool test rules raftkv.slow-rules.test.yml
# Tests that span days. The series have one sample per hour, and each cluster starts at hour 30.
rule_files:
  - raftkv.rules.yml
evaluation_interval: 1h

tests:
  - name: RaftKVBackupMissing in a cluster that never had a backup, until it is removed
    interval: 1h
    input_series:
      - series: raftkv_backup_sent_timestamp_seconds{job="raftkv",instance="a"}
        values: _x30 0x30
      - series: process_start_time_seconds{job="raftkv",instance="a"}
        values: _x30 108000x30
    alert_rule_test:
      - {eval_time: 55h, alertname: RaftKVBackupMissing}
      - eval_time: 57h
        alertname: RaftKVBackupMissing
        exp_alerts:
          - exp_labels: {job: raftkv, severity: warning}
            exp_annotations: &annotations
              summary: No backup has been taken in the last 26 hours
              runbook: docs/operations/backup-and-restore.md#missing-backups
      - {eval_time: 62h, alertname: RaftKVBackupMissing}

  # Member a sends a backup at hour 40, and returns as c at hour 42. Member b restarts every hour, and sends one at hour 70.
  - name: RaftKVBackupMissing is neither raised nor hidden by restarts
    interval: 1h
    input_series:
      - series: raftkv_backup_sent_timestamp_seconds{job="raftkv",instance="a"}
        values: _x30 0x9 144000x1
      - series: process_start_time_seconds{job="raftkv",instance="a"}
        values: _x30 108000x11
      - series: raftkv_backup_sent_timestamp_seconds{job="raftkv",instance="b"}
        values: _x30 0x39 252000 0x1
      - series: process_start_time_seconds{job="raftkv",instance="b"}
        values: _x30 108000+3600x42
      - series: raftkv_backup_sent_timestamp_seconds{job="raftkv",instance="c"}
        values: _x42 0x30
      - series: process_start_time_seconds{job="raftkv",instance="c"}
        values: _x42 151200x30
    alert_rule_test:
      - {eval_time: 65h, alertname: RaftKVBackupMissing}
      - eval_time: 67h
        alertname: RaftKVBackupMissing
        exp_alerts:
          - exp_labels: {job: raftkv, severity: warning}
            exp_annotations: *annotations
      - {eval_time: 70h, alertname: RaftKVBackupMissing}
      - {eval_time: 72h, alertname: RaftKVBackupMissing}

  - name: RaftKVBackupMissing is not hidden by the backups of another cluster
    interval: 1h
    input_series:
      - series: raftkv_backup_sent_timestamp_seconds{job="raftkv",namespace="prod",instance="a"}
        values: _x30 0x30
      - series: process_start_time_seconds{job="raftkv",namespace="prod",instance="a"}
        values: _x30 108000x30
      - series: raftkv_backup_sent_timestamp_seconds{job="raftkv",namespace="test",instance="b"}
        values: _x30 108000+3600x30
      - series: process_start_time_seconds{job="raftkv",namespace="test",instance="b"}
        values: _x30 108000x30
    alert_rule_test:
      - eval_time: 57h
        alertname: RaftKVBackupMissing
        exp_alerts:
          - exp_labels: {job: raftkv, namespace: prod, severity: warning}
            exp_annotations: *annotations

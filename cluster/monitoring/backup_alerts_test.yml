# Tests of the alerts about backups. These cover two days, which would take minutes to evaluate in steps of seconds.
rule_files:
  - alerts.yml

evaluation_interval: 5m

tests:
  - name: BrigadeBackupNotCopied fires only if no node has a recent copy
    interval: 4m
    input_series:
      - series: 'brigade_backup_last_copy_timestamp_seconds{instance="a", kitchen="k1"}'
        values: "0x900"
      - series: 'brigade_backup_last_copy_timestamp_seconds{instance="b", kitchen="k1"}'
        values: "36000x900"
      - series: 'brigade_backup_interval_seconds{instance="a", kitchen="k1"}'
        values: "86400x900"
    alert_rule_test:
      - eval_time: 57h
        alertname: BrigadeBackupNotCopied
        exp_alerts: []
      - eval_time: 59h
        alertname: BrigadeBackupNotCopied
        exp_alerts:
          - exp_labels: { severity: ticket, kitchen: k1 }
            exp_annotations:
              summary: "No recent backup of k1 has been copied to another place"
              action: "Set backup.copy_command, or look in the log for the reason why it fails. See docs/operate/backups.md"

  - name: BrigadeBackupLate fires when the last backup is older than two intervals
    # Prometheus treats a series as missing five minutes after its last sample.
    interval: 4m
    input_series:
      - series: 'brigade_backup_last_success_timestamp_seconds{instance="a", kitchen="k1"}'
        values: "0x900"
      - series: 'brigade_backup_interval_seconds{instance="a", kitchen="k1"}'
        values: "86400x900"
    alert_rule_test:
      - eval_time: 47h
        alertname: BrigadeBackupLate
        exp_alerts: []
      - eval_time: 50h
        alertname: BrigadeBackupLate
        exp_alerts:
          - exp_labels: { severity: ticket, instance: a, kitchen: k1 }
            exp_annotations:
              summary: "a: the last backup of kitchen k1 is 2d 2h 0m 0s old"
              action: "Look for the reason in the replica's log, and check the free space in backup.dir. See docs/operate/backups.md"

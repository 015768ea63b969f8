# promtool test rules alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 5m
tests:
  - name: a core stays unreachable
    interval: 5m
    input_series:
      - {series: 'alsbot_unreachable_seconds{cluster="prod"}', values: 0+300x4}
    alert_rule_test:
      - {eval_time: 5m, alertname: AlsbotClusterUnreachable}
      - eval_time: 15m
        alertname: AlsbotClusterUnreachable
        exp_alerts:
          - exp_labels: {severity: critical, cluster: prod}
            exp_annotations:
              summary: "@prod is unreachable. To see the cause, type /als clusters."
              runbook: docs/troubleshooting.md#a-cluster-is-unreachable
  - name: a backup grows too old, and then far too old
    interval: 5m
    input_series:
      - {series: 'alsbot_backup_max_age_seconds{cluster="prod"}', values: 93600x800}
      - {series: 'alsbot_backup_age_seconds{cluster="prod"}', values: 0+300x800}
    alert_rule_test:
      - {eval_time: 26h, alertname: AlsbotBackupOld}
      - eval_time: 27h
        alertname: AlsbotBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, cluster: prod}
            exp_annotations:
              summary: The last verified backup of @prod is 1d 3h 0m 0s old.
              runbook: docs/troubleshooting.md#a-backup-failed-or-is-late
      - {eval_time: 52h, alertname: AlsbotNoGoodBackup}
      - eval_time: 54h
        alertname: AlsbotNoGoodBackup
        exp_alerts:
          - exp_labels: {severity: critical, cluster: prod}
            exp_annotations:
              summary: "@prod has no verified backup, or the last one is older than twice backup.max_age."
              runbook: docs/troubleshooting.md#a-backup-failed-or-is-late
  - name: a weekly backup is in time, until its series is overdue and the snapshots fail
    interval: 5m
    input_series:
      - {series: 'alsbot_backup_max_age_seconds{cluster="web"}', values: 93600x60}
      - {series: 'alsbot_backup_age_seconds{cluster="web"}', values: 400000x60}
      - {series: 'alsbot_health{cluster="web", part="backup", state="good"}', values: 1x30 _x30}
      - {series: 'alsbot_backup_series_overdue{cluster="web", node="db1", series="shop"}', values: 0x30 1x30}
      - {series: alsbot_snapshot_trouble, values: 0x30 1x30}
    alert_rule_test:
      - {eval_time: 2h, alertname: AlsbotBackupOld}
      - {eval_time: 2h, alertname: AlsbotNoGoodBackup}
      - eval_time: 4h
        alertname: AlsbotSeriesOverdue
        exp_alerts:
          - exp_labels: {severity: warning, cluster: web, node: db1, series: shop}
            exp_annotations:
              summary: The backup of shop on db1 of @web is overdue.
              runbook: docs/troubleshooting.md#a-backup-failed-or-is-late
      - eval_time: 4h
        alertname: AlsbotSnapshotTrouble
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: The snapshot of alsbot's store has failed or is overdue.
              runbook: docs/troubleshooting.md#alsbot-reports-a-problem-with-its-store
  - name: a cluster that alsbot has known for a day has no backup
    interval: 5m
    input_series:
      - {series: 'alsbot_backup_max_age_seconds{cluster="prod"}', values: 93600x320}
      - {series: 'alsbot_backup_age_seconds{cluster="prod"}', values: 0+300x320}
      - {series: 'alsbot_backup_max_age_seconds{cluster="fresh"}', values: 93600x320}
    alert_rule_test:
      - {eval_time: 23h, alertname: AlsbotNoGoodBackup}
      - eval_time: 26h
        alertname: AlsbotNoGoodBackup
        exp_alerts:
          - exp_labels: {severity: critical, cluster: fresh}
            exp_annotations:
              summary: "@fresh has no verified backup, or the last one is older than twice backup.max_age."
              runbook: docs/troubleshooting.md#a-backup-failed-or-is-late
  - name: alsbot was down at 03:00, and says so when it is back
    interval: 1m
    input_series:
      - {series: 'up{job="alsbot"}', values: 1x10 0x120 1x2000}
      - {series: 'alsbot_schedule_missed_total{schedule="nightly"}', values: 4x10 _x120 5x2000}
    alert_rule_test:
      - {eval_time: 10m, alertname: AlsbotDown}
      - eval_time: 20m
        alertname: AlsbotDown
        exp_alerts:
          - exp_labels: {severity: critical, job: alsbot}
            exp_annotations:
              summary: "alsbot doesn't answer Prometheus. While alsbot is down, commands on nodes keep running, but no new run starts."
              runbook: docs/troubleshooting.md#alsbot-doesnt-start
      - {eval_time: 2h, alertname: AlsbotScheduleMissed}
      - eval_time: 3h
        alertname: AlsbotScheduleMissed
        exp_alerts:
          - exp_labels: {severity: warning, schedule: nightly}
            exp_annotations:
              summary: "The schedule nightly missed a run in the last 24 hours."
              runbook: docs/troubleshooting.md#a-schedule-didnt-run-or-keeps-failing
      - {eval_time: 30h, alertname: AlsbotScheduleMissed}
  - name: alsbot that is down says nothing of backups
    interval: 5m
    input_series:
      - {series: 'alsbot_backup_max_age_seconds{cluster="prod"}', values: 93600x300 _x60}
      - {series: 'alsbot_backup_age_seconds{cluster="prod"}', values: 3600x300 _x60}
    alert_rule_test:
      - {eval_time: 28h, alertname: AlsbotNoGoodBackup}
  - name: of several replicas, only the one that serves has metrics
    interval: 5m
    input_series:
      - {series: 'up{job="alsbot", instance="a"}', values: 1x288 0x40}
      - {series: 'up{job="alsbot", instance="b"}', values: 0x288 1x10 0x30}
      - {series: 'alsbot_backup_max_age_seconds{cluster="prod", instance="a"}', values: 93600x288 _x40}
      - {series: 'alsbot_backup_max_age_seconds{cluster="prod", instance="b"}', values: _x288 93600x40}
      - {series: 'alsbot_schedule_missed_total{schedule="nightly", instance="a"}', values: 4x280 _x48}
      - {series: 'alsbot_schedule_missed_total{schedule="nightly", instance="b"}', values: _x288 5x40}
    alert_rule_test:
      - {eval_time: 10h, alertname: AlsbotDown}
      - {eval_time: 24h30m, alertname: AlsbotDown}
      - eval_time: 26h
        alertname: AlsbotDown
        exp_alerts:
          - exp_labels: {severity: critical, job: alsbot}
            exp_annotations:
              summary: "alsbot doesn't answer Prometheus. While alsbot is down, commands on nodes keep running, but no new run starts."
              runbook: docs/troubleshooting.md#alsbot-doesnt-start
      - eval_time: 25h
        alertname: AlsbotScheduleMissed
        exp_alerts:
          - exp_labels: {severity: warning, schedule: nightly}
            exp_annotations:
              summary: "The schedule nightly missed a run in the last 24 hours."
              runbook: docs/troubleshooting.md#a-schedule-didnt-run-or-keeps-failing
      - eval_time: 26h
        alertname: AlsbotNoGoodBackup
        exp_alerts:
          - exp_labels: {severity: critical, cluster: prod}
            exp_annotations:
              summary: "@prod has no verified backup, or the last one is older than twice backup.max_age."
              runbook: docs/troubleshooting.md#a-backup-failed-or-is-late
  - name: Kubernetes has no place for alsbot, so there is nothing to scrape
    interval: 5m
    input_series:
      - {series: 'up{job="alsbot", instance="a"}', values: 1x12 _x40}
    alert_rule_test:
      - {eval_time: 1h, alertname: AlsbotDown}
      - eval_time: 2h
        alertname: AlsbotDown
        exp_alerts:
          - exp_labels: {severity: critical, job: alsbot}
            exp_annotations:
              summary: "alsbot doesn't answer Prometheus. While alsbot is down, commands on nodes keep running, but no new run starts."
              runbook: docs/troubleshooting.md#alsbot-doesnt-start
  - name: the dashboard counts what was missed before a takeover
    interval: 1h
    input_series:
      - {series: 'alsbot_schedule_missed_total{schedule="nightly", instance="a"}', values: 4x20 _x40}
      - {series: 'alsbot_schedule_missed_total{schedule="nightly", instance="b"}', values: _x24 6x30}
    promql_expr_test:
      - expr: max by (schedule) (alsbot_schedule_missed_total) - min by (schedule) (min_over_time(alsbot_schedule_missed_total[7d]))
        eval_time: 48h
        exp_samples: [{labels: '{schedule="nightly"}', value: 2}]
  - name: runs that aren't confirmed count too, and may have worked
    input_series:
      - {series: 'alsbot_schedule_failures{schedule="nightly"}', values: 3x10}
    alert_rule_test:
      - eval_time: 5m
        alertname: AlsbotScheduleFailing
        exp_alerts:
          - exp_labels: {severity: warning, schedule: nightly}
            exp_annotations:
              summary: "The last 3 runs of the schedule nightly didn't succeed, or weren't confirmed."
              runbook: docs/troubleshooting.md#a-schedule-didnt-run-or-keeps-failing

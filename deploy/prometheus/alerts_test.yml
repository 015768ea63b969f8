# promtool test rules alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 5m
tests:
  - name: a host stays down, and speaks for its failed backup
    interval: 5m
    input_series:
      - {series: 'alsbot_problem_seconds{cluster="web", host="web1", kind="host-down", subject="web1", level="urgent"}', values: 0+300x12}
      - {series: 'alsbot_problem_seconds{cluster="web", host="web1", kind="backup-failed", subject="web1:backup:/etc", level="needs you"}', values: 0+300x12}
    alert_rule_test:
      - {eval_time: 5m, alertname: AlsbotUrgent}
      - eval_time: 10m
        alertname: AlsbotUrgent
        exp_alerts:
          - exp_labels: {severity: critical, cluster: web, host: web1, kind: host-down, subject: web1, level: urgent}
            exp_annotations:
              summary: "web1 on @web is urgent (host-down). For the next step, type /als problems."
              runbook: docs/troubleshooting.md#alsbot-keeps-reporting-a-problem
      - {eval_time: 1h, alertname: AlsbotNeedsYou}
  - name: a host is away during its turn of a roll
    interval: 5m
    input_series:
      - {series: 'alsbot_problem_seconds{cluster="web", host="web1", kind="host-down", subject="web1", level="urgent"}', values: 0+300x12}
      - {series: 'alsbot_open_item_seconds{cluster="web", node="web1", kind="drained", state="in_progress"}', values: 0+300x12}
    alert_rule_test:
      - {eval_time: 30m, alertname: AlsbotUrgent}
  - name: the snapshots of alsbot's store fail
    interval: 5m
    input_series:
      - {series: 'alsbot_problem_seconds{cluster="", host="", kind="snapshots", subject="alsbot:snapshots", level="needs you"}', values: 0+300x12}
    alert_rule_test:
      - {eval_time: 5m, alertname: AlsbotNeedsYou}
      - eval_time: 15m
        alertname: AlsbotNeedsYou
        exp_alerts:
          - exp_labels: {severity: warning, kind: snapshots, subject: "alsbot:snapshots", level: needs you}
            exp_annotations:
              summary: "alsbot:snapshots needs you (snapshots). For the next step, type /als problems."
              runbook: docs/troubleshooting.md#alsbot-keeps-reporting-a-problem
  - name: a backup stays overdue
    interval: 5m
    input_series:
      - {series: 'alsbot_problem_seconds{cluster="web", host="", kind="backup-overdue", subject="cluster:overdue", level="needs you"}', values: 0+300x400}
    alert_rule_test:
      - {eval_time: 23h, alertname: AlsbotNoGoodBackup}
      - eval_time: 25h
        alertname: AlsbotNoGoodBackup
        exp_alerts:
          - exp_labels: {severity: critical, cluster: web, kind: backup-overdue, subject: "cluster:overdue", level: needs you}
            exp_annotations:
              summary: "A backup of @web has been missing or overdue for more than a day: cluster:overdue."
              runbook: docs/troubleshooting.md#a-backup-failed-or-is-late
  - name: a muted host is quiet, and so is the schedule that fails because of it
    interval: 5m
    input_series:
      - {series: 'alsbot_problem_seconds{cluster="web", host="web1", kind="host-down", subject="web1", level="known"}', values: 0+300x48}
      - {series: 'alsbot_schedule_failures{schedule="backup"}', values: 3x48}
      - {series: 'alsbot_schedule_cluster{schedule="backup", cluster="web"}', values: 1x48}
      - {series: 'alsbot_schedule_failures{schedule="updates", cluster="web"}', values: 3x48}
    alert_rule_test:
      - {eval_time: 3h, alertname: AlsbotUrgent}
      - {eval_time: 3h, alertname: AlsbotScheduleFailing}
  - name: the updates stay unknown
    interval: 5m
    input_series:
      - {series: 'alsbot_problem_seconds{cluster="web", host="", kind="unknown", subject="cluster:unknown", level="unknown"}', values: 0x48}
    alert_rule_test:
      - {eval_time: 1h, alertname: AlsbotUnknown}
      - eval_time: 3h
        alertname: AlsbotUnknown
        exp_alerts:
          - exp_labels: {severity: warning, cluster: web, kind: unknown, subject: "cluster:unknown", level: unknown}
            exp_annotations:
              summary: "alsbot can't tell whether @web is well. To see why, type /als problems."
              runbook: docs/troubleshooting.md#alsbot-keeps-reporting-a-problem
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
  - name: of several replicas, only the one that serves has metrics
    interval: 5m
    input_series:
      - {series: 'up{job="alsbot", instance="a"}', values: 1x288 0x40}
      - {series: 'up{job="alsbot", instance="b"}', values: 0x288 1x10 0x30}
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

# Alert rules for Prometheus. They expect a scrape job with the name alsbot.
# docs/metrics.md has that scrape config, and describes the metrics.
#
# An alert with the severity `critical` is worth waking somebody. A `warning` can wait until morning.
# Each runbook is a section of alsbot's manual. To make it a link, put the address of your copy of the manual in front.
groups:
  - name: alsbot
    rules:
      - alert: AlsbotDown
        # A standby replica serves no metrics, so this fires only if no replica answers.
        expr: max by (job) (up{job="alsbot"}) == 0 or absent(up{job="alsbot"})
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "alsbot doesn't answer Prometheus. While alsbot is down, commands on nodes keep running, but no new run starts."
          runbook: docs/troubleshooting.md#alsbot-doesnt-start
      - alert: AlsbotNotReady
        expr: alsbot_ready == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "alsbot can't accept commands, because {{ $labels.part }} isn't ready. /readyz gives the reason."
          runbook: docs/troubleshooting.md#alsbot-doesnt-answer-in-slack
      - alert: AlsbotNoGoodBackup
        expr: |
          max by (cluster) (alsbot_backup_age_seconds) > 2 * max by (cluster) (alsbot_backup_max_age_seconds)
            unless max by (cluster) (alsbot_health{part="backup", state="good"})
          or max by (cluster) (alsbot_backup_max_age_seconds) and max by (cluster) (alsbot_backup_max_age_seconds offset 1d)
            unless max by (cluster) (alsbot_backup_age_seconds)
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: "@{{ $labels.cluster }} has no verified backup, or the last one is older than twice backup.max_age."
          runbook: docs/troubleshooting.md#a-backup-failed-or-is-late
      - alert: AlsbotBackupOld
        # A weekly backup is older than the limit for days, and isn't overdue.
        expr: alsbot_backup_age_seconds > alsbot_backup_max_age_seconds unless on (cluster) alsbot_health{part="backup", state="good"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The last verified backup of @{{ $labels.cluster }} is {{ $value | humanizeDuration }} old."
          runbook: docs/troubleshooting.md#a-backup-failed-or-is-late
      - alert: AlsbotSeriesOverdue
        expr: alsbot_backup_series_overdue == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The backup of {{ $labels.series }} on {{ $labels.node }} of @{{ $labels.cluster }} is overdue."
          runbook: docs/troubleshooting.md#a-backup-failed-or-is-late
      - alert: AlsbotSnapshotTrouble
        expr: alsbot_snapshot_trouble == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The snapshot of alsbot's store has failed or is overdue."
          runbook: docs/troubleshooting.md#alsbot-reports-a-problem-with-its-store
      - alert: AlsbotBackupNotVerified
        expr: alsbot_backup_level < 2
        labels: {severity: warning}
        annotations:
          summary: "The newest backup of @{{ $labels.cluster }} has failed, or is suspect, incomplete or damaged."
          runbook: docs/troubleshooting.md#a-backup-failed-or-is-late
      - alert: AlsbotClusterConcern
        expr: alsbot_watch_seconds{kind!~"backup|node"} > 3600
        labels: {severity: warning}
        annotations:
          summary:
            "@{{ $labels.cluster }} has a problem of the kind {{ $labels.kind }}. For details, type /als daily @{{ $labels.cluster }}."
          runbook: docs/troubleshooting.md#alsbot-keeps-reporting-a-problem
      - alert: AlsbotRunLost
        expr: alsbot_queue_lost > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary:
            "The outcome of a run on @{{ $labels.cluster }} is unknown. No other change starts there until you acknowledge the run."
          runbook: docs/troubleshooting.md#the-outcome-of-a-run-is-unknown
      - alert: AlsbotClusterUnreachable
        expr: alsbot_unreachable_seconds > 600
        labels: {severity: critical}
        annotations:
          summary: "@{{ $labels.cluster }} is unreachable. To see the cause, type /als clusters."
          runbook: docs/troubleshooting.md#a-cluster-is-unreachable
      - alert: AlsbotNodeUnreachable
        expr: alsbot_runs_unreachable > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A node of @{{ $labels.cluster }} has stopped answering during a run."
          runbook: docs/troubleshooting.md#a-node-stops-answering-during-a-run
      - alert: AlsbotScheduleFailing
        expr: alsbot_schedule_failures > 1
        labels: {severity: warning}
        annotations:
          summary: "The last {{ $value }} runs of the schedule {{ $labels.schedule }} didn't succeed, or weren't confirmed."
          runbook: docs/troubleshooting.md#a-schedule-didnt-run-or-keeps-failing
      - alert: AlsbotScheduleMissed
        expr: max by (schedule) (alsbot_schedule_missed_total) > min by (schedule) (min_over_time(alsbot_schedule_missed_total[1d]))
        labels: {severity: warning}
        annotations:
          summary: "The schedule {{ $labels.schedule }} missed a run in the last 24 hours."
          runbook: docs/troubleshooting.md#a-schedule-didnt-run-or-keeps-failing
      - alert: AlsbotMessagesWait
        expr: alsbot_outbox_age_seconds > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Slack hasn't accepted alsbot's messages for {{ $value | humanizeDuration }}."
          runbook: docs/troubleshooting.md#slack-is-down
      - alert: AlsbotStoreSlow
        expr: histogram_quantile(0.9, rate(alsbot_store_commit_seconds_bucket[15m])) > 0.25
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The disk of alsbot's store is slow, which delays every answer."
          runbook: docs/troubleshooting.md#alsbot-reports-a-problem-with-its-store

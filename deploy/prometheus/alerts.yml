# Alert rules for Prometheus. docs/metrics.md describes the metrics, and has the
# scrape config that names the job alsbot. `critical` is worth waking someone;
# `warning` can wait until morning. A runbook is a section of
# docs/operating.md: put the address of your copy in front.
groups:
  - name: alsbot
    rules:
      - alert: AlsbotDown
        expr: max by (job) (up{job="alsbot"}) == 0 or absent(up{job="alsbot"}) # of several replicas, one that stands by has no metrics
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: alsbot doesn't answer. Commands on nodes keep running; nothing new starts.
          runbook: docs/operating.md#when-something-is-wrong
      - alert: AlsbotNotReady
        expr: alsbot_ready == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "alsbot isn't accepting new commands: {{ $labels.part }} isn't ready. /readyz says why."
          runbook: docs/operating.md#when-something-is-wrong
      - alert: AlsbotNoGoodBackup
        expr: |
          max by (cluster) (alsbot_backup_age_seconds) > 2 * max by (cluster) (alsbot_backup_max_age_seconds)
          or max by (cluster) (alsbot_backup_max_age_seconds) and max by (cluster) (alsbot_backup_max_age_seconds offset 1d)
            unless max by (cluster) (alsbot_backup_age_seconds)
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: "@{{ $labels.cluster }} has no verified backup younger than twice its max_age."
          runbook: docs/operating.md#backups
      - alert: AlsbotBackupOld
        expr: alsbot_backup_age_seconds > alsbot_backup_max_age_seconds
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The last verified backup of @{{ $labels.cluster }} is {{ $value | humanizeDuration }} old."
          runbook: docs/operating.md#backups
      - alert: AlsbotBackupNotVerified
        expr: alsbot_backup_level < 2
        labels: {severity: warning}
        annotations:
          summary: "The newest backup of @{{ $labels.cluster }} failed, is suspect or is now damaged."
          runbook: docs/operating.md#backups
      - alert: AlsbotClusterConcern
        expr: alsbot_watch_seconds{kind!~"backup|node"} > 3600
        labels: {severity: warning}
        annotations:
          summary: "Something is wrong with @{{ $labels.cluster }}: {{ $labels.kind }}. `daily @{{ $labels.cluster }}` says what."
          runbook: docs/operating.md#what-is-watched
      - alert: AlsbotRunLost
        expr: alsbot_queue_lost > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The queue of @{{ $labels.cluster }} is blocked: the outcome of a run is unknown."
          runbook: docs/operating.md#lost-runs
      - alert: AlsbotClusterUnreachable
        expr: alsbot_unreachable_seconds > 600
        labels: {severity: critical}
        annotations:
          summary: "@{{ $labels.cluster }} is unreachable. `clusters` says why."
          runbook: docs/operating.md#what-is-watched
      - alert: AlsbotNodeUnreachable
        expr: alsbot_runs_unreachable > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A node of @{{ $labels.cluster }} doesn't answer, and a run is in progress there."
          runbook: docs/operating.md#lost-runs
      - alert: AlsbotScheduleFailing
        expr: alsbot_schedule_failures > 1
        labels: {severity: warning}
        annotations:
          summary: "None of the last {{ $value }} runs of schedule {{ $labels.schedule }} is known to have worked."
          runbook: docs/operating.md#when-something-is-wrong
      - alert: AlsbotScheduleMissed
        expr: max by (schedule) (alsbot_schedule_missed_total) > min by (schedule) (min_over_time(alsbot_schedule_missed_total[1d]))
        labels: {severity: warning}
        annotations:
          summary: "Schedule {{ $labels.schedule }} missed a scheduled time within a day."
          runbook: docs/operating.md#when-something-is-wrong
      - alert: AlsbotMessagesWait
        expr: alsbot_outbox_age_seconds > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Slack hasn't accepted alsbot's messages for {{ $value | humanizeDuration }}.
          runbook: docs/operating.md#slack-is-down
      - alert: AlsbotStoreSlow
        expr: histogram_quantile(0.9, rate(alsbot_store_commit_seconds_bucket[15m])) > 0.25
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The disk of alsbot's store is slow, which delays every answer.
          runbook: docs/operating.md#when-something-is-wrong

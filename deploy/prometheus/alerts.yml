# Alert rules for Prometheus. They expect a scrape job with the name alsbot.
# docs/reference/metrics.md has that scrape config, and describes the metrics.
#
# The rules about clusters follow alsbot's list of problems, so they are quiet about what is on plan or muted.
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
      - alert: AlsbotUrgent
        # After 330 s, a second check has seen the same. A host is expected to be away during its turn of a roll.
        expr: |
          alsbot_problem_seconds{level="urgent"} > 330
            unless on (cluster, host) label_replace(alsbot_open_item_seconds{state="in_progress"}, "host", "$1", "node", "(.+)")
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.subject }} on @{{ $labels.cluster }} is urgent ({{ $labels.kind }}). For the next step, type /als problems."
          runbook: docs/troubleshooting.md#alsbot-keeps-reporting-a-problem
      - alert: AlsbotNeedsYou
        # The absence of a host or a cluster speaks for what follows from it.
        expr: |
          alsbot_problem_seconds{level="needs you"}
            unless on (cluster, host) alsbot_problem_seconds{level="urgent", kind="host-down"}
            unless on (cluster) alsbot_problem_seconds{level="urgent", kind="unreachable"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary:
            "{{ $labels.subject }}{{ with $labels.cluster }} on @{{ . }}{{ end }} needs you ({{ $labels.kind }}). For the next step, type /als problems."
          runbook: docs/troubleshooting.md#alsbot-keeps-reporting-a-problem
      - alert: AlsbotNoGoodBackup
        expr: alsbot_problem_seconds{level="needs you", kind="backup-overdue"} > 86400
        labels: {severity: critical}
        annotations:
          summary: "A backup of @{{ $labels.cluster }} has been missing or overdue for more than a day: {{ $labels.subject }}."
          runbook: docs/troubleshooting.md#a-backup-failed-or-is-late
      - alert: AlsbotUnknown
        expr: alsbot_problem_seconds{level="unknown"}
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "alsbot can't tell whether @{{ $labels.cluster }} is well. To see why, type /als problems."
          runbook: docs/troubleshooting.md#alsbot-keeps-reporting-a-problem
      - alert: AlsbotScheduleFailing
        # A muted problem of the schedule's cluster may be the cause.
        expr: |
          alsbot_schedule_failures > 1
            unless on (cluster) alsbot_problem_seconds{level="known", cluster!=""}
            unless on (schedule) (alsbot_schedule_cluster and on (cluster) alsbot_problem_seconds{level="known"})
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

slack:
  bot_token: xoxb-scene
  api_url: http://127.0.0.1:35199/api/
  mode: socket
  app_token: xapp-scene
admin: {listen: "127.0.0.1:0", socket: /var/tmp/als/alsbot.sock}
store: {path: /var/tmp/als/alsbot.db}
access: {viewer: ["*"], operator: [S0OPS], approver: [S0LEADS]}
clusters:
  - name: prod
    windows: ["Sun 04:00-04:01"]
    core: 127.110.214.59:34249
    user: helion
    identity_file: /var/tmp/als/nodes/identity
    known_hosts: /var/tmp/als/nodes/known_hosts
    channel: C0PROD
    approvals: C0APPROVE
    addresses:
      10.0.0.11: 127.110.214.59:34213
      10.0.0.12: 127.110.214.59:40249
      10.0.0.13: 127.110.214.59:44465
      10.0.0.10: 127.110.214.59:34249
    backup: {directory: /var/tmp/als/nodes/10.0.0.11/mnt/nas, fetch: /var/tmp/als/copies, keep: {daily: 1, weekly: 0, monthly: 0}}
  - name: fresh
    core: 127.56.139.155:45011
    user: helion
    identity_file: /var/tmp/als/fresh/identity
    known_hosts: /var/tmp/als/fresh/known_hosts
    channel: C0FRESH
    approvals: C0APPROVE
    addresses:
      10.0.1.12: 127.56.139.155:38305
      10.0.1.10: 127.56.139.155:45011
      10.0.1.11: 127.56.139.155:36529
approval: {effects: [change, restart, destroy], expires_after: 24h}

monitoring: {newrelic: {license_key: 0123456789abcdef0123456789abcdef01234567}}
schedules:
  - {name: pulse, cluster: prod, cron: "*/10 * * * * *", timezone: Europe/Berlin, command: version}
  - {name: nightly, cluster: prod, cron: "0 20 * * *", timezone: UTC, command: export cluster, catch_up: 6h}
  - {name: paused, cluster: prod, cron: "*/10 * * * * *", timezone: UTC, command: patch status}

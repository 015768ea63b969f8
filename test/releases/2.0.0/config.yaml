slack:
  bot_token: xoxb-scene
  api_url: http://127.0.0.1:37433/api/
  mode: socket
  app_token: xapp-scene
admin: {listen: "127.0.0.1:0", socket: /var/tmp/als/alsbot.sock}
store: {path: /var/tmp/als/alsbot.db}
access: {viewer: ["*"], operator: [S0OPS], approver: [S0LEADS]}
clusters:
  - name: prod
    windows: ["Sun 04:00-04:01"]
    core: 127.191.26.142:41793
    user: helion
    identity_file: /var/tmp/als/nodes/identity
    known_hosts: /var/tmp/als/nodes/known_hosts
    channel: C0PROD
    approvals: C0APPROVE
    addresses:
      10.0.0.11: 127.191.26.142:41111
      10.0.0.12: 127.191.26.142:42511
      10.0.0.13: 127.191.26.142:46595
      10.0.0.10: 127.191.26.142:41793
    backup: {directory: /var/tmp/als/nodes/10.0.0.11/mnt/nas, age_recipients: [age1txrmjtg3qmv2v2hnw8ynpcuup003vwxtghepkmzgalm8jgs7zd0sagwf9w], age_identity: "AGE-SECRET-KEY-1DR80FQZJMZSF35YLRV37DS9H7G9JN0F2K07D9FHRRK20XDADT75SQH4CLK", fetch: /var/tmp/als/copies, keep: {daily: 1, weekly: 0, monthly: 0}}
  - name: fresh
    core: 127.61.170.136:33413
    user: helion
    identity_file: /var/tmp/als/fresh/identity
    known_hosts: /var/tmp/als/fresh/known_hosts
    channel: C0FRESH
    approvals: C0APPROVE
    addresses:
      10.0.1.12: 127.61.170.136:36359
      10.0.1.10: 127.61.170.136:33413
      10.0.1.11: 127.61.170.136:46799
  - name: web
    kind: hosts
    user: deploy
    channel: C0WEB
    identity_file: "/var/tmp/als/web/identity"
    known_hosts: "/var/tmp/als/web/known_hosts"
    hosts:
      - {name: web1, address: "127.240.143.218:36081", roles: [web]}
      - {name: web2, address: "127.240.143.218:34921", roles: [web]}
      - {name: web3, address: "127.240.143.218:40411", roles: [web]}
    roll:
      drain: [{name: leave the pool, run: [touch, draining]}]
      healthy: [{name: nginx runs, run: [systemctl, is-active, nginx], patience: 5s}]
      undrain: [{name: join the pool, run: [rm, -f, draining]}]
      observe: 1s # This shortens each roll: the default is 30s.
    backup: {sources: [{paths: [/srv/shop]}, {compose: all}], age_recipients: [age1txrmjtg3qmv2v2hnw8ynpcuup003vwxtghepkmzgalm8jgs7zd0sagwf9w], age_identity: "AGE-SECRET-KEY-1DR80FQZJMZSF35YLRV37DS9H7G9JN0F2K07D9FHRRK20XDADT75SQH4CLK", fetch: /var/tmp/als/copies}
    approvals: C0APPROVE
approval: {effects: [change, restart, destroy], expires_after: 24h}

groups: {als: [prod, fresh]}
monitoring: {newrelic: {license_key: 0123456789abcdef0123456789abcdef01234567}}
schedules:
  - {name: pulse, cluster: prod, cron: "*/10 * * * * *", timezone: Europe/Berlin, command: version}
  - {name: nightly, cluster: prod, cron: "0 21 * * *", timezone: UTC, command: export cluster, catch_up: 6h}
  - {name: paused, cluster: prod, cron: "*/10 * * * * *", timezone: UTC, command: patch status}

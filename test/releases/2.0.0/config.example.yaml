# You don't have to write a config: `alsbot setup HOST…` writes one for you.
# See docs/guide/install.md.
# This file is for looking things up. It has every key, with its default or an example.
#
#   Part 1  has what a small team with Debian or Ubuntu hosts needs: the hosts, their updates and
#           backups, schedules, Slack and access, mail, and alsbot's own files.
#   Part 2  has what fewer people need: several clusters, rules of approval, freezes, alerts, S3,
#           procedures and hooks, HTTP mode, the log, and New Relic on ALS.
#   Part 3  shows how to keep a secret in a separate file, and how to set a key with a variable.
#
# In each section, the common keys come first. ALS is at the end of `clusters`, and replicas are at
# the end of `store`.
#
# Copy the keys that you need into /etc/alsbot/config.yaml. Then check the file, and apply it:
#
#     sudo -u alsbot alsbot check
#     sudo alsbot reload
#
# Durations need a unit: 90s, 15m, 26h, 30d, 2w, 1d 12h, 7 days. The unit m means minutes, except in
# keep.within. Sizes need a unit too: 500GiB, 1.5TiB. The "alsbot host" is the machine on which
# alsbot runs. In a path on that machine, ~/ is the home directory of alsbot's user.
# docs/reference/concepts.md explains the other terms.

# ==================================================================================================
# Part 1: What most teams need
# ==================================================================================================

# A cluster is a set of servers that alsbot patches and backs up together.
clusters:
  # The cluster's name, which people type as @production. Use lower-case letters, digits, dots, - and
  # _. Required.
  - name: production
    # hosts: plain Debian or Ubuntu machines. als: an ALS or Stackato cluster. Default: als.
    kind: hosts
    # The machines, in the order in which alsbot works on them. Required with `kind: hosts`.
    # A host can also be a plain name (web1), a range ("web[01:20]") or deploy@db1.example.com:2222.
    # A host can have its own user, identity_file and identities. See docs/reference/hosts.md.
    hosts:
      - {name: web1, address: 192.0.2.11, roles: [web]}
      - {name: web2, address: 192.0.2.12, roles: [web]}
      - {name: db1, address: 192.0.2.13, roles: [db]}
    # The user that alsbot logs in as. Required, unless every host has its own.
    user: deploy
    # The user's private SSH key. Default: none, which uses the SSH agent.
    # docs/reference/ssh.md explains passphrases, agents and certificates.
    identity_file: /etc/alsbot/id_ed25519
    # The file with the host keys. alsbot refuses a host whose key isn't in this file.
    # `alsbot trust production` shows the keys, and adds them if you give --yes. Required.
    known_hosts: /etc/alsbot/known_hosts
    # A bastion (SSH jump host) to connect through, as user@host:port, or a list that begins with the
    # one nearest to alsbot. Default: none. See docs/reference/ssh.md.
    via: ""
    # The ID of the cluster's Slack channel, not its name. alsbot posts the cluster's reports there.
    # Commands that people type there apply to this cluster. Default: none.
    channel: C0PROD
    # The time zone of the times that people read and type. Windows and schedules without their own
    # time zone use it too. Default: UTC.
    zone: Europe/Berlin

    # Updates of the operating system, which `os patch` installs. See docs/reference/updates.md.
    os:
      # What follows if `os patch` or `stacks update` breaks a plain host. With stop, alsbot offers the
      # undo and waits for a person. With undo, it takes the update back by itself, and the approval
      # of the update covers that. ALS ignores this key. Default: stop. See docs/reference/undo.md.
      on_failure: stop
      # Packages that `os patch` doesn't update: names, or patterns with * and ?. Default: none.
      exclude: []           # e.g. ["postgresql*"]
      # Whether `os patch` first purges the kernels that apt no longer needs, on each host that gets
      # updates. The running and the newest kernel always stay. Default: false.
      remove_old_kernels: false
      # Hosts that alsbot patches but never reboots. Write the names of plain hosts, or the IP
      # addresses of ALS nodes. Default: none.
      never_reboot: []
      # Services that alsbot restarts neither for old code nor for a lost site. It reports them instead.
      # Write the names of systemd services, or patterns with * and ?. Default: none.
      never_restart: []     # services and containers, e.g. [postgresql, "redis*"]
      # Whether alsbot reboots the host that it runs on. That host has the last turn, and reboots when
      # no other run is at work. alsbot checks it after its own start. Default: false.
      reboot_self: false
      # How long plain hosts keep the packages and images that an update has replaced, for `os undo`
      # and `stacks undo`. Packages stay longer while their update is suspect, and images while their
      # host is out of service. 0 keeps none. Default: 7d.
      undo_within: 7d
      # How long a security fix, or an urgent ALS patch, may wait before it is reported as late.
      # Default: 14d.
      max_age: 14d
      # Whether a host downloads each new update once, to read the CVE IDs in its changelog. An update
      # that names a CVE is a security update. Default: true.
      changelogs: true

    # Updates of the images of Compose stacks, which `stacks update` installs. os.on_failure and
    # os.undo_within apply to them too. ALS ignores this section.
    # See docs/reference/stack-updates.md.
    stacks:
      # Stacks, services and images that alsbot neither checks nor updates: names, or patterns with
      # * and ?. Default: none.
      exclude: []           # e.g. [wiki, shop/db, "postgres:*"]

    # What alsbot backs up, where the backups go, and how long they stay.
    backup:
      # What the command `backup` saves on plain hosts. Without `on`, a source applies to every host.
      # Default: none. docs/reference/host-backups.md explains the keys.
      sources:
        - {postgresql: all, on: db1}
        - {paths: [/etc]}
        # - {mariadb: [wiki], on: "role:db"}  # The key mysql means the same.
        # - {paths: [/var/www], skip_shares: true, exclude: ["*.log"]}  # Without mounts of NFS and the like.
        # - {compose: all, on: web1}  # The stacks of Docker Compose. See docs/reference/stacks.md.
        # - {postgresql: all, container: shop-db-1, on: web1}  # See docs/reference/containers.md.
        # - {paths: [/srv/photos], on: web1, incremental: true}  # A large tree goes to restic.
      # Where alsbot copies every verified backup: a directory on the alsbot host,
      # s3://bucket/prefix, or a list of these. A directory must exist and belong to alsbot's user.
      # Default: no copies. See docs/reference/copies.md.
      fetch: ""               # e.g. /mnt/nas/alsbot
      # Public keys for the encryption tool age; `age-keygen` makes a key pair. alsbot encrypts each
      # copy with these keys. Reading a copy then takes one of the private keys. `fetch` needs either
      # this key or `encrypt: false`. Default: none.
      age_recipients: []      # e.g. [age1…]
      # With false, alsbot writes copies without encryption. Whoever can read them then has the hosts'
      # passwords and keys. Default: true.
      encrypt: true
      # The private key that lets alsbot read encrypted copies. Writing copies doesn't need it. To
      # keep it out of this file, set ALSBOT_CLUSTERS__0__BACKUP__AGE_IDENTITY. Default: none.
      age_identity: ""
      # Retention: which backups stay on the hosts and in the locations of `fetch`. alsbot removes
      # the others after every verified backup. A backup stays if at least one key keeps it. Days
      # begin at midnight UTC. Periods without a backup don't count toward the numbers.
      # To keep everything, set all numbers to 0 and within to "". The values below are the
      # defaults.
      keep:
        last: 0             # keeps this many of the newest backups
        hourly: 0           # keeps the newest backup of each hour, for this many hours
        daily: 7            # keeps the newest backup of each day, for this many days
        weekly: 4           # keeps the newest backup of each week, for this many weeks
        monthly: 12         # keeps the newest backup of each month, for this many months
        yearly: 0           # keeps the newest backup of each year, for this many years
        # Keeps every backup in this period, counted back from the newest verified backup. The units
        # are y, m (months), w, d and h, as in 1y6m, 2w, 72h or 6 months.
        within: ""
      # How many backups of each series stay on a host, such as 2. alsbot removes an older file after
      # it has read its copy in every location of `fetch`, and `keep` then governs the copies.
      # Encrypted copies need age_identity for that. Default: none, so `keep` governs the hosts too.
      keep_on_host:
      # The directory on each host for its backups. Default: /var/backups/alsbot if there are
      # sources, and otherwise the login user's home directory.
      directory: /var/backups/alsbot
      # Data that needs no backup, so that alsbot doesn't warn of it: paths, and the names of databases,
      # servers, containers and volumes. HOST: before an entry limits it to that host. This key takes
      # nothing out of a backup. Default: none. See docs/reference/unprotected.md.
      ignore: []              # e.g. [/srv/cache, redis, "db2:postgresql"]
      # The repository of the incremental sources. Default: none. See docs/reference/large-trees.md.
      restic:
        repository: ""        # e.g. "sftp:box@nas:restic/{HOST}"
        password: ""          # e.g. file:/etc/alsbot/restic_password
        env:                  # further variables for restic, such as AWS_ACCESS_KEY_ID
      # alsbot alerts when the last verified backup is older than this. Default: 26h.
      max_age: 26h
      # alsbot doesn't keep or copy an archive that is larger than this. The limit protects your
      # disks from a host that reports a wrong size. Default: 1TiB.
      max_size: 1TiB
      # The longest time for which a backup locks tables without transactions, or pauses a container whose
      # database it can't dump. With 0, it does neither, and such backups are incomplete. Default: 15s.
      max_pause: 15s
      # How much a backup may differ from the usual one, which is the median of the last seven. With
      # 0.5, an archive under half the usual size is suspect. alsbot also alerts when the size or
      # the duration is under half or over double the usual value. Default: 0.5.
      band: 0.5

    # Updates, undos, reboots, `restart` on plain hosts and procedures with `roll: true` are rolls:
    # they work on one host, or on a few hosts, at a time. The steps below have the keys of a
    # procedure's steps. docs/reference/rolls.md explains their `on`, `for`, {NODE} and {ADDRESS}.
    # Default: no steps.
    roll:
      # Read-only checks that show whether a host is healthy. On plain hosts, `status` runs them
      # too. Example:
      #   [{name: it answers, run: [curl, -fs, "http://localhost/health"], patience: 5m}]
      healthy: []
      # Steps that take the host out of service before the work. Example:
      #   [{name: leave the pool, on: lb1, run: [lbctl, disable, "{NODE}"]}]
      drain: []
      # Steps that put the host back into service when it is healthy again. Example:
      #   [{name: join the pool, on: lb1, run: [lbctl, enable, "{NODE}"]}]
      undrain: []
      # After an update, an undo, a reboot or a restart, a plain host's services, containers, ports,
      # addresses, sites, firewall tables and mounts must be back. This key lists the exceptions, as
      # names or patterns with * and ?. ["*"] turns the comparison off. Default: none.
      # See docs/reference/services.md.
      ignore: []            # e.g. ["worker*", old.example.com, 8080, /mnt/usb]
      # How many plain hosts may be out of service at once, as a number or a percentage such as 25%.
      # Hosts that are at work, drained, unhealthy or unreachable all count. ALS nodes always go one
      # at a time. Default: 1.
      max_unavailable: ""
      # How long alsbot waits before it starts on the next host. Default: 0s.
      pause: 0s
      # How long restarted services must keep running on the first host, from 1s to 1h. What is
      # missing on any host gets twice this time to return. Default: 30s.
      observe: 30s

    # Most clusters need none of the following keys.

    # Maintenance windows: the times at which approved restarts may start. Default: any time.
    # See docs/reference/planning.md.
    windows: []             # e.g. ["Sat 02:00-05:00 Europe/Berlin", "Mon-Fri 22:00-02:00"]
    # The rules of approval on this cluster. A key without a value comes from the top-level
    # `approval`. If two clusters share a core or a host, the stricter rules apply to both.
    # See docs/reference/several-clusters.md.
    approval:
      effects:              # e.g. [] for no approvals
      expires_after:
      quorum:               # e.g. 2
      self:
      reason:               # e.g. true
      break_glass:
    # The ID of the channel for approval requests. Default: the cluster's channel.
    approvals: C0APPROVE
    # Who can do what on this cluster. Each list here replaces the same list in the top-level
    # `access`. Default: the top-level lists.
    access: {}              # e.g. {operator: [U123]}
    # Who sees the answer to a command that only reads, such as `status`. private: only the person
    # who asked. channel: everyone in the channel, except for `backups find`. Default: private.
    reads: private
    # Several keys, which alsbot tries in the same order as ssh. Default: none.
    # See docs/reference/ssh.md.
    # Example: {files: [/etc/alsbot/id_new, /etc/alsbot/id_old], only: true, agent: none}
    identities:
    # Runs commands as this user, with `su -`. Default: the login user. See docs/reference/als.md.
    run_as: ""
    # The directory on each host where alsbot keeps the state and output of its commands. A relative
    # path starts in the login user's home directory. Default: .alsbot/runs.
    runs_dir: .alsbot/runs
    # true also allows old SSH algorithms that are no longer safe. OpenSSH 5.9 works without them.
    # Default: false.
    legacy_ssh: false
    # The cluster's previous name, after a rename. Default: none. See docs/reference/operating.md.
    formerly: ""            # e.g. prod

  # An ALS or Stackato cluster. If you have none, go on to `schedules`.
  # See docs/guide/als-and-stackato.md.
  # It takes the keys above, except those for plain hosts: hosts, and the backup's sources, restic and
  # ignore. Its machines are called nodes.
  - name: als
    kind: als
    user: helion
    identity_file: /etc/alsbot/id_ecdsa
    known_hosts: /etc/alsbot/known_hosts
    channel: C0ALS
    backup: {directory: /mnt/nas}
    # The remaining keys are only for ALS.
    # The SSH address of the core, as host or host:port. The core is the node that controls an ALS
    # cluster. Required for ALS.
    core: 192.0.2.10:22
    # The nodes that alsbot may connect to, as IP addresses, networks or host names. If the core
    # reports any other node, alsbot refuses that node. Default: any node that doesn't appear in
    # another cluster's core, nodes or addresses.
    nodes: []               # e.g. [10.0.0.10, 10.0.0.11, 10.0.1.0/28]
    # Maps the IP that kato reports for a node to a host:port. If `core` isn't written with the IP
    # that kato reports, add the core too. Default: that IP, and the core's port.
    addresses: {}           # e.g. {10.0.0.11: "203.0.113.7:2211"}
    # How to call kato, the administration tool of ALS, on the nodes. Write a command that the login
    # shell finds, or an absolute path. Default: kato.
    kato: kato
    # The version of ALS: als10, als11 or als13. Default: auto, which detects the version.
    generation: auto
    # true marks a cluster for test restores. `backups rehearse` may then WIPE this cluster without
    # approval, even on a schedule. List the `nodes` of such a cluster. Default: false.
    # See docs/reference/als-backups.md.
    scratch: false

# A schedule runs a command at set times. A mistake in a schedule stops only that schedule.
# Default: none. See docs/reference/planning.md.
schedules:
  # The name that people use in commands such as `schedule pause NAME`. Required.
  - name: backup
    # A cluster, a group, or all. Each cluster of a group gets its own run. Required, except for the
    # daily report.
    cluster: production
    # When the command runs: five fields as in crontab(5), or six fields with seconds first.
    cron: "0 3 * * *"
    # The command as you would type it in Slack, without /als. alsbot refuses commands that can
    # destroy data, except `backups rehearse`. On ALS, the backup is `export cluster`.
    command: backup
    # Where successful runs are reported. Failures and missed times are always posted at once.
    # channel: a message for each run.
    # daily: only in the daily report, unless the run has a new warning that needs you.
    # both: a message, and the daily report.
    # changes: a message only if the result differs from the last one that was posted.
    # Default: channel.
    report: daily
    # If alsbot misses a scheduled time, it still runs the command once, up to this much later. A
    # backup also waits this long for an unreachable cluster, and at least 10 minutes. Default: 0s,
    # which doesn't make up for missed times.
    catch_up: 6h
    # How long before each time the schedule asks the approvers, such as 24h. Without approval,
    # nothing runs. It needs Slack and a command that changes something.
    # See docs/reference/patch-week.md.
    # Default: 0s, which runs without approval.
    ask: 0s
    # The time zone of `cron`. Default: the cluster's zone, or UTC if there is no cluster.
    timezone: Europe/Berlin
    # The ID of the channel for this schedule's reports. Default: the cluster's channel. Required if
    # the schedule has no cluster.
    channel: ""
    # The https URL of a check at healthchecks.io or a similar monitor, which alerts you when no run
    # succeeds in time. Default: none. See docs/reference/notices.md.
    ping: ""                # e.g. https://hc-ping.com/UUID
    # true allows a monitor in your own network, or behind a proxy in your own network.
    # Default: false.
    ping_private: false
    # For a group: true takes the clusters in the group's order, and stops at the first one that
    # doesn't succeed. false starts all clusters at once. Default: true for a command that restarts
    # something, if the clusters share a time zone. See docs/reference/several-clusters.md.
    one_at_a_time: false
  # This schedule installs security updates on Thursday, and asks for approval a day before.
  - {name: patching, cluster: production, cron: "0 3 * * Thu", command: os patch, ask: 24h}
  # This schedule tests on Sunday whether the newest backups can be restored.
  - {name: rehearsal, cluster: production, cron: "0 5 * * Sun", command: backups rehearse latest, report: daily}
  # This schedule looks for new updates.
  - {name: updates, cluster: production, cron: "30 6 * * *", command: os status, report: daily}
  # On hosts with Compose stacks, these schedules look for new images, and install them on Tuesday.
  # - {name: images, cluster: production, cron: "40 6 * * *", command: stacks status, report: daily}
  # - {name: stacks, cluster: production, cron: "0 3 * * Tue", command: stacks update, ask: 24h}
  # This schedule posts the daily report. Without `cluster`, the report covers all clusters.
  - {name: report, cron: "0 7 * * *", timezone: Europe/Berlin, command: daily, channel: C0OPS}

# The connection to Slack. See docs/guide/connect-slack.md.
# If neither this file nor the environment has a Slack setting, alsbot runs without Slack. Channels
# and the IDs of people count as Slack settings.
slack:
  # The app-level token, with the scope connections:write. Required in socket mode. To keep it out
  # of this file, set ALSBOT_SLACK__APP_TOKEN.
  app_token: xapp-example
  # The bot token. Required. To keep it out of this file, set ALSBOT_SLACK__BOT_TOKEN.
  bot_token: xoxb-example
  # The slash command that people type. It must match the Slack app's manifest. Default: /als.
  command: /als
  # socket: alsbot connects to Slack, and needs no public address.
  # http: Slack sends its requests to alsbot, at the address http.listen.
  # Default: socket.
  mode: socket
  # The app's signing secret. Required in http mode. To keep it out of this file, set
  # ALSBOT_SLACK__SIGNING_SECRET.
  signing_secret: ""
  # The URL of Slack's Web API. It must end in /. A URL with http:// is allowed only for a server on
  # the alsbot host. Default: https://slack.com/api/.
  api_url: https://slack.com/api/

# Who can do what. Each list takes Slack user IDs (U…, W…), user group IDs (S…), or "*" for every
# full member of your workspace. Guests, bots and people from other organizations never get access.
# Default: nobody has access. See docs/reference/slack.md.
access:
  viewer: ["*"]             # can run commands that only read, except logs, backups find and report
  operator: [S0OPS, U123]   # can read, and request changes
  approver: [S0LEADS]       # can read, and approve or reject requests

# Mail and webhooks, which also work without Slack. Default: none. See docs/reference/notices.md.
notify:
  # A name of your choice for this target.
  - name: oncall
    # A webhook (https://…), which receives {"text": "…"}, or a mail server as in this example. For
    # a mail server with its own certificate, add &ca=/path/to/ca.pem or &verify=no. To keep the URL
    # out of this file, set ALSBOT_NOTIFY__0__URL or write file:PATH.
    url: smtps://alsbot:PASSWORD@mail.example.com/?from=alsbot@example.com&to=oncall@example.com
    # The events that this target receives. With [], it receives nothing.
    #   failed, lost, unconfirmed   a run ended in this state
    #   missed                      a schedule missed its time
    #   overdue                     a backup or a snapshot is overdue, or copies vanish
    #   slack_away                  alsbot has had no contact with Slack for 5 minutes, or a token is refused
    #   unreachable, roles_down     an automatic check (`watch`) raised this alert
    #   problem                     anything else needs a person; a mail target with daily gets it too
    #   daily                       a schedule with `command: daily` made the daily report
    # Default: every event except daily.
    on: [failed, lost, unconfirmed, missed, overdue, slack_away, unreachable, roles_down, problem]
    # The clusters or groups whose events this target receives. Default: all.
    clusters: []            # e.g. [production]

# Access for monitoring and for the command line.
# See docs/guide/run-alsbot.md and docs/reference/command-line.md.
admin:
  # Maps login names on the alsbot host to Slack user IDs, such as {ann: U0ANN}. A user who isn't
  # listed can't request commands that need approval. Under sudo and su, the person who logged in
  # counts, or else the process's user. Default: empty.
  # Warning: if the map is empty, everybody on the command line can request such commands, and an
  # approver can approve their own request in Slack. The request shows a warning about this.
  users: {}
  # The Unix socket through which the `alsbot` command reaches the running bot. Everyone who can
  # open the socket has operator access. Default: alsbot.sock. For the service, write
  # /run/alsbot/alsbot.sock.
  socket: alsbot.sock
  # The address at which alsbot serves /healthz, /readyz and /metrics. Default: 127.0.0.1:9464.
  listen: 127.0.0.1:9464
  # setup writes true here if it has made the key of the copies, and nobody has confirmed that the key
  # is saved elsewhere. That is a problem until `alsbot setup --keys-saved`. Default: false.
  keys_unsaved: false

# The store is alsbot's database of runs, backups and audit entries.
# See docs/reference/operating.md.
store:
  # The store's file. The output of commands goes to the directory PATH.output beside it. With etcd,
  # the file is a local copy for reading, which alsbot rebuilds at each start. Default: alsbot.db.
  # For the service, write /var/lib/alsbot/alsbot.db.
  path: alsbot.db
  # A daily snapshot of the store, from which `alsbot recover` brings alsbot back on a new machine.
  # It has the records of all clusters. See docs/reference/recovery.md.
  snapshots:
    # Directories or s3://bucket/prefix that outlast this machine. Default: [], which writes none.
    to: []                  # e.g. [/mnt/nas/alsbot]
    # The age public keys to which snapshots are encrypted. `to` needs either this key or
    # `encrypt: false`. Default: none.
    age_recipients: []
    # With false, alsbot writes snapshots without encryption. Default: true.
    encrypt: true
    # The secret key with which alsbot reads them, e.g. file:/etc/alsbot/age.key. Default: "".
    age_identity: ""
    # How many snapshots stay in each location. Default: 14.
    keep: 14
  # How long alsbot keeps runs and their output. The audit log is kept forever. Default: 2160h,
  # which is 90 days.
  keep_runs: 2160h
  # The remaining keys are for replicas.
  # bolt: one alsbot keeps the store in one file.
  # etcd: several replicas of alsbot share the store. One replica is active, and the others stand
  # by. See docs/reference/replicas.md.
  # Default: bolt.
  engine: bolt
  # Used only with `engine: etcd`. Keys that are empty here have no default.
  etcd:
    endpoints: []           # etcd's URLs, e.g. [https://10.0.0.2:2379]; required
    prefix: /alsbot/        # the prefix of all keys, one for each installation; default: /alsbot/
    cert_file: ""           # the client certificate; set it together with key_file
    key_file: ""            # the private key of the client certificate
    ca_file: ""             # the certificate of the authority that signed etcd's certificate
    user: ""                # the user in etcd; set it together with password
    password: ""            # to keep it out of this file, set ALSBOT_STORE__ETCD__PASSWORD
    # If the active replica doesn't contact etcd for this long, another replica takes over.
    # Default: 10s.
    lease: 10s
  # Used only with `engine: etcd`: where alsbot keeps the output of commands.
  output:
    # A directory that all replicas share, such as /mnt/nas/alsbot, or s3://bucket/alsbot. Both keep
    # the whole output. Default: "", which keeps up to 64 MiB for each step in etcd.
    url: ""

# ==================================================================================================
# Part 2: What fewer people need
# ==================================================================================================

# Settings that every cluster inherits. Any key of a cluster is allowed, except name, formerly,
# core, hosts, addresses, nodes and os.never_reboot. Plain hosts don't inherit kato, generation and
# scratch. Default: none. See docs/reference/several-clusters.md.
defaults: {}

# Groups of clusters. People type a group like a cluster: @shops. A change on a group goes
# through its clusters in the listed order. The group @all always exists. As a variable, write
# ALSBOT_GROUPS__SHOPS=shop-eu,shop-us. Default: none. See docs/reference/several-clusters.md.
groups: {}                  # e.g. {shops: [shop-eu, shop-us]}

# The rules of approval for all clusters. A cluster can override each key.
# See docs/reference/concepts.md#who-has-to-approve and docs/reference/requests.md.
approval:
  # Every command has an effect: read, change, restart or destroy. Commands with an effect in this
  # list need approval. The list takes change, restart and destroy. Default: [restart, destroy].
  effects: [restart, destroy]
  # A request expires if it is not approved within this time. Default: 1h.
  expires_after: 1h
  # How many people must approve a request. Default: 1.
  quorum: 1
  # true lets an approver approve their own request. Default: false.
  self: false
  # With true, a request for approval must have a reason: --reason "…". Default: false.
  reason: false
  # For emergencies. An operator may start commands with these effects without approval, by adding
  # --break-glass and a reason. Example: [restart]. Default: none. See docs/reference/planning.md.
  break_glass: []

# A freeze is a period in which no change starts. Its days follow each cluster's time zone.
# Default: none. See docs/reference/planning.md.
freezes:
  # `from` is the first day, and `to` is the last day. Write a date that has only one meaning, such
  # as 2026-12-20, 20 Dec 2026 or 20.12.2026. alsbot refuses 03/01/2027, which could be in March or
  # January. Without a year (20 Dec, or 12-20 with the month first), the freeze repeats every year.
  - from: 2025-12-24
    to: 2026-01-01
    # Why changes are frozen. Required.
    reason: holidays
    # The frozen clusters or groups. Default: all.
    clusters: [production]
    # false stops the backups too. Default: true.
    allow_backups: true

# alsbot runs `status` on each cluster at an interval, and alerts the cluster's channel if something
# is down. See docs/reference/reports.md.
watch:
  # The time between two checks. 0 turns the checks off. Default: 5m.
  every: 5m
  # Whom an urgent alert mentions: IDs of people or user groups, or [] for nobody.
  # Default: the cluster's approvers.
  mention: [S0ONCALL]

# When alsbot mentions the person who requested a run. Slack notifies nobody of an edited message.
# Default: the entry below. See docs/reference/reports.md.
notices:
  # A channel's ID, or "*" for every channel that has no entry of its own.
  - channel: "*"
    # Mention the requester when the run ends in one of these states. The choices are succeeded,
    # unconfirmed, failed, cancelled, lost, rejected, expired and void. docs/reference/concepts.md explains
    # them.
    mention: [rejected, expired, void, failed, lost, unconfirmed]
    # Also mention the requester when the run ends more than this long after the request. 0s turns
    # this off.
    after: 1m
    # Clusters or groups whose outages alsbot announces in this channel, for their apps' owners. An
    # entry with only `channel` and `owners_of` doesn't change who is mentioned.
    owners_of: []

# The object storage for all s3:// locations in this file. See docs/reference/copies.md.
s3:
  # The https://host:port of an S3-compatible storage. Default: "", which is Amazon S3.
  endpoint: ""
  # The bucket's region. Default: "", which makes alsbot ask the endpoint.
  region: ""
  # The credentials. Set both keys or neither. To keep them out of this file, set
  # ALSBOT_S3__ACCESS_KEY and ALSBOT_S3__SECRET_KEY. By default, alsbot uses AWS_ACCESS_KEY_ID and
  # AWS_SECRET_ACCESS_KEY, or else the host's instance role.
  access_key: ""
  secret_key: ""
  # true puts the bucket's name into the path of each URL, instead of the host name. Many
  # self-hosted servers need this. Default: false.
  path_style: false

# Procedures are your own commands. Default: none. docs/reference/procedures.md explains every key.
procedures:
  - name: db dump           # what people type; required
    summary: dump an external database    # one line for `help`; required
    effect: change          # read, change, restart or destroy; required
    clusters: []            # where it is offered; default: all clusters that have its hosts and roles
    who: []                 # the Slack IDs of those who may request it; default: no restriction
    parallel: false         # true runs each step of a read on all its hosts at once; default: false
    roll: false             # true runs all steps on one host after the other; default: false
    # The arguments that people type after the name. Default: none.
    params:
      - {name: NAME, kind: one_of, values: [customers, orders], pattern: "", files: "", help: the database}
    # Read-only commands that run before alsbot asks for approval. Default: none.
    checks:
      - name: is the database up
        on: db1
        run: [pg_isready, -h, db.example.com]
        expect: {exit: 0, match: accepting}
        limit: 1m           # default: 2m
        level: stop         # stop or warn; default: stop
        why: the database must accept connections
        mend: start it on db.example.com
    # The commands that do the work, in order. No shell interprets them. Required.
    steps:
      - name: write the dump
        on: db1             # a host, role:NAME or all; default: the only host, the core of ALS, or all in a roll
        run: [sh, -c, 'umask 077; exec pg_dump "$@"', pg_dump, -w, -h, db.example.com, -Fc, -f, "/mnt/nas/{NAME}-{RUN}.dump", "{NAME}"]
        produces: "/mnt/nas/{NAME}-{RUN}.dump"    # alsbot treats this file as a backup; default: none
        expect: {exit: 0, match: ""}              # default: the exit status 0, and any output
        limit: 1h           # the time limit; default: 12h
        patience: 0s        # how long alsbot repeats the command until it ends as expected; default: 0s
        always: false       # true runs the step even after a failed step; default: false
        tolerate: false     # true continues the procedure if this step fails; default: false
        secret: ""          # one line for the command's standard input, or file:PATH; default: none
        reboots: false      # true says that the command reboots its host; default: false
    # Read-only commands that prove that the steps have worked. Default: none.
    verify:
      - name: read the whole dump
        on: db1
        run: [pg_restore, -f, /dev/null, "/mnt/nas/{NAME}-{RUN}.dump"]
        expect: {exit: 0, match: ""}
        limit: 1h           # default: 2m
        patience: 0s
# A directory with more procedures. Each *.yaml file there has one procedure or a list of
# procedures. Default: none.
procedures_dir: ""

# Hooks are your own steps before and after another command. The example below is active, so remove
# it if you don't need it. Default: none. docs/reference/procedures.md explains every key.
hooks:
  - around: os patch        # the command's full name, such as backups take or export cluster; required
    clusters: [production]  # default: all clusters that have the command
    # The steps have the keys of a procedure's steps, except reboots. Default: none.
    before:
      - {name: note the start, on: all, run: [logger, "alsbot begins to patch {CLUSTER}"]}
    after:
      - {name: note the end, on: all, run: [logger, "alsbot has ended run {RUN}"]}
    # stop: a failed step of the hook fails the run. warn: alsbot only reports the failure.
    # Default: stop.
    on_failure: stop

# Used only with `slack.mode: http`. See docs/reference/slack.md.
http:
  # The address at which alsbot serves /slack/commands, /slack/interactions and /slack/events. Put a
  # TLS proxy in front of this address. Default: 127.0.0.1:8080.
  listen: 127.0.0.1:8080

# alsbot's own log. It goes to stderr, with one line for each entry.
log:
  # text or json. Default: text.
  format: text
  # debug, info, warn or error. Default: info.
  level: info

# Monitoring agents that alsbot can install on the nodes of ALS. See docs/reference/commands.md.
monitoring:
  # Settings for `monitor newrelic install`, which installs New Relic's agent on every node. The
  # values below are the defaults, and follow the ALS handbook. New Relic has retired this agent, so
  # you may need to use your own mirror or another agent.
  newrelic:
    # The license key: 40 letters and digits. To keep it out of this file, set
    # ALSBOT_MONITORING__NEWRELIC__LICENSE_KEY.
    license_key: ""
    # The name of the agent's package.
    package: newrelic-sysmond
    # The line that alsbot writes to /etc/apt/sources.list.d/newrelic.list. With "", alsbot doesn't
    # touch that file.
    source: deb http://apt.newrelic.com/debian/ newrelic non-free
    # The commands that install the agent. alsbot runs them in order, as root and without a shell.
    # Separate the words with single spaces. {package} stands for the package's name.
    install:
      - wget --quiet --output-document=/etc/apt/newrelic.gpg https://download.newrelic.com/548C16BF.gpg
      - apt-key add /etc/apt/newrelic.gpg
      - apt-get update
      - env DEBIAN_FRONTEND=noninteractive apt-get install --yes {package}
    # The agent's config file, into which alsbot writes the line license_key=…. The file gets mode
    # 0640 with its own group, or else 0600.
    config_file: /etc/newrelic/nrsysmond.cfg
    # The command that starts the agent. alsbot runs it as root after writing the license key.
    start: /etc/init.d/newrelic-sysmond restart
    # The agent's process name, up to 15 characters.
    process: nrsysmond

# ==================================================================================================
# Part 3: Secrets and environment variables
# ==================================================================================================
#
# Secrets
#   If this file contains tokens, make sure that only its owner and alsbot can read it.
#   A secret can also be in a separate file: write file:/path/to/secret as the value. For a
#   credential of systemd (LoadCredential=), write file:NAME. When such a file changes, alsbot
#   uses the new secret within seconds.
#
# Environment variables
#   A variable can set or override any key. Its name is ALSBOT_ and the key's path in capitals,
#   with two underscores between the parts: ALSBOT_SLACK__BOT_TOKEN, ALSBOT_CLUSTERS__0__USER.
#   Write a list as ONE,TWO and a map as KEY=VALUE,KEY=VALUE.
#   alsbot ignores an empty variable, so the key keeps the file's value or its default. The only
#   exception is monitoring.newrelic.source, where an empty variable replaces the default.

# alsbot's configuration: every key, with its default or, if it has none, an
# example. To start alsbot with it:
#
#     alsbot serve --config config.yaml
#
# An environment variable sets or overrides any key: ALSBOT_ and the path in
# capitals, joined by two underscores, such as ALSBOT_SLACK__BOT_TOKEN or
# ALSBOT_CLUSTERS__0__CORE. There, separate a list of words with commas, and
# write a map as KEY=VALUE,KEY=VALUE. An empty variable sets nothing: the key
# keeps the file's value or its default. Only for monitoring.newrelic.source does
# an empty variable replace the default.
#
# Durations have a unit: 90s, 15m, 26h, 30d. So do sizes: 500GiB, 1.5TiB. On the
# alsbot host, ~/ is the home directory of alsbot's user. `alsbot check` reports
# every mistake at once. One in a schedule keeps only that schedule from running.
#
# If the file holds tokens, only alsbot and its owner may read it. A secret can
# also be in a file of its own: write file:/path/to/it, or file:NAME for one of
# systemd's credentials (LoadCredential=). When such a file changes, alsbot uses
# the new secret within seconds.

slack:
  # socket: alsbot calls Slack and needs no public address.
  # http: Slack calls alsbot at http.listen.
  mode: socket
  # App-level token with connections:write; required in socket mode. Set
  # secrets in the environment rather than here: ALSBOT_SLACK__APP_TOKEN,
  # ALSBOT_SLACK__BOT_TOKEN and ALSBOT_SLACK__SIGNING_SECRET.
  app_token: xapp-example
  # Bot token; always required.
  bot_token: xoxb-example
  # Signing secret of the app; required in http mode.
  signing_secret: ""
  # URL of Slack's Web API; ends in /. http:// works for this host only.
  api_url: https://slack.com/api/
  # The slash command, as the app's manifest names it.
  command: /als

# In http mode alsbot listens here for /slack/commands, /slack/interactions
# and /slack/events. Put a TLS proxy in front.
http:
  listen: 127.0.0.1:8080

admin:
  # /healthz, /readyz and /metrics.
  listen: 127.0.0.1:9464
  # The socket on which the local command line reaches the running bot.
  # Everyone who can open it is an operator.
  socket: alsbot.sock
  # Slack IDs of this host's users, such as {alice: U0ALICE}: alice then can't
  # approve in Slack what she requested on the command line. A user who isn't
  # here can't request what needs approval. If this is empty, everyone can, and
  # could approve it themselves; the request says so. Under sudo and su, the user who
  # logged in counts; a service's own user counts where no one has logged in.
  users: {}

store:
  # bolt: one file, one bot. etcd: several replicas, of which one serves and the
  # others stand by; see docs/replicas.md.
  engine: bolt
  # The file of engine bolt. Output of commands goes to PATH.output beside it.
  # Engine etcd keeps a copy there for reading, and makes it again at each start.
  path: alsbot.db
  # Engine etcd only.
  etcd:
    endpoints: []           # e.g. [https://10.0.0.2:2379]; required with engine etcd
    prefix: /alsbot/        # of every key; each alsbot needs its own
    cert_file: ""           # client certificate; set both this and key_file, or neither
    key_file: ""
    ca_file: ""             # CA of etcd's certificate
    user: ""                # set both this and password, or neither
    password: ""            # set ALSBOT_STORE__ETCD__PASSWORD rather than this
    # If the replica that serves is silent for this long, another one takes over.
    lease: 10s
  # Where engine etcd keeps the output of commands. "" is etcd itself, with at most
  # 64 MiB for each step. A directory that all replicas share, or S3, keeps all of it.
  output:
    url: ""                 # e.g. /mnt/nas/alsbot, or s3://bucket/alsbot with s3 below
  # How long alsbot keeps runs and their output. It keeps the audit log forever.
  keep_runs: 2160h

# The object storage for places such as s3://bucket/als in backup.fetch.
s3:
  # https://host:port of S3-compatible storage; "" is Amazon S3.
  endpoint: ""
  # "" asks the endpoint.
  region: ""
  # Set both or neither, and ALSBOT_S3__ACCESS_KEY and ALSBOT_S3__SECRET_KEY rather
  # than these. Without them, alsbot uses AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY,
  # or else the host's instance role.
  access_key: ""
  secret_key: ""
  # true puts the bucket into the path of a URL, not into the host name. Many
  # self-hosted servers need it.
  path_style: false

# Who can do what: user IDs (U…, W…), user group IDs (S…), or "*" for every full
# member of your workspace. Guests, bots and people from other organizations never
# count. Default: no one.
access:
  viewer: ["*"]             # reads
  operator: [S0OPS, U123]   # requests anything, and reads
  approver: [S0LEADS]       # approves, and reads

# The general rules of approval. A cluster can override each key.
approval:
  # Effects that need a second person: any of change, restart, destroy.
  effects: [restart, destroy]
  # How long a request stays open.
  expires_after: 1h
  # How many people must approve.
  quorum: 1
  # Whether the requester may be one of them.
  self: false
  # Whether a request needs --reason "…".
  reason: false
  # Effects that an operator may start alone with --break-glass and a reason, such as [restart].
  break_glass: []

# What all clusters share: any key of a cluster except name, formerly, core, hosts,
# addresses, nodes and os.never_reboot. A cluster's own key wins: maps merge, lists
# replace. Plain hosts don't inherit kato, generation and scratch. For example:
#   defaults:
#     user: helion
#     known_hosts: /etc/alsbot/known_hosts
#     backup: {keep: {daily: 14}}
defaults: {}

# Names for several clusters, typed as @production. A change goes through them in
# this order. @all is built in. As a variable: ALSBOT_GROUPS__PRODUCTION=prod-eu,prod-us
groups: {}                  # e.g. {production: [prod-eu, prod-us]}

clusters:
  # Lower-case letters, digits, dots, - and _. Typed as @prod.
  - name: prod
    # The name that the cluster had in this file before. Its runs, queue, schedules and
    # backups then come along, also if another cluster takes that name. Default: none.
    formerly: ""            # e.g. production
    # als, or hosts for plain Debian or Ubuntu machines: see docs/hosts.md.
    kind: als
    # With `kind: hosts`, this list replaces core, kato, generation, addresses, nodes
    # and scratch. alsbot works on the hosts in this order. Roles are your own words,
    # by which procedures choose hosts:
    #   hosts:
    #     - {name: web1, address: "10.0.1.11:22", roles: [web]}
    #     - {name: web2, address: "10.0.1.12:22", roles: [web]}
    hosts: []
    # The core node: host and port of its SSH server.
    core: 10.0.0.10:22
    # The login user and its key. `alsbot trust prod` shows the nodes' host
    # keys and adds them to known_hosts; alsbot refuses an unknown key.
    # A certificate beside the key, id_ecdsa-cert.pub, is offered too. The agent in
    # SSH_AUTH_SOCK signs if identity_file isn't set, has a passphrase or is a public key.
    user: helion
    identity_file: /etc/alsbot/id_ecdsa
    known_hosts: /etc/alsbot/known_hosts
    # Run commands as another user: user root and run_as helion give
    # `su - helion -c …`, as the ALS handbook does for scheduled exports.
    run_as: ""
    # kato on the nodes: a command that the login shell finds, or an absolute path.
    kato: kato
    # als10, als11, als13, or auto to detect it.
    generation: auto
    # A bastion to connect through, as user@host:port, or a list of them, the nearest
    # to alsbot first. Each gets the cluster's key unless it has its own:
    #   via:
    #     - ops@gate.example.com:22
    #     - {host: ops@10.0.0.2:22, identity_file: /etc/alsbot/id_inner}
    via: ""
    # true also offers algorithms that are no longer safe. OpenSSH 5.9 doesn't
    # need them.
    legacy_ssh: false
    # For a node that alsbot can't reach by the IP that kato names, or on the
    # core's port: that IP, and the host:port to dial instead. If `core` has no IP that
    # kato knows, add the core's too: alsbot then knows which node it is.
    addresses: {}           # e.g. {10.0.0.11: "203.0.113.7:2211"}
    # The nodes that the core may name: IP addresses, networks such as 10.0.0.0/24,
    # host names. alsbot refuses any other node. Default: any node that is not
    # another cluster's, by its core, nodes or addresses.
    nodes: []               # e.g. [10.0.0.10, 10.0.0.11, 10.0.1.0/28]
    # The directory for alsbot's commands on every node: relative to the login
    # user's home, or absolute.
    runs_dir: .alsbot/runs
    # Lists that replace those under `access` on this cluster.
    access: {}              # e.g. {operator: [U123]}
    # Keys that replace those under `approval` on this cluster. A key without a value
    # inherits. Clusters that share a core or a host get the strictest of their rules.
    approval:
      effects:              # e.g. [] for no approvals
      expires_after:
      quorum:               # e.g. 2
      self:
      reason:               # e.g. true
      break_glass:
    # The channel of this cluster: alsbot posts its reports there, and commands
    # typed there apply to this cluster. An ID, not a name. Default: none.
    channel: C0PROD
    # The channel for approval requests. Default: channel.
    approvals: C0APPROVE
    # When approved restarts may start: days (a list or a range; none means every
    # day), hours, time zone (none means `zone`). Default: any time.
    windows: []             # e.g. ["Sat 02:00-05:00 Europe/Berlin", "Mon-Fri 22:00-02:00"]
    # Your time zone: of times that people read and type, and of windows and
    # schedules that name none. Default: UTC.
    zone: Europe/Berlin
    # Who sees what a read finds, such as `status`: `private` answers only the
    # person who asked, with a button to share it; `channel` shows it to everyone.
    reads: private
    # true if the cluster holds nothing of value. `backups rehearse` then may wipe
    # it without approval, even on a schedule. In that case, list its `nodes`.
    scratch: false
    # What happens around the work on each node, when `os patch`, `os reboot` or a
    # procedure with `roll: true` takes one node after the other. The steps are written
    # as in procedures, without `on`. Default: none.
    roll:
      # Before the work, e.g. [{name: leave the pool, run: [touch, /var/www/draining]}]
      drain: []
      # Checks that only read. On plain hosts, `status` runs them too. E.g.
      # [{name: it answers, run: [curl, -fs, "http://localhost/health"], patience: 5m}]
      healthy: []
      # When the node is healthy again, e.g. [{name: join the pool, run: [rm, -f, /var/www/draining]}]
      undrain: []
      # The time between two nodes.
      pause: 0s
    os:
      # Packages that `os patch` leaves alone: names, or patterns with * and ?.
      exclude: []           # e.g. ["postgresql*"]
      # Nodes that alsbot patches and never reboots: names of hosts, or IPs on ALS.
      never_reboot: []
    backup:
      # Directory for exports on the node; "" is the login user's home.
      directory: /mnt/nas
      # A place for copies, or a list of them: a directory on the alsbot host, or
      # s3://bucket/prefix. alsbot copies every verified export to each; "" copies
      # none. A directory must exist and belong to alsbot's user.
      fetch: ""
      # Public keys: alsbot encrypts copies with age before it writes them, and only
      # someone with one of the private keys can read them. `age-keygen` makes a key.
      # Default: not encrypted.
      age_recipients: []      # e.g. [age1…]
      # The key with which alsbot reads encrypted copies. Without it alsbot can still
      # make them. Set ALSBOT_CLUSTERS__0__BACKUP__AGE_IDENTITY rather than this.
      age_identity: ""
      # What retention keeps, on the nodes and in fetch; alsbot applies it after every
      # verified export. `last: 3` keeps the newest three exports, `daily: 7` the
      # newest one of each of the last seven days that have one. Days begin at
      # midnight UTC. Exports of schedules and those that people request count
      # separately. It always keeps the last verified export, and those that
      # someone named (export cluster FILE); a name in a schedule's command
      # doesn't count. If all are 0 and within is "", it removes none.
      keep:
        last: 0
        hourly: 0
        daily: 7
        weekly: 4
        monthly: 12
        yearly: 0
        # Keeps every export from this period before the newest one: years, months,
        # days, hours, such as 1y6m, 30d or 72h. Here, m is months.
        within: ""
      # alsbot alerts when the last verified export is older than this.
      max_age: 26h
      # alsbot keeps and copies no archive that is larger than this: nodes say
      # how large an archive is, and a wrong size must not fill a disk.
      max_size: 1TiB
      # An archive below this fraction of the usual size is suspect. alsbot also alerts
      # when a size or a duration is below this fraction of the usual one, or above its
      # inverse (0.5: half, double). The usual one is the median of the last seven.
      band: 0.5

# An edited message notifies no one. So alsbot mentions the requester of a run in
# its thread when the run ends like this. An entry applies to one channel or, with
# "*", to every channel without its own entry. Default: this entry.
notices:
  - channel: "*"
    # Any of succeeded, unconfirmed, failed, cancelled, lost, rejected, expired, void.
    mention: [rejected, expired, void, failed, lost, unconfirmed]
    # Also when a run ends later than this after the request; 0s means never.
    after: 1m
    # Clusters whose outages are announced in this channel, for the owners of their apps.
    # An entry that sets only this doesn't change who is mentioned in its channel.
    owners_of: []

# Days on which no change starts, in each cluster's zone. Default: none.
freezes:
  # The first and the last day: 2026-12-20, 20 Dec 2026, 20.12.2026, or any other
  # form that has one reading. 03/01/2027 has two, and alsbot refuses it. Without
  # a year (20 Dec, or month first as in 12-20), the freeze applies every year.
  - from: 2025-12-24
    to: 2026-01-01
    reason: holidays
    # Default: all.
    clusters: [prod]
    allow_backups: false

# alsbot checks each cluster with one `status`, and tells the cluster's channel when
# it is unreachable or roles are down at two checks in a row, and when that is over.
watch:
  # The time between two checks; 0 turns them off.
  every: 5m

# Notices outside Slack: see docs/notices.md. Default: no one.
notify:
  - name: oncall
    # A webhook (https://…), which gets {"text": "…"}, or mail. Set
    # ALSBOT_NOTIFY__0__URL, or use file:, rather than this. For a mail relay with its
    # own certificate, add &ca=/path/to/ca.pem or &verify=no.
    url: smtps://alsbot:PASSWORD@mail.example.com/?from=alsbot@example.com&to=oncall@example.com
    # Runs that end like this; missed: a schedule missed its time; overdue: the last backup
    # is older than backup.max_age; slack_away: no contact with Slack for 5 minutes.
    # Default: [failed, lost, unconfirmed, missed, overdue, slack_away]. With [], the
    # target gets no messages. The alerts of `watch`, unreachable and roles_down, go
    # only to targets that list them.
    on: []
    # Default: all clusters.
    clusters: []            # e.g. [prod]

log:
  # text or json, one line for each entry, on stderr.
  format: text
  # debug, info, warn or error.
  level: info

# Agents that alsbot can install on the nodes to monitor them.
monitoring:
  # `monitor newrelic install` installs New Relic's agent on every node. The
  # vendor has retired it: these are the steps that the ALS handbook refers to.
  # You can replace them with your own mirror or another agent.
  newrelic:
    # 40 letters and digits. Set ALSBOT_MONITORING__NEWRELIC__LICENSE_KEY rather
    # than this. alsbot sends it to the nodes on a command's stdin: it is in no
    # argument, output or record.
    license_key: ""
    package: newrelic-sysmond
    # A line for /etc/apt/sources.list.d/newrelic.list; "" leaves the file alone.
    source: deb http://apt.newrelic.com/debian/ newrelic non-free
    # alsbot runs these as root, in this order, without a shell: words with one
    # space between them. {package} stands for the package's name.
    install:
      - wget --quiet --output-document=/etc/apt/newrelic.gpg https://download.newrelic.com/548C16BF.gpg
      - apt-key add /etc/apt/newrelic.gpg
      - apt-get update
      - env DEBIAN_FRONTEND=noninteractive apt-get install --yes {package}
    # alsbot writes the line license_key=… here, and sets mode 0640 with the
    # file's own group, or 0600.
    config_file: /etc/newrelic/nrsysmond.cfg
    # alsbot runs this as root after it has written the key.
    start: /etc/init.d/newrelic-sysmond restart
    # The agent's process name, up to 15 characters.
    process: nrsysmond

# Your own commands, for the work that kato leaves to people. They are checked,
# approved, run and judged as kato's are: see docs/procedures.md. More can be in
# the *.yaml files of procedures_dir, one or a list of them in each.
procedures_dir: ""
procedures:
  - name: db dump                  # the words to type; no other command's
    summary: dump the external customers database
    effect: change                 # read, change, restart or destroy
    parallel: false                # true runs each step on all its nodes at once; only with the effect read
    roll: false                    # true runs all steps on one node before the next, with the cluster's roll
    clusters: []                   # those that have it; none means all on which it can run
    who: []                        # the operators who may request it, as user or group IDs; none means all
    # kind: name, role, ip, path, archive, version, seconds, one_of with values,
    # or backup with files, a pattern for the name of a produced file such as
    # customers-*.dump. {NAME} stands for the argument (for a backup: the path of
    # its file), {RUN} for the run's ID and {CLUSTER} for the cluster's name, each
    # inside one word: no shell reads them.
    params:
      - {name: NAME, kind: one_of, values: [customers, orders], pattern: "", files: "", help: the database}
    # They only read, before anyone is asked for approval. expect has the exit
    # status, and a regular expression for the output: ^ and $ match at each line.
    checks:
      - name: is the database up
        on: core                   # core, all, role:NAME, an IP, a host's name, or {PARAM} of kind ip
        run: [pg_isready, -h, db1]
        expect: {exit: 0, match: accepting}
        limit: 1m
        level: stop                # stop, or warn
        why: the database must accept connections
        mend: start it on db1
    steps:
      - name: write the dump
        on: role:filesystem
        # The password is in ~/.pgpass on that node. Only the owner may read the dump.
        run: [sh, -c, 'umask 077; exec pg_dump "$@"', pg_dump, -w, -h, db1, -Fc, -f, "/mnt/nas/{NAME}-{RUN}.dump", "{NAME}"]
        limit: 1h                  # default 12h
        always: false              # run it even after a failure, to clean up
        tolerate: false            # go on if it fails
        secret: ""                 # the one line of its stdin; file:PATH as for every secret
        produces: "/mnt/nas/{NAME}-{RUN}.dump"   # a file that it makes, which then counts as a backup
        expect: {exit: 0, match: ""}   # how it has to end, as for a check
        patience: 0s               # how long to wait for that
        reboots: false             # true if it reboots its node; needs the effect restart
    # They only read, and prove that it has worked.
    verify:
      - name: read the whole dump
        on: role:filesystem
        run: [pg_restore, -f, /dev/null, "/mnt/nas/{NAME}-{RUN}.dump"]
        expect: {exit: 0, match: ""}
        limit: 1h                  # default 2m
        patience: 0s               # how long to repeat it until it is as expected

# Steps before and after a command. Approvers see them as part of its plan.
# These examples would run: remove the ones that you don't need.
hooks:
  - around: export cluster
    clusters: []                   # those on which it runs; none means all that have the command
    before:
      - name: dump the customers
        on: role:filesystem
        # A hook has no verify, so the step itself reads the whole dump.
        run: [sh, -c, 'umask 077; pg_dump -w -h db1 -Fc -f "$1" customers && pg_restore -f /dev/null "$1"', dump-customers, "/mnt/nas/customers-{RUN}.dump"]
        limit: 1h
        always: false
        tolerate: false
        secret: ""
        produces: "/mnt/nas/customers-{RUN}.dump"
    # They run in any case.
    after:
      - {name: say so, on: core, run: [logger, "alsbot exported {CLUSTER}"], limit: 1m, always: false, tolerate: false, secret: "", produces: ""}
    on_failure: stop               # stop: the command fails too; warn: alsbot only reports it

# A schedule types a command at a set time, as a person would. Default: none.
schedules:
  - name: morning
    # The daily report. It covers all clusters unless there is a `cluster`.
    cron: "0 8 * * *"
    # Default: the cluster's zone; without a cluster, UTC.
    timezone: Europe/Berlin
    command: daily
    # The channel for this schedule's reports. Default: the cluster's; without a
    # cluster it is required.
    channel: C0OPS
    catch_up: 12h
  - name: nightly-backup
    # A cluster, a group, or all. Each cluster of a group gets its own run.
    cluster: prod
    # Five fields as in crontab(5), or six with seconds in front.
    cron: "0 3 * * *"
    # As you would type it in Slack. alsbot refuses commands that can destroy
    # data, except `backups rehearse` on a scratch cluster.
    command: export cluster
    # How late alsbot still runs a missed time, once; 0s means never. A backup also
    # waits this long for an unreachable cluster, and at least 10 minutes.
    catch_up: 6h
    # Where successful runs are reported: `channel` posts a message for each, `daily`
    # leaves it to the daily report, `both` does both, `changes` posts only when
    # the answer differs from the last one posted. Failures and missed times are
    # always posted at once.
    report: channel
    # The URL of a check at healthchecks.io or a similar monitor, which alerts when
    # no run succeeds in time. alsbot calls URL/start, then URL or URL/fail. https
    # only. Default: none.
    ping: ""                # e.g. https://hc-ping.com/UUID
    # true if the monitor is in your own network, or behind a proxy that is.
    ping_private: false
  - name: patch-check
    cluster: prod
    cron: "0 9 * * *"
    command: patch status
    catch_up: 0s

# alsbot's configuration: every key, with its default or, where there can be
# none, an example. Start it with
#
#     alsbot serve --config config.yaml
#
# Every key can also be set, or set over this file, by a variable: ALSBOT_ and
# the path in capitals, joined by two underscores, such as
# ALSBOT_SLACK__BOT_TOKEN or ALSBOT_CLUSTERS__0__CORE. A list of words is
# separated by commas there, a map is written KEY=VALUE,KEY=VALUE.
#
# Durations have a unit: 90s, 15m, 26h, 30d. `alsbot check` reports every
# mistake at once. Keep a file with tokens to yourself: chmod 600.

slack:
  # socket: alsbot calls Slack, no public address is needed.
  # http: Slack calls alsbot at http.listen.
  mode: socket
  # App-level token with connections:write; needed in socket mode. Tokens are
  # better set as ALSBOT_SLACK__APP_TOKEN, ALSBOT_SLACK__BOT_TOKEN and
  # ALSBOT_SLACK__SIGNING_SECRET than written here.
  app_token: xapp-example
  # Bot token; always needed.
  bot_token: xoxb-example
  # Signing secret of the app; needed in http mode.
  signing_secret: ""
  # Where Slack's Web API is; ends in /. http:// is for this machine only.
  api_url: https://slack.com/api/
  # The slash command, as it is named in the app's manifest.
  command: /als

# In http mode: where alsbot listens for /slack/commands, /slack/interactions
# and /slack/events. Put a TLS proxy in front.
http:
  listen: 127.0.0.1:8080

admin:
  # /healthz, /readyz and /metrics.
  listen: 127.0.0.1:9464
  # Where the local command line reaches the running bot. Who may open the
  # socket is an operator.
  socket: alsbot.sock
  # Who a user of this host is in Slack, such as {alice: U0ALICE}: what alice
  # asks for on the command line, she cannot approve in Slack.
  users: {}

store:
  # bolt: one file, one bot. etcd, with which several bots will share the work,
  # is not in this version yet.
  engine: bolt
  # The file of engine bolt; output of commands goes to PATH.output beside it.
  path: alsbot.db
  # Engine etcd only.
  etcd:
    endpoints: []           # e.g. [https://10.0.0.2:2379]; required with engine etcd
    prefix: /alsbot/        # in front of every key
    cert_file: ""           # client certificate; with key_file or not at all
    key_file: ""
    ca_file: ""             # who signs etcd's certificate
  # How long runs and their output are kept. The audit log is kept for good.
  keep_runs: 2160h

# Who may do what: user IDs (U…, W…), user group IDs (S…), or "*" for everyone.
# Default: nobody.
access:
  viewer: ["*"]             # reads
  operator: [S0OPS, U123]   # asks for anything, and reads
  approver: [S0LEADS]       # approves, and reads

approval:
  # What needs a second person: any of read, change, restart, destroy.
  effects: [restart, destroy]
  # How long a request stays open.
  expires_after: 1h
  # How many have to approve.
  quorum: 1
  # Whether who asks may be one of them.
  self: false
  # Whether --reason "…" has to be given.
  reason: false

clusters:
  # Small letters, digits, dots, - and _. Typed as @prod.
  - name: prod
    # The core node: host and port of its SSH server.
    core: 10.0.0.10:22
    # Who logs in, with which key. `alsbot trust prod` shows the nodes' host
    # keys and adds them to known_hosts; an unknown one is refused.
    user: helion
    identity_file: /etc/alsbot/id_ecdsa
    known_hosts: /etc/alsbot/known_hosts
    # Run commands as somebody else: user root and run_as helion give
    # `su - helion -c …`, as the ALS handbook has it for scheduled exports.
    run_as: ""
    # kato on the nodes: a word that the login shell finds, or an absolute path.
    kato: kato
    # als10, als11, als13, or auto to find out.
    generation: auto
    # A bastion in between, as user@host:port.
    via: ""
    # true also offers algorithms that are no longer safe. OpenSSH 5.9 does
    # not need it.
    legacy_ssh: false
    # Where a node cannot be reached by the IP that kato names, or not on the
    # core's port: that IP, and the host:port to dial instead.
    addresses: {}           # e.g. {10.0.0.11: "203.0.113.7:2211"}
    # Where alsbot keeps commands on every node: under the login user's home,
    # or absolute.
    runs_dir: .alsbot/runs
    # Lists that replace the general ones on this cluster.
    access: {}              # e.g. {operator: [U123]}
    # The channel of this cluster: its reports go there, and commands typed
    # there mean it. An ID, not a name. Default: none.
    channel: C0PROD
    # Where approvals are asked for. Default: channel.
    approvals: C0APPROVE
    # When approved restarts may start: days (a list or a range; none is every
    # day), hours, time zone (none is UTC). Default: any time.
    windows: []             # e.g. ["Sat 02:00-05:00 Europe/Berlin", "Mon-Fri 22:00-02:00"]
    backup:
      # Where exports go on the node; "" is the login user's home.
      directory: /mnt/nas
      # A directory on this machine into which every verified export is fetched
      # by itself; "" fetches none. It has to be there, and alsbot's own.
      fetch: ""
      # Of how many days, weeks and months retention leaves one export each, on
      # the nodes and in fetch. It is at work after every verified export. The
      # last verified one always stays, and so does one to which somebody gave
      # a name (export cluster FILE). Zeros all through remove none.
      keep:
        daily: 7
        weekly: 4
        monthly: 12
      # A last verified export that is older than this is an alarm.
      max_age: 26h

# What can be put on the nodes to watch them.
monitoring:
  # `monitor newrelic install` puts New Relic's agent on every node. The vendor
  # has retired it: these are the steps that the ALS handbook refers to, and a
  # mirror of your own or another agent can take their place.
  newrelic:
    # 40 letters and digits; better set as ALSBOT_MONITORING__NEWRELIC__LICENSE_KEY.
    # It goes to the nodes on the stdin of a command: it is in no argument, no
    # output and no record.
    license_key: ""
    package: newrelic-sysmond
    # A line for /etc/apt/sources.list.d/newrelic.list; "" leaves that alone.
    source: deb http://apt.newrelic.com/debian/ newrelic non-free
    # Run as root in this order, without a shell: words with one blank between
    # them. {package} stands for the package's name.
    install:
      - wget --quiet --output-document=/etc/apt/newrelic.gpg https://download.newrelic.com/548C16BF.gpg
      - apt-key add /etc/apt/newrelic.gpg
      - apt-get update
      - env DEBIAN_FRONTEND=noninteractive apt-get install --yes {package}
    # Gets the line license_key=…, and mode 0640 with its own group, or 0600.
    config_file: /etc/newrelic/nrsysmond.cfg
    # Run as root when the key is in its place.
    start: /etc/init.d/newrelic-sysmond restart
    # The process by which the agent is known; up to 15 characters.
    process: nrsysmond

# A schedule is a person who types on time. Default: none.
schedules:
  - name: nightly-backup
    cluster: prod
    # Five fields, or six with seconds in front.
    cron: "0 3 * * *"
    timezone: UTC
    # As it would be typed in Slack. What can destroy data is refused here.
    command: export cluster
    # How late a slot that was missed is still run, once; 0s does not.
    catch_up: 6h
  - name: patch-check
    cluster: prod
    cron: "0 9 * * *"
    timezone: UTC
    command: patch status
    catch_up: 0s

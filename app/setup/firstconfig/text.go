package firstconfig

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"

	"alsbot/app/setup/yamledit"
)

// This file writes the draft as YAML with comments.

// Paths are where alsbot keeps its own files.
type Paths struct{ Store, Socket string }

const beginning = `# alsbot's config, written by "alsbot init". config.example.yaml explains every setting.
# After a change, run "alsbot check" and "alsbot reload".

# The socket through which the command line reaches alsbot, and alsbot's records.
admin: {socket: %[2]s}
store:
  path: %[1]s
  # With a daily snapshot on another machine, "alsbot recover" brings these records back: see docs/recovery.md.
  # snapshots: {to: [/mnt/nas/alsbot], age_recipients: [age1…], age_identity: "file:/etc/alsbot/backup.key"}

# What restarts something needs the approval of a second person, in Slack: see docs/slack.md.
# Until Slack is connected, remove the # from the last line here to patch and reboot without approval.
# Only commands that destroy data need approval then. With [], a restore needs none either.
# approval: {effects: [destroy]}

clusters:
`

const oldKernels = `    os:
      # "os patch" first purges the kernels that apt no longer needs, so that /boot doesn't fill up.
      remove_old_kernels: true
`

const healthCheck = `    # alsbot updates one host at a time, and continues only if its services, ports and mounts are back.
    # You can add a health check, which has to succeed too.
    # roll:
    #   healthy: [{name: nginx runs, run: [systemctl, is-active, nginx], patience: 5m}]
`

const backupSources = `    # "backup" saves these databases and paths, and "restore" brings them back: see docs/host-backups.md.
    # backup:
    #   fetch: /mnt/nas/alsbot   # copies that outlast the hosts
    #   age_recipients: [age1…]  # their key, from "age-keygen -o backup.key"; or write "encrypt: false"
    #   age_identity: file:/etc/alsbot/backup.key
    #   sources:
    #     - {paths: [/etc]}
    #     - {postgresql: all, on: %s}
`

const schedules = `
# Commands that run by themselves, without approval. The times are in UTC.
# schedules:
#   - {name: %s, cluster: %s, cron: "30 6 * * *", command: %s}
#   - {name: morning, cron: "0 8 * * *", command: daily}

# Alerts go into the log. This target also gets them by mail, and the daily report: see docs/notices.md.
# notify:
#   - name: me
#     url: "smtp://localhost:25/?from=alsbot@example.com&to=me@example.com"
#     on: [daily, failed, lost, unconfirmed, missed, overdue, unreachable, roles_down, problem]
`

// Text returns the config.
func (d *Draft) Text(own Paths) []byte {
	text := fmt.Appendf(nil, beginning, yamledit.Scalar(own.Store), yamledit.Scalar(own.Socket))
	for _, c := range d.clusters {
		text = append(text, c.text()...)
	}
	first := d.clusters[0]
	if first.isALS {
		return fmt.Appendf(text, schedules, "backup", yamledit.Scalar(first.name), "export cluster")
	}
	return fmt.Appendf(text, schedules, "updates", yamledit.Scalar(first.name), "os status")
}

func (c *cluster) text() string {
	login := commonest(c.hosts, func(h *host) string { return h.user })
	key := commonest(c.hosts, func(h *host) string { return h.keys.text() })
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	line("  - name: %s    # Commands name it as @%s.", yamledit.Scalar(c.name), c.name)

	if c.isALS {
		line("    core: %s", yamledit.Scalar(c.hosts[0].address))
		line("    user: %s    # This user runs kato. For root, add the line \"run_as: helion\".", yamledit.Scalar(login))
	} else {
		line("    kind: hosts")
		line("    user: %s    # This user needs sudo without a password.", yamledit.Scalar(login))
	}

	if key != onlyAgent {
		line("    %s", key)
	}

	line("    known_hosts: %s", yamledit.Scalar(c.knownHosts))
	if len(c.via) > 0 {
		line("    via:    # The bastions, the nearest first.")
	}

	for _, one := range c.via {
		if one.keys.text() == key {
			line("      - %s", yamledit.Scalar(one.host()))
		} else {
			line("      - {host: %s, %s}", yamledit.Scalar(one.host()), one.keys.text())
		}
	}

	if c.isALS {
		return b.String()
	}

	line("    hosts:    # alsbot updates them in this order.")
	for _, h := range c.hosts {
		line("      - %s", h.text(login, key))
	}

	return b.String() + oldKernels + healthCheck + fmt.Sprintf(backupSources, yamledit.Scalar(c.hosts[0].name))
}

// text returns a host's entry, with only what differs from its name and from its cluster.
func (h *host) text(login, key string) string {
	address := h.address
	if name, port, _ := net.SplitHostPort(address); port == "22" && !strings.Contains(name, ":") {
		address = name
	}

	var keys []string
	add := func(key, value string, isNeeded bool) {
		if isNeeded {
			keys = append(keys, key+": "+value)
		}
	}

	add("address", yamledit.Scalar(address), address != h.name)
	add("user", yamledit.Scalar(h.user), h.user != login)
	if own := h.keys.text(); own != key {
		keys = append(keys, own)
	}

	add("roles", yamledit.List(h.roles...), len(h.roles) > 0)
	if len(keys) == 0 {
		return yamledit.Scalar(h.name)
	}
	return "{name: " + yamledit.Scalar(h.name) + ", " + strings.Join(keys, ", ") + "}"
}

// onlyAgent asks for the keys of the agent, which a cluster gets without any setting.
const onlyAgent = "identities: {}"

// text returns the keys as one entry of a map.
func (k keys) text() string {
	if k.file != "" {
		return "identity_file: " + yamledit.Scalar(k.file)
	}
	if k.identities == nil {
		return onlyAgent
	}

	var parts []string
	if len(k.identities.Files) > 0 {
		parts = append(parts, "files: "+yamledit.List(k.identities.Files...))
	}
	if k.identities.Only {
		parts = append(parts, "only: true")
	}
	if k.identities.Agent != "" {
		parts = append(parts, "agent: "+yamledit.Scalar(k.identities.Agent))
	}

	return "identities: {" + strings.Join(parts, ", ") + "}"
}

// commonest returns the value that most hosts have.
func commonest[Host any](hosts []Host, valueOf func(Host) string) string {
	count := map[string]int{}
	for _, h := range hosts {
		count[valueOf(h)]++
	}
	return valueOf(slices.MaxFunc(hosts, func(a, b Host) int { return cmp.Compare(count[valueOf(a)], count[valueOf(b)]) }))
}

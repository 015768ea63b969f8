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

const headTemplate = `# alsbot's config, written by "alsbot init". config.example.yaml explains every setting.
# After a change, run "alsbot check" and "alsbot reload".

# The socket through which the command line reaches alsbot, and alsbot's records.
admin: {socket: %[2]s}
store:
  path: %[1]s
  # With a daily snapshot on another machine, "alsbot recover" brings these records back: see docs/guide/way-back.md.
  # snapshots: {to: [/mnt/nas/alsbot], age_recipients: [age1…], age_identity: "file:/etc/alsbot/backup.key"}

# What restarts something needs the approval of a second person, in Slack: see docs/guide/connect-slack.md.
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

const backupTemplate = `    # "backup" saves these databases and paths, and "restore" brings them back: see docs/guide/back-up.md.
    # backup:
    #   fetch: /mnt/nas/alsbot   # copies that outlast the hosts
    #   age_recipients: [age1…]  # their key, from "age-keygen -o backup.key"; or write "encrypt: false"
    #   age_identity: file:/etc/alsbot/backup.key
    #   sources:
    #     - {paths: [/etc]}
    #     - {postgresql: all, on: %s}
`

const tailTemplate = `
# Commands that run by themselves, without approval. The times are in UTC.
# schedules:
#   - {name: %s, cluster: %s, cron: "30 6 * * *", command: %s}
#   - {name: morning, cron: "0 8 * * *", command: daily}

# Alerts go into the log. This target also gets them by mail, and the daily report: see docs/reference/notices.md.
# notify:
#   - name: me
#     url: "smtp://localhost:25/?from=alsbot@example.com&to=me@example.com"
#     on: [daily, failed, lost, unconfirmed, missed, overdue, unreachable, roles_down, problem]
`

// Text returns the config as YAML with comments. paths says where alsbot keeps its own files.
func (d *Draft) Text(paths Paths) []byte {
	text := fmt.Appendf(nil, headTemplate, yamledit.Scalar(paths.Store), yamledit.Scalar(paths.Socket))
	for _, c := range d.clusters {
		text = append(text, c.text()...)
	}

	first := d.clusters[0]
	if first.isALS {
		return fmt.Appendf(text, tailTemplate, "backup", yamledit.Scalar(first.name), "export cluster")
	}
	return fmt.Appendf(text, tailTemplate, "updates", yamledit.Scalar(first.name), "os status")
}

// text returns the cluster as an element of `clusters`. The user and the keys that most hosts have become those of the cluster.
func (c *cluster) text() string {
	login := mostCommon(c.hosts, func(h *host) string { return h.user })
	keysText := mostCommon(c.hosts, func(h *host) string { return h.keys.text() })
	var out strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&out, format+"\n", args...) }
	line("  - name: %s    # Commands name it as @%s.", yamledit.Scalar(c.name), c.name)

	if c.isALS {
		line("    core: %s", yamledit.Scalar(c.hosts[0].address))
		line("    user: %s    # This user runs kato. For root, add the line \"run_as: helion\".", yamledit.Scalar(login))
	} else {
		line("    kind: hosts")
		line("    user: %s    # This user needs sudo without a password.", yamledit.Scalar(login))
	}

	if keysText != onlyAgent {
		line("    %s", keysText)
	}

	line("    known_hosts: %s", yamledit.Scalar(c.knownHosts))
	if len(c.via) > 0 {
		line("    via:    # The bastions, the nearest first.")
	}

	for _, hop := range c.via {
		if hop.keys.text() == keysText {
			line("      - %s", yamledit.Scalar(hop.userAtAddress()))
		} else {
			line("      - {host: %s, %s}", yamledit.Scalar(hop.userAtAddress()), hop.keys.text())
		}
	}

	if c.isALS {
		return out.String()
	}

	line("    hosts:    # alsbot updates them in this order.")
	for _, h := range c.hosts {
		line("      - %s", h.text(login, keysText))
	}

	return out.String() + oldKernels + healthCheck + fmt.Sprintf(backupTemplate, yamledit.Scalar(c.hosts[0].name))
}

// text returns a host's element of `hosts`, with only what differs from the host's name and from its cluster. login is the cluster's user,
// and clusterKeys is the cluster's keys as keys.text returns them.
func (h *host) text(login, clusterKeys string) string {
	address := h.address
	name, port, _ := net.SplitHostPort(address)
	if isIPv6 := strings.Contains(name, ":"); port == "22" && !isIPv6 {
		address = name
	}

	var fields []string
	if address != h.name {
		fields = append(fields, "address: "+yamledit.Scalar(address))
	}
	if h.user != login {
		fields = append(fields, "user: "+yamledit.Scalar(h.user))
	}
	if hostKeys := h.keys.text(); hostKeys != clusterKeys {
		fields = append(fields, hostKeys)
	}
	if len(h.roles) > 0 {
		fields = append(fields, "roles: "+yamledit.List(h.roles...))
	}

	if len(fields) == 0 {
		return yamledit.Scalar(h.name)
	}
	return "{name: " + yamledit.Scalar(h.name) + ", " + strings.Join(fields, ", ") + "}"
}

// onlyAgent is the setting that uses only the keys of the SSH agent. A cluster without any setting does the same.
const onlyAgent = "identities: {}"

// text returns the keys as one entry of a YAML map: identity_file or identities.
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

// mostCommon returns the value that most of the hosts have. In a tie, the earlier host wins. hosts must not be empty.
func mostCommon[Host any](hosts []Host, valueOf func(Host) string) string {
	count := map[string]int{}
	for _, h := range hosts {
		count[valueOf(h)]++
	}
	typical := slices.MaxFunc(hosts, func(a, b Host) int { return cmp.Compare(count[valueOf(a)], count[valueOf(b)]) })
	return valueOf(typical)
}

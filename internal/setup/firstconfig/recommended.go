package firstconfig

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/machine/coverage"
	"alsbot/internal/text/prose"
)

// This file writes the config of `alsbot setup`.

// These are the files of the service.
const (
	Directory      = "/etc/alsbot"
	ConfigFile     = Directory + "/config.yaml"
	KeyFile        = Directory + "/id_ecdsa"
	KnownHostsFile = Directory + "/known_hosts"
	StoreFile      = "/var/lib/alsbot/alsbot.db"
	SocketFile     = "/run/alsbot/alsbot.sock"
)

// SecretFile is the path of a file with one secret.
type SecretFile string

// These files keep the secrets out of the config, so that the config can be shown.
const (
	OfApp       SecretFile = Directory + "/app_token"
	OfBot       SecretFile = Directory + "/bot_token"
	OfMail      SecretFile = Directory + "/mail_url"
	OfS3Account SecretFile = Directory + "/s3_access_key"
	OfS3        SecretFile = Directory + "/s3_secret_key"
)

// SecretFiles has all of those files.
var SecretFiles = []SecretFile{OfApp, OfBot, OfMail, OfS3Account, OfS3}

// MailTarget is the name of the config's one target in `notify`.
const MailTarget = "mail"

// recommended is the text of the config while it is written.
type recommended struct {
	Answers
	strings.Builder
	groups []Group
	// schedules has the names that are taken.
	schedules map[string]bool
}

func (r *recommended) line(format string, args ...any) { _, _ = fmt.Fprintf(r, format+"\n", args...) }

// Config returns the service's config.
func (a Answers) Config() string {
	r := &recommended{Answers: a, groups: a.Groups(), schedules: map[string]bool{}}
	r.line(`# Written by "alsbot setup", which leaves this file alone once you edit it.`)
	r.line(`# config.example.yaml has all settings. To apply a change: sudo alsbot reload`)
	r.people()
	r.store()
	r.line("defaults:\n  identity_file: %s\n  known_hosts: %s\n  zone: %s", KeyFile, KnownHostsFile, quoted(a.Zone))
	if a.Slack != nil {
		r.line("  channel: %s    # This is %s.", quoted(a.Slack.Channel.ID), comment(a.Slack.Channel.Name))
	}
	if slices.ContainsFunc(r.groups, func(g Group) bool { return !g.IsALS() }) {
		r.line("  os: {remove_old_kernels: true, on_failure: undo}")
	}
	r.line("clusters:")
	for _, g := range r.groups {
		r.cluster(g)
	}
	r.line("schedules:")
	for _, g := range r.groups {
		r.schedulesOf(g)
	}
	r.report()
	return r.String()
}

// comment keeps a name from Slack on its line.
func comment(name string) string { return prose.Visible(strings.Join(strings.Fields(name), " ")) }

func (r *recommended) people() {
	if r.Slack == nil {
		r.line("approval: {effects: []}    # Without Slack, nobody could approve.")
		r.line("admin: {socket: %s}", SocketFile)
		return
	}
	r.line("slack:\n  app_token: file:%s\n  bot_token: file:%s", OfApp, OfBot)
	if r.Slack.APIURL != "" {
		r.line("  api_url: %s", quoted(r.Slack.APIURL))
	}
	var ids, names []string
	for _, p := range r.Slack.People {
		ids = append(ids, p.ID)
		names = append(names, comment(p.Name))
	}
	r.line("access:    # %s\n  operator: %s\n  approver: %[2]s", strings.Join(names, ", "), quotedList(ids))
	if r.IsAlone() {
		r.line("approval: {self: true}    # Remove this line when a colleague can approve.")
	}
	r.line("admin: {socket: %s, users: {%s: %s}}", SocketFile, quoted(r.Slack.Login), quoted(ids[0]))
}

func (r *recommended) store() {
	r.line("store:\n  path: %s\n  snapshots: {to: [%s]}", StoreFile, quoted(r.Copies))
	if r.S3 != (S3{}) {
		r.line("s3:")
	}
	if r.S3.Endpoint != "" {
		r.line("  endpoint: %s", quoted(r.S3.Endpoint))
	}
	if r.S3.HasKey {
		r.line("  access_key: file:%s\n  secret_key: file:%s", OfS3Account, OfS3)
	}
}

func (r *recommended) cluster(g Group) {
	var hosts []*host
	for _, s := range g.Servers {
		hosts = append(hosts, s.host())
	}
	login := commonest(hosts, func(h *host) string { return h.user })
	r.line("  - name: %s\n    user: %s", quoted(g.Name), quoted(login))
	if via := g.Servers[0].Via; via != "" {
		r.line("    via: %s", quotedList(strings.Split(via, ",")))
	}
	if g.IsALS() {
		r.line("    core: %s\n    backup: {fetch: %s}", quoted(hosts[0].address), quoted(r.Copies))
		return
	}
	r.line("    kind: hosts\n    hosts:")
	for _, h := range hosts {
		r.line("      - %s", h.text(login, onlyAgent))
	}
	switch {
	case !g.IsStaging:
		r.backup(g)
	case r.Slack != nil:
		r.line("    approval: {effects: [destroy]}")
	}
}

func (r *recommended) backup(g Group) {
	r.line("    backup:\n      fetch: %s\n      sources:", quoted(r.Copies))
	for _, s := range r.Sources(g) {
		r.line("        - %s", coverage.Line(s))
	}
	if len(r.Ignore) > 0 {
		r.line("      ignore: %s", quotedList(r.Ignore))
	}
}

func (r *recommended) schedulesOf(g Group) {
	schedule := func(name, cron, command, more string) {
		if r.schedules[name] {
			name += "-" + g.Name
		}
		r.line("  - {name: %s, cluster: %s, cron: %q, command: %s%s}", unique(name, r.schedules), quoted(g.Name), cron, command, more)
	}
	const quietly = ", report: daily"
	if g.IsStaging {
		if r.Patch != "" {
			schedule("staging", eachNightBefore(r.Patch), "os patch", quietly)
		}
		return
	}
	schedule("backup", "0 3 * * *", "backup", quietly+", catch_up: 6h")
	patch := "os patch"
	if g.IsALS() { // A rehearsal would need a cluster that may be wiped.
		patch = "patch install"
		schedule("verify", "0 5 * * Sun", "backups verify latest --copy "+r.kindOfCopies(), quietly)
		schedule("patch-check", "15 6 * * *", "patch status", quietly)
	} else {
		schedule("rehearsal", "0 5 * * Sun", "backups rehearse latest", quietly)
	}
	if i := slices.IndexFunc(r.groups, func(g Group) bool { return g.IsStaging }); i >= 0 && !g.IsALS() {
		patch += " --tested-on " + r.groups[i].Name + " --tested-for 2d --with-untestable"
	}
	switch {
	case r.Patch == "":
	case r.Slack != nil:
		schedule("patching", r.Patch, patch, ", ask: 24h")
	default:
		schedule("patching", r.Patch, patch, quietly)
	}
}

func (r *recommended) kindOfCopies() string {
	if strings.HasPrefix(r.Copies, "/") {
		return "host"
	}
	return "s3"
}

// eachNightBefore returns the cron line for two hours before another one, on every day. Two nights on staging then make full two days.
func eachNightBefore(cron string) string {
	if fields := strings.Fields(cron); len(fields) == 5 {
		if hour, err := strconv.Atoi(fields[1]); err == nil {
			return fmt.Sprintf("%s %d * * *", fields[0], (hour+22)%24)
		}
	}
	return "0 1 * * *"
}

func (r *recommended) report() {
	channel := ""
	if r.Slack != nil {
		channel = ", channel: " + quoted(r.Slack.Channel.ID)
	}
	if slices.ContainsFunc(r.groups, func(g Group) bool { return !g.IsALS() }) {
		r.line(`  - {name: updates, cluster: all, cron: "30 6 * * *", command: os status, report: daily}`)
	}
	r.line(`  - {name: report, cron: "0 7 * * *", timezone: %s, command: daily%s}`, quoted(r.Zone), channel)
	if r.Mail.To == "" {
		return
	}
	url, events := "file:"+string(OfMail), "daily, failed, lost, unconfirmed, missed, overdue, unreachable, roles_down"
	if r.Mail.URL != "" {
		url = quoted(r.Mail.URL)
	}
	if r.Slack != nil {
		events += ", slack_away"
	}
	r.line("notify:\n  - name: %s\n    url: %s\n    on: [%s]", MailTarget, url, events)
}

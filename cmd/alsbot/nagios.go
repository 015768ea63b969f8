package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"alsbot/internal/model"
	"alsbot/internal/ops/monitor"
	"alsbot/internal/planning/archives"
	"alsbot/internal/present/series"
	"alsbot/internal/text/prose"
	"alsbot/report"
)

// The statuses of the Nagios plugin guidelines, which are its exit statuses.
const (
	nagiosOK = iota
	nagiosWarning
	nagiosCritical
	nagiosUnknown
)

// nagiosChecks has the checks that the generated configuration calls, and the one that follows the list of problems.
var nagiosChecks = append(slices.Clone(monitor.NagiosChecks), checkHealth)

// nagiosPatience limits a check. Nagios and NRPE may kill a plugin after 10 s, and then nobody learns why.
const nagiosPatience = 8 * time.Second

// nagios is a Nagios plugin. It prints one line with performance data after a |, and returns the state as its exit status. It asks
// the bot and contacts no node. Any error is UNKNOWN, except that a missing bot is CRITICAL in the check of alsbot itself.
func (c *cli) nagios() *cobra.Command {
	var cluster, socket string
	cmd := &cobra.Command{
		Use:   "nagios CHECK",
		Short: "run a check as a Nagios plugin: " + strings.Join(nagiosChecks, ", "),
		Long: "Run a check as a Nagios plugin. CHECK is one of " + strings.Join(nagiosChecks, ", ") + ".\n" +
			"The plugin reports what the bot last saw, and contacts no node. Schedule `patch status` at least daily.\n" +
			"The check health is CRITICAL for an urgent problem, and WARNING for one that needs you. Without --cluster, it covers all clusters.\n" +
			"If you have set watch.every to 0, also schedule `status` at least hourly.\n" +
			"Run the plugin as the bot's user, so that it can open the bot's socket.",
		Example:   "  alsbot nagios backup --cluster prod",
		ValidArgs: nagiosChecks,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, cancel := context.WithTimeout(cmd.Context(), nagiosPatience)
			defer cancel()
			return c.plugin(ctx, cmd.OutOrStdout(), args, cluster, socket)
		},
	}
	c.oneClusterFlag(cmd, &cluster, "the cluster's `name`; optional if there is only one")
	cmd.Flags().StringVar(&socket, "socket", "", "the running bot's `socket`; with this flag and --cluster, alsbot needs no config")
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		return finding{state: nagiosUnknown, text: err.Error()}.tell(cmd.OutOrStdout(), "")
	})
	return cmd
}

// finding is the result of a Nagios check.
type finding struct {
	state int
	text  string
	perf  string // label=value;warn;crit …
}

// tell prints the one line and returns the exit status as an error.
func (f finding) tell(out io.Writer, check string) error {
	word := []string{"OK", "WARNING", "CRITICAL", "UNKNOWN"}[f.state]
	text := strings.Join(strings.Fields(strings.ReplaceAll(f.text, "|", "/")), " ")
	line := strings.TrimSpace("ALSBOT "+strings.ToUpper(check)) + " " + word + " - " + text
	if f.perf != "" {
		line += " | " + f.perf
	}
	show(out, line)
	if f.state == nagiosOK {
		return nil
	}
	return exitError(f.state)
}

func (c *cli) plugin(ctx context.Context, out io.Writer, args []string, cluster, socket string) error {
	if len(args) != 1 || !slices.Contains(nagiosChecks, args[0]) {
		return finding{state: nagiosUnknown, text: "name one check: " + strings.Join(nagiosChecks, ", ")}.tell(out, "")
	}
	check := args[0]
	if check == checkHealth {
		return c.health(ctx, cluster, socket).tell(out, check)
	}
	w, err := c.watched(ctx, cluster, socket)
	switch {
	case errors.Is(err, errNotRunning) && check == "alsbot":
		return finding{state: nagiosCritical, text: err.Error()}.tell(out, check)
	case err != nil:
		return finding{state: nagiosUnknown, text: err.Error()}.tell(out, check)
	}
	return judged(check, w, time.Now()).tell(out, check)
}

// watched asks the bot. Nagios's user need not be able to read the config,
// which may hold tokens, nor have the bot's environment: the socket and the
// cluster's name are enough.
func (c *cli) watched(ctx context.Context, cluster, socket string) (w report.Cluster, err error) {
	if cluster == "" || socket == "" {
		cfg, err := c.loadBare()
		if err != nil {
			return w, err
		}
		if cluster == "" && len(cfg.Clusters) != 1 {
			return w, fmt.Errorf("say which of the %d clusters with --cluster NAME", len(cfg.Clusters))
		}
		cluster = cmp.Or(cluster, cfg.Clusters[0].Name)
		socket = cmp.Or(socket, cfg.Admin.Socket)
	}
	cluster = strings.TrimPrefix(cluster, "@")
	err = newLocal(socket).decode(ctx, http.MethodGet, "/watch?cluster="+url.QueryEscape(cluster), nil, &w)
	return w, err
}

// kindsOf has the kinds of concerns that each check reports.
var kindsOf = map[string][]string{
	"backup":  {"backup", "export", "archives", "copies", "size", "duration", "rehearsal"},
	"patches": {"old-code"},
	"roles":   {"drained", "service", "change", "maintenance", "node"},
}

// judged returns the result of a check for a cluster.
func judged(check string, w report.Cluster, now time.Time) finding {
	h := w.Health(now)
	switch check {
	case "backup":
		return backupFinding(w, now).withConcerns(check, h)
	case "patches":
		seen := patchesFinding(w, h).withAge(w, now).withConcerns(check, h)
		command := "patch status"
		if w.IsHosts() {
			command = "os status"
		}
		// A patch that was waiting still waits while its cluster is unreachable.
		stands := seen.state == nagiosCritical || seen.state == nagiosWarning && h.Unreachable()
		return seen.withDoubt(h.Patches, unknown(h, h.Patches, command, report.PatchesFresh, now), stands, now)
	case "roles":
		seen := rolesFinding(w, h).withConcerns(check, h)
		return seen.withDoubt(h.Roles, unknown(h, h.Roles, "status", report.RolesFresh, now), seen.state == nagiosCritical, now)
	case "alsbot":
		return ownFinding(w)
	}
	return finding{state: nagiosUnknown, text: "there is no check " + check}
}

// withDoubt returns f unchanged if the state of part p is known. Otherwise it returns doubt, unless f still holds (stands).
// In that case f keeps its state and data, and its text also gets the doubt and the age of the data.
func (f finding) withDoubt(p report.Part, doubt finding, stands bool, now time.Time) finding {
	switch {
	case p.State != report.Unknown:
		return f
	case !stands:
		return doubt
	}
	f.text = fmt.Sprintf("%s. But %s. The data is %s old", strings.TrimSuffix(f.text, "."), doubt.text, prose.Age(now, p.At))
	return f
}

// withConcerns adds the concerns that a check reports.
func (f finding) withConcerns(check string, h report.Health) finding {
	if f.state == nagiosUnknown {
		return f
	}
	for _, about := range slices.Concat(h.Backup.Concerns, h.Patches.Concerns, h.Roles.Concerns, h.Queue.Concerns, h.Maintenance.Concerns) {
		// A state that people have chosen, such as a freeze, raises no alarm.
		if !slices.Contains(kindsOf[check], about.Kind) || about.Intended() {
			continue
		}
		f.state = max(f.state, nagiosWarning)
		f.text = strings.TrimPrefix(f.text+"; "+about.Text, "; ")
		if about.Critical {
			f.state = nagiosCritical
		}
	}
	return f
}

// withAge adds how long the oldest fix has waited. Beyond os.max_age, the cluster's health makes that critical.
func (f finding) withAge(w report.Cluster, now time.Time) finding {
	if f.perf == "" || w.MaxFixAge == 0 { // Nothing was read, or an earlier alsbot has answered.
		return f
	}
	oldest := w.OldestFix()
	if words := oldest.Words(now); words != "" {
		f.text += "; " + words
	}
	f.perf += fmt.Sprintf(" age=%.0fs;;%.0f;0", oldest.Age(now).Seconds(), w.MaxFixAge.Seconds())
	return f
}

// backupFinding returns the figures of the last backup. The state comes from the cluster's health, where a missing backup, or one
// older than twice backup.max_age, is critical.
func backupFinding(w report.Cluster, now time.Time) finding {
	if fault, _ := w.Standing(now).Worst(); !w.HasBackups() && fault == series.Fine {
		return finding{state: nagiosUnknown, text: "no procedure produces a backup of " + w.Name + ": add one or set backup.sources, or remove this check"}
	}
	if w.Backup == nil {
		return finding{}
	}
	age := now.Sub(w.Backup.At)
	old := age.Round(time.Minute).String()
	if age < time.Minute {
		old = "less than a minute"
	}
	where := w.Backup.Path
	if w.IsHosts() {
		where = w.Backup.Place()
	}
	if s := archives.SnapshotOf(*w.Backup); s != nil {
		where = "backup " + w.Backup.Run + " in " + s.Repository
	} else if !w.Backup.OnNode() {
		where = "backup " + w.Backup.Run + ", of which only copies are left"
	}
	return finding{
		text: fmt.Sprintf("the last %s backup of %s is %s old%s: %s", w.Backup.VerdictWord(), w.Name, old, w.Backup.LeftOut(), where),
		perf: fmt.Sprintf("age=%.0fs;%.0f;%.0f;0 size=%dB;;;0", age.Seconds(), w.Limit.Seconds(), 2*w.Limit.Seconds(),
			archives.DataSize(*w.Backup)),
	}
}

// updatesFinding is the check of patches on plain hosts. A problem on one host counts even if another host is unknown.
func updatesFinding(w report.Cluster, h report.Health) finding {
	u := w.Updates()
	var f finding
	for _, about := range h.Patches.Concerns { // withConcerns adds the text about services that run old code.
		f.state = max(f.state, nagiosWarning)
		if about.Critical {
			f.state = nagiosCritical
		}
	}
	if u.Security > 0 { // A fix that is held back as suspect is still missing.
		f.state = nagiosCritical
	}
	f.text = "updates on " + w.Name + ": " + u.String()
	f.perf = fmt.Sprintf("security=%d;;0;0 other=%d;;;0 reboots=%d;0;;0", u.Security, u.Other, len(u.Reboot))
	return f
}

// patchesFinding judges the last reading of the patches, however old it is.
func patchesFinding(w report.Cluster, h report.Health) finding {
	if w.IsHosts() {
		return updatesFinding(w, h)
	}
	if w.Patches == nil {
		return finding{state: nagiosUnknown}
	}
	n := w.Patches.Data.Patches
	if n == nil {
		return noNumber(w.Patches, "waiting")
	}
	words, perf := severities(n.Severities)
	f := finding{
		text: fmt.Sprintf("patches waiting on %s: %d%s", w.Name, n.Waiting, words),
		perf: fmt.Sprintf("waiting=%d;0;;0%s", n.Waiting, perf),
	}
	switch {
	case n.Urgent > 0:
		f.state = nagiosCritical
	case n.Waiting > 0 || n.Doubt != "": // A doubt means that kato's own count differs from its list.
		f.state = nagiosWarning
	}
	if n.Doubt != "" {
		f.text += "; " + n.Doubt
	}
	return f
}

// severities counts the waiting patches by severity, in words and as performance data. A patch that isn't optional or recommended
// is critical. If the severity of some patches is unknown, a count of zero is written as U, Nagios's mark for an unknown value.
func severities(counts map[string]int) (words, perf string) {
	var said []string
	unknown, counted := counts[model.UnknownSeverity]
	vague := !counted || unknown > 0
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		number := strconv.Itoa(counts[name])
		limits := ";;0;0"
		if model.Mild(name) {
			limits = ";0;;0"
		}
		switch {
		case number != "0" && name == model.UnknownSeverity:
			said = append(said, number+" of unknown severity")
		case number != "0":
			said = append(said, number+" "+name)
		case vague:
			number = "U"
		}
		perf += " " + name + "=" + number + limits
	}
	if len(said) > 0 {
		words = " (" + strings.Join(said, ", ") + ")"
	}
	return words, perf
}

// rolesFinding judges the last reading of the roles, however old it is.
func rolesFinding(w report.Cluster, h report.Health) finding {
	if w.Roles == nil {
		return finding{state: nagiosUnknown}
	}
	n := w.Roles.Data.Roles
	if n == nil {
		return noNumber(w.Roles, "down")
	}
	f := finding{text: w.RolesSummary(), perf: fmt.Sprintf("down=%d;;0;0", n.Down)}
	if h.AtWork != "" {
		f.text = strings.TrimPrefix(f.text+"; "+h.AtWork, "; ")
	}
	if slices.ContainsFunc(h.Roles.Concerns, func(about report.Concern) bool { return about.Kind == report.Roles }) {
		f.state = nagiosCritical
	}
	return f
}

// unknown is the finding about a part of the health that is unknown. If a schedule seems to be missing, it says which.
func unknown(h report.Health, p report.Part, command string, fresh time.Duration, now time.Time) finding {
	f := finding{state: nagiosUnknown, text: p.Why}
	if !h.Unreachable() && now.Sub(p.At) > fresh {
		f.text += fmt.Sprintf(": check that a schedule runs `%s` at least every %s", command, prose.Duration(fresh))
	}
	return f
}

func noNumber(l *report.Reading, what string) finding {
	return finding{state: nagiosUnknown, text: fmt.Sprintf("run %s didn't report a number for %s", l.Run, what)}
}

func ownFinding(w report.Cluster) finding {
	f := finding{text: "alsbot is ready", perf: fmt.Sprintf("lost=%d;0;;0", len(w.Lost))}
	switch {
	case w.NotReady != "":
		f.state = nagiosCritical
		f.text = "alsbot isn't ready: " + w.NotReady
	case len(w.Lost) > 0:
		f.state = nagiosWarning
		f.text = "someone must acknowledge " + strings.Join(w.Lost, ", ") + ": type `run " + w.Lost[0] + "`"
	case w.Own != "":
		f.state = nagiosWarning
		f.text = "alsbot is ready, but " + w.Own
	}
	return f
}

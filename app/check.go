package app

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"alsbot/app/directread"
	"alsbot/app/trust"
	"alsbot/bot/slackapi"
	"alsbot/executor"
	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/notify"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// PrintChecks returns a function that prints one line for each result.
func PrintChecks(out io.Writer) func(Checked) {
	return func(c Checked) { _, _ = fmt.Fprintf(out, "%-4s  %s: %s\n", c.Result, c.What, prose.Visible(c.Text)) }
}

// Checked is the result of one check.
type Checked struct {
	Result string `json:"result"` // ok, warn or bad
	What   string `json:"what"`   // config, store, slack, @CLUSTER, @CLUSTER NODE, …
	Text   string `json:"text"`
}

// serviceUser is the user whom the packages make for the service.
const serviceUser = "alsbot"

// asService reports whether this host has the service's user, and this runs as that user or as root.
func asService() bool {
	u, err := user.Lookup(serviceUser)
	return err == nil && (os.Getuid() == 0 || u.Uid == strconv.Itoa(os.Getuid()))
}

// Check reports what is right and wrong with a config. With connect, it also checks Slack and every node that the config names. It
// returns false if a check is bad. Warnings don't count.
func Check(ctx context.Context, cfg *config.Config, connect bool, tell func(Checked)) bool {
	return CheckWithProgress(ctx, cfg, connect, tell, func(int, int) {})
}

// CheckWithProgress is Check, and reports to progress how many of the nodes that are known so far have been checked. Calls of
// progress don't overlap each other, but may overlap those of tell.
func CheckWithProgress(ctx context.Context, cfg *config.Config, connect bool, tell func(Checked), progress func(done, all int)) bool {
	c := &checker{print: tell, good: true}
	c.say("ok", "config", "%s, %s", count(len(cfg.Clusters), "cluster"), count(len(cfg.SchedulesAsWritten()), "schedule"))
	for _, w := range cfg.Warnings {
		c.say("warn", "config", "%s", w)
	}

	if !cfg.HasSlack() {
		c.say("ok", "slack", noSlackNote)
	}

	tokens, ids := cfg.Placeholders()
	for _, key := range tokens {
		c.bad("config", fmt.Errorf("%s: still has the example's value. Replace it with your own from https://api.slack.com/apps", key))
	}

	if len(ids) > 0 {
		c.say("warn", "config", "%s: too short for Slack IDs. Replace those of the example with yours", strings.Join(ids, ", "))
	}
	if me := OwnAccount(); cfg.AnyApproval() && len(cfg.Admin.Users) > 0 && cfg.Admin.Users[me] == "" {
		c.say("warn", "config", "admin.users: doesn't list %s, your account on this host: on the command line, you can't request what needs approval", me)
	}
	if asService() && os.Getuid() == 0 {
		c.say("warn", "config", "this check runs as root, so it can't tell whether the service's user %s can read the files: "+
			"to check as that user, run `runuser -u %s -- alsbot check`", serviceUser, serviceUser)
	}

	c.store(ctx, cfg, connect)
	c.snapshots(ctx, cfg, connect)
	c.encryption(ctx, cfg)
	for _, warning := range offsite.UnitWarnings(ctx, cfg) {
		c.say("warn", "service", "%s", warning)
	}

	for _, cl := range cfg.Clusters {
		hint := ""
		if cl.Zone == "UTC" { // the default
			hint = "; to change that, set zone"
		}

		c.say("ok", "clusters "+cl.Name, "people read and type times in %s%s", cl.Zone, hint)
		c.keys(ctx, cl)
		if _, err := os.ReadFile(cl.KnownHosts); errors.Is(err, os.ErrPermission) {
			c.say("warn", "clusters "+cl.Name, "known_hosts: %v. Let the user who runs alsbot read it", err)
		}

		for _, l := range executor.UnreadLines(cl.KnownHosts) {
			c.say("warn", "clusters "+cl.Name, "known_hosts: %s", trust.IgnoredLine(cl.KnownHosts, l))
		}

		c.fetch(ctx, cfg, cl, connect)
	}

	for _, n := range cfg.Notify {
		m, _, _ := n.Mail() // Loading the config has checked the URL.
		if _, err := m.CAs(); err != nil {
			c.bad("notify "+n.Name, err)
		}
	}

	c.schedules(cfg)
	c.unscheduled(cfg)
	c.people(cfg)
	c.freezes(cfg)
	if connect {
		c.connect(ctx, cfg, &nodeCount{show: progress})
	}

	return c.good
}

// connect checks Slack and all clusters at once, and reports the results in the order of the config.
func (c *checker) connect(ctx context.Context, cfg *config.Config, count *nodeCount) {
	exec := executor.New(slog.New(slog.DiscardHandler))
	defer exec.Close() //nolint:errcheck // the process ends here

	results := make([]chan findings, len(cfg.Clusters))
	for i, cl := range cfg.Clusters {
		results[i] = make(chan findings, 1)
		go func() {
			var found findings
			found.checker().cluster(ctx, cfg, directread.Reader{Exec: exec, Cluster: cl}, count)
			results[i] <- found
		}()
	}

	if cfg.HasSlack() {
		c.slack(ctx, cfg)
	}

	for _, found := range results {
		c.printAll(<-found)
	}
}

// CheckNotify sends a test message to every notify target, and reports each result. It returns true if all targets accepted the
// message.
func CheckNotify(ctx context.Context, cfg *config.Config, tell func(Checked)) bool {
	c := &checker{print: tell, good: true}
	notify.Try(ctx, cfg, "Test: `alsbot check --notify` was run on the alsbot host", func(target string, err error) {
		if err != nil {
			c.bad("notify "+target, err)
			return
		}
		c.say("ok", "notify "+target, "accepted a test message")
	})
	return c.good
}

type checker struct {
	print func(Checked)
	good  bool
	// faults has the results that wait for forecast.
	faults []fault
}

func (c *checker) say(verdict, what, format string, args ...any) {
	c.print(Checked{Result: verdict, What: what, Text: fmt.Sprintf(format, args...)})
}

func (c *checker) bad(what string, err error) {
	c.good = false
	c.say("bad", what, "%v", err)
}

func count(n int, one string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %ss", n, one)
}

// store prints the schema of the store's file if it exists and no bot uses it.
// A running bot has already brought the file to its own schema.
func (c *checker) store(ctx context.Context, cfg *config.Config, connect bool) {
	if err := checkStoreDir(cfg); err != nil {
		c.bad("config", err)
		return
	}

	if cfg.Store.Engine == "etcd" {
		if connect {
			c.etcd(ctx, cfg)
		}
		return
	}

	n, err := store.Schema(ctx, cfg.Store.Path)
	switch {
	case errors.Is(err, os.ErrNotExist), errors.Is(err, store.ErrHeld): // There is no store yet, or a bot has it open.
	case errors.Is(err, store.ErrDamaged):
		c.bad("store", fmt.Errorf("%w. To see how to restore a snapshot, run `alsbot serve`", err))
	case err != nil:
		c.say("warn", "store", "%v", err)
	case n > Schema():
		c.bad("store", fmt.Errorf("schema %d, but this alsbot supports only up to %d: start the newer alsbot, or restore an older snapshot", n, Schema()))
	case n < Schema():
		c.say("ok", "store", "schema %d; the next start brings it to %d", n, Schema())
	default:
		c.say("ok", "store", "schema %d; `alsbot serve` will check the file for damage", n)
	}
}

// etcd joins the replicas for a moment, which writes below the prefix.
func (c *checker) etcd(ctx context.Context, cfg *config.Config) {
	s, err := join(ctx, cfg)
	if err == nil {
		err = s.Close()
	}
	if err != nil {
		c.bad("store", err)
		return
	}

	c.say("ok", "store", "etcd answers, and alsbot may write to %s", cfg.Store.Etcd.Prefix)
	if url := cfg.Store.Output.URL; url != "" {
		if err := tryPlace(ctx, cfg, url); err != nil {
			c.bad("store", fmt.Errorf("store.output.url: alsbot can't write to %s: %w", url, err))
		}
	}
}

// fetch checks whether alsbot can write copies of archives. A bucket is asked
// only with connect.
func (c *checker) fetch(ctx context.Context, cfg *config.Config, cl config.Cluster, connect bool) {
	for _, where := range cl.Backup.Fetch {
		if _, _, remote := config.Bucket(where); remote && !connect {
			continue
		}
		c.location(ctx, cfg, "clusters "+cl.Name, "backup.fetch", where)
	}
}

// snapshots checks whether alsbot can write snapshots of its store, and notes a config that has copies and no snapshots.
func (c *checker) snapshots(ctx context.Context, cfg *config.Config, connect bool) {
	hasCopies := slices.ContainsFunc(cfg.Clusters, func(cl config.Cluster) bool { return len(cl.Backup.Fetch) > 0 })
	if hasCopies && len(cfg.Store.Snapshots.To) == 0 {
		c.say("warn", "store", "backups have copies, but alsbot's runs and audit log would be lost with this machine: "+
			"set store.snapshots, as docs/recovery.md describes")
	}

	for _, where := range cfg.Store.Snapshots.To {
		if _, _, remote := config.Bucket(where); remote && !connect {
			continue
		}
		c.location(ctx, cfg, "store", "store.snapshots.to", where)
	}
}

// location checks a location of copies or snapshots, which a key of the config names.
func (c *checker) location(ctx context.Context, cfg *config.Config, what, key, where string) {
	var unmounted error
	place, err := offsite.Open(cfg, where)
	if err == nil {
		err = place.Try(ctx)
		unmounted = place.CheckMount(ctx)
	}

	switch {
	case errors.Is(err, copies.ErrUndeletable):
		c.say("warn", what, "%s: %s", key, offsite.Undeletable(where, err))
	case err != nil:
		c.bad(what, fmt.Errorf("%s: alsbot can't write to %s: %w", key, where, cmp.Or(unmounted, err)))
	case unmounted != nil:
		c.say("warn", what, "%s: %v", key, unmounted)
	}
}

// tryPlace checks that alsbot can write to a directory or bucket. It removes its file, if it may.
func tryPlace(ctx context.Context, cfg *config.Config, where string) error {
	place, err := copies.At(cfg, where)
	if err != nil {
		return err
	}
	return place.Try(ctx)
}

func (c *checker) slack(ctx context.Context, cfg *config.Config) {
	client, err := slackapi.Dial(cfg.Slack, slog.New(slog.DiscardHandler))
	if err != nil {
		c.bad("slack", err)
		return
	}

	running := c.running(ctx, cfg)
	for _, f := range client.Check(ctx, cfg, running) {
		switch {
		case f.Err != nil:
			c.bad(f.What, f.Err)
		case f.Warn:
			c.say("warn", f.What, "%s", f.Text)
		default:
			c.say("ok", f.What, "%s", f.Text)
		}
	}
}

// ownAnswer is how long the running bot may take to say how it is.
const ownAnswer = 5 * time.Second

// running reports whether a bot with this config may be running. If that bot says that it isn't ready, running passes on the reason
// as a warning.
func (c *checker) running(ctx context.Context, cfg *config.Config) bool {
	ctx, cancel := context.WithTimeout(ctx, ownAnswer)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://alsbot/watch?cluster="+url.QueryEscape(cfg.Clusters[0].Name), nil)
	if err != nil {
		return true
	}

	resp, err := AtSocket(cfg.Admin.Socket).Do(req)
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED) {
		return cfg.Store.Engine == "etcd" // another replica may serve
	}
	if err != nil {
		return true
	}
	defer resp.Body.Close()

	var seen report.Cluster
	if resp.StatusCode == http.StatusOK && json.NewDecoder(resp.Body).Decode(&seen) == nil && seen.NotReady != "" {
		c.say("warn", "the running alsbot", "%s", seen.NotReady)
	}
	return true
}

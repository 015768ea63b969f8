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

// serviceUser is the user that alsbot's packages create for the service.
const serviceUser = "alsbot"

// asService reports whether the service's user exists on this host, and this process runs as that user or as root.
func asService() bool {
	account, err := user.Lookup(serviceUser)
	if err != nil {
		return false
	}
	return os.Getuid() == 0 || account.Uid == strconv.Itoa(os.Getuid())
}

// Check passes to onResult what is right and wrong with a config. With connect, it also checks Slack and every node that the config
// names. It returns false if a result is "bad". Warnings don't count.
func Check(ctx context.Context, cfg *config.Config, connect bool, onResult func(Checked)) bool {
	return CheckWithProgress(ctx, cfg, connect, onResult, func(int, int) {})
}

// CheckWithProgress works like Check. It also reports to progress how many nodes were checked, and how many are known so far.
// Calls of progress don't overlap each other, but may overlap the calls of onResult.
func CheckWithProgress(ctx context.Context, cfg *config.Config, connect bool, onResult func(Checked), progress func(done, total int)) bool {
	c := &checker{emit: onResult, passed: true}
	c.checkConfig(cfg)
	c.checkStore(ctx, cfg, connect)
	c.checkSnapshotLocations(ctx, cfg, connect)
	c.checkEncryption(ctx, cfg)
	for _, warning := range offsite.UnitWarnings(ctx, cfg) {
		c.report("warn", "service", "%s", warning)
	}

	for _, cl := range cfg.Clusters {
		c.reportZone(cl)
		c.checkKeys(ctx, cl)
		c.checkKnownHosts(cl)
		c.checkCopyLocations(ctx, cfg, cl, connect)
	}

	for _, target := range cfg.Notify {
		mail, _, _ := target.Mail() // The URL was checked when the config was loaded.
		if _, err := mail.CAs(); err != nil {
			c.fail("notify "+target.Name, err)
		}
	}

	c.checkSchedules(cfg)
	c.warnAboutMissingSchedules(cfg)
	c.checkApproversAndAlerts(cfg)
	c.checkFreezes(cfg)
	if connect {
		c.checkConnections(ctx, cfg, &nodeCount{show: progress})
	}

	return c.passed
}

// checkConfig reports the config's size and warnings, the values that are left from the example, and problems with the account
// that runs the check.
func (c *checker) checkConfig(cfg *config.Config) {
	c.report("ok", "config", "%s, %s", pluralize(len(cfg.Clusters), "cluster"), pluralize(len(cfg.SchedulesAsWritten()), "schedule"))
	for _, warning := range cfg.Warnings {
		c.report("warn", "config", "%s", warning)
	}
	if !cfg.HasSlack() {
		c.report("ok", "slack", noSlackNote)
	}

	tokens, ids := cfg.Placeholders()
	for _, key := range tokens {
		c.fail("config", fmt.Errorf("%s: still has the example's value. Replace it with your own from https://api.slack.com/apps", key))
	}
	if len(ids) > 0 {
		c.report("warn", "config", "%s: too short for Slack IDs. Replace those of the example with yours", strings.Join(ids, ", "))
	}

	account := OwnAccount()
	// admin.users maps accounts on this host to people. If it lists nobody, no account counts as missing.
	isUnlisted := len(cfg.Admin.Users) > 0 && cfg.Admin.Users[account] == ""
	if cfg.AnyApproval() && isUnlisted {
		c.report("warn", "config",
			"admin.users: doesn't list %s, your account on this host: on the command line, you can't request what needs approval", account)
	}
	if asService() && os.Getuid() == 0 {
		c.report("warn", "config", "this check runs as root, so it can't tell whether the service's user %s can read the files: "+
			"to check as that user, run `runuser -u %s -- alsbot check`", serviceUser, serviceUser)
	}
}

// reportZone reports the time zone of a cluster. If that is the default, it also says how to change it.
func (c *checker) reportZone(cl config.Cluster) {
	hint := ""
	if cl.Zone == "UTC" {
		hint = "; to change that, set zone"
	}
	c.report("ok", "clusters "+cl.Name, "people read and type times in %s%s", cl.Zone, hint)
}

// checkKnownHosts warns if a cluster's known_hosts file may not be read, and about each of its lines that alsbot ignores.
func (c *checker) checkKnownHosts(cl config.Cluster) {
	if _, err := os.ReadFile(cl.KnownHosts); errors.Is(err, os.ErrPermission) {
		c.report("warn", "clusters "+cl.Name, "known_hosts: %v. Let the user who runs alsbot read it", err)
	}
	for _, line := range executor.UnreadLines(cl.KnownHosts) {
		c.report("warn", "clusters "+cl.Name, "known_hosts: %s", trust.IgnoredLine(cl.KnownHosts, line))
	}
}

// checkConnections is the part of `alsbot check --connect` that contacts Slack and logs in to every node. It checks Slack and all
// clusters in parallel, and reports the results in the order of the config.
func (c *checker) checkConnections(ctx context.Context, cfg *config.Config, progress *nodeCount) {
	exec := executor.New(slog.New(slog.DiscardHandler))
	defer exec.Close() //nolint:errcheck // the process ends here

	results := make([]chan findings, len(cfg.Clusters))
	for i, cl := range cfg.Clusters {
		results[i] = make(chan findings, 1)
		go func() {
			var collected findings
			collected.checker().checkCluster(ctx, cfg, directread.Reader{Exec: exec, Cluster: cl}, progress)
			results[i] <- collected
		}()
	}

	if cfg.HasSlack() {
		c.checkSlack(ctx, cfg)
	}

	for _, result := range results {
		c.printAll(<-result)
	}
}

// CheckNotify sends a test message to every notify target, and reports each result. It returns true if all targets accepted the
// message.
func CheckNotify(ctx context.Context, cfg *config.Config, onResult func(Checked)) bool {
	c := &checker{emit: onResult, passed: true}
	notify.Try(ctx, cfg, "Test: `alsbot check --notify` was run on the alsbot host", func(target string, err error) {
		if err != nil {
			c.fail("notify "+target, err)
			return
		}
		c.report("ok", "notify "+target, "accepted a test message")
	})
	return c.passed
}

// checker runs the checks of `alsbot check`, and passes their results to print.
type checker struct {
	emit   func(Checked)
	passed bool // passed becomes false with the first result "bad".
	// faults contains the results that reportFaults prints later, with the schedules that they affect.
	faults []fault
}

// report prints one result. verdict is "ok", "warn" or "bad", and what names the subject of the check.
func (c *checker) report(verdict, what, format string, args ...any) {
	c.emit(Checked{Result: verdict, What: what, Text: fmt.Sprintf(format, args...)})
}

// fail prints err as a result "bad", which makes the whole check fail.
func (c *checker) fail(what string, err error) {
	c.passed = false
	c.report("bad", what, "%v", err)
}

// pluralize returns a number with its noun, such as "1 day" or "2 days".
func pluralize(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// checkStore reports the schema of the store's file, if the file exists and no bot uses it. A running bot has already migrated
// the file to its own schema. A store in etcd is checked only with connect.
func (c *checker) checkStore(ctx context.Context, cfg *config.Config, connect bool) {
	if err := checkStoreDir(cfg); err != nil {
		c.fail("config", err)
		return
	}

	if cfg.Store.Engine == "etcd" {
		if connect {
			c.checkEtcd(ctx, cfg)
		}
		return
	}

	schema, err := store.Schema(ctx, cfg.Store.Path)
	switch {
	case errors.Is(err, os.ErrNotExist), errors.Is(err, store.ErrHeld): // There is no store yet, or a bot has it open.
	case errors.Is(err, store.ErrDamaged):
		c.fail("store", fmt.Errorf("%w. To see how to restore a snapshot, run `alsbot serve`", err))
	case err != nil:
		c.report("warn", "store", "%v", err)
	case schema > Schema():
		c.fail("store", fmt.Errorf("schema %d, but this alsbot supports only up to %d: start the newer alsbot, or restore an older snapshot",
			schema, Schema()))
	case schema < Schema():
		c.report("ok", "store", "schema %d; the next start brings it to %d", schema, Schema())
	default:
		c.report("ok", "store", "schema %d; `alsbot serve` will check the file for damage", schema)
	}
}

// checkEtcd checks that alsbot can write to etcd and to store.output.url. It joins the replicas for a moment, which writes a key
// below the prefix.
func (c *checker) checkEtcd(ctx context.Context, cfg *config.Config) {
	session, err := joinReplicas(ctx, cfg)
	if err != nil {
		c.fail("store", err)
		return
	}
	if err := session.Close(); err != nil {
		c.fail("store", err)
		return
	}

	c.report("ok", "store", "etcd answers, and alsbot may write to %s", cfg.Store.Etcd.Prefix)
	if location := cfg.Store.Output.URL; location != "" {
		if err := tryWriting(ctx, cfg, location); err != nil {
			c.fail("store", fmt.Errorf("store.output.url: alsbot can't write to %s: %w", location, err))
		}
	}
}

// checkCopyLocations checks that alsbot can write copies of a cluster's archives to each location of backup.fetch.
// A bucket is checked only with connect.
func (c *checker) checkCopyLocations(ctx context.Context, cfg *config.Config, cl config.Cluster, connect bool) {
	for _, location := range cl.Backup.Fetch {
		if _, _, remote := config.Bucket(location); remote && !connect {
			continue
		}
		c.checkLocation(ctx, cfg, "clusters "+cl.Name, "backup.fetch", location)
	}
}

// checkSnapshotLocations checks that alsbot can write snapshots of its store. A bucket is checked only with connect.
// It warns if the config has copies of backups, but no snapshots.
func (c *checker) checkSnapshotLocations(ctx context.Context, cfg *config.Config, connect bool) {
	hasCopies := slices.ContainsFunc(cfg.Clusters, func(cl config.Cluster) bool { return len(cl.Backup.Fetch) > 0 })
	if hasCopies && len(cfg.Store.Snapshots.To) == 0 {
		c.report("warn", "store", "backups have copies, but alsbot's runs and audit log would be lost with this machine: "+
			"set store.snapshots, as docs/guide/way-back.md describes")
	}

	for _, location := range cfg.Store.Snapshots.To {
		if _, _, remote := config.Bucket(location); remote && !connect {
			continue
		}
		c.checkLocation(ctx, cfg, "store", "store.snapshots.to", location)
	}
}

// checkLocation checks that alsbot can write to a directory or bucket for copies of backups or for snapshots of its store, and that
// the directory is mounted. what is the subject under which results are printed, and key is the config key that names the location.
func (c *checker) checkLocation(ctx context.Context, cfg *config.Config, what, key, location string) {
	var mountErr error
	place, err := offsite.Open(cfg, location)
	if err == nil {
		err = place.Try(ctx)
		mountErr = place.CheckMount(ctx)
	}

	switch {
	case errors.Is(err, copies.ErrUndeletable):
		c.report("warn", what, "%s: %s", key, offsite.Undeletable(location, err))
	case err != nil:
		// A missing mount explains the failure better than the error of the write.
		c.fail(what, fmt.Errorf("%s: alsbot can't write to %s: %w", key, location, cmp.Or(mountErr, err)))
	case mountErr != nil:
		c.report("warn", what, "%s: %v", key, mountErr)
	}
}

// tryWriting checks that alsbot can write to a directory or bucket. It removes the test file, if it has the permission.
func tryWriting(ctx context.Context, cfg *config.Config, location string) error {
	place, err := copies.At(cfg, location)
	if err != nil {
		return err
	}
	return place.Try(ctx)
}

// checkSlack connects to Slack, and reports what the client finds out about the config's Slack settings.
func (c *checker) checkSlack(ctx context.Context, cfg *config.Config) {
	client, err := slackapi.Dial(cfg.Slack, slog.New(slog.DiscardHandler))
	if err != nil {
		c.fail("slack", err)
		return
	}

	running := c.botMayBeRunning(ctx, cfg)
	for _, finding := range client.Check(ctx, cfg, running) {
		switch {
		case finding.Err != nil:
			c.fail(finding.What, finding.Err)
		case finding.Warn:
			c.report("warn", finding.What, "%s", finding.Text)
		default:
			c.report("ok", finding.What, "%s", finding.Text)
		}
	}
}

// socketTimeout is how long a check waits for an answer of the running bot.
const socketTimeout = 5 * time.Second

// botMayBeRunning reports whether a bot with this config may be running. If that can't be found out, it returns true.
// If the bot answers that it isn't ready, the reason is reported as a warning.
func (c *checker) botMayBeRunning(ctx context.Context, cfg *config.Config) bool {
	ctx, cancel := context.WithTimeout(ctx, socketTimeout)
	defer cancel()

	watchURL := "http://alsbot/watch?cluster=" + url.QueryEscape(cfg.Clusters[0].Name)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, watchURL, nil)
	if err != nil {
		return true
	}

	resp, err := AtSocket(cfg.Admin.Socket).Do(req)
	if isNobodyListening(err) {
		return cfg.Store.Engine == "etcd" // Another replica may be serving.
	}
	if err != nil {
		return true
	}
	defer resp.Body.Close()

	if resp.StatusCode != http.StatusOK {
		return true
	}

	var status report.Cluster
	if err := json.NewDecoder(resp.Body).Decode(&status); err == nil && status.NotReady != "" {
		c.report("warn", "the running alsbot", "%s", status.NotReady)
	}
	return true
}

// isNobodyListening reports whether a request to the bot's socket failed because no process listens there.
func isNobodyListening(err error) bool {
	return errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED)
}

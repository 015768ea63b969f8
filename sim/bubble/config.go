package bubble

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"alsbot/internal/config"
	"alsbot/jobs"
	"alsbot/sim/scene"
)

// Config is what a test adds to alsbot's config. The group S0OPS (ann) operates, S0LEADS (bob and cat) approves, and everybody views.
type Config struct {
	Name    string // of the cluster; the default is prod
	Cluster string // YAML without indentation: more keys of the cluster, such as `zone: Europe/Berlin`
	Backup  string // YAML on one line: more keys of the cluster's backup, such as `max_age: 8h`
	Store   string // YAML on one line: more keys of the store, such as `keep_runs: 1h`
	More    string // YAML: more top-level keys, such as `approval: {quorum: 2}`
	// Clusters, if set, returns the YAML of all entries under `clusters`. It takes the place of Name, Cluster and Backup.
	Clusters func(*Bubble) string
	// WithoutSlack leaves out all keys that need Slack. People then use Bubble.Do, and the log has the level info.
	WithoutSlack bool
}

// slackKeys matches the lines of a config that need Slack.
var slackKeys = regexp.MustCompile(`(?m)^(slack|access|    channel|    approvals):.*\n`)

// load writes the config's file, and reads it as `alsbot serve` does.
func (b *Bubble) load(c Config) (*config.Config, error) {
	var text strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&text, format+"\n", args...) }
	line("slack: {mode: http, bot_token: xoxb-scene, signing_secret: scene-signing-secret, api_url: %q}", b.Slack.APIURL())
	line("store: {path: %q, %s}", filepath.Join(b.dir, "alsbot.db"), c.Store)
	line(`access: {viewer: ["*"], operator: [S0OPS], approver: [S0LEADS]}`)
	add := func(cluster config.Cluster) {
		line("  - name: %s\n    core: %q\n    user: %s", cluster.Name, cluster.Core, cluster.User)
		line("    identity_file: %q\n    known_hosts: %q", cluster.IdentityFile, cluster.KnownHosts)
		line("    channel: %s\n    approvals: %s\n    reads: channel", scene.Prod, scene.Approve)
		line("    addresses:")
		for ip, address := range cluster.Addresses {
			line("      %s: %q", ip, address)
		}
	}
	line("clusters:")
	if c.Clusters != nil {
		line("%s\n%s", c.Clusters(b), c.More)
		return b.loadText(text.String())
	}
	addWeb := func() {
		line("%s    approvals: %s\n    reads: channel", scene.WebConfig(b.Web.Cluster, scene.Prod), scene.Approve)
	}
	if b.Nodes == b.Web {
		addWeb()
	} else {
		add(b.Nodes.Config(cmp.Or(c.Name, "prod")))
		line("    backup: {directory: %q, %s}", b.Nodes.Path(scene.Filesystem, "/mnt/nas"), c.Backup)
	}
	line("    %s", strings.ReplaceAll(c.Cluster, "\n", "\n    "))
	if b.Fresh != nil {
		add(b.Fresh.Config("fresh"))
	}
	if b.Web != nil && b.Web != b.Nodes {
		addWeb()
	}
	line("%s", c.More)
	return b.loadText(text.String())
}

func (b *Bubble) loadText(text string) (*config.Config, error) {
	if b.config.WithoutSlack {
		text = slackKeys.ReplaceAllString(text, "")
	}
	path := b.ConfigFile()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		return nil, fmt.Errorf("writing the config: %w", err)
	}
	cfg, err := config.Load(path, nil, jobs.CheckCommands)
	if err == nil && len(cfg.Broken) > 0 {
		err = fmt.Errorf("a schedule of the test's config has a mistake: %v", cfg.Broken)
	}
	return cfg, err
}

// ConfigFile returns the path of alsbot's config.
func (b *Bubble) ConfigFile() string { return filepath.Join(b.dir, "config.yaml") }

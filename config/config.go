// Package config reads alsbot's configuration: one YAML file, overridden by
// environment variables. It reports every mistake at once. The keys are a
// contract; config.example.yaml documents them.
package config

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // so zones are known even if the system has none
)

// Config is the whole configuration, after its checks.
type Config struct {
	Slack     Slack      `koanf:"slack"`
	HTTP      HTTP       `koanf:"http"`
	Admin     Admin      `koanf:"admin"`
	Store     Store      `koanf:"store"`
	S3        S3         `koanf:"s3"`
	Access    Access     `koanf:"access"`
	Approval  Approval   `koanf:"approval"`
	Clusters  []Cluster  `koanf:"clusters"`
	Schedules []Schedule `koanf:"schedules"`
	Freezes   []Freeze   `koanf:"freezes" json:",omitempty"`
	Notices   []Notice   `koanf:"notices"`
	Notify    []Notify   `koanf:"notify"`
	Watch     Watch      `koanf:"watch"`

	ProceduresDir string      `koanf:"procedures_dir"` // *.yaml with more procedures
	Procedures    []Procedure `koanf:"procedures"`
	Hooks         []Hook      `koanf:"hooks"`

	Log Log `koanf:"log"`

	Monitoring Monitoring `koanf:"monitoring"`

	// Path is the absolute path of the file that was read, or "".
	Path string `koanf:"-"`
	// Warnings lists what Load found odd but not wrong, one sentence each.
	Warnings []string `koanf:"-"`
	// Broken lists the mistakes in schedules. Schedules doesn't have those.
	Broken []Broken `koanf:"-"`

	secretFiles map[string]uint64 `koanf:"-"` // see NewSecrets
	renamed     map[string]string `koanf:"-"` // see Renamed
	index       map[string]int    `koanf:"-"` // where Load has put each cluster, which saves a search
}

// Slack sets how alsbot reaches the workspace.
type Slack struct {
	Mode          string `koanf:"mode"` // socket or http
	AppToken      Secret `koanf:"app_token"`
	BotToken      Secret `koanf:"bot_token"`
	SigningSecret Secret `koanf:"signing_secret"`
	APIURL        string `koanf:"api_url"` // ends in /
	Command       string `koanf:"command"`
}

// HTTP sets the listener for Slack's calls in http mode.
type HTTP struct {
	Listen string `koanf:"listen"`
}

// Admin sets the listener for health and metrics, and the socket of the local
// command line.
type Admin struct {
	Listen string            `koanf:"listen"`
	Socket string            `koanf:"socket"`
	Users  map[string]string `koanf:"users"` // user of the alsbot host → that person's Slack user ID
}

// Store sets where alsbot keeps its records.
type Store struct {
	Engine   string        `koanf:"engine"` // bolt or etcd
	Path     string        `koanf:"path"`
	Etcd     Etcd          `koanf:"etcd"`
	Output   Output        `koanf:"output"`
	KeepRuns time.Duration `koanf:"keep_runs"`
}

// Etcd applies to engine etcd only.
type Etcd struct {
	Endpoints []string `koanf:"endpoints"`
	Prefix    string   `koanf:"prefix"`
	CertFile  string   `koanf:"cert_file"`
	KeyFile   string   `koanf:"key_file"`
	CAFile    string   `koanf:"ca_file"`
	User      string   `koanf:"user"`
	Password  Secret   `koanf:"password"`
	// Lease is how long the replica that serves may be silent before another one
	// takes over, in whole seconds.
	Lease time.Duration `koanf:"lease"`
}

// Output sets where engine etcd keeps what commands print.
type Output struct {
	URL string `koanf:"url"` // a directory that all replicas share; "" is etcd
}

// Access sets who can do what: Slack user IDs, user group IDs, or "*".
type Access struct {
	Viewer   []string `koanf:"viewer"`
	Operator []string `koanf:"operator"`
	Approver []string `koanf:"approver"`
}

// Approval sets which commands need a second person.
type Approval struct {
	Effects      []string      `koanf:"effects"`
	ExpiresAfter time.Duration `koanf:"expires_after"`
	Quorum       int           `koanf:"quorum"`
	Self         bool          `koanf:"self"`   // the requester counts
	Reason       bool          `koanf:"reason"` // --reason is required
	// BreakGlass has the effects that a requester may start alone in an emergency.
	BreakGlass []string `koanf:"break_glass" json:",omitempty"`
}

// Cluster is one ALS cluster and the way to reach its nodes.
type Cluster struct {
	Name         string            `koanf:"name"`
	Formerly     string            `koanf:"formerly"` // the name that it had in the config before
	Core         string            `koanf:"core"`     // host:port
	User         string            `koanf:"user"`
	IdentityFile string            `koanf:"identity_file"` // "" for the keys of the SSH agent
	KnownHosts   string            `koanf:"known_hosts"`
	RunAs        string            `koanf:"run_as"`
	Kato         string            `koanf:"kato"`
	Generation   string            `koanf:"generation"` // auto, als10, als11, als13
	Via          string            `koanf:"-"`          // Load sets it to the hosts of Bastions, separated by commas
	Bastions     Bastions          `koanf:"via" json:",omitzero"`
	LegacySSH    bool              `koanf:"legacy_ssh"`
	Addresses    map[string]string `koanf:"addresses"`
	Nodes        []string          `koanf:"nodes"` // addresses, networks or names; if set, the core may name no others
	RunsDir      string            `koanf:"runs_dir"`
	Access       Access            `koanf:"access"` // each list set here replaces the general one
	Channel      string            `koanf:"channel"`
	Approvals    string            `koanf:"approvals"` // if empty, Load copies Channel here
	Windows      []Window          `koanf:"windows"`   // none means any time
	Backup       Backup            `koanf:"backup"`
	Scratch      bool              `koanf:"scratch"` // it holds nothing of value: rehearsals may wipe it
	Zone         string            `koanf:"zone"`    // of times that people type and read
	Reads        string            `koanf:"reads"`   // who sees what a read finds: private, channel
}

// Backup sets where exports go and how long alsbot keeps them.
type Backup struct {
	Directory string `koanf:"directory"`
	Fetch     Places `koanf:"fetch"`
	// Copies are encrypted to AgeRecipients if there are any. AgeIdentity
	// decrypts them.
	AgeRecipients []string `koanf:"age_recipients"`
	AgeIdentity   Secret   `koanf:"age_identity"`

	Keep    Keep          `koanf:"keep"`
	MaxAge  time.Duration `koanf:"max_age"`
	MaxSize Size          `koanf:"max_size"` // of one archive
	Band    float64       `koanf:"band"`     // a size or duration below this part of the usual, or above its inverse, is reported
}

// Places are where copies of backups go: directories of the alsbot host, and
// s3://bucket/prefix. One can stand without a list; an empty
// one is none.
type Places []string

// Keep sets how many backups retention keeps. Its fields are those of backups.Keep.
type Keep struct {
	Last    int    `koanf:"last"`
	Hourly  int    `koanf:"hourly"`
	Daily   int    `koanf:"daily"`
	Weekly  int    `koanf:"weekly"`
	Monthly int    `koanf:"monthly"`
	Yearly  int    `koanf:"yearly"`
	Within  [4]int `koanf:"within"` // years, months, days, hours; written 1y5m7d2h
}

// Schedule types a command at set times, as a person would.
type Schedule struct {
	Name     string        `koanf:"name"`
	Cluster  string        `koanf:"cluster"`
	Cron     string        `koanf:"cron"`
	Timezone string        `koanf:"timezone"`
	Command  string        `koanf:"command"`
	CatchUp  time.Duration `koanf:"catch_up"`
	Channel  string        `koanf:"channel"` // for its reports; "" is the cluster's
	Report   string        `koanf:"report"`  // who tells of a success: channel, daily, both, changes
	// Ping is called when a run starts and ends, so that a monitor notices if none
	// does. PingPrivate allows an address that isn't on the internet.
	Ping        Secret `koanf:"ping"`
	PingPrivate bool   `koanf:"ping_private"`
}

// Broken is a mistake in a schedule, which keeps only that one from running.
type Broken struct {
	Schedule
	Problem
}

// Says returns what people hear of it.
func (b Broken) Says() string {
	return fmt.Sprintf("Schedule %s doesn't run. Correct the config, then run `alsbot reload`. %s", b.Name, b.Problem)
}

// Who sees what a read finds: the person who asked, or the channel.
const (
	ReadsPrivate = "private"
	ReadsChannel = "channel"
)

// Log sets what alsbot logs.
type Log struct {
	Format string     `koanf:"format"` // text or json
	Level  slog.Level `koanf:"level"`
}

// Who tells of the successes of a schedule.
const (
	ReportChannel = "channel" // a message of their own
	ReportDaily   = "daily"   // only the daily report
	ReportBoth    = "both"
	ReportChanges = "changes" // a message of their own, if the answer differs from the last one posted
)

// Daily reports whether the schedule makes the daily report.
func (s Schedule) Daily() bool { return strings.HasPrefix(s.Command+" ", "daily ") }

// Cluster returns the cluster that has this name, or had it before: people go on typing it, and
// so do messages and programs.
func (c *Config) Cluster(name string) (Cluster, bool) {
	if i := c.index[name]; i < len(c.Clusters) && c.Clusters[i].Name == name {
		return c.Clusters[i], true
	}
	i := slices.IndexFunc(c.Clusters, func(cl Cluster) bool { return cl.Name == name })
	if i < 0 && name != "" {
		i = slices.IndexFunc(c.Clusters, func(cl Cluster) bool { return cl.Formerly == name || c.renamed[name] == cl.Name })
	}
	if i < 0 {
		return Cluster{}, false
	}
	return c.Clusters[i], true
}

// Renamed has Cluster know the present name of clusters whose former one the config doesn't tell.
func (c *Config) Renamed(present map[string]string) { c.renamed = present }

// AccessOf returns who can do what on this cluster. Each list set for the
// cluster replaces the general one.
func (c Cluster) AccessOf(general Access) Access {
	pick := func(own, general []string) []string {
		if own != nil {
			return own
		}
		return general
	}
	return Access{
		Viewer:   pick(c.Access.Viewer, general.Viewer),
		Operator: pick(c.Access.Operator, general.Operator),
		Approver: pick(c.Access.Approver, general.Approver),
	}
}

// Opens returns the time from now until approved restarts may start on this
// cluster. It is 0 while a window is open, or if there are no windows.
func (c Cluster) Opens(now time.Time) time.Duration {
	if len(c.Windows) == 0 {
		return 0
	}
	wait := c.Windows[0].Next(now).Sub(now)
	for _, w := range c.Windows[1:] {
		wait = min(wait, w.Next(now).Sub(now))
	}
	return wait
}

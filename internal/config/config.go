// Package config reads alsbot's configuration: one YAML file, overridden by
// environment variables. It reports every mistake at once. The keys are a
// contract; config.example.yaml documents them.
//
// Config.Machines says which names are one machine, so no other code compares addresses. Config.ApprovalOf and Config.WindowsOf return
// the strictest rules of all those names, as clusteridentity.OSOf and report.FreezesOn do.
// Don't read Config.Approval directly.
//
// Only this package knows `defaults`: it copies that section into each cluster before it decodes the file. Expand turns a schedule on a
// group into one schedule for each cluster. Those share a name, and their records are stored under Key, such as "nightly @prod-eu".
//
// koanf merges the config with the defaults, and decodes it. This package reads the YAML and the environment itself, because koanf keeps no
// line numbers, and each mistake is reported with its line.
package config

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // Zones must be known even on a system without zone files.
)

// Config is the whole configuration, after its checks.
type Config struct {
	Slack     Slack      `koanf:"slack"`
	HTTP      HTTP       `koanf:"http"`
	Admin     Admin      `koanf:"admin"`
	Store     Store      `koanf:"store"`
	S3        S3         `koanf:"s3"`
	Access    Access     `koanf:"access"`
	Approval  Approval   `koanf:"approval"`          // Approval contains the general rules. ApprovalOf returns those that apply.
	Defaults  struct{}   `koanf:"defaults" json:"-"` // Load moves the keys of this section into each cluster.
	Clusters  []Cluster  `koanf:"clusters"`
	Schedules []Schedule `koanf:"schedules"`
	Freezes   []Freeze   `koanf:"freezes" json:",omitempty"`
	Notices   []Notice   `koanf:"notices"`
	Notify    []Notify   `koanf:"notify"`
	Watch     Watch      `koanf:"watch"`

	// Groups contains the names of each group's clusters, in order. Use the method Group, which also knows `all`.
	Groups map[string][]string `koanf:"groups" json:",omitempty"`

	ProceduresDir string      `koanf:"procedures_dir"` // ProceduresDir contains *.yaml files with more procedures.
	Procedures    []Procedure `koanf:"procedures"`
	Hooks         []Hook      `koanf:"hooks"`

	Log Log `koanf:"log"`

	Monitoring Monitoring `koanf:"monitoring"`

	// Path is the absolute path of the file that was read, or "".
	Path string `koanf:"-"`
	// Warnings lists what Load found odd but not wrong, one sentence each.
	Warnings []string `koanf:"-"`
	// Broken lists the mistakes in schedules. The schedules with mistakes aren't in Schedules.
	Broken []Broken `koanf:"-"`

	secretFiles   map[string]uint64 `koanf:"-"` // secretFiles contains the fingerprint of each secret's file, for NewSecrets.
	renamed       map[string]string `koanf:"-"` // renamed maps former names of clusters to present names. Renamed sets it.
	index         map[string]int    `koanf:"-"` // index contains the position of each cluster in Clusters, by name.
	scheduleIndex map[string]int    `koanf:"-"` // scheduleIndex contains the position of each schedule in Schedules, by name.
	leftOut       map[string]bool   `koanf:"-"` // leftOut contains the Key of each member of a schedule that doesn't run.
	machines      *machineCache     `koanf:"-"` // Use the method Machines, which notices changes of Clusters.
	withoutSlack  bool              `koanf:"-"` // Use the method HasSlack.
	loading       bool              `koanf:"-"` // loading is true while Load checks the config. Nothing changes Clusters then.
}

// Slack sets how alsbot reaches the workspace.
type Slack struct {
	Mode          string `koanf:"mode"` // Mode is socket or http.
	AppToken      Secret `koanf:"app_token"`
	BotToken      Secret `koanf:"bot_token"`
	SigningSecret Secret `koanf:"signing_secret"`
	APIURL        string `koanf:"api_url"` // APIURL ends in a slash.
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
	Users  map[string]string `koanf:"users"` // Users maps users of the alsbot host to their Slack user IDs.
	// KeysUnsaved is true after setup made the key that encrypts the copies, until somebody confirms that the key is saved elsewhere.
	KeysUnsaved bool `koanf:"keys_unsaved" json:",omitempty"`
}

// Store sets where alsbot keeps its records.
type Store struct {
	Engine   string        `koanf:"engine"` // Engine is bolt or etcd.
	Path     string        `koanf:"path"`
	Etcd     Etcd          `koanf:"etcd"`
	Output   Output        `koanf:"output"`
	KeepRuns time.Duration `koanf:"keep_runs"`

	Snapshots Snapshots `koanf:"snapshots" json:",omitzero"`
}

// Snapshots sets where alsbot writes a snapshot of its store each day. Without To, it writes none.
type Snapshots struct {
	To Locations `koanf:"to"`
	// Snapshots are encrypted to AgeRecipients if there are any. AgeIdentity decrypts them.
	AgeRecipients []string `koanf:"age_recipients"`
	AgeIdentity   Secret   `koanf:"age_identity"`
	Encrypt       *bool    `koanf:"encrypt" json:",omitempty"` // Only false has an effect: it allows plain snapshots.
	Keep          int      `koanf:"keep"`                      // Keep is how many snapshots stay in each location.
}

// Etcd sets how alsbot reaches etcd. It applies only to the engine etcd.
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
	URL string `koanf:"url"` // URL is a location that all replicas share. The default is etcd.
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
	Self         bool          `koanf:"self"`   // With Self, the requester's own approval counts.
	Reason       bool          `koanf:"reason"` // With Reason, --reason is required.
	// BreakGlass lists the effects that a requester may start alone in an emergency.
	BreakGlass []string `koanf:"break_glass" json:",omitempty"`
}

// Cluster is one ALS cluster or one group of plain hosts, with the settings for reaching its nodes.
type Cluster struct {
	Name         string            `koanf:"name"`
	Formerly     string            `koanf:"formerly"` // Formerly is the cluster's previous name in the config.
	Core         string            `koanf:"core"`     // Core is written host:port.
	User         string            `koanf:"user"`
	IdentityFile string            `koanf:"identity_file"` // Without a file, the SSH agent's keys are used.
	KnownHosts   string            `koanf:"known_hosts"`
	RunAs        string            `koanf:"run_as"`
	Kato         string            `koanf:"kato"`
	Generation   string            `koanf:"generation"` // Generation is auto, als10, als11 or als13.
	Via          string            `koanf:"-"`          // Load sets Via to the hosts of Bastions, separated by commas.
	Bastions     Bastions          `koanf:"via" json:",omitzero"`
	LegacySSH    bool              `koanf:"legacy_ssh"`
	Addresses    map[string]string `koanf:"addresses"`
	Nodes        []string          `koanf:"nodes"` // If set, the core may name only these addresses, networks or names.
	RunsDir      string            `koanf:"runs_dir"`
	Access       Access            `koanf:"access"` // Each list that is set here replaces the general list.
	Channel      string            `koanf:"channel"`
	Approvals    string            `koanf:"approvals"` // If Approvals is empty, Load sets it to Channel.
	Windows      []Window          `koanf:"windows"`   // Without windows, any time is allowed. Config.WindowsOf returns those that apply.
	Backup       Backup            `koanf:"backup"`
	Scratch      bool              `koanf:"scratch"` // Rehearsals may wipe a scratch cluster.
	Zone         string            `koanf:"zone"`    // Zone applies to the times that people type and read.
	Reads        string            `koanf:"reads"`   // Reads is private or channel: who sees the result of a read.

	// The config's digest contains the keys below only if they are set. It omits Kind, because only one kind has hosts.

	Kind  string `koanf:"kind" json:"-"`           // Kind is als or hosts.
	Hosts []Host `koanf:"hosts" json:",omitempty"` // Hosts are in the order of a roll.
	Roll  Roll   `koanf:"roll" json:",omitzero"`
	OS    OS     `koanf:"os" json:",omitzero"`

	Stacks Stacks `koanf:"stacks" json:",omitzero"`

	Approval   OwnApproval `koanf:"approval" json:",omitzero"`
	Identities *Identities `koanf:"identities" json:",omitempty"`
}

// Backup sets where exports go and how long alsbot keeps them.
type Backup struct {
	Directory string    `koanf:"directory"`
	Fetch     Locations `koanf:"fetch"`
	// Copies are encrypted to AgeRecipients if there are any. AgeIdentity
	// decrypts them.
	AgeRecipients []string `koanf:"age_recipients"`
	AgeIdentity   Secret   `koanf:"age_identity"`
	Encrypt       *bool    `koanf:"encrypt" json:",omitempty"` // Only false has an effect: it allows plain copies.

	Keep    Keep          `koanf:"keep"`
	MaxAge  time.Duration `koanf:"max_age"`
	MaxSize Size          `koanf:"max_size"` // MaxSize limits one archive.
	// MaxPause limits how long a backup locks tables, or pauses a container. With 0, it does neither.
	MaxPause time.Duration `koanf:"max_pause" json:",omitempty"`
	// A size or duration is reported if it is below Band times the usual value, or above the usual value divided by Band.
	Band float64 `koanf:"band"`

	// Sources lists the databases and paths that `backup` saves on plain hosts.
	Sources []Source `koanf:"sources" json:",omitempty"`
	// Restic sets the repository of the incremental sources.
	Restic Restic `koanf:"restic" json:",omitzero"`
	// Ignore contains patterns of the data that needs no backup.
	Ignore []string `koanf:"ignore" json:",omitempty"`
	// KeepOnHost is how many files of each series stay on a node once the older ones have their copies. If it is nil, Keep decides.
	KeepOnHost *int `koanf:"keep_on_host" json:",omitempty"`
}

// Locations are where copies of backups go: directories of the alsbot host, and s3://bucket/prefix. A single location may be written
// without a list. An empty text means no location.
type Locations []string

// Keep sets how many backups retention keeps. Its fields are those of backups.Keep.
type Keep struct {
	Last    int    `koanf:"last"`
	Hourly  int    `koanf:"hourly"`
	Daily   int    `koanf:"daily"`
	Weekly  int    `koanf:"weekly"`
	Monthly int    `koanf:"monthly"`
	Yearly  int    `koanf:"yearly"`
	Within  [4]int `koanf:"within"` // Within contains years, months, days and hours, written 1y5m7d2h.
}

// Schedule runs a command at set times, as if a person had typed it.
type Schedule struct {
	Name     string        `koanf:"name"`
	Cluster  string        `koanf:"cluster"`
	Cron     string        `koanf:"cron"`
	Timezone string        `koanf:"timezone"`
	Command  string        `koanf:"command"`
	CatchUp  time.Duration `koanf:"catch_up"`
	Channel  string        `koanf:"channel"` // Channel gets the schedule's reports. The default is the cluster's channel.
	Report   string        `koanf:"report"`  // Report says where a success is reported: channel, daily, both or changes.
	// Ping is a URL that alsbot calls when a run starts and ends, so that a monitor notices a missing run.
	// PingPrivate allows an address that isn't on the internet.
	Ping        Secret `koanf:"ping"`
	PingPrivate bool   `koanf:"ping_private"`
	// OneAtATime makes each cluster of a group wait until the clusters before it have succeeded. It is nil if the config doesn't have
	// the key, unless a check of Load has set the default, which depends on the command. Call TakesOneAtATime.
	OneAtATime *bool `koanf:"one_at_a_time" json:",omitempty"`
	// Ask is how long before each scheduled time the schedule requests approval. With 0, its runs need no approval.
	Ask time.Duration `koanf:"ask" json:",omitempty"`
	// Group is set by Load if the config names a group as the schedule's cluster. See Expand.
	Group string `koanf:"-" json:",omitempty"`
}

// Broken is a schedule with a mistake. The mistake keeps only this schedule from running.
type Broken struct {
	Schedule
	Mistake
}

// Message returns the message that explains why the schedule doesn't run, and how to fix it.
func (b Broken) Message() string {
	return fmt.Sprintf("Schedule %s doesn't run. Correct the config, then run `alsbot reload`. %s", b.Name, b.Mistake)
}

// The values of Cluster.Reads, which say who sees the result of a read: the person who asked, or the channel.
const (
	ReadsPrivate = "private"
	ReadsChannel = "channel"
)

// Log sets what alsbot logs.
type Log struct {
	Format string     `koanf:"format"` // Format is text or json.
	Level  slog.Level `koanf:"level"`
}

// The values of Schedule.Report, which say where a successful run is reported.
const (
	ReportChannel = "channel" // Each successful run gets a message.
	ReportDaily   = "daily"   // Successful runs without a new warning appear only in the daily report.
	ReportBoth    = "both"
	ReportChanges = "changes" // A run gets a message if its answer differs from the last one posted.
)

// Daily reports whether the schedule makes the daily report.
func (s Schedule) Daily() bool { return strings.HasPrefix(s.Command+" ", "daily ") }

// Cluster returns the cluster with this name. It also accepts a former name, which people, old messages and programs still use.
func (c *Config) Cluster(name string) (Cluster, bool) {
	// The index is only a shortcut. It is missing or stale if a program built or changed the config.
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

// ScheduleIndex returns the position in Schedules of the first schedule with a name, or -1 if there is none.
func (c *Config) ScheduleIndex(name string) int {
	// The index is only a shortcut. It is missing or stale if a program built or changed the config.
	if i := c.scheduleIndex[name]; i < len(c.Schedules) && c.Schedules[i].Name == name {
		return i
	}
	return slices.IndexFunc(c.Schedules, func(s Schedule) bool { return s.Name == name })
}

// Renamed makes the method Cluster accept former names that the config doesn't list. present maps each former name to the cluster's
// present name.
func (c *Config) Renamed(present map[string]string) { c.renamed = present }

// AccessOf returns who can do what on this cluster. Each list set for the
// cluster replaces the general one.
func (c Cluster) AccessOf(general Access) Access {
	ownOrGeneral := func(own, general []string) []string {
		if own != nil {
			return own
		}
		return general
	}

	return Access{
		Viewer:   ownOrGeneral(c.Access.Viewer, general.Viewer),
		Operator: ownOrGeneral(c.Access.Operator, general.Operator),
		Approver: ownOrGeneral(c.Access.Approver, general.Approver),
	}
}

// Opens returns the time from now until the cluster's next maintenance window, in which approved restarts may start. It is 0 while
// a window is open, or if there are no windows.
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

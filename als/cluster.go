package als

import (
	"slices"
	"strings"
	"time"

	"alsbot/als/kato"
	"alsbot/backups"
)

// Generation names a group of kato versions that behave alike.
type Generation string

// Generations that alsbot knows.
const (
	ALS10 Generation = "als10" // ALS 1.0, Stackato 2.x and 3.0: exit status is always 0
	ALS11 Generation = "als11" // ALS 1.1, Stackato 3.2 and 3.4
	ALS13 Generation = "als13" // ALS 1.2 and 1.3, Stackato 3.6
)

// Core names the cluster's core where its IP does not matter, or is not known.
const Core = kato.Core

// Here is the Node of a step that alsbot does itself: see Step.Copy.
const Here = "alsbot's host"

// Cluster is what alsbot knows of a cluster when it plans an operation.
type Cluster struct {
	Name       string       `json:"name"`
	Kato       string       `json:"kato"`                 // path of kato on the nodes
	Host       string       `json:"host,omitempty"`       // of the core, as the config has it
	Core       []string     `json:"core,omitempty"`       // by what the core is known: its address and its host keys
	Generation Generation   `json:"generation,omitempty"` // "" before a survey unless configured
	Version    string       `json:"version,omitempty"`    // as kato prints it
	Nodes      []kato.Node  `json:"nodes,omitempty"`      // empty without a survey
	BackupDir  string       `json:"backup_dir,omitempty"` // "" is the login user's home
	Keep       backups.Keep `json:"keep,omitzero"`        // what retention keeps
	MaxSize    int64        `json:"max_size,omitempty"`   // of an archive, in bytes; 0 is no limit
	Scratch    bool         `json:"scratch,omitempty"`    // it holds nothing of value
	Zone       string       `json:"zone,omitempty"`       // time zone of the times that people read; "" is UTC
	Band       float64      `json:"band,omitempty"`       // part of the usual size below which an archive is suspect; 0 is a half
	CopyTo     []Host       `json:"copy_to,omitempty"`    // where copies of archives go
	Recipients []string     `json:"recipients,omitempty"` // to which copies are encrypted; none if they aren't

	// MaxAge limits the age of the last verified backup; 0 is no limit.
	MaxAge time.Duration `json:"max_age,omitempty"`

	// Config and Socket are the absolute paths of alsbot's own config and
	// socket. A program that calls alsbot has another working directory and
	// environment.
	Config string `json:"config,omitempty"`
	Socket string `json:"socket,omitempty"`

	// Agent is what `monitor newrelic install` installs, for an operation that
	// asks for it.
	Agent Agent `json:"agent,omitzero"`

	// Busy names a run of alsbot that is, or may be, at work on the cluster; ""
	// is none. Whatever is planned in the meantime waits for it and is planned
	// again.
	Busy string `json:"busy,omitempty"`

	// Changed names the run of alsbot that was the last to change the cluster
	// before it was looked at; "" is none. A plan holds only until another has.
	Changed string `json:"changed,omitempty"`

	// Run and Asked make names unique. They stay the same when a request is
	// planned again.
	Run   string    `json:"run"`
	Asked time.Time `json:"asked"`
	// Starts is when the run starts, as far as that is known when it is planned; zero stands for Asked. Archives are named by it.
	Starts time.Time `json:"starts,omitzero"`
	// Scheduled is true if a schedule requested the run.
	Scheduled bool `json:"scheduled,omitempty"`
	// Now is when it is planned, which may be days later; zero stands for Asked.
	Now time.Time `json:"now,omitzero"`
	// History is what the store knows of this operation on this cluster.
	History History `json:"history"`
}

// History is what the store knows of an operation on a cluster.
type History struct {
	Sizes []int64       `json:"sizes,omitempty"` // of the last verified exports, newest first, at most 7, in bytes
	Last  time.Duration `json:"last,omitempty"`  // how long the last successful run took, if an early version recorded it; 0 if none
	// Took has how long it took to do each thing, by Scope; nil if nothing is on record.
	Took    map[string]time.Duration `json:"took,omitempty"`
	OldCode []OldCode                `json:"interrupted,omitempty"` // what patches have left with the old code
	// These are set for an operation that asks for archives. Backup is the
	// newest good backup of the whole cluster, or nil. Archives has the newest
	// archives that were not removed, exports that have failed since Backup, and those that the request names. Older
	// counts the others.
	Backup   *backups.Archive  `json:"backup,omitempty"`
	Archives []backups.Archive `json:"archives,omitempty"`
	Older    int               `json:"older,omitempty"`
	// Earlier has the archives that a new one is compared with, newest first,
	// also those that were removed. It is set for an operation that asks for it.
	Earlier []backups.Archive `json:"earlier,omitempty"`
	// Files has the last verified files that hooks or the procedure have made for the same
	// command, newest first. It is set if the plan makes one.
	Files []backups.Archive `json:"files,omitempty"`
	// Foreign has other clusters' archives at a path that the request names. It comes with
	// Earlier, and is no part of a record: not everyone may see those clusters.
	Foreign []backups.Archive `json:"-"`
	// Elsewhere has the SHA-256 of other clusters' archives. It comes with Earlier.
	Elsewhere []string `json:"elsewhere,omitempty"`
}

// Host is a place for copies: a directory on the alsbot host, or
// s3://bucket/prefix.
type Host struct {
	Dir  string `json:"dir"`
	Free int64  `json:"free,omitempty"` // bytes; -1 if not known
	// Point is where the filesystem of Dir is mounted; "" if that is /, or if there is no Dir.
	Point string `json:"point,omitempty"`
	// Silent is true if its disk didn't answer. Nothing else is known then.
	Silent bool `json:"silent,omitempty"`
	// Parts has the sizes, in bytes, of unfinished copies, by the names of the
	// whole files.
	Parts map[string]int64 `json:"parts,omitempty"`
}

const clockForm = "2006-01-02 15:04 MST"

// clock returns a time as the cluster's people read it.
func (c Cluster) clock(t time.Time) string { return t.In(c.location()).Format(clockForm) }

// location returns the cluster's time zone.
func (c Cluster) location() *time.Location {
	zone, err := time.LoadLocation(c.Zone)
	if err != nil { // a record of a host that knew more zones
		return time.UTC
	}
	return zone
}

// now returns when the cluster was looked at.
func (c Cluster) now() time.Time {
	if c.Now.IsZero() {
		return c.Asked
	}
	return c.Now
}

// NodesWith returns the nodes that have a role, in order of their IPs.
func (c Cluster) NodesWith(role string) []kato.Node {
	var out []kato.Node
	for _, n := range c.Nodes {
		if slices.Contains(n.Roles, role) {
			out = append(out, n)
		}
	}
	return out
}

// NodeWith returns the first node that has a role.
func (c Cluster) NodeWith(role string) (kato.Node, bool) {
	if nodes := c.NodesWith(role); len(nodes) > 0 {
		return nodes[0], true
	}
	return kato.Node{}, false
}

// Node returns the node with this IP.
func (c Cluster) Node(ip string) (kato.Node, bool) {
	for _, n := range c.Nodes {
		if n.IP == ip {
			return n, true
		}
	}
	return kato.Node{}, false
}

// hasNode refuses a node that the cluster does not have.
func (c Cluster) hasNode(ip string) error {
	if ip == "" || !c.listed() {
		return nil
	}
	if _, ok := c.Node(ip); !ok {
		return refuse(Advise("Its nodes are %s.", list(c.ips())), "the cluster has no node %s", ip)
	}
	return nil
}

// reaches refuses a node for which alsbot would itself log in there, unless the
// cluster has listed it. hasNode is for what only kato is told.
func (c Cluster) reaches(ip string) error {
	if !c.listed() {
		return refuse(Advise("Type %s to see why.", c.command("nodes")),
			"alsbot couldn't read which nodes @%s has, so it works only on the core", c.Name)
	}
	return c.hasNode(ip)
}

// listed reports whether the cluster's list of nodes could be read.
func (c Cluster) listed() bool { return len(c.Nodes) > 0 && c.Nodes[0].IP != Core }

// CoreIP returns the core as kato names it, or Core if it is not known.
func (c Cluster) CoreIP() string {
	return CoreOf(c.Nodes, c.Host)
}

// Micro reports whether the cluster is a micro cloud: a single node that knows
// itself as 127.0.0.1.
func (c Cluster) Micro() bool { return len(c.Nodes) == 1 && kato.IsLoopback(c.Nodes[0].IP) }

// at returns where a step for a node runs. For the core that is Core, so that
// the step uses the connection in the config. It is never a loopback address,
// which would be the alsbot host.
func (c Cluster) at(ip string) string {
	if ip == c.CoreIP() || kato.IsLoopback(ip) {
		return Core
	}
	return ip
}

// kato returns a kato command line.
func (c Cluster) kato(args ...string) []string {
	path := c.Kato
	if path == "" {
		path = "kato"
	}
	return append([]string{path}, args...)
}

// ips returns the IPs of all nodes.
func (c Cluster) ips() []string {
	var out []string
	for _, n := range c.Nodes {
		out = append(out, n.IP)
	}
	return out
}

// called names the cluster's kato for people: "kato 3.4.2 (als11)".
func (c Cluster) called() string {
	return strings.TrimSpace("kato " + c.Version + " (" + string(c.Generation) + ")")
}

// command returns a whole command, with the cluster.
func (c Cluster) command(words ...string) Typed {
	s := strings.Join(words, " ")
	if c.Name != "" {
		s += " @" + c.Name
	}
	return Typed(s)
}

package model

import (
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/model/turn"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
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

// Here is the Node of a step that alsbot performs on its own host. See Step.Copy.
const Here = "alsbot's host"

// Cluster is what alsbot knows of a cluster when it plans an operation.
type Cluster struct {
	Name       string         `json:"name"`
	Kato       string         `json:"kato"`                 // path of kato on the nodes
	Host       string         `json:"host,omitempty"`       // the core's host, as configured
	Core       []string       `json:"core,omitempty"`       // the core's address and host keys
	Generation Generation     `json:"generation,omitempty"` // "" before a survey unless configured
	Version    string         `json:"version,omitempty"`    // the version of ALS, as kato prints it
	Nodes      []kato.Node    `json:"nodes,omitempty"`      // empty without a survey
	BackupDir  string         `json:"backup_dir,omitempty"` // "" is the login user's home
	Keep       backups.Keep   `json:"keep,omitzero"`        // what retention keeps
	MaxSize    int64          `json:"max_size,omitempty"`   // of an archive, in bytes; 0 is no limit
	Scratch    bool           `json:"scratch,omitempty"`    // The cluster holds nothing of value.
	Zone       string         `json:"zone,omitempty"`       // time zone of the times that people read; "" is UTC
	Band       float64        `json:"band,omitempty"`       // an archive below this fraction of the usual size is suspect; 0 means a half
	CopyTo     []CopyLocation `json:"copy_to,omitempty"`    // where copies of archives go
	Recipients []string       `json:"recipients,omitempty"` // age recipients of copies; empty without encryption

	// Kind is empty for ALS. Plain hosts have no core. Their Nodes come from the config, in its order and without a survey,
	// and the field IP contains the host's name.
	Kind ClusterKind `json:"kind,omitempty"`
	Roll Roll        `json:"roll,omitzero"`
	OS   OS          `json:"os,omitzero"`
	// Sources is the cluster's backup.sources. It is set for an operation on backups.
	Sources []source.Source `json:"sources,omitempty"`
	// Ignore is backup.ignore, and MaxPause is backup.max_pause. They are set for the same operations.
	Ignore   []string      `json:"ignore,omitempty"`
	MaxPause time.Duration `json:"max_pause,omitempty"`
	// Secrets contains alsbot's own secrets, which stay out of every backup of files.
	Secrets source.Secrets `json:"-"`
	// IsStaging is true if the cluster only tests updates for others, and so has no backups on purpose. It is set like Sources.
	IsStaging bool `json:"is_staging,omitempty"`
	// Origins contains the other clusters of plain hosts whose backups a restore's `latest` may mean, if the requester operates them.
	Origins []Cluster `json:"-"`
	// Unprotected contains the hosts whose backup failed earlier in the run's night. A disruptive run leaves them out.
	Unprotected []string `json:"-"`
	// OwnBootID is the boot ID of the alsbot host, or "" if it can't be read. Only os.reboot_self lets a node with that ID reboot.
	OwnBootID string `json:"own_boot_id,omitempty"`
	// SystemdBootID is treated like OwnBootID. The two differ if alsbot runs in a container.
	SystemdBootID string `json:"systemd_boot_id,omitempty"`

	// KeepOnHost is backup.keep_on_host, or 0.
	KeepOnHost int `json:"keep_on_host,omitempty"`
	// MaxAge limits the age of the last verified backup; 0 is no limit.
	MaxAge time.Duration `json:"max_age,omitempty"`

	// Config and Socket are the absolute paths of alsbot's own config and
	// socket. A program that calls alsbot has another working directory and
	// environment.
	Config string `json:"config,omitempty"`
	Socket string `json:"socket,omitempty"`

	// Agent is what `monitor newrelic install` installs. It is set only for an operation that asks for it.
	Agent Agent `json:"agent,omitzero"`

	// Busy is the ID of a run that is, or may be, working on the cluster, or "" if there is none. A run that is planned in the
	// meantime waits for that run, and is then planned again.
	Busy string `json:"busy,omitempty"`

	// Changed is the ID of the last run that changed the cluster before it was read, or "" if there is none. A plan is valid only
	// until another run changes the cluster.
	Changed string `json:"changed,omitempty"`

	// Run is the run's ID, and Asked is the time of its request. They make names unique, and stay the same when the request is
	// planned again.
	Run   string    `json:"run"`
	Asked time.Time `json:"asked"`
	// Starts is when the run starts, as far as that is known at planning; zero stands for Asked. Archives are named after this time.
	Starts time.Time `json:"starts,omitzero"`
	// Scheduled is true if a schedule requested the run.
	Scheduled bool `json:"scheduled,omitempty"`
	// Unattended is true if a sequence requested the run by itself, after an earlier cluster.
	Unattended bool `json:"-"`
	// PatchedBy names the schedule that patches the cluster, if a read should offer that schedule instead of the bare command.
	PatchedBy string `json:"patched_by,omitempty"`
	// Later is true if the run was planned ahead of its start. Its first plan is an upper bound then, from which updates may be dropped.
	Later bool `json:"later,omitempty"`
	// AskedAhead is true if a schedule with `ask` requested the run.
	AskedAhead bool `json:"-"`
	// HostChanges contains the plain hosts that changed in the config since the first plan of a roll that was planned ahead.
	HostChanges turn.HostChanges `json:"host_changes,omitzero"`
	// Renewed is true if another version of alsbot planned the request. Approvers are then asked again if the new plan does more.
	Renewed bool `json:"-"`
	// ForeignDrains contains the runs of other clusters that drained hosts of this one. This run's undrain steps don't undo those drains.
	ForeignDrains []string `json:"foreign_drains,omitempty"`
	// Now is the time of planning, which may be days after the request; zero stands for Asked.
	Now time.Time `json:"now,omitzero"`
	// Planned is the run's previous plan if the run is planned again, and otherwise nil. It isn't stored.
	Planned *Plan `json:"-"`
	// Like is the proof of the run that --like names; nil without that flag.
	Like *Proof `json:"like,omitempty"`
	// Tested describes the versions that were tested on the cluster that --tested-on names; nil without that flag.
	Tested *Tested `json:"tested,omitempty"`
	// Suspects contains the suspect versions. It is set for an operation on the packages of the operating system.
	Suspects Suspects `json:"suspects,omitzero"`
	// Undoable is what was installed by the run that `os undo` names. It is read for each plan, and isn't stored.
	Undoable Undoable `json:"-"`
	// Images is set for an operation that sets Operation.Images.
	Images Images `json:"-"`
	// InList is true if the summary of a read is shown after the cluster's name in a list, without its report.
	InList bool `json:"-"`
	// Covered contains the nodes on which the run's sequence already did the same work, through another cluster.
	Covered []string `json:"covered,omitempty"`
	// History is what the store knows of this operation on this cluster.
	History History `json:"history"`

	// Stage says which versions the cluster's staging runs. It is nil for a run whose answer offers no fix to a person.
	Stage *Stage `json:"-"`
	// SelfReboot is os.reboot_self. It isn't stored, because the present config decides.
	SelfReboot SelfReboot `json:"-"`
}

const timeLayout = "2006-01-02 15:04 MST"

// FormatTime formats a time for people, in the cluster's time zone.
func (c Cluster) FormatTime(t time.Time) string { return t.In(c.Location()).Format(timeLayout) }

// Location returns the cluster's time zone, or UTC if this host doesn't know that zone.
func (c Cluster) Location() *time.Location {
	zone, err := time.LoadLocation(c.Zone)
	if err != nil { // The record may come from a host that knew more zones.
		return time.UTC
	}
	return zone
}

// PlannedAt returns when the cluster was read for the plan.
func (c Cluster) PlannedAt() time.Time {
	if c.Now.IsZero() {
		return c.Asked
	}
	return c.Now
}

// NodesWith returns the nodes that have a role, in the cluster's order.
func (c Cluster) NodesWith(role string) []kato.Node {
	var nodes []kato.Node
	for _, n := range c.Nodes {
		if slices.Contains(n.Roles, role) {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// NodeWith returns the first node that has a role.
func (c Cluster) NodeWith(role string) (kato.Node, bool) {
	if nodes := c.NodesWith(role); len(nodes) > 0 {
		return nodes[0], true
	}
	return kato.Node{}, false
}

// Node returns the node with this name, which for an ALS node is its address.
func (c Cluster) Node(name string) (kato.Node, bool) {
	for _, n := range c.Nodes {
		if n.Name() == name {
			return n, true
		}
	}
	return kato.Node{}, false
}

// RequireNode returns a refusal if the cluster has no node with this name. It accepts "", and any name if the nodes are unknown.
func (c Cluster) RequireNode(name string) error {
	if name == "" || !c.HasNodeList() {
		return nil
	}
	if _, ok := c.Node(name); !ok {
		return Refuse(Advise("Its nodes are %s.", prose.List(c.NodeNames())), "the cluster has no node %s", name)
	}
	return nil
}

// RequireListedNode returns a refusal if the cluster has no node with this name, or if alsbot couldn't read its list of nodes.
// Use it where alsbot itself logs in to the node. RequireNode is enough where the address is only passed to kato.
func (c Cluster) RequireListedNode(name string) error {
	if !c.HasNodeList() {
		refusal := Refuse(Advise("Type %s to see why.", c.Command("nodes")),
			"alsbot couldn't read which nodes @%s has, so it works only on the core", c.Name)
		// The refusal blames a missing answer, and not the person's command.
		return Unanswered(*refusal)
	}
	return c.RequireNode(name)
}

// HasNodeList reports whether the cluster's list of nodes could be read. If it couldn't, the survey leaves one node named Core.
func (c Cluster) HasNodeList() bool { return len(c.Nodes) > 0 && c.Nodes[0].Name() != Core }

// CoreIP returns the core as kato names it, or Core if it is not known.
func (c Cluster) CoreIP() string {
	if c.IsHosts() { // No host is the core, not even the only one.
		return Core
	}
	return CoreOf(c.Nodes, c.Host)
}

// CoreOf returns the address of an ALS cluster's main node, the core, as the admin tool kato names it. It prefers the node that matches
// the configured host, then the first with the role primary, then one with a loopback address, then the only node. It returns the
// placeholder Core if there is none. A configured loopback host is the end of a tunnel, and is ignored.
func CoreOf(nodes []kato.Node, host string) string {
	isConfiguredHost := func(n kato.Node) bool { return !kato.IsLoopback(host) && kato.SameName(n.IP, host) }
	isPrimary := func(n kato.Node) bool { return slices.Contains(n.Roles, "primary") }
	isLoopback := func(n kato.Node) bool { return kato.IsLoopback(n.IP) }
	isOnlyNode := func(kato.Node) bool { return len(nodes) == 1 }

	for _, matches := range []func(kato.Node) bool{isConfiguredHost, isPrimary, isLoopback, isOnlyNode} {
		if i := slices.IndexFunc(nodes, matches); i >= 0 {
			return nodes[i].IP
		}
	}
	return Core
}

// CanonicalName returns the one name that alsbot uses for an ALS node that kato knows under several names. A loopback address means
// the cluster's main node, the core. An unknown name is returned as it is.
func (c Cluster) CanonicalName(name string) string {
	for _, n := range c.Nodes {
		// Also contains the node's other names.
		if slices.Contains(n.Also, name) {
			return n.Name()
		}
	}
	// CoreIP returns the placeholder Core if the core's address is unknown.
	if kato.IsLoopback(name) && c.CoreIP() != Core {
		return c.CoreIP()
	}
	return name
}

// Micro reports whether the cluster is a micro cloud: a single node that knows
// itself as 127.0.0.1.
func (c Cluster) Micro() bool {
	return !c.IsHosts() && len(c.Nodes) == 1 && kato.IsLoopback(c.Nodes[0].IP)
}

// StepNode returns the name by which a plan's steps refer to a node. A plain host keeps its name. The main node of ALS becomes the
// placeholder Core, so that its steps use the connection in the config. The result for ALS is never a loopback address, which would
// be the alsbot host.
func (c Cluster) StepNode(name string) string {
	if c.IsHosts() {
		return name
	}
	if name == c.CoreIP() || kato.IsLoopback(name) {
		return Core
	}
	return name
}

// KatoArgv returns the command line that runs the cluster's kato with these arguments.
func (c Cluster) KatoArgv(args ...string) []string {
	path := c.Kato
	if path == "" {
		path = "kato"
	}
	return append([]string{path}, args...)
}

// NodeNames returns the names of all nodes: those of plain hosts, or the addresses of ALS nodes.
func (c Cluster) NodeNames() []string {
	var names []string
	for _, n := range c.Nodes {
		names = append(names, n.Name())
	}
	return names
}

// KatoName names the cluster's kato for people: "kato 3.4.2 (als11)".
func (c Cluster) KatoName() string {
	return strings.TrimSpace("kato " + c.Version + " (" + string(c.Generation) + ")")
}

// Command joins words to a command for alsbot that a person can type, and appends the cluster, as in `restart nginx @prod`.
func (c Cluster) Command(words ...string) Typed {
	words = slices.Clone(words)
	for i, word := range words {
		// The masking of secrets in messages would take "token:" in a systemd unit such as vault@token:a for the label of a secret,
		// and hide the rest. NoLabel prevents that.
		if unitPattern.MatchString(word) {
			words[i] = shell.NoLabel(word)
		}
	}

	command := strings.Join(words, " ")
	if c.Name != "" {
		command += " @" + c.Name
	}
	return Typed(command)
}

// Readability says whether alsbot can read the output of one command or file on a cluster's core.
type Readability struct {
	Source string // a command, or a file
	// Problem says why alsbot can't read the answer; "" if it can.
	Problem string
	// Consequence says, as a sentence, what follows if alsbot can't read the answer.
	Consequence string
	Output      []byte
}

// IsALSVersion reports whether a version is a number of ALS (1.x), and not one of Stackato.
func IsALSVersion(version string) bool { return strings.HasPrefix(version+".", "1.") }

// TitleTime returns a start time for a title, in the cluster's zone: "Sat 2 Jan 02:00 CET".
func (c Cluster) TitleTime(t time.Time) string {
	return t.In(c.Location()).Format("Mon 2 Jan 15:04 MST")
}

// Agent is the monitoring agent that the config describes.
type Agent struct {
	Key     bool     `json:"key"` // whether the config has a license key; the key itself is never here
	Package string   `json:"package,omitempty"`
	Source  string   `json:"source,omitempty"`
	Install []string `json:"install,omitempty"` // commands, run as root
	Config  string   `json:"config,omitempty"`  // the file on the node that gets the key
	Start   string   `json:"start,omitempty"`
	Process string   `json:"process,omitempty"`
}

// NamedNode returns the node that a request is about: the one that --node names, or else the cluster's only node. It returns a
// refusal if the cluster has several nodes and the request names none.
func (r Request) NamedNode(c Cluster) (string, error) {
	switch {
	case r.Has(FlagNode):
		if err := c.RequireListedNode(r.Flag(FlagNode)); err != nil {
			return "", err
		}
		return r.Flag(FlagNode), nil
	case len(c.Nodes) > 1:
		return "", Refuse(AskForNode(r, c.NodeNames()), "the cluster has %d nodes", len(c.Nodes))
	}

	if c.IsHosts() && len(c.Nodes) == 1 {
		return c.Nodes[0].Name(), nil
	}
	// ALS has at most one known node here, which is its main node, the core.
	return c.CoreIP(), nil
}

// AskForNode returns the advice for a request that lacks --node. If there are only a few nodes, each gets a button that repeats the
// request with that node. The advice is marked to say that the unchanged command would be refused again.
func AskForNode(r Request, nodes []string) Advice {
	if len(nodes) > MaxOffers {
		return Advise("Add --node, with one of %s.", prose.List(nodes)).NeedingOtherWords()
	}

	var commands []Typed
	for _, node := range nodes {
		withNode := r
		withNode.Flags = map[string][]string{FlagNode: {node}}
		maps.Copy(withNode.Flags, r.Flags)
		commands = append(commands, Typed(withNode.Command()))
	}

	return OfferTo("choose one", commands...).NeedingOtherWords()
}

// NodeName returns how a sentence names a node: by its name or address, or as "the core".
var NodeName = kato.NodeName

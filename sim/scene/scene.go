// Package scene starts a simulated cluster and a simulated workspace, and
// writes an alsbot config for both. The demo and the script tests use it.
package scene

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"alsbot/sim/node"
	"alsbot/sim/workspace"
)

// These are the people and channels of a scene.
const (
	Ann = "U0ANN" // operator
	Bob = "U0BOB" // approver
	Cat = "U0CAT" // approver
	Dan = "U0DAN" // viewer
	Gus = "U0GUS" // a guest, with Options.Outsiders
	Sue = "U0SUE" // of another organization, with Options.Outsiders

	Prod      = "C0PROD"
	Approve   = "C0APPROVE"
	Elsewhere = "C0ELSE" // belongs to no cluster
	Fresh     = "C0FRESH"
	Web       = "C0WEB"

	Filesystem = "10.0.0.11" // the node with the filesystem role
)

// People maps first names to user IDs.
var People = map[string]string{"ann": Ann, "bob": Bob, "cat": Cat, "dan": Dan, "gus": Gus, "sue": Sue}

// Options describes a scene.
type Options struct {
	Dir     string // absolute; holds everything
	Profile string // kato's profile; see package node
	Version string // kato's version; the default is the profile's
	Shape   string // shape of patch status; the default is the profile's
	Foreign bool   // kato prints its invented layouts in a second style
	User    string // the system user; default helion
	// Nodes are those of the first cluster. The default is node.Four, and others have to include Filesystem.
	Nodes []node.Spec
	// Fresh adds a second cluster, @fresh, that isn't set up yet and has no
	// rabbit role. Its nodes know the first cluster's core as OldCore.
	Fresh bool
	// Stages adds @staging, which needs no approval, and @prod-us, each with its channel. The group @production has @prod and @prod-us.
	Stages bool
	// Web adds the cluster @web of three plain hosts, with the channel #web. OnlyWeb makes it the only cluster.
	Web, OnlyWeb bool
	// Sources gives the plain hosts the key WebSources.
	Sources bool
	// Database gives @web the database Shop, and sources for that database and for the files. It needs Web or OnlyWeb.
	Database bool
	// Stacks gives some plain hosts stacks of Docker Compose, and all of them a source for stacks. It needs Web or OnlyWeb.
	Stacks bool
	// WebSize gives @web another number of hosts.
	WebSize int
	// WebStaging adds @web-staging, which has one plain host, needs no approval, and undoes a bad update by itself.
	// As in the README, #web is then the channel of both clusters, and of their approvals.
	WebStaging bool
	// Outsiders adds a guest and a person of another organization, who are in
	// every group.
	Outsiders bool
	Crowd     int    // more viewers, from U0CROWD0 on
	Mode      string // socket (the default) or http
	Listen    string // address of the workspace; default 127.0.0.1:0
	Pace      time.Duration
	Reads     string // who sees what a read finds: channel (default) or private
	Extra     string // YAML appended to the config: more top-level keys
	// Suggest, Controls, Hints and Paths apply to the page.
	Suggest  func(string) []workspace.Suggestion
	Controls []workspace.Control
	Hints    []string
	Paths    []workspace.Path
	// HTTP is the address on which the bot listens in http mode.
	HTTP string
	// Patience is how long Slack waits for an acknowledgement, and how long a
	// trigger is valid. The default is Slack's 3 s.
	Patience time.Duration
}

// Scene is a running scene.
type Scene struct {
	Cluster   *node.Cluster // the first cluster: @prod, or @web with Options.OnlyWeb
	Web       *node.Cluster // nil without Options.Web and Options.OnlyWeb
	Fresh     *node.Cluster // nil without Options.Fresh
	Staging   *node.Cluster // nil without Options.Stages
	ProdUS    *node.Cluster // nil without Options.Stages
	Fleet     *node.Cluster // nil before AddFleet
	Workspace *workspace.Workspace
	Config    string // path of the bot's config
	Dir       string

	WebStaging *node.Cluster // nil without Options.WebStaging
}

// Start starts the cluster and the workspace and writes the config.
func Start(o Options) (_ *Scene, err error) {
	s := &Scene{Dir: o.Dir, Config: filepath.Join(o.Dir, "config.yaml")}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Close())
		}
	}()
	if err := s.nodes(o); err != nil {
		return nil, err
	}
	if o.Database {
		if err := s.createShop(); err != nil {
			return nil, err
		}
	}
	if o.Stacks {
		if err := s.startStacks(); err != nil {
			return nil, err
		}
	}
	if o.Listen == "" {
		o.Listen = "127.0.0.1:0"
	}
	s.Workspace = workspace.New(Cast(o))
	if err := s.Workspace.Start(o.Listen); err != nil {
		return nil, err
	}
	if err := os.WriteFile(s.Config, []byte(s.yaml(o)), 0o600); err != nil {
		return nil, fmt.Errorf("writing the scene's config: %w", err)
	}
	return s, nil
}

// OldCore is the name of the first cluster's core on the nodes of the second.
const OldCore = "old-core.example.com"

// nodes starts the clusters.
func (s *Scene) nodes(o Options) (err error) {
	if o.WebStaging {
		if err := s.startWebStaging(o); err != nil {
			return err
		}
	}
	if o.Web || o.OnlyWeb {
		web := node.Options{Dir: filepath.Join(o.Dir, "web"), Hosts: true, Pace: o.Pace}
		for i := range o.WebSize {
			web.Nodes = append(web.Nodes, node.Spec{IP: fmt.Sprint("web", i+1)})
		}
		if s.Web, err = node.Start(web); err != nil || o.OnlyWeb {
			s.Cluster = s.Web
			return err
		}
	}
	n := node.Options{Dir: filepath.Join(o.Dir, "nodes"), Profile: o.Profile, Version: o.Version, Shape: o.Shape, User: o.User,
		Pace: o.Pace, Foreign: o.Foreign, Nodes: o.Nodes}
	if s.Cluster, err = node.Start(n); err == nil && o.Stages {
		err = s.startStages(n)
	}
	if err != nil || !o.Fresh {
		return err
	}
	if s.Fresh, err = node.Start(FreshNodes(n, filepath.Join(o.Dir, "fresh"))); err != nil {
		return err
	}
	return s.Fresh.Know(OldCore, s.Cluster, true, true)
}

// FreshNodes describes the second cluster, in a directory of its own, by the options of the first.
func FreshNodes(n node.Options, dir string) node.Options {
	n.Dir, n.Fresh = dir, true
	n.Nodes = []node.Spec{
		{IP: "10.0.1.10", Roles: []string{"base", "primary", "controller", "router"}},
		{IP: "10.0.1.11", Roles: []string{"base", "filesystem", "mysql", "postgresql", "memcached", "redis"}},
		{IP: "10.0.1.12", Roles: []string{"base", "dea"}},
	}
	return n
}

// Cast returns the people and channels of the workspace.
func Cast(o Options) workspace.Options {
	w := workspace.Options{
		Users: []workspace.User{
			{ID: Ann, Name: "ann", RealName: "Ann Operator", Title: "operator"},
			{ID: Bob, Name: "bob", RealName: "Bob Approver", Title: "approver"},
			{ID: Cat, Name: "cat", RealName: "Cat Approver", Title: "approver"},
			{ID: Dan, Name: "dan", RealName: "Dan Viewer", Title: "viewer"},
		},
		Groups: []workspace.Group{
			{ID: "S0OPS", Handle: "ops", Members: []string{Ann}},
			{ID: "S0LEADS", Handle: "leads", Members: []string{Bob, Cat}},
		},
		Channels: []workspace.Channel{
			{ID: Prod, Name: "prod", Topic: "the production cluster"},
			{ID: Approve, Name: "approvals", Topic: "what waits for a second person"},
			{ID: Elsewhere, Name: "random"},
		},
		BotToken: "xoxb-scene", AppToken: "xapp-scene", SigningSecret: "scene-signing-secret",
		AckTimeout: o.Patience, TriggerLife: o.Patience,
		Suggest: o.Suggest, Controls: o.Controls, Hints: o.Hints, Paths: o.Paths,
	}
	for i := range o.Crowd {
		w.Users = append(w.Users, workspace.User{ID: fmt.Sprint("U0CROWD", i), Name: fmt.Sprint("viewer", i)})
	}
	if o.Outsiders {
		w.Users = append(w.Users, workspace.User{ID: Gus, Name: "gus", RealName: "Gus Guest", Title: "guest", Guest: true},
			workspace.User{ID: Sue, Name: "sue", RealName: "Sue Stranger", Title: "other organization", Team: "T0ELSE"})
		for i := range w.Groups {
			w.Groups[i].Members = append(w.Groups[i].Members, Gus, Sue)
		}
	}
	if o.Stages {
		w.Channels = slices.Insert(w.Channels, 1, stageChannels...)
	}
	if o.Fresh {
		w.Channels = append(w.Channels, workspace.Channel{ID: Fresh, Name: "fresh", Topic: "the cluster that is to take over"})
	}
	if o.Web || o.OnlyWeb {
		w.Channels = append(w.Channels, workspace.Channel{ID: Web, Name: "web", Topic: "three plain Ubuntu hosts"})
	}
	if o.WebStaging {
		w.Channels[len(w.Channels)-1].Topic = "plain Ubuntu hosts: @web and @web-staging"
	}
	if o.Mode == "http" {
		w.AppToken, w.RequestURL = "", "http://"+o.HTTP
	}
	return w
}

func (s *Scene) yaml(o Options) string {
	var b strings.Builder
	w := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	w("slack:\n  bot_token: xoxb-scene\n  api_url: %s", s.Workspace.APIURL())
	if o.Mode == "http" {
		w("  mode: http\n  signing_secret: scene-signing-secret\nhttp: {listen: %s}", o.HTTP)
	} else {
		w("  mode: socket\n  app_token: xapp-scene")
	}
	w("admin: {listen: \"127.0.0.1:0\", socket: %s}", filepath.Join(s.Dir, "alsbot.sock"))
	w("store: {path: %s}", filepath.Join(s.Dir, "alsbot.db"))
	w("access: {viewer: [\"*\"], operator: [S0OPS], approver: [S0LEADS]}")
	if o.Stages {
		w("defaults: {approvals: %s, reads: %s}", Approve, cmp.Or(o.Reads, "channel"))
		w("groups: {production: [prod, prod-us]}")
	}
	w("clusters:")
	one := func(name, channel string, c *node.Cluster) {
		w("  - name: %s\n    core: %s\n    user: %s", name, c.Addr(c.Core), c.User)
		w("    identity_file: %s\n    known_hosts: %s", c.IdentityFile, c.KnownHosts)
		w("    channel: %s", channel)
		if !o.Stages {
			w("    approvals: %s\n    reads: %s", Approve, cmp.Or(o.Reads, "channel"))
		}
		w("    addresses:")
		for ip, addr := range c.Addresses() {
			w("      %s: %s", ip, addr)
		}
	}
	if s.Staging != nil { // It stands first, so that a change on @all begins there.
		one("staging", Staging, s.Staging)
		w("    approval: {effects: []}")
	}
	if !o.OnlyWeb {
		one("prod", Prod, s.Cluster)
		w("    backup: {directory: %s}", s.Cluster.Path(Filesystem, "/mnt/nas"))
	}
	if s.ProdUS != nil {
		one("prod-us", ProdUS, s.ProdUS)
	}
	if s.Fresh != nil {
		one("fresh", Fresh, s.Fresh)
	}
	sources := ""
	if o.Sources {
		sources = WebSources
	}
	if o.Stacks {
		sources = withStacks(sources)
	}
	if s.WebStaging != nil {
		b.WriteString(hostsConfig("web-staging", "web", s.WebStaging, Web) + sources)
		w("    reads: %s\n    approvals: %s\n    approval: {effects: []}\n    os: {on_failure: undo}", cmp.Or(o.Reads, "channel"), Web)
	}
	if o.Database {
		sources = sourcesWithShop
	}
	if o.Database && o.Stacks {
		sources = withStacks(sources)
	}
	if s.Web != nil {
		b.WriteString(WebConfig(s.Web, Web) + sources)
		w("    reads: %s", cmp.Or(o.Reads, "channel"))
		if o.WebStaging {
			w("    approvals: %s", Web)
		} else if !o.OnlyWeb {
			w("    approvals: %s", Approve)
		}
	}
	b.WriteString(o.Extra)
	return b.String()
}

// WebSources is a further key for WebConfig. It backs up a directory that each simulated host has for itself.
const WebSources = "    backup: {sources: [{paths: [/srv/shop]}]}\n"

// WebConfig returns the entry of @web in a config's list of clusters. More keys may follow, indented by four spaces.
// A drained host has the file draining in its user's home. A host is healthy unless it has the fault unhealthy.
func WebConfig(c *node.Cluster, channel string) string { return hostsConfig("web", "web", c, channel) }

// hostsConfig is WebConfig for any cluster of plain hosts, which all have the same role.
func hostsConfig(cluster, role string, c *node.Cluster, channel string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "  - name: %s\n    kind: hosts\n    user: %s\n    channel: %s\n", cluster, c.User, channel)
	fmt.Fprintf(&b, "    identity_file: %q\n    known_hosts: %q\n    hosts:\n", c.IdentityFile, c.KnownHosts)
	for _, name := range slices.Sorted(maps.Keys(c.Addresses())) {
		fmt.Fprintf(&b, "      - {name: %s, address: %q, roles: [%s]}\n", name, c.Addr(name), role)
	}
	return b.String() + `    roll:
      drain: [{name: leave the pool, run: [touch, draining]}]
      healthy: [{name: nginx runs, run: [systemctl, is-active, nginx], patience: 5s}]
      undrain: [{name: join the pool, run: [rm, -f, draining]}]
      observe: 1s # This shortens each roll: the default is 30s.
`
}

// Close ends the cluster and the workspace. The directory stays.
func (s *Scene) Close() error {
	var errs []error
	if s.Workspace != nil {
		errs = append(errs, s.Workspace.Close())
	}
	for _, c := range []*node.Cluster{s.Cluster, s.Fresh, s.Web, s.Staging, s.ProdUS, s.Fleet, s.WebStaging} {
		if c != nil {
			errs = append(errs, c.Close())
		}
	}
	return errors.Join(errs...)
}

package week

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"alsbot/sim/bubble"
	"alsbot/sim/scene"
)

// The files that begin with "fleet" play the weeks of a team with several clusters. @prod is an ALS cluster. @eu and @us have one
// plain host each, and @web has both of those hosts, so its rules and freezes hold for them too.
const (
	prod = "prod"
	eu   = "eu"
	us   = "us"
	web  = "web"
)

var (
	fleetClusters = []string{eu, prod, us} // People work on these.
	hostOf        = map[string]string{eu: "web1", us: "web2"}
)

// The changes of a fleet are procedures, which every kind of cluster has. Each makes a file with the name of its run.
const (
	bounce = "bounce"
	mark   = "mark"
)

var effectOf = map[string]string{bounce: "restart", mark: "change"}

// rules are the keys of `approval`.
type rules struct {
	effects             string // separated by commas
	quorum              int
	self, reason, glass bool
}

func (r rules) guards(command string) bool { return strings.Contains(r.effects, effectOf[command]) }

func (r rules) String() string {
	glass := ""
	if r.glass {
		glass = "restart"
	}
	return fmt.Sprintf("{effects: [%s], quorum: %d, self: %t, reason: %t, break_glass: [%s]}", r.effects, r.quorum, r.self, r.reason, glass)
}

// loosest are the rules that add nothing to those of another name of the same machine.
var loosest = rules{quorum: 1, self: true, glass: true}

// fleetSettings are alsbot's config as the test knows it.
type fleetSettings struct {
	rules   map[string]rules    // by cluster; @web has the general rules
	members map[string][]string // by group
	nightly string              // the group of the nightly schedule
}

// rulesOf returns the rules that must hold on a cluster.
func (s fleetSettings) rulesOf(cluster string) rules {
	own, twin := s.rules[cluster], s.rules[web]
	if cluster == prod {
		return own
	}
	return rules{own.effects + "," + twin.effects, max(own.quorum, twin.quorum), own.self && twin.self, own.reason || twin.reason,
		own.glass && twin.glass}
}

func (s fleetSettings) clone() fleetSettings {
	return fleetSettings{maps.Clone(s.rules), maps.Clone(s.members), s.nightly}
}

func (s fleetSettings) String() string {
	return fmt.Sprintf("the rules %v, the groups %v, and a schedule on @%s", s.rules, s.members, s.nightly)
}

// nightHour is when the schedule of a fleet is due, in UTC.
const nightHour = 3

// config returns the config of a fleet whose procedures make their files below dir.
func (s fleetSettings) config(b *bubble.Bubble, dir string) bubble.Config {
	var more strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&more, format+"\n", args...) }
	for _, name := range []string{eu, us} {
		line("  - {name: %s, kind: hosts, hosts: [{name: %[1]s-1, address: %q}], approval: %s}", name, b.Web.Addr(hostOf[name]), s.rules[name])
	}
	line("defaults: {user: %s, identity_file: %q, known_hosts: %q, channel: %s, approvals: %s, reads: channel, kato: kato}",
		b.Web.User, b.Web.IdentityFile, b.Web.KnownHosts, scene.Prod, scene.Approve)
	line("watch: {every: 0s}\napproval: %s\ngroups:", s.rules[web])
	for _, group := range slices.Sorted(maps.Keys(s.members)) {
		line("  %s: [%s]", group, strings.Join(s.members[group], ", "))
	}
	line("procedures:")
	for _, name := range []string{bounce, mark} {
		line(`  - {name: %s, summary: make a file, effect: %s, clusters: [%s], steps: [{name: make, run: [touch, "%s/{CLUSTER}/{RUN}"]}],`,
			name, effectOf[name], strings.Join(fleetClusters, ", "), dir)
		line(`     verify: [{name: find, run: [ls, "%s/{CLUSTER}/{RUN}"]}]}`, dir)
	}
	line("schedules: [{name: nightly, cluster: %s, cron: 0 %d * * *, command: %s, catch_up: 1h}]", s.nightly, nightHour, mark)
	return bubble.Config{Cluster: "approval: " + s.rules[prod].String(), More: more.String()}
}

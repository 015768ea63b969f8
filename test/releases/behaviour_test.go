//go:build full

package releases

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"alsbot/sim/faraway"
	"alsbot/sim/loopback"
	"alsbot/sim/node"
	"alsbot/sim/scene"
)

// A new installation behaves as one of the last release did: in its JSON, its exit statuses, its routes and its defaults.
func TestBehaviourStays(t *testing.T) {
	now := behaviourOf(t, program, text(t, "../../config.example.yaml"))
	now.defaults(t, todaysDefaults(t))
	for _, fact := range lines(t, filepath.Join(lastRelease, "behaviour.txt")) {
		if !now[fact] {
			t.Errorf("no longer so: %s", fact)
		}
	}
	t.Run("documented", func(t *testing.T) { now.coverDocuments(t) })
}

// unverified is a procedure that changes something and has no proof of its effect, so its runs end as unconfirmed.
const unverified = `procedures:
  - {name: leave note, summary: leave a note, effect: change, steps: [{name: write it, on: core, run: ["true"]}]}
`

// severalClusters has the keys that came with groups. The caller fills in the hour of the schedule: the daily report has to list
// the schedule as coming, and it must not run during the test.
const severalClusters = `groups: {both: [prod, fresh]}
defaults: {approval: {effects: []}}
schedules: [{name: later, cluster: both, cron: "0 %d * * *", timezone: UTC, command: maintenance off}]
`

// behaviourOf starts a program with a new store, uses it as people and their scripts do, and returns what they can rely on.
// example is the program's config.example.yaml, which tells what features it has.
func behaviourOf(t *testing.T, program, example string) facts {
	t.Helper()
	takePlace(t)
	s, f := &stage{t: t, program: program, http: loopback.Free(t)}, facts{}
	options := scene.Options{Dir: place, Profile: node.ALS13, Patience: patience, Fresh: true, Mode: "http", HTTP: s.http}
	if strings.Contains(example, "\nprocedures:") {
		options.Extra = unverified
	}
	hasGroups := strings.Contains(example, "\ngroups:")
	if hasGroups {
		options.Extra += fmt.Sprintf(severalClusters, faraway.Hour())
	}
	var err error
	s.Scene, err = scene.Start(options)
	s.check(err)
	t.Cleanup(s.close)
	admin := loopback.Free(t)
	s.editConfig(`"127.0.0.1:0"`, admin)
	for range 2 { // a key that the first release doesn't have
		s.editConfig("    reads: channel\n", "")
	}
	if hasGroups {
		s.editConfig("  - name: prod\n", "  - name: prod\n    approval: {effects: [restart, destroy]}\n")
	}
	s.start()
	if hasGroups {
		s.runsOnSeveralClusters(f)
	}
	export := s.runsOfEveryEnd(f)
	s.slackRoutes(f)
	s.routes(f, admin)
	s.reports(f, export)
	if strings.Contains(example, "\n  mention:") {
		s.problemsWithEveryField(f)
	}
	s.end()
	if hasGroups {
		s.changesAfterARename(f)
	}
	if help, _ := s.cli("--help"); strings.Contains(help, "replicas") {
		s.editConfig("alsbot.db", "replica.db") // the kept head of the first store doesn't match an empty etcd
		s.useEtcd()
		s.start()
		s.observe(f, "replicas")
	}
	return f
}

// runsOfEveryEnd makes runs that between them have every documented field. It returns the ID of an export.
func (s *stage) runsOfEveryEnd(f facts) (export string) {
	s.check(s.Cluster.Update(func(st *node.State) { st.ExportSize = 2 << 10 }))
	s.observe(f, "do", "export cluster @prod")
	for _, r := range s.runs() {
		if strings.HasPrefix(r.Text, "export cluster") {
			export = r.ID
		}
	}
	s.observe(f, "do", "leave note @prod")
	s.approvedRun()
	s.check(s.Fresh.SetRole("10.0.1.12", "dea", "FATAL")) // a concern with a next step
	s.observe(f, "do", "status @fresh")
	s.check(s.Fresh.Fault("missing", "yes")) // without kato a run fails, and the daily report has something unread
	s.observe(f, "do", "patch status @fresh")
	s.cli("do", "export cluster --at 'in 2h' @prod", "--wait=false") // for the field at; early releases refuse it
	s.await("every run to be planned", func() bool {
		return !slices.ContainsFunc(s.runs(), func(r record) bool { return r.State == "planned" })
	})
	return export
}

// problemsWithEveryField lists a role that is down behind a lost contact, which is muted.
func (s *stage) problemsWithEveryField(f facts) {
	s.check(s.Cluster.SetRole("10.0.0.12", "dea", "FATAL"))
	s.cli("do", "status @prod")
	s.observe(f, "problems")
	_, status := s.cli("nagios", "roles", "--cluster", "prod")
	f.add("nagios roles with a role that is down ends with %d", status)

	s.check(s.Cluster.Fault("down@10.0.0.10", "yes"))
	s.cli("do", "status @prod")
	s.observe(f, "do", "mute cluster:contact --for 1d @prod")
	s.observe(f, "problems")
	s.check(s.Cluster.Fault("down@10.0.0.10", ""))
	s.check(s.Cluster.SetRole("10.0.0.12", "dea", "RUNNING"))
}

// runsOnSeveralClusters makes a read and a change on a group, and shows that each cluster has its own rules of approval.
func (s *stage) runsOnSeveralClusters(f facts) {
	s.observe(f, "do", "patch status @both")
	s.observe(f, "do", "patch install --no-restart @both")
	if _, status := s.cli("do", "restart router @fresh"); status == 0 {
		f.add("a cluster gets the keys of defaults")
	}
	s.pressCancel(s.say(scene.Ann, scene.Prod, "/als restart dea @prod")) // fails the test unless the run waits for approval
	f.add("a cluster's own approval overrides defaults")
}

// changesAfterARename lists the changes with a running bot and without one, after a cluster has got a new name.
func (s *stage) changesAfterARename(f facts) {
	s.editConfig("  - name: fresh\n", "  - name: renamed\n    formerly: fresh\n")
	s.editConfig("[prod, fresh]", "[prod, renamed]")
	s.start()
	s.observe(f, "changes", "--since", "30d", "@both")
	s.observe(f, "changes", "--csv")
	s.end()
	s.observeAs(f, "changes without a bot", "changes")
}

// approvedRun makes a run that has an approver.
func (s *stage) approvedRun() {
	id := s.say(scene.Ann, scene.Prod, "/als restart router @prod")
	s.approve(id)
	s.await("the approved run to end", func() bool {
		return slices.ContainsFunc(s.runs(), func(r record) bool { return r.ID == id && r.State == "succeeded" })
	})
}

// reports runs the commands that only read.
func (s *stage) reports(f facts, export string) {
	for _, args := range [][]string{
		{"version"}, {"check"}, {"trust", "prod"}, {"runs"}, {"do", "runs"}, {"daily"}, {"do", "daily"}, {"audit", "verify"}, {"changes"},
		{"output", "nonsense"}, {"do", "nonsense"},
	} {
		s.observe(f, args...)
	}
	s.observeAs(f, "output RUN", "output", export)
	commands := filepath.Join(s.Cluster.Home(scene.Filesystem), ".alsbot/runs")
	known, err := filepath.Glob(filepath.Join(commands, export+"-*"))
	if err != nil || len(known) == 0 {
		s.t.Fatalf("the export has left no command on its node: %v", err)
	}
	s.check(os.CopyFS(filepath.Join(commands, "zzzzzzzzzz-1"), os.DirFS(known[0]))) // a command that the store doesn't know
	s.observe(f, "reconcile")
}

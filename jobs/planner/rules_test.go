package planner

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/runs"
	"alsbot/jobs/policy"
)

func isRefusal(err error) bool {
	_, ok := errors.AsType[*model.Refusal](err)
	return ok
}

func TestWhichRejectionApproversAreWarnedOf(t *testing.T) {
	bob, cat := runs.Vote{By: runs.Principal{ID: "bob"}}, runs.Vote{By: runs.Principal{ID: "cat"}}
	decision := func(id string, state runs.State, isIdentical bool) otherDecision {
		return otherDecision{Vote: bob, run: runs.Run{ID: id, State: state}, identical: isIdentical}
	}
	rejected, approved := decision("same", runs.Rejected, true), decision("same", runs.Succeeded, true)
	otherRejected, otherApproved := decision("other", runs.Rejected, false), decision("other", runs.Succeeded, false)

	for _, tt := range []struct {
		name        string
		newestFirst []otherDecision
		votes       []runs.Vote
		warnsOf     string
		voidsVotes  bool
	}{
		{"nothing was decided", nil, nil, "", false},
		{"the same request was rejected", []otherDecision{rejected}, nil, "same", true},
		{"it was approved since", []otherDecision{approved, rejected}, nil, "", false},
		{"only a similar one was approved since", []otherDecision{otherApproved, rejected}, nil, "same", true},
		{"a similar one was rejected last", []otherDecision{otherRejected, approved}, nil, "other", false},
		{"a similar one was rejected earlier", []otherDecision{otherApproved, otherRejected}, nil, "", false},
		{"the only approver is the one who rejected it", []otherDecision{rejected}, []runs.Vote{bob}, "same", false},
		{"another approver doesn't know of it", []otherDecision{rejected}, []runs.Vote{cat}, "same", true},
		{"one of two approvers doesn't", []otherDecision{rejected}, []runs.Vote{bob, cat}, "same", true},
	} {
		warnsOf, voidsVotes := "", false
		for _, warning := range rejectionWarning(tt.newestFirst, tt.votes) {
			warnsOf, voidsVotes = warning.Subjects[0], !warning.Volatile
		}
		if warnsOf != tt.warnsOf || voidsVotes != tt.voidsVotes {
			t.Errorf("%s: the warning is about %q, and voids approvals: %t", tt.name, warnsOf, voidsVotes)
		}
	}
}

func TestWhichRunsCanBeUndone(t *testing.T) {
	patch := model.Request{Operation: "os patch", Cluster: "web"}
	for _, tt := range []struct {
		name      string
		run       runs.Run
		isVisible bool
		want      bool
	}{
		{"a patch that succeeded", runs.Run{Request: patch, State: runs.Succeeded}, true, true},
		{"a patch that failed", runs.Run{Request: patch, State: runs.Failed}, true, true},
		{"a patch that is running", runs.Run{Request: patch, State: runs.Running}, true, false},
		{"a patch that the person may not see", runs.Run{Request: patch, State: runs.Succeeded}, false, false},
		{"a patch of a group", runs.Run{Request: model.Request{Operation: "os patch", Group: "all"}, State: runs.Succeeded}, true, false},
		{"a reboot", runs.Run{Request: model.Request{Operation: "os reboot", Cluster: "web"}, State: runs.Succeeded}, true, false},
	} {
		if err := requireUpdate("k3v9t2m7xq", tt.run, tt.isVisible, "os patch", model.Advice{}); isRefusal(err) == tt.want {
			t.Errorf("%s: got the error %v", tt.name, err)
		}
	}
}

func TestHowFarAnUndoOfTwoRunsGoesBack(t *testing.T) {
	later := changelog.Package{Name: "shop", Old: "2", New: "3"}
	cron := changelog.Package{Name: "cron", Old: "1", New: "2"}
	for _, tt := range []struct {
		name    string
		earlier changelog.Package
		want    []string
	}{
		{"another package goes back too", cron, []string{"shop 2", "cron 1"}},
		{"two steps of one package become one", changelog.Package{Name: "shop", Old: "1", New: "2"}, []string{"shop 1"}},
		{"somebody else updated it in between", changelog.Package{Name: "shop", Old: "0", New: "1"}, []string{"shop 2"}},
	} {
		var got []string
		for _, p := range withEarlier([]changelog.Package{later}, tt.earlier) {
			got = append(got, p.Name+" "+p.Old)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestWhichOperationsAClusterHas(t *testing.T) {
	als := config.Cluster{Name: "prod"}
	hosts := config.Cluster{Name: "web", Kind: config.KindHosts}
	withSources := hosts
	withSources.Backup.Sources = []config.Source{{Paths: []string{"/etc"}}}
	procedure := model.Operation{Kinds: model.OnBoth, Clusters: []string{"web"}}

	for _, tt := range []struct {
		name      string
		operation model.Operation
		cluster   config.Cluster
		want      bool
	}{
		{"an operation of ALS on ALS", model.Operation{}, als, true},
		{"an operation of ALS on hosts", model.Operation{}, hosts, false},
		{"a backup with backup.sources", hostbackup.Take, withSources, true},
		{"a backup without backup.sources", hostbackup.Take, hosts, false},
		{"a restore without backup.sources, as on staging", hostbackup.Restore, hosts, true},
		{"a procedure on its cluster", procedure, hosts, true},
		{"a procedure on another cluster", procedure, als, false},
	} {
		if err := RequireOperation(tt.operation, tt.cluster); isRefusal(err) == tt.want {
			t.Errorf("%s: got the error %v", tt.name, err)
		}
	}
}

// A run on a group leaves out a machine that it has already worked on under another name, if the work is the same.
func TestWhenTwoNamesOfAMachineGetTheSameWork(t *testing.T) {
	clusterWithRole := func(name, role string) config.Cluster {
		return config.Cluster{Name: name, Kind: config.KindHosts, Hosts: []config.Host{{Name: "host1", Roles: []string{role}}}}
	}
	onAll, onRole := []config.Step{{On: "all"}}, []config.Step{{On: "role:app"}}

	for _, tt := range []struct {
		name      string
		procedure config.Procedure
		otherRole string
		want      bool
	}{
		{"a built-in operation", config.Procedure{Name: "another", Steps: onRole}, "db", true},
		{"steps on all hosts", config.Procedure{Name: "deploy", Steps: onAll}, "db", true},
		{"a step that produces a backup", config.Procedure{Name: "deploy", Steps: []config.Step{{On: "all", Produces: "dump"}}}, "app",
			false},
		{"a roll by role, with the same roles", config.Procedure{Name: "deploy", Steps: onRole, Roll: true}, "app", true},
		{"a roll by role, with other roles", config.Procedure{Name: "deploy", Steps: onRole, Roll: true}, "db", false},
		{"steps by role without a roll", config.Procedure{Name: "deploy", Steps: onRole}, "app", false},
	} {
		p := Planner{Config: &config.Config{Procedures: []config.Procedure{tt.procedure},
			Clusters: []config.Cluster{clusterWithRole("web", "app"), clusterWithRole("shop", tt.otherRole)}}}

		got := p.isSameWork("deploy", machine.Name{Cluster: "web", Node: "host1"}, machine.Name{Cluster: "shop", Node: "host1"})

		if got != tt.want {
			t.Errorf("%s: got %t", tt.name, got)
		}
	}
}

// Whoever can write to a location of copies may have planted a file that `alsbot recover` has adopted.
func TestWhoMayLoadAnAdoptedBackup(t *testing.T) {
	for _, tt := range []struct {
		name        string
		adoptedFrom string
		by          runs.Principal
		effect      model.Effect
		want        []model.Level
	}{
		{"alsbot's own backup needs no warning", "", runs.Principal{Source: runs.FromSlack}, model.Change, nil},
		{"a person, with the approval of a restore", "/copies", runs.Principal{Source: runs.FromSlack}, model.Destroy,
			[]model.Level{model.Warn}},
		{"a person, without it", "/copies", runs.Principal{Source: runs.FromSlack}, model.Change, []model.Level{model.Stop}},
		{"a schedule", "/copies", runs.Principal{Source: runs.FromSchedule}, model.Destroy, []model.Level{model.Stop}},
	} {
		c := model.Cluster{Name: "web", Kind: model.HostsCluster}
		c.History.Archives = []backups.Archive{{Run: "b1", Cluster: "web", Node: "db1", Path: "/backups/b1", SHA256: "ab", File: "shop",
			Source: &source.Part{Kind: source.MariaDB, Database: "shop"}, Verdict: backups.Verified, AdoptedFrom: tt.adoptedFrom}}
		r := runs.Run{By: tt.by, Effect: tt.effect, Request: model.Request{Operation: hostbackup.Restore.Name, Cluster: "web",
			Args: []string{"b1"}}}
		p := Planner{Rules: policy.Rules{Config: &config.Config{}}}
		var plan model.Plan

		p.guardAdopted(hostbackup.Restore, r, c, &plan)

		var got []model.Level
		for _, finding := range plan.Findings {
			got = append(got, finding.Level)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: the findings are %+v", tt.name, plan.Findings)
		}
	}
}

// A check that ran beside the survey needn't run again, if it read the same in the same way.
func TestWhichEarlyCheckAnswersAnother(t *testing.T) {
	early := model.Step{Key: "status", Node: "web1", Argv: strings.Fields("kato status")}
	for _, tt := range []struct {
		name   string
		change func(*model.Step)
		want   bool
	}{
		{"the same", func(*model.Step) {}, true},
		{"with another time limit", func(s *model.Step) { s.Limit = time.Hour }, true},
		{"under another key", func(s *model.Step) { s.Key = "roles" }, false},
		{"on another node", func(s *model.Step) { s.Node = "web2" }, false},
		{"with another command", func(s *model.Step) { s.Argv = strings.Fields("kato status --all") }, false},
		{"one that may fail", func(s *model.Step) { s.Tolerate = true }, false},
		{"one that has to come last", func(s *model.Step) { s.Last = true }, false},
	} {
		check := early
		tt.change(&check)
		if got := indexOf([]model.Step{early}, check) >= 0; got != tt.want {
			t.Errorf("%s: got %t", tt.name, got)
		}
	}
}

func TestWhichOperationsLoadABackup(t *testing.T) {
	for _, tt := range []struct {
		name      string
		operation model.Operation
		want      bool
	}{
		{"a restore", hostbackup.Restore, true},
		{"one that only keeps backups", model.Operation{Archives: true, Purpose: model.KeepsBackups}, false},
		{"one that only takes a backup", model.Operation{Archives: true, Purpose: model.TakesBackup}, false},
		{"a procedure that takes a backup too", model.Operation{Archives: true, Purpose: model.TakesBackup, Definition: "digest"}, true},
		{"one without backups", model.Operation{}, false},
	} {
		if got := loadsBackups(tt.operation); got != tt.want {
			t.Errorf("%s: got %t", tt.name, got)
		}
	}
}

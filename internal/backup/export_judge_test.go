package backup_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/state"
	"alsbot/internal/ops"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/planning/judge"
)

// exportOn returns the plan of an export on a node.
func exportOn(node string) model.Plan {
	return model.Plan{
		Operation: "export cluster",
		Steps:     []model.Step{{Key: "export", Node: node}, {Key: "settle", Node: node}, {Key: "keep", Node: node}},
		Desired:   []state.Desired{{Subject: state.Subject{Kind: judge.SubjectFile, Node: node}, Value: backups.Verified}},
	}
}

func TestAnExportIsJudgedByItsArchive(t *testing.T) {
	t.Parallel()
	op, _ := ops.Operations.Find("export cluster")
	verified := "size=1000\nfiles=12\nsha256=" + strings.Repeat("ab", 32) + "\n"
	for _, tt := range []struct {
		name         string
		settle       model.Result
		there        string
		verdict, why string
	}{
		{"verified", model.Result{Output: []byte(verified)}, "target=file\nsize=1000\n", "verified", "is good: 1000 B"},
		{"verified, and the last look failed", model.Result{Output: []byte(verified)}, "", "verified", "is good: 1000 B"},
		{"gone since", model.Result{Output: []byte(verified)}, "target=absent\n", "failed", "no longer there"},
		{"another since", model.Result{Output: []byte(verified)}, "target=file\nsize=999\n", "failed", "no longer there"},
		{"damaged", model.Result{Exit: 1, Output: []byte("why=tar failed\n")}, "target=absent\n", "failed", "tar failed"},
		{"not read", model.Result{Trouble: "the connection was lost"}, "target=absent\n", "failed", "the connection was lost"},
	} {
		tt.settle.Key, tt.settle.Node = "settle", model.Core
		rs := model.Results{{Key: "export", Node: model.Core}, tt.settle, {Key: "keep", Node: model.Core, Output: []byte("path=/mnt/b.tgz\n")},
			{Key: "target-after", Output: []byte(tt.there)}}
		v := op.Judge(model.Request{Operation: op.Name}, opstest.Cluster(), exportOn(model.Core), rs)
		if (v.Outcome == model.Succeeded) != (tt.verdict == "verified") || len(v.Archives) != 1 || v.Archives[0].Verdict != tt.verdict || !strings.Contains(v.Summary, tt.why) {
			t.Errorf("%s: %s, %+v: %s", tt.name, v.Outcome, v.Archives, v.Summary)
		}
	}
}

// kato reads the filesystem service's files where it runs, so those of another node aren't in
// the archive.
func TestAnExportOfOneOfTwoFilesystemNodes(t *testing.T) {
	t.Parallel()
	op, _ := ops.Operations.Find("export cluster")
	c := opstest.Cluster()
	c.Nodes[3].Roles = append(c.Nodes[3].Roles, "filesystem")
	p := exportOn("10.0.0.11")
	rs := model.Results{{Key: "export", Node: "10.0.0.11"},
		{Key: "settle", Node: "10.0.0.11", Output: []byte("size=1000\nfiles=12\nsha256=" + strings.Repeat("ab", 32) + "\n")},
		{Key: "keep", Node: "10.0.0.11", Output: []byte("path=/mnt/b.tgz\n")},
		{Key: "target-after", Output: []byte("target=file\nsize=1000\n")}}
	for flag, want := range map[string]bool{"": true, "exclude-filesystem": false, "mysql": false} {
		v := op.Judge(model.Request{Operation: op.Name, Flags: map[string][]string{flag: {""}}}, c, p, rs)
		namesNode := strings.Contains(v.Summary, "files on 10.0.0.13")
		if (v.Outcome == model.Unconfirmed) != want || namesNode != want || v.Archives[0].IsIncomplete() != want {
			t.Errorf("%q: %s %t %s", flag, v.Outcome, v.Concern, v.Summary)
		}
	}
}

package hostbackup_test

import (
	"encoding/hex"
	"fmt"
	"strings"
	"testing"

	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
)

// answerOfFind returns the verdict of a search in which db1 prints some lines.
func answerOfFind(t *testing.T, history []backups.Archive, lines ...string) model.Verdict {
	t.Helper()
	r, c := model.Request{Operation: hostbackup.Find.Name, Args: []string{"a"}, Cluster: "web"}, clusterWith(history...)
	p, err := hostbackup.Find.Plan(r, c, nil)
	if err != nil {
		t.Fatal(err)
	}

	res := p.Steps[0].Result()
	res.Output = []byte(strings.Join(lines, "\n") + "\n")
	return hostbackup.Find.Judge(r, c, p, model.Results{res})
}

func TestTheCommandOfAFoundFileNamesItOrItsFolder(t *testing.T) {
	for name, want := range map[string]string{
		"a b":            "/srv/shop/x/a b",
		`-a "b" 'c' *?`:  `/srv/shop/x/-a "b" 'c' *?`,
		"Ann’s\u202f`a`": "/srv/shop/x/Ann's ˋaˋ",
		"a\nb":           "/srv/shop/x",
		"a\tb/c":         "/srv/shop/x",
		"K\xe4se":        "/srv/shop/x",
		"a  b":           "/srv/shop/x",
		"a&amp;b":        "/srv/shop/x",
		"<!channel>":     "/srv/shop/x",
		"<http://a|b>":   "/srv/shop/x",
	} {
		v := answerOfFind(t, []backups.Archive{backupOf("k3v9t2m7xq", folder("/srv/shop"), 1)}, "backup=k3v9t2m7xq searched",
			"file="+hex.EncodeToString([]byte("/srv/shop/x/"+name))+" f gone", "version=3 2027-01-02T10:00:00Z k3v9t2m7xq", "done=yes")

		version := v.Data.Search.Files[0].Versions[0]
		r, err := grammar.Parse(string(version.Restore), ops.Operations.For(model.HostsCluster))
		if err != nil || r.Flag("file") != want || version.RestoresMore != (want == "/srv/shop/x") {
			t.Errorf("%q gets %s (%v), which restores more: %t", name, version.Restore, err, version.RestoresMore)
		}
		if strings.Contains(v.Summary+v.Next.Text, "/srv/shop/x") {
			t.Errorf("%q stands in a text that viewers may see", name)
		}
	}
}

func TestFindNeverTakesAGapForNoMatch(t *testing.T) {
	files := folder("/srv/shop")
	onlyCopy := func(a *backups.Archive) { a.Gone = "moved" }
	retired := func(a *backups.Archive) { a.Node = "db9" }
	var many []backups.Archive
	for day := range 305 {
		many = append(many, backupOf(fmt.Sprint("b", day), files, day+1))
	}
	oneNight := []backups.Archive{backupOf("b1", folder("/srv/wiki"), 1), many[0]}
	withCopy := []backups.Archive{many[0], backupOf("b1", files, 2, onlyCopy)}
	withRetired := []backups.Archive{many[0], backupOf("b1", files, 2, retired)}

	for _, tt := range []struct {
		name    string
		history []backups.Archive
		printed string
		outcome model.Outcome
		want    string
	}{
		{"late", many[:2], "backup=b0 searched\nbackup=b1 late\ndone=yes", model.Succeeded, `--before "Fri 2027-01-08 12:01 UTC"`},
		{"late in one night", oneNight, "backup=b1 searched\nbackup=b0 late\ndone=yes", model.Succeeded, "To search the others, add"},
		{"damaged", many[:2], "backup=b0 damaged\nbackup=b1 searched\ndone=yes", model.Succeeded, "backups verify b0"},
		{"cut short", many[:2], "backup=b0 searched\nbackup=b1 searched", model.Failed, "incomplete"},
		{"a copy", withCopy, "backup=b0 searched\ndone=yes", model.Succeeded, "--copies"},
		{"a retired host", withRetired, "backup=b0 searched\ndone=yes", model.Succeeded, "db9"},
		{"too many", many, "backup=b0 searched\ndone=yes", model.Succeeded, "5 older backups"},
	} {
		v := answerOfFind(t, tt.history, tt.printed)

		said := v.Summary + " " + v.Next.Text
		if v.Outcome != tt.outcome || !v.Concern || !strings.Contains(said, "Not searched") || !strings.Contains(said, tt.want) {
			t.Errorf("%s: %s: %s", tt.name, v.Outcome, said)
		}
	}
}

func TestFindReadsTenCopiesAndSaysHowToGoOn(t *testing.T) {
	onlyCopy := func(a *backups.Archive) { a.Gone = "moved" }
	var manyNights, oneNight []backups.Archive
	for i := range 11 {
		manyNights = append(manyNights, backupOf(fmt.Sprint("b", i), folder("/srv/shop"), i+1, onlyCopy))
		oneNight = append(oneNight, backupOf(fmt.Sprint("b", i), folder(fmt.Sprint("/srv/site", i)), 1, onlyCopy))
	}

	r := model.Request{Operation: hostbackup.Find.Name, Args: []string{"a"}, Flags: map[string][]string{"copies": {""}}, Cluster: "web"}
	for want, history := range map[string][]backups.Archive{"--before": manyNights, "--of DIRECTORY": oneNight} {
		p, err := hostbackup.Find.Plan(r, clusterWith(history...), nil)
		if err != nil {
			t.Fatal(err)
		}

		if advice := p.Series[10].Fix.Text; len(p.Steps) != 10 || !strings.Contains(advice, want) {
			t.Errorf("the search reads %d copies, and advises %q instead of %s", len(p.Steps), advice, want)
		}
	}
}

func TestTheSameFileOnTwoHostsGetsAButtonForEach(t *testing.T) {
	r := model.Request{Operation: hostbackup.Find.Name, Args: []string{"index"}, Cluster: "web"}
	c := clusterWith(backupOf("db1", folder("/srv/shop"), 1), backupOf("db2", folder("/srv/shop"), 1, onDB2))
	p, err := hostbackup.Find.Plan(r, c, nil)
	if err != nil {
		t.Fatal(err)
	}

	var results model.Results
	for _, step := range p.Steps { // Each backup has the name of its host as its ID.
		res := step.Result()
		res.Output = fmt.Appendf(nil, "backup=%[1]s searched\nfile=%[2]x f gone\nversion=3 2027-01-02T10:00:00Z %[1]s\ndone=yes\n",
			step.Node, "/srv/shop/index.html")
		results = append(results, res)
	}

	buttons := hostbackup.Find.Judge(r, c, p, results).Next.Buttons
	if buttons == nil || strings.Join(buttons.Labels, ", ") != "Restore index.html on db1, Restore index.html on db2" {
		t.Errorf("the buttons are %+v", buttons)
	}
}

package osupdates

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
)

const healthyNode = "apt:reboot no\napt:described\napt:security-source\napt:listed\n"

var patchRequest = model.Request{Operation: Patch.Name, Cluster: "web"}

func hosts(n int) model.Cluster {
	c := model.Cluster{Name: "web", Kind: model.HostsCluster}
	for i := range n {
		c.Nodes = append(c.Nodes, kato.Node{IP: fmt.Sprint("web", i+1)})
	}
	return c
}

// answer returns successful results for steps. Those with a key in outputs print that text.
func answer(steps []model.Step, outputs map[string]string) (rs model.Results) {
	for _, s := range steps {
		r := s.Result()
		r.Output = []byte(outputs[s.Key] + "apt:end\n")
		rs = append(rs, r)
	}
	return rs
}

func planned(t *testing.T, c model.Cluster, outputs map[string]string) model.Plan {
	t.Helper()
	checks, err := Patch.Checks(patchRequest, c)
	if err != nil {
		t.Fatal(err)
	}
	p, err := Patch.Plan(patchRequest, c, answer(checks, outputs))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func offering(version string, packages int) map[string]string {
	var b strings.Builder
	for i := range packages {
		fmt.Fprintf(&b, "apt:plan Inst lib%03d [1] (%s Ubuntu:24.04/noble-security [all])\n", i, version)
	}
	return map[string]string{stepRead.Key: healthyNode + b.String()}
}

func TestALargePlanBeginsBriefly(t *testing.T) {
	p := planned(t, hosts(50), offering("2", 200))
	brief := p.Brief.What + " " + p.Brief.Risk + " " + p.Brief.Extent
	for _, want := range []string{"200 packages", "50 nodes reboot if needed", "\n• lib000 → 2 · CVEs unknown\n", "\n• and 197 more",
		"web1, web2, web3 and 47 others", "Checks services, ports and mounts."} {
		if !strings.Contains(brief, want) || len(brief) > 335 {
			t.Errorf("%q should be short, and have %q", brief, want)
		}
	}
	if len(p.Facts) != 2 || len(p.Facts[0].Items()) != 200 {
		t.Errorf("each version should be listed once: %v", p.Facts)
	}
}

func TestAPlanShowsEachScriptOnce(t *testing.T) {
	p := planned(t, hosts(50), offering("2", 1))
	scripts := map[string]bool{}
	for _, s := range append(p.Steps, p.Health...) {
		if text, ok := s.Script(); ok {
			scripts[text] = true
		}
	}
	whole := p.Whole()
	if n := strings.Count(whole, "the script is:"); n != len(scripts) || !strings.Contains(whole, "the script is the same as in command 1\n") {
		t.Errorf("%d scripts are shown %d times, in %d bytes", len(scripts), n, len(whole))
	}
}

func TestALaterPlanIsBoundToTheVersionsOfTheFirst(t *testing.T) {
	c := hosts(2)
	first := planned(t, c, offering("2", 1))
	c.Planned = &first
	for name, now := range map[string]map[string]string{"a newer version": offering("3", 2), "the version is there": offering("", 0)} {
		if later := planned(t, c, now); later.Digest() != first.Digest() {
			t.Errorf("%s: %v", name, Patch.OnKind(model.HostsCluster).Differences(first, later))
		}
	}
	gone := planned(t, c, map[string]string{stepCheck.Key: "apt:problem gone lib000=2\n"})
	if f, _ := gone.Stopped(); !strings.Contains(f.Text, "no longer has lib000 2") {
		t.Errorf("a version that has left the archive: %v", gone.Findings)
	}
	c.OS.Exclude = []string{"lib*"}
	if f, _ := planned(t, c, nil).Stopped(); !strings.Contains(f.Text, "os.exclude") {
		t.Errorf("a package that is excluded now: %v", f)
	}
}

func TestOnlyTheListOfDpkgProvesAnInstallation(t *testing.T) {
	c := hosts(1)
	p := planned(t, c, offering("2", 1))
	for _, tt := range []struct {
		during, after string
		want          model.Outcome
	}{
		{"", healthyNode + "apt:have lib000 2 install installed\n", model.Succeeded},
		{"", "apt:have lib000 2 install installed\napt:described\napt:problem refresh\n", model.Succeeded},
		{"apt:newer lib000 3\n", healthyNode + "apt:have lib000 3 install installed\n", model.Succeeded},
		{"", healthyNode + "apt:have lib000 3 install installed\n", model.Failed},
		{"", healthyNode + "apt:have lib000 1 install installed\n", model.Failed},
		{"", healthyNode + "apt:have lib000 2 install half-configured\n", model.Failed},
		{"", healthyNode, model.Failed},
		{"", "apt:problem sudo\n", model.Unconfirmed},
	} {
		outputs := map[string]string{stepInstall.Key: tt.during, stepAfter.Key: tt.after}
		if v := Patch.Judge(patchRequest, c, p, append(answer(p.Steps, outputs), answer(p.Verify, outputs)...)); v.Outcome != tt.want {
			t.Errorf("%q: %s: %s", tt.after, v.Outcome, v.Summary)
		}
	}
}

func TestALaterPlanHeedsAnExclusionWithAnArchitecture(t *testing.T) {
	c := hosts(1)
	first := planned(t, c, offering("2", 1))
	c.Planned = &first
	c.OS.Exclude = []string{"lib000:amd64"}
	for output, want := range map[string]string{
		"apt:architecture amd64\napt:described\n": "os.exclude now names lib000",
		"apt:architecture arm64\napt:described\n": "",
		"apt:problem sudo\n":                      "sudo",
	} {
		later := planned(t, c, map[string]string{stepExclude.Key: output})
		if f, stopped := later.Stopped(); stopped != (want != "") || !strings.Contains(f.Text, want) {
			t.Errorf("%q: %v", output, later.Findings)
		}
	}
}

func TestAnExclusionThatMatchesOnOneNodeIsNoWarning(t *testing.T) {
	c := hosts(2)
	c.OS.Exclude = []string{"postgresql*", "openssl.*"}
	steps := ExclusionProbes(c)
	results := slices.Concat(
		answer(steps[:1], map[string]string{stepExclude.Key: "apt:unmatched postgresql*\napt:unmatched openssl.*\napt:described\n"}),
		answer(steps[1:], map[string]string{stepExclude.Key: "apt:unmatched openssl.*\napt:described\n"}))
	if found := ExclusionFindings(c, results); len(found) != 1 || !strings.Contains(found[0].Text, "openssl.*") {
		t.Errorf("got %v", found)
	}
	unread := answer(steps, map[string]string{stepExclude.Key: "apt:problem sudo\n"})
	if found := ExclusionFindings(c, unread); len(found) != 1 || !strings.Contains(found[0].Text, "couldn't be checked") {
		t.Errorf("without a reading: %v", found)
	}
}

func TestTheStatusNamesSourcePackagesAndFailedSources(t *testing.T) {
	c := hosts(1)
	req := model.Request{Operation: Status.Name}
	p, err := Status.Plan(req, c, nil)
	if err != nil {
		t.Fatal(err)
	}
	read := "apt:update lib000 1 2 security\napt:source lib000 zlib 2\napt:unrefreshed https://vendor.example/deb 404\n"
	outputs := map[string]string{stepRead.Key: healthyNode + read}
	v := Status.Judge(req, c, p, answer(p.Steps, outputs))
	if !strings.Contains(v.Report, "zlib") || strings.Contains(v.Report, "lib000") || !strings.Contains(v.Report, "vendor.example") {
		t.Errorf("the report is:\n%s", v.Report)
	}
}

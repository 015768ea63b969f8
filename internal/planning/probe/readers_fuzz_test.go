package probe_test

import (
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/planning/probe"
	"alsbot/sim/katotest"
)

func FuzzReaders(f *testing.F) {
	for _, s := range []string{katotest.PatchesA, katotest.PatchesB, katotest.PatchesC, katotest.PatchesJ, katotest.StatusText, "10.0.0.10 base, dea\n", `{"nodes":{"10.0.0.10":{"roles":["a"]}}}`, "! 'true'", "3.4.2", "READY", "x [y/N]",
		`{"10.0.0.10":{"base":{"state":"RUNNING"}}}`, "\x1b[31mx\r\n", "10.0.0.11  in progress (retire)\n", `[info] (1) INVOKE-ADMIN-ACTION {"command": "kato start","status": "succeeded"}`, "- a\n",
		opstest.IdleProcesses + " 4712 ruby /home/helion/bin/kato data export --cluster /x.tgz\n"} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, out []byte) {
		if list, err := kato.ReadPatches(out); err == nil {
			for _, p := range list.Patches {
				opstest.CheckPrintable(t, p.Name+p.Description+p.Severity+strings.Join(p.Roles, "")+strings.Join(p.MissingOn, ""))
			}
		}
		if nodes, err := kato.ReadNodes(out); err == nil && len(nodes) == 0 {
			t.Fatal("no nodes and no error")
		}
		if s, err := kato.ReadStatus(out); err == nil && len(s.Nodes("")) == 0 {
			t.Fatal("no roles and no error")
		}
		if s, err := kato.ReadProcesses(out); err == nil {
			for node := range s {
				opstest.CheckPrintable(t, node+strings.Join(s.Roles(node), ""))
			}
		}
		if v, err := kato.ReadVersion(out); err == nil && v == "" {
			t.Fatal("no version and no error")
		}
		if text, ok := kato.Prompt(out); ok {
			opstest.CheckPrintable(t, text)
		}
		if nodes, err := kato.ReadUpgrade(out); err == nil {
			for _, n := range nodes {
				opstest.CheckPrintable(t, n.Node+n.State+n.Stage+n.From+n.To)
			}
		}
		history, _ := kato.ReadHistory(out)
		for _, a := range history {
			opstest.CheckPrintable(t, a.When+a.Node+a.Command+a.Status)
		}
		in, _ := kato.ReadImport(out)
		opstest.CheckPrintable(t, strings.Join(in.Done, "")+strings.Join(in.Failed, "")+strings.Join(in.Redeployed, "")+strings.Join(in.Lost, ""))
		if jobs, err := kato.ReadJobs(out); err == nil {
			for _, j := range jobs {
				opstest.CheckPrintable(t, j.Command)
				if j.PID <= 0 || j.Command == "" {
					t.Fatalf("job %+v", j)
				}
			}
		}
		_, _ = kato.ReadList(out)
		_, _ = kato.ReadBool(out)
		_, _, _, findings := probe.ReadSurvey(model.Results{{Key: "version", Output: out}, {Key: "nodes", Output: out}}, "")
		for _, f := range findings {
			opstest.CheckPrintable(t, f.Text)
		}
	})
}

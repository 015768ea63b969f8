package view

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slack-go/slack"

	"alsbot/internal/model"
	"alsbot/internal/present/groupresult"
	"alsbot/internal/runs"
)

// patchStatusOf returns an ended `patch status` on n clusters. The last one is unreachable, and a patch waits on every third.
func patchStatusOf(n int) runs.Run {
	r := runs.Run{ID: "k3v9t2m4qd", Request: model.Request{Operation: "patch status", Group: "all"}, Effect: model.Read, State: runs.Failed,
		Steps: make([]runs.StepRecord, n)}
	for i := range n {
		m := runs.Member{Cluster: fmt.Sprint("eu-", i), Command: "patch status", Installed: []string{"old-fix", "tls-fix"},
			Verdict: &model.Verdict{Outcome: model.Succeeded, Summary: "No patches are waiting."}}
		switch {
		case i == n-1:
			m.Installed, m.Verdict = nil, &model.Verdict{Outcome: model.Failed, Summary: "Unreachable."}
		case i%3 == 0:
			m.Installed = m.Installed[:1]
			m.Verdict = &model.Verdict{Outcome: model.Succeeded, Summary: "1 patch can be installed.", Concern: true}
			m.Verdict.Data.Patches = &model.PatchCount{Waiting: 1, Names: []string{"tls-fix"}}
		}
		r.Members = append(r.Members, m)
	}
	v := groupresult.Verdict(r)
	r.Verdict, r.Next = &v, v.Next
	return r
}

func TestAGroupsAnswerFitsOnAPhoneWithAnyNumberOfClusters(t *testing.T) {
	for n, want := range map[int]string{
		2:   "tls-fix waiting unknown",
		12:  "tls-fix waiting on 4 clusters; unknown on @eu-11; installed on 7 clusters",
		50:  "⚠️ 12 more need attention or have no answer, and 32 are fine",
		500: "more. To see all, type",
	} {
		m := Renderer{}.Run(RunStatus{Run: patchStatusOf(n)})
		all, open := m.allText(), Message{}
		for _, b := range m.Blocks {
			if fold, ok := b.(*slack.ContainerBlock); ok {
				all += fold.Title.Text
			} else {
				open.Blocks = append(open.Blocks, b)
			}
		}
		shown := open.allText()
		if !strings.Contains(strings.Join(strings.Fields(all), " "), want) || len([]rune(all)) > MaxMessage {
			t.Errorf("%d clusters: %q is missing, or the message is too long:\n%s", n, want, all)
		}
		lines := strings.Split(shown, "\n")
		if len(lines) > 14 || lines[1] != fmt.Sprintf("❌ @eu-%d Unreachable.", n-1) || !strings.Contains(shown, "retry k3v9t2m4qd") {
			t.Errorf("%d clusters: a person sees\n%s", n, shown)
		}
	}
}

package sequence

import (
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/runs"
)

func TestASequenceEndsWithTheWarningOfAMember(t *testing.T) {
	done := runs.Run{ID: "k3v9t2m4qd", State: runs.Succeeded, Verdict: &model.Verdict{Concern: true, Summary: "dea is FATAL."}}
	seq := runs.Run{Request: model.Request{Group: "both"},
		Members: []runs.Member{{Cluster: "eu", State: runs.Succeeded}, withRunState(runs.Member{Cluster: "us"}, done, nil, "")}}
	const want = "Done on 2 of 2 clusters of @both. @us is done, with a warning: dea is FATAL."
	if err := succeed(nil, &seq); err != nil || !seq.Verdict.Concern || seq.Verdict.Summary != want {
		t.Errorf("the verdict is %+v, and the error %v", seq.Verdict, err)
	}
}

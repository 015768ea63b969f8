package daily_test

import (
	"strings"
	"testing"

	"alsbot/internal/health/daily"
	"alsbot/internal/machine"
)

func TestTheDetailsNameARunOnce(t *testing.T) {
	t.Parallel()
	c := goodDay("prod")
	c.Items = []machine.ShownItem{{Node: "web1", Kind: machine.Suspect, Run: "abc", Subjects: []string{"nginx 2"}}}
	if text := (daily.Report{To: eight, Clusters: []daily.Day{c}}).Text(); !strings.Contains(text, "in run abc\n") {
		t.Error(text)
	}
}

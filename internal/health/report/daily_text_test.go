package report_test

import (
	"strings"
	"testing"

	"alsbot/internal/health/report"
	"alsbot/internal/machine"
)

func TestTheDetailsNameARunOnce(t *testing.T) {
	t.Parallel()
	c := goodDay("prod")
	c.Items = []machine.Shown{{Node: "web1", Kind: machine.Suspect, Run: "abc", Subjects: []string{"nginx 2"}}}
	if text := (report.Daily{To: eight, Clusters: []report.Day{c}}).Text(); !strings.Contains(text, "in run abc\n") {
		t.Error(text)
	}
}

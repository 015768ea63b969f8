package app

import (
	"testing"

	"alsbot/internal/kernel"
	"alsbot/runs"
)

func TestProgramsGetAReportWithEveryHost(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ report, sheet, want string }{
		{report: "40 hosts: ok", sheet: "web1 ok\nweb2 ok", want: "web1 ok\nweb2 ok"},
		{report: "web1 ok", want: "web1 ok"},
	} {
		sent := withWholeReport(runs.Run{Verdict: &kernel.Verdict{Report: tt.report, Sheet: tt.sheet}})
		if sent.Verdict.Report != tt.want {
			t.Errorf("the report is %q, want %q", sent.Verdict.Report, tt.want)
		}
	}
}

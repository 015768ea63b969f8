package logs_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

// A report goes to the person who asked. If it is too large, people are told where
// it is.
func TestReportIsDelivered(t *testing.T) {
	printed := func(size, sound string) opstest.Outputs {
		return opstest.Outputs{"report": opstest.Success("Report written\nsound=" + sound + "\nsize=" + size + "\nsha256=" +
			strings.Repeat("a",
				64) + "\nfile=/tmp/stackato-report.tgz\n")}
	}
	for _, tt := range []struct {
		size, sound, want string
		file              bool
	}{
		{"1", "yes", "alsbot will send it to the requester by direct message", true},
		{"52428800", "yes", "50 MiB. alsbot will send it", true},
		{"52428801", "yes", "stays there because it is larger than 50 MiB", false},
		{"1000", "no", "is damaged", false},
		{"0", "yes", "alsbot found no new report", false},
		{"-5", "yes", "alsbot found no new report", false},
		{"9223372036854775807", "yes", "stays there because it is larger than 50 MiB", false},
		{"9223372036854775808", "yes", "alsbot found no new report", false},
	} {
		_, v := opstest.RunWithOutputs(t, opstest.Cluster(), "report", printed(tt.size, tt.sound))
		if (v.File != nil) != tt.file || !strings.Contains(v.Summary+" "+v.Next.Text, tt.want) {
			t.Errorf("%s bytes: %+v", tt.size, v)
		}
		if v.File != nil && (v.File.Node != model.Core || v.File.Name != "report-prod-k3v9t2.tgz" || v.File.SHA256 != strings.Repeat("a", 64)) {
			t.Errorf("the file: %+v", v.File)
		}
	}
}

// kato may leave out a node and end well.
func TestAReportThatMayBeIncomplete(t *testing.T) {
	_, v := opstest.RunWithOutputs(t, opstest.Cluster(), "report", opstest.Outputs{"report": opstest.Success("Could not reach 10.0.0.13\nsound=yes\nsize=10\nsha256=" + strings.Repeat("a", 64) + "\nfile=/tmp/stackato-report.tgz\n")})
	if !v.Concern || !strings.Contains(v.Summary, "“Could not reach 10.0.0.13”, so it may be incomplete") {
		t.Errorf("%t: %s", v.Concern, v.Summary)
	}
}

package apt_test

import (
	"testing"
	"time"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
)

func FuzzReadChangelog(f *testing.F) {
	f.Add("apt:entry ssl 3 stable-security\napt:cve CVE-2026-1234\napt:date 1 Jan 2026 10:00:00 +0100\napt:reached\napt:end\n")
	f.Add("apt:cve CVE-2026-1234\napt:entry ssl 3\napt:cve <!channel>\napt:date 1 Jan 9999 10:00:00 +0100\napt:end\n")
	f.Add("apt:names ssl 3 -\napt:entry ssl 2 stable\napt:without x\napt:searched 3\napt:end\n")
	now := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	f.Fuzz(func(t *testing.T, output string) {
		result := model.Result{Output: []byte(output)}
		apt.ReadSearch(result)
		fixes := apt.ReadChangelog(changelog.Ordering{Source: "ssl", From: "1", To: "3"}, result, now)
		for _, id := range fixes.CVEs {
			if parsed, ok := changelog.ParseCVE(id); !ok || parsed != id {
				t.Errorf("%q is kept as an ID", id)
			}
		}
		if fixes.Since.After(now) || len(fixes.CVEs) > changelog.MaxCVEs {
			t.Errorf("the changelog has %d IDs and the date %s", len(fixes.CVEs), fixes.Since)
		}
	})
}

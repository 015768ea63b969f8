package hostbackup_test

import (
	"encoding/hex"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/opstest"
)

// FuzzFind answers `backups find` with a file of any name, and with any further lines. Each version gets a command that alsbot accepts,
// and that names the same path when it is read back.
func FuzzFind(f *testing.F) {
	f.Add("x/invoice 1.pdf", "version=4 2027-01-01T10:00:00Z b2\nbackup=b2 searched")
	f.Add("Ann’s \"b\" *?`", "file=2f7372762f73686f702f61 d 3:1790000000\nversion=- - b1 b2 b9\nmore=yes")
	f.Add("K\xe4se/<!channel>\n", "backup=b2 damaged")
	f.Add("a\u202e\u200b\x1b[31m\\", "file=61 f gone\nversion=1 - b1\nfile=zz d -\nversion=1 - b2")
	f.Add("a --beside @prod", "backup=b2 late")

	history := []backups.Archive{backupOf("b1", folder("/srv/shop"), 1), backupOf("b2", folder("/srv/shop"), 2)}
	commands := ops.Operations.For(model.HostsCluster)

	f.Fuzz(func(t *testing.T, name, lines string) {
		v := answerOfFind(t, history, "backup=b1 searched", "file="+hex.EncodeToString([]byte("/srv/shop/"+name))+" f gone",
			"version=3 2027-01-02T10:00:00Z b1", lines, "done=yes")

		opstest.CheckPrintable(t, v.Summary+v.Next.Text+strings.ReplaceAll(v.Report, "\n", ""))
		if v.Data.Search == nil {
			return
		}

		for _, file := range v.Data.Search.Files {
			for _, version := range file.Versions {
				r, err := grammar.Parse(string(version.Restore), commands)
				if err != nil || r.Command() != "backups "+string(version.Restore) {
					t.Errorf("%q gets %q, which reads as %q: %v", file.Path, version.Restore, r.Command(), err)
				}
			}
		}
	})
}

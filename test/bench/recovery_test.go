//go:build full

package bench_test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	archive "alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/runs"
	"alsbot/store/installation"
)

// recovered returns how long `alsbot recover` takes for the copies of some series and nights.
// The host has no key, so it isn't asked. Each copy has other contents than its record says, and must be adopted all the same.
func recovered(b *testing.B, bin string, series, nights int) (recovery float64) {
	dir, where := b.TempDir(), b.TempDir()
	file := dir + "/config.yaml"
	must(b, os.WriteFile(file, fmt.Appendf(nil, `
store: {path: %[1]s/alsbot.db}
clusters:
  - {name: web, kind: hosts, user: u, identity_file: %[1]s/key, known_hosts: %[1]s/known, hosts: [{name: db1, address: "127.0.0.1:1"}],
     backup: {sources: [{postgresql: all}], encrypt: false, fetch: %[2]s}}`, dir, where), 0o600))
	cfg, err := config.Load(file, nil)
	must(b, err)
	location, err := offsite.Open(cfg, where)
	must(b, err)
	for i := range series * nights {
		part := source.Part{Kind: source.PostgreSQL, Server: "15/main", Database: fmt.Sprint("shop", i%series)}
		a := archive.Archive{Run: runs.NewID(fmt.Sprint(i)), Of: runs.NewID(fmt.Sprint("night", i/series)), Cluster: "web", Node: "db1",
			Operation: archives.TakeSources, Source: &part, File: part.Name(), Path: "/b.dump", At: time.Now().AddDate(0, 0, -i/series),
			Size: 1, SHA256: strings.Repeat("a", 64), Verdict: archive.Verified}
		one := archive.Copy{Place: location.PlaceOf(archives.CopyName(a)), Size: a.Size, SHA256: a.SHA256}
		must(b, os.WriteFile(one.Place, []byte("x"), 0o600))
		must(b, location.Write(b.Context(), offsite.Describe(a, one, installation.Identity{Name: "lost"}, nil)))
	}
	began := time.Now()
	said, _ := exec.CommandContext(b.Context(), bin, "recover", "--yes", "--config", file).CombinedOutput() // The host is left to do.
	recovery = time.Since(began).Seconds()
	if !strings.Contains(string(said), fmt.Sprintf("Adopted %d backups", series*nights)) {
		b.Fatalf("%s", said)
	}

	return recovery
}

func recovery(b *testing.B, f *figures) {
	for range rounds() {
		beside := f.growth.add("`alsbot recover` of 10,000 copies", seconds, recovered(b, f.bin, 100, 100))
		beside("1,000 copies", recovered(b, f.bin, 100, 10), goal{most: 12})
	}
}

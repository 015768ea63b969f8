//go:build full

package bench_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"alsbot/app"
	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/health/report"
	archive "alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/runs"
	"alsbot/store"
	"alsbot/store/installation"
)

// recovered returns how long `alsbot recover` takes for the copies of some series and nights, and a function that reads health afterwards.
// The host has no key, so it isn't asked. Each copy has other contents than its record says, and must be adopted all the same.
func recovered(b *testing.B, bin string, series, nights int) (recovery float64, health func()) {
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
	st, err := app.OpenStore(cfg)
	must(b, err)
	b.Cleanup(func() { must(b, st.Close()) })
	return recovery, func() {
		must(b, st.View(context.Background(), func(tx store.Tx) error {
			known, err := report.ReadWhole(tx, cfg, cfg.Clusters[0], time.Now())
			if len(known.Series) != series || known.Health(time.Now()).Backup.State != report.Good {
				b.Errorf("%d series: %v", len(known.Series), known.Health(time.Now()).Problems)
			}
			return err
		}))
	}
}

// meansInTurn returns the mean time of each function. They take turns, so that a slow moment of the machine hits all alike.
// A median would leave out the garbage collection of a short function, and include that of a long one.
func meansInTurn(all ...func()) []float64 {
	const turns, calls = 10, 10
	means := make([]float64, len(all))
	for range turns {
		for i, fn := range all {
			for range calls {
				means[i] += timed(1, fn) / (turns * calls)
			}
		}
	}
	return means
}

func recovery(b *testing.B, f *figures) {
	for range rounds() {
		few, ofFew := recovered(b, f.bin, 100, 10)
		many, ofOld := recovered(b, f.bin, 100, 100)
		_, ofMany := recovered(b, f.bin, 1000, 10)
		f.add("`alsbot recover` of 10,000 copies", seconds, many)("1,000 copies", few, goal{most: 12})
		health := meansInTurn(ofFew, ofOld, ofMany)
		f.add("health with 100 backups of each of 100 series", seconds, health[1])("10 of each", health[0], goal{most: 1.25})
		f.add("… with 1,000 series", seconds, health[2])("100 series", health[0], goal{most: 12})
	}
}

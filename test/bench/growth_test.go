//go:build full

package bench_test

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/robfig/cron/v3"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/jobs"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/store"
)

// nLogN is the goal for ten times as many as n. With a smaller n, fixed costs would hide what is quadratic.
func nLogN(n float64) goal { return goal{most: 10 * math.Log(10*n) / math.Log(n)} }

// manyClusters measures what looks at every cluster. Each has five schedules, none of which comes due: a config has at most 1 MiB.
func manyClusters(b *testing.B, f *figures) {
	commands := []string{"clusters", "runs", "schedule list"}
	measure := func(n int) []float64 {
		h := furnish(b, f.bin, "http", func(yaml string, c *node.Cluster) string {
			var clusters, schedules strings.Builder
			for i := range n {
				fmt.Fprintf(&clusters, "  - {name: c%d, core: '%s', user: u, identity_file: %s, known_hosts: %s}\n",
					i, c.Addr(c.Core), c.IdentityFile, c.KnownHosts)
			}
			for i := range 5 * n {
				fmt.Fprintf(&schedules, "  - {name: s%d, cluster: c%d, cron: '%d 3 1 %d *', timezone: Europe/Berlin, command: version}\n",
					i, i%n, i%60, time.Now().AddDate(0, 3, 0).Month())
			}
			return strings.Replace(yaml, "clusters:\n", "schedules:\n"+schedules.String()+"clusters:\n"+clusters.String(), 1)
		})
		must(b, h.scene.Cluster.Fault("hang", "accept")) // housekeeping looks at each cluster after a start
		defer h.stop()
		took := []float64{h.start()}
		for _, command := range commands {
			took = append(took, timed(5, func() { h.say(scene.Ann, command) }))
		}
		return took
	}
	for range rounds() {
		few, many := measure(100), measure(1000)
		f.add("1,000 clusters, 5,000 schedules: start", seconds, many[0])("a tenth of both", few[0], nLogN(100))
		for i, command := range commands {
			f.add("… `"+command+"`", seconds, many[i+1])("a tenth of both", few[i+1], goal{most: 12})
		}
	}
}

// soon returns a whole second that is about to come, and its cron line.
func soon() (time.Time, string) {
	at := time.Now().UTC().Add(2 * time.Second).Truncate(time.Second)
	return at, at.Format("5 4 15 * * *")
}

// manySchedules measures from a second at which all schedules are due until their runs are on disk.
func manySchedules(b *testing.B, f *figures) {
	const n = 10_000
	for range rounds() {
		beside := f.add("10,000 schedules due at once, on record", seconds, due(b, n))
		beside("1,000", due(b, n/10), nLogN(n/10))
		var wg sync.WaitGroup
		wg.Add(n)
		c := cron.New(cron.WithSeconds(), cron.WithLocation(time.UTC))
		at, line := soon()
		for range n {
			_, err := c.AddFunc(line, wg.Done)
			must(b, err)
		}
		c.Start()
		wg.Wait()
		beside("robfig/cron, nothing on record", time.Since(at).Seconds(), goal{})
		c.Stop()
	}
}

// due runs the engine in this process, where its store can be watched.
func due(b *testing.B, n int) float64 {
	h := furnish(b, "", "http", nil)
	must(b, h.scene.Cluster.Fault("hang", "accept"))
	cfg, err := config.Load(h.scene.Config, nil)
	must(b, err)
	log := slog.New(slog.DiscardHandler)
	st, x := h.store(), executor.New(log)
	at, line := soon()
	for i := range n {
		cfg.Schedules = append(cfg.Schedules,
			config.Schedule{Name: fmt.Sprint("s", i), Cluster: "prod", Cron: line, Timezone: "UTC", Command: "version"})
	}
	engine, err := jobs.New(jobs.Options{Config: cfg, Store: st, Runner: x, Log: log})
	must(b, err)
	ctx, stop := context.WithTimeout(b.Context(), patience)
	changed, ended := st.Watch(ctx, "slots"), make(chan error)
	go func() { ended <- engine.Run(ctx) }()
	defer func() { stop(); must(b, <-ended); must(b, x.Close()); must(b, st.Close()) }()
	for left := n; left > 0; {
		<-changed
		left = n
		must(b, st.View(ctx, func(tx store.Tx) error {
			return tx.Scan("runs.time", "", "", false, func(string, []byte) bool { left--; return true })
		}))
	}
	return time.Since(at).Seconds()
}

var manyRuns = flag.Int("runs", 100_000, "the length of the long history")

// history measures a start, a read of the last runs and the size of the store, with a short history and a long one.
func history(b *testing.B, f *figures) {
	measure := func(n int) (start, last, bytes float64) {
		h := furnish(b, f.bin, "http", standIn(b, saysVersion))
		h.start()
		model, _ := h.run("version")
		h.stop()
		st := h.store()
		for at := 0; at < n; at += 1000 {
			must(b, st.Update(b.Context(), func(tx store.Tx) (err error) {
				for i := at; i < at+1000 && err == nil; i++ {
					err = put(tx, model, i, model.Asked.Add(time.Duration(i-n)*time.Second))
				}
				return err
			}))
		}
		last = timed(100*rounds(), func() {
			if list, err := runs.NewLedger(st).Recent(b.Context(), "prod", 20); len(list) != 20 {
				b.Fatal(len(list), err)
			}
		})
		must(b, st.Close())
		file, err := os.Stat(filepath.Join(h.dir, "alsbot.db"))
		must(b, err)
		return h.starts(rounds()), last, float64(file.Size())
	}
	shortStart, shortLast, shortBytes := measure(1000)
	start, last, bytes := measure(*manyRuns)
	f.add(humanize.Comma(int64(*manyRuns))+" runs: start", seconds, start)("1,000 runs", shortStart, goal{most: 9})
	f.add("… the store's file", size, bytes)("1,000 runs", shortBytes, goal{})
	sql := sqlite(b)
	sql(1, fmt.Sprintf("INSERT INTO runs(run) SELECT hex(randomblob(900)) FROM generate_series(1, %d);", *manyRuns))
	for range rounds() {
		beside := f.add("… the last 20 of a cluster, decoded", seconds, last)
		beside("1,000 runs", shortLast, goal{most: 1.5})
		beside("SQLite, not decoded", sql(1000, "SELECT run FROM runs ORDER BY id DESC LIMIT 20;"), goal{})
	}
}

// put writes a run with its indexes, three audit entries and the place of its message.
func put(tx store.Tx, r runs.Run, i int, asked time.Time) error {
	r.ID = fmt.Sprintf("%010x", i)
	r.Asked, r.Started, r.Ended = asked, asked, asked.Add(time.Second)
	raw, err := json.Marshal(r)
	if err != nil {
		return err
	}
	at := asked.UTC().Format("20060102T150405.000000000Z") + "/" + r.ID
	id := []byte(`"` + r.ID + `"`)
	for _, kv := range []struct {
		bucket, key string
		value       []byte
	}{
		{"runs", r.ID, raw}, {"runs.time", at, id}, {"runs.cluster", r.Request.Cluster + "/" + at, id},
		{"messages", "run/" + r.ID, []byte(`{"channel":"C0PROD","ts":"1763800000.000100"}`)},
	} {
		if err := tx.Put(kv.bucket, kv.key, kv.value); err != nil {
			return err
		}
	}
	for k := range 3 {
		e, err := json.Marshal(auditlog.Entry{
			Seq: uint64(1000 + 3*i + k), At: asked, By: r.By, Action: "succeeded", Run: r.ID, Detail: r.Text,
			Prev: strings.Repeat("a", 64), Hash: strings.Repeat("b", 64),
		})
		if err != nil {
			return err
		}
		if err := tx.Put("audit", fmt.Sprintf("%016x", 1000+3*i+k), e); err != nil {
			return err
		}
	}
	return nil
}

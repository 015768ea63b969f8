//go:build full

package bench_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dustin/go-humanize"

	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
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
		f.growth.add("the start with 1,000 clusters and 5,000 schedules", seconds, many[0])("a tenth of both", few[0], nLogN(100))
		for i, command := range commands {
			f.growth.add("… `"+command+"`", seconds, many[i+1])("a tenth of both", few[i+1], goal{most: 12})
		}
	}
}

var manyRuns = flag.Int("runs", 100_000, "the length of the long history")

// history measures a start and the size of the store, with a short history and a long one.
func history(b *testing.B, f *figures) {
	measure := func(n int) (start, bytes float64) {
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
		must(b, st.Close())
		file, err := os.Stat(filepath.Join(h.dir, "alsbot.db"))
		must(b, err)
		return h.starts(rounds()), float64(file.Size())
	}
	shortStart, shortBytes := measure(1000)
	start, bytes := measure(*manyRuns)
	stored := humanize.Comma(int64(*manyRuns)) + " runs"
	f.growth.add("the start with "+stored, seconds, start)("1,000 runs", shortStart, goal{most: 9})
	f.sizes.add("the store with "+stored, size, bytes)("1,000 runs", shortBytes, goal{})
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

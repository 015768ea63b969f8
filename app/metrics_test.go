package app_test

import (
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"alsbot/app"
	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/sim/faraway"
	"alsbot/store"
)

var update = flag.Bool("update", false, "write the table of docs/reference/metrics.md anew")

// monitored starts a bot that has something to say in every metric: a backup
// that is too old, an open item, and a schedule that runs every second.
func monitored(t *testing.T) (*config.Config, *app.App) {
	t.Helper()
	cfg := play(t)
	cfg.Schedules = []config.Schedule{{Name: "often", Cluster: "prod", Cron: "* * * * * *", Timezone: "UTC", Command: "patch status",
		Report: config.ReportDaily}}
	cfg.Hooks = []config.Hook{{Around: "export cluster", After: []config.Step{{Name: "dump", On: "core", Produces: "/mnt/nas/{RUN}"}}}}
	cfg.Store.Snapshots = config.Snapshots{To: config.Locations{t.TempDir()}, Keep: 1, Encrypt: new(false)}
	st, err := app.OpenStore(cfg)
	if err != nil {
		t.Fatal(err)
	}
	at := time.Now().Add(-50 * time.Hour)
	if err := st.Update(t.Context(), func(tx store.Tx) error {
		reboot := func(s *machine.State) { s.Left.Open(machine.Item{Kind: machine.NeedsReboot, Since: at}) }
		if err := machinestore.Update(tx, machine.Name{Cluster: "prod", Node: "core"}, reboot); err != nil {
			return err
		}
		dump := backups.Archive{Run: "bbbbbbbbbb", Operation: "export cluster", File: "dump", Node: "core", Path: "/d", Verdict: "verified", At: at}
		if err := (store.Bucket[backups.Archive]{Name: "backups"}).Put(tx, "prod/0", dump); err != nil {
			return err
		}
		return store.Bucket[backups.Archive]{Name: "backups"}.Put(tx, "prod/"+at.UTC().Format("20060102T150405.000000000Z"), backups.Archive{
			Run: "aaaaaaaaaa", Operation: "export cluster", Cluster: "prod", Path: "/mnt/nas/a.tgz", Size: 1 << 30, Verdict: "verified", At: at,
			Copies: []backups.Copy{{Place: "/var/backups/a.tgz"}},
		})
	}); err != nil {
		t.Fatal(err)
	}
	if err := st.Close(); err != nil {
		t.Fatal(err)
	}
	a := serve(t, cfg)
	url := "http://" + cfg.Admin.Listen + "/metrics"
	var body string
	for limit := time.Now().Add(safety); len(absent(a, body)) > 0; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(limit) {
			t.Fatalf("/metrics never has %q", absent(a, body))
		}
		body = becomes(t, http.DefaultClient, url, http.StatusOK)
	}
	return cfg, a
}

// absent returns the metrics that a bot can have and a scrape lacks.
func absent(a *app.App, body string) (names []string) {
	described := make(chan *prometheus.Desc)
	go func() { a.Metrics().Describe(described); close(described) }()
	for d := range described {
		_, rest, _ := strings.Cut(d.String(), `fqName: "`)
		name, _, _ := strings.Cut(rest, `"`)
		if strings.HasPrefix(name, "alsbot_") && !strings.Contains(body, "# TYPE "+name+" ") {
			names = append(names, name)
		}
	}
	return names
}

// docs/reference/metrics.md lists the metrics of the code, and no others, each with the first sentence of its help.
func TestMetricsDocument(t *testing.T) {
	_, a := monitored(t)
	families, err := a.Metrics().Gather()
	if err != nil {
		t.Fatal(err)
	}
	table := "| metric | type | labels | meaning |\n|---|---|---|---|\n"
	for _, f := range families {
		if !strings.HasPrefix(f.GetName(), "alsbot_") {
			continue
		}
		var labels []string
		for _, l := range f.GetMetric()[0].GetLabel() {
			labels = append(labels, "`"+l.GetName()+"`")
		}
		meaning, _, _ := strings.Cut(f.GetHelp()+" ", ". ")
		table += fmt.Sprintf("| `%s` | %s | %s | %s. |\n", f.GetName(), strings.ToLower(f.GetType().String()), strings.Join(labels, ", "), meaning)
	}
	const file = "../docs/reference/metrics.md"
	doc, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	text, old, _ := strings.Cut(string(doc), "| metric |")
	if *update {
		if err := os.WriteFile(file, []byte(text+table), 0o600); err != nil {
			t.Fatal(err)
		}
		return
	}
	if diff := cmp.Diff("| metric |"+old, table); diff != "" {
		t.Errorf("%s (run the test with -update to write it anew):\n%s", file, diff)
	}
}

// A success that a wrong clock has dated in the future isn't new until that day.
func TestASuccessOfTomorrowHasNoAge(t *testing.T) {
	cfg := play(t)
	cfg.Schedules = []config.Schedule{{Name: "nightly", Cluster: "prod", Cron: faraway.Cron(), Timezone: "UTC", Command: "version"}}
	st, err := app.OpenStore(cfg)
	if err != nil {
		t.Fatal(err)
	}
	err = st.Update(t.Context(), func(tx store.Tx) error {
		return runs.Schedules.Put(tx, "nightly", runs.Schedule{Name: "nightly", Good: time.Now().Add(24 * time.Hour)})
	})
	if err = errors.Join(err, st.Close()); err != nil {
		t.Fatal(err)
	}
	serve(t, cfg)
	if body := becomes(t, http.DefaultClient, "http://"+cfg.Admin.Listen+"/metrics", http.StatusOK); strings.Contains(body, "alsbot_schedule_success_age_seconds{") {
		t.Error("a schedule that succeeds tomorrow has an age")
	}
}

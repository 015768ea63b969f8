//go:build full

package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/sim/loopback"
	"alsbot/sim/sweep"
)

// tool returns the path of a program of Debian's package prometheus.
func tool(t *testing.T, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		t.Fatalf("%s is missing: install the package prometheus", name)
	}
	return path
}

// The alert rules are valid, and fire when they should.
func TestAlertRules(t *testing.T) {
	for _, args := range [][]string{{"check", "rules", "alerts.yml"}, {"test", "rules", "alerts_test.yml"}} {
		cmd := exec.CommandContext(t.Context(), tool(t, "promtool"), args...)
		cmd.Dir = "../deploy/prometheus"
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("promtool %q: %v\n%s", args, err, out)
		}
	}
}

// Prometheus scrapes a bot, finds no fault with the alert rules, and has an
// answer to every query of the dashboard.
func TestDashboardOnPrometheus(t *testing.T) {
	sweep.Slow(t)
	program := tool(t, "prometheus")
	cfg, _ := monitored(t)
	base := prometheusOn(t, program, cfg.Admin.Listen)
	replace := strings.NewReplacer("$cluster", ".*", "$__rate_interval", "1m")
	for _, query := range dashboardQueries(t) {
		query = replace.Replace(query)
		if strings.Contains(query, "$") {
			t.Errorf("%s: the test knows no value for a variable", query)
		}
		waitFor(t, base+"/api/v1/query?query="+url.QueryEscape(query), func(data answerOfPrometheus) bool { return len(data.Result) > 0 })
	}
	waitFor(t, base+"/api/v1/rules", func(data answerOfPrometheus) bool {
		evaluated := len(data.Groups) > 0
		for _, g := range data.Groups {
			for _, r := range g.Rules {
				evaluated = evaluated && r.Health != "unknown"
				if r.Health == "err" {
					t.Errorf("rule %s: %s", r.Name, r.LastError)
				}
			}
		}
		return evaluated
	})
}

// prometheusOn starts a Prometheus that scrapes target, and returns its URL.
func prometheusOn(t *testing.T, program, target string) string {
	t.Helper()
	dir := t.TempDir()
	rules, err := filepath.Abs("../deploy/prometheus/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	config := fmt.Sprintf(`
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [%s]
scrape_configs: [{job_name: alsbot, static_configs: [{targets: ["%s"]}]}]
`, rules, target)
	if err := os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	listen := loopback.Free(t)
	var log strings.Builder
	cmd := exec.Command(program, "--config.file=prometheus.yml", "--storage.tsdb.path=data", "--web.listen-address="+listen)
	cmd.Dir, cmd.Stderr = dir, &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if t.Failed() {
			t.Log(log.String())
		}
	})
	becomes(t, http.DefaultClient, "http://"+listen+"/-/ready", http.StatusOK)
	return "http://" + listen
}

type answerOfPrometheus struct {
	Result []any
	Groups []struct {
		Rules []struct{ Name, Health, LastError string }
	}
}

// waitFor repeats a request until its answer is enough.
func waitFor(t *testing.T, url string, enough func(answerOfPrometheus) bool) {
	t.Helper()
	for limit := time.Now().Add(safety); ; time.Sleep(200 * time.Millisecond) {
		code, body := answer(t, http.DefaultClient, http.MethodGet, url)
		var said struct{ Data answerOfPrometheus }
		if err := json.Unmarshal([]byte(body), &said); err != nil || code != http.StatusOK {
			t.Errorf("%s: %d %s", url, code, body)
			return
		}
		if enough(said.Data) {
			return
		}
		if time.Now().After(limit) {
			t.Errorf("%s has no answer: %s", url, body)
			return
		}
	}
}

func dashboardQueries(t *testing.T) (queries []string) {
	t.Helper()
	raw, err := os.ReadFile("../deploy/grafana/alsbot.json")
	if err != nil {
		t.Fatal(err)
	}
	var board struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	if err := json.Unmarshal(raw, &board); err != nil {
		t.Fatal(err)
	}
	for _, p := range board.Panels {
		for _, target := range p.Targets {
			queries = append(queries, target.Expr)
		}
	}
	if len(queries) == 0 {
		t.Fatal("the dashboard has no query")
	}
	return queries
}

package problems

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// scrape is what Prometheus gets at one moment, with the list of that moment.
type scrape struct {
	text string
	truth
}

var needySeries = regexp.MustCompile(`(?m)^alsbot_problem_seconds\{.*level="(urgent|needs you)"`)

func (m team) compareMetrics(tr truth) scrape {
	text := string(m.Get("/metrics"))
	if got := needySeries.FindAllString(text, -1); len(got) != len(tr.needy) {
		m.t.Errorf("the metrics have %q, and the list %+v", got, tr.needy)
	}
	return scrape{text, tr}
}

// sample matches a series that the rules may read, with its value.
var sample = regexp.MustCompile(`(?m)^(alsbot_(?:problem|schedule|open_item|ready|outbox).*) (\S+)$`)

// meetsTheRules has Prometheus evaluate the shipped rules on three hours of such scrapes.
func (s scrape) meetsTheRules(t *testing.T) {
	t.Helper()
	rules, err := filepath.Abs("../../../deploy/prometheus/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}

	var b strings.Builder
	fmt.Fprintf(&b, "rule_files: [%s]\nevaluation_interval: 5m\ntests:\n- interval: 5m\n  input_series:\n", rules)
	fmt.Fprintln(&b, `  - {series: 'up{job="alsbot"}', values: 1x36}`)
	for _, match := range sample.FindAllStringSubmatch(s.text, -1) {
		fmt.Fprintf(&b, "  - {series: '%s', values: %s+0x36}\n", match[1], match[2])
	}

	fmt.Fprintln(&b, "  promql_expr_test:")
	expect := func(labels string, fires bool) {
		want := map[bool]int{true: 1}[fires]
		fmt.Fprintf(&b, `  - {expr: '(count(ALERTS{alertstate="firing"%s}) > bool 0) or vector(0)', eval_time: 3h, exp_samples: [{value: %d}]}`+"\n",
			labels, want)
	}
	expect("", s.acts() || s.isInDoubt)
	if s.acts() {
		expect(fmt.Sprintf(`, cluster=%q, host=%q, subject=%q`, s.needy[0].Cluster, s.needy[0].Host, s.needy[0].Subject), true)
	}

	file := filepath.Join(t.TempDir(), "test.yml")
	if err := os.WriteFile(file, []byte(b.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("promtool, of Debian's package prometheus: %v\n%s\n%s", err, out, b.String())
	}
}

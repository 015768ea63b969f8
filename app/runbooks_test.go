package app_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// The runbook of every alert is a section of docs/troubleshooting.md.
func TestRunbooksOfAlerts(t *testing.T) {
	manual, err := os.ReadFile("../docs/troubleshooting.md")
	if err != nil {
		t.Fatal(err)
	}
	sections, toAnchor := map[string]bool{}, strings.NewReplacer(" ", "-", "'", "")
	for _, m := range regexp.MustCompile(`(?m)^## (.*)$`).FindAllStringSubmatch(string(manual), -1) {
		sections[toAnchor.Replace(strings.ToLower(m[1]))] = true
	}
	rules, err := os.ReadFile("../deploy/prometheus/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	links := regexp.MustCompile(`runbook: docs/troubleshooting\.md#(\S+)`).FindAllStringSubmatch(string(rules), -1)
	if alerts := strings.Count(string(rules), "- alert:"); alerts == 0 || len(links) != alerts {
		t.Errorf("%d alerts have %d runbooks", alerts, len(links))
	}
	for _, m := range links {
		if !sections[m[1]] {
			t.Errorf("docs/troubleshooting.md has no section %s", m[1])
		}
	}
}

package releases

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"alsbot/internal/config"
)

// leastConfig has one element in each list, with only the keys that are required. It is only loaded: nothing connects to its
// addresses. Each entry is a section, which a release gets if its config.example.yaml has it.
var leastConfig = []string{
	"clusters: [{name: prod, core: '192.0.2.10:22', user: helion, identity_file: /etc/alsbot/key, known_hosts: /etc/alsbot/hosts}]",
	"schedules: [{name: nightly, cluster: prod, cron: 0 3 * * *, command: export cluster}]",
	"freezes: [{from: 12-24, to: 12-26, reason: holidays}]",
	"notify: [{name: oncall, url: 'https://example.com/hook'}]",
	`procedures: [{name: db dump, summary: dump it, effect: change, params: [{name: NAME, kind: name}],
  checks: [{name: check, on: core, run: [pg_isready]}], steps: [{name: dump, on: core, run: [pg_dump, "{NAME}"]}],
  verify: [{name: list, on: core, run: [pg_restore]}]}]`,
	"hooks: [{around: export cluster, before: [{name: one, on: core, run: [sync]}], after: [{name: two, on: core, run: [sync]}]}]",
}

// writeLeastConfig writes the sections of leastConfig that an example has, and returns the file.
func writeLeastConfig(t *testing.T, example string) string {
	t.Helper()
	var content strings.Builder
	for _, section := range leastConfig {
		if key, _, _ := strings.Cut(section, ":"); strings.Contains(example, "\n"+key+":") {
			content.WriteString(section + "\n")
		}
	}
	file := filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(file, []byte(content.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// todaysDefaults returns the least config as today's program understands it, in YAML.
func todaysDefaults(t *testing.T) string {
	t.Helper()
	file := writeLeastConfig(t, text(t, "../../config.example.yaml"))
	cfg, err := config.LoadWithoutSecrets(file, nil)
	if err != nil {
		t.Fatal(err)
	}
	printed, err := cfg.Masked()
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(printed, filepath.Dir(file), "DIR")
}

// defaults adds the value of every key of a config.
func (f facts) defaults(t *testing.T, printed string) {
	t.Helper()
	for key, value := range configValues(t, printed) {
		if strings.HasSuffix(key, "_size") { // early releases print bytes without their unit
			value = strings.TrimSuffix(value, "B")
		}
		f.add("default %s = %s", key, value)
	}
}

// configValues returns the values of a config by key, such as clusters[].backup.keep.daily. Every empty value is "none".
func configValues(t *testing.T, content string) map[string]string {
	t.Helper()
	var tree map[string]any
	if err := yaml.Unmarshal([]byte(content), &tree); err != nil {
		t.Fatalf("%v:\n%s", err, content)
	}
	all := map[string]string{}
	var walk func(key string, v any)
	walk = func(key string, v any) {
		if section, ok := v.(map[string]any); ok && len(section) > 0 {
			for name, value := range section {
				walk(key+"."+name, value)
			}
			return
		}
		if list, ok := v.([]any); ok && len(list) > 0 && kindOf(list[0]) == "object" {
			for _, element := range list {
				walk(key+"[]", element)
			}
			return
		}
		switch all[key] = fmt.Sprint(v); all[key] {
		case "<nil>", "", "[]", "map[]":
			all[key] = "none"
		}
	}
	for key, value := range tree {
		walk(key, value)
	}
	return all
}

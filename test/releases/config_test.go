package releases

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"
)

// wrongConfig is the exit status for a config that alsbot doesn't understand.
const wrongConfig = 2

// Every key of the last release is still understood, in the file and as a variable.
func TestConfigIsUnderstood(t *testing.T) {
	dir := t.TempDir()
	check := func(what, file string, env ...string) {
		t.Helper()
		path := filepath.Join(dir, "config.yaml")
		if err := os.WriteFile(path, []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}

		s := &stage{t: t, program: program}
		cmd := s.command("check", "--config", path)
		cmd.Dir, cmd.Env = dir, append(cmd.Env, env...)
		out, _ := cmd.CombinedOutput() // other mistakes are the example's own
		if cmd.ProcessState.ExitCode() == wrongConfig {
			t.Errorf("%s isn't understood:\n%s", what, out)
		}
	}

	example := text(t, filepath.Join(lastRelease, "config.example.yaml"))
	check("the file", example)

	var keys map[string]any
	if err := yaml.Unmarshal([]byte(example), &keys); err != nil {
		t.Fatal(err)
	}
	check("the environment", "", variables("ALSBOT", keys)...)
}

// variables returns the environment variables for the values of a config.
func variables(name string, v any) (all []string) {
	switch v := v.(type) {
	case map[string]any:
		for key, value := range v {
			all = append(all, variables(name+"_"+strings.Repeat("_", min(1, strings.Count(name, "_")))+strings.ToUpper(key), value)...)
		}
	case []any:
		var words []string
		for i, value := range v {
			if _, ok := value.(map[string]any); ok {
				all = append(all, variables(fmt.Sprintf("%s__%d", name, i), value)...)
				continue
			}
			words = append(words, fmt.Sprint(value))
		}
		if words != nil {
			all = append(all, name+"="+strings.Join(words, ","))
		}
	case nil: // A key without a value sets nothing.
	case time.Time:
		all = append(all, name+"="+v.Format(time.DateOnly))
	default:
		if text := fmt.Sprint(v); text != "" {
			all = append(all, name+"="+text)
		}
	}
	return all
}

package monitor_test

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/ops/opstest"
)

// object is one define block of a Nagios configuration.
type object struct {
	kind   string
	fields map[string]string
}

func objects(t *testing.T, text string) []object {
	t.Helper()
	var out []object
	for _, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		kind, define := strings.CutPrefix(line, "define ")
		key, value, _ := strings.Cut(line, " ")
		switch {
		case define:
			out = append(out, object{strings.TrimSuffix(kind, " {"), map[string]string{}})
		case line == "" || line == "}" || strings.HasPrefix(line, "#"):
		case len(out) == 0:
			t.Fatalf("outside of any block: %s", line)
		default:
			out[len(out)-1].fields[key] = strings.TrimSpace(value)
		}
	}
	return out
}

// The configuration defines everything that it names.
func TestNagios(t *testing.T) {
	_, v := opstest.RunWithOutputs(t, opstest.Cluster(), "monitor nagios", nil)
	defined := map[string][]string{}
	all := objects(t, v.Report)
	for _, o := range all {
		for _, key := range []string{o.kind + "_name", "name"} {
			if name := o.fields[key]; name != "" {
				defined[o.kind] = append(defined[o.kind], name)
			}
		}
	}
	refers := map[string]string{"check_command": "command", "host_notification_commands": "command", "service_notification_commands": "command",
		"check_period": "timeperiod", "notification_period": "timeperiod", "host_notification_period": "timeperiod", "service_notification_period": "timeperiod",
		"contact_groups": "contactgroup", "hostgroup_name": "hostgroup", "host_name": "host"}
	refs := 0
	for _, o := range all {
		for key, value := range o.fields {
			kind := refers[key]
			switch key {
			case "use":
				kind = o.kind
			case "members":
				kind = map[string]string{"hostgroup": "host", "contactgroup": "contact"}[o.kind]
			}
			if kind == "" {
				continue
			}
			for _, name := range strings.Split(value, ",") {
				refs++
				if name, _, _ = strings.Cut(name, "!"); !slices.Contains(defined[kind], name) {
					t.Errorf("%s names the %s %s, which is not defined", o.kind, kind, name)
				}
			}
		}
	}
	if refs < 50 {
		t.Errorf("only %d references found: the test looks in the wrong place", refs)
	}
}

// A path with characters that Nagios or a shell would interpret is one word to
// both.
func TestNagiosQuotes(t *testing.T) {
	c := opstest.Cluster()
	c.Config = "/etc/al's $bot; x/config.yaml"
	_, v := opstest.RunWithOutputs(t, c, "monitor nagios", nil)
	if want := `--config '/etc/al'\''s $$bot\; x/config.yaml' --socket /run`; !strings.Contains(v.Report, want) {
		t.Errorf("no %s in:\n%s", want, v.Report)
	}
}

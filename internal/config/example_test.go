package config_test

import (
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"alsbot/internal/config"
)

const examplePath = "../../config.example.yaml"

func TestExampleLoads(t *testing.T) {
	c, err := config.Load(examplePath, nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(c.Clusters) != 2 || len(c.Schedules) != 5 {
		t.Errorf("got %d clusters, %d schedules", len(c.Clusters), len(c.Schedules))
	}
}

// `alsbot check` names what is still the example's.
func TestExampleHasPlaceholders(t *testing.T) {
	c, err := config.Load(examplePath, nil)
	if err != nil {
		t.Fatal(err)
	}
	tokens, ids := c.Placeholders()
	if want := []string{"slack.app_token", "slack.bot_token"}; !slices.Equal(tokens, want) {
		t.Errorf("the tokens are %q, want %q", tokens, want)
	}
	for _, id := range []string{c.Clusters[0].Channel, c.Schedules[c.ScheduleIndex("report")].Channel, c.Access.Operator[0]} {
		if !slices.Contains(ids, id) {
			t.Errorf("%s isn't among %q", id, ids)
		}
	}
	c.Slack.AppToken, c.Slack.BotToken = "xapp-1-A024BE91L-1", "xoxb-1-2"
	c.Clusters[0].Channel = "C024BE91L"
	if tokens, ids := c.Placeholders(); len(tokens) > 0 || slices.Contains(ids, "C024BE91L") {
		t.Errorf("real ones count as the example's: %q, %q", tokens, ids)
	}
}

// The example has every key. Load refuses unknown keys, so it has no others.
// Each key has a comment, or one just above it.
func TestExampleIsComplete(t *testing.T) {
	raw, err := os.ReadFile(examplePath)
	if err != nil {
		t.Fatal(err)
	}
	var tree map[string]any
	if err := yaml.Unmarshal(raw, &tree); err != nil {
		t.Fatal(err)
	}
	want := paths("", reflect.TypeFor[config.Config]())
	for _, p := range want {
		if !has(tree, strings.Split(p, ".")) {
			t.Errorf("%s is not in %s", p, examplePath)
		}
	}
	if len(want) < 50 {
		t.Errorf("only %d keys were looked for", len(want))
	}
}

// paths returns the keys below a type that are set one by one.
func paths(prefix string, t reflect.Type) (all []string) {
	if t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	// The example shows most keys of hosts and sources in comments, and the keys of a step only once, in its procedure.
	if t == reflect.TypeFor[config.Host]() || t == reflect.TypeFor[config.Source]() ||
		t == reflect.TypeFor[config.Step]() && prefix != "procedures.steps." {
		return []string{strings.TrimSuffix(prefix, ".")}
	}
	if t.Kind() != reflect.Struct || t == reflect.TypeFor[config.Window]() || t == reflect.TypeFor[config.Bastion]() ||
		strings.HasSuffix(prefix, "clusters.access.") {
		return []string{strings.TrimSuffix(prefix, ".")}
	}
	for f := range t.Fields() {
		// Only the steps of a roll take `for`, and the example shows those in comments.
		if key := f.Tag.Get("koanf"); key != "-" && key != "for" {
			all = append(all, paths(prefix+key+".", f.Type)...)
		}
	}
	return all
}

func has(v any, path []string) bool {
	if len(path) == 0 {
		return true
	}
	switch v := v.(type) {
	case []any:
		return slices.ContainsFunc(v, func(e any) bool { return has(e, path) })
	case map[string]any:
		below, ok := v[path[0]]
		return ok && has(below, path[1:])
	}
	return false
}

// Every value that the example calls a default is the default: removing its
// line changes nothing.
func TestExampleShowsDefaults(t *testing.T) {
	raw, err := os.ReadFile(examplePath)
	if err != nil {
		t.Fatal(err)
	}
	example := load(t, string(raw))
	short := load(t, minimal)
	want := short.Clusters[0]
	for _, got := range example.Clusters {
		name := got.Name
		got.Name, got.Kind, got.Core, got.User = want.Name, want.Kind, want.Core, want.User
		got.Approvals, got.Channel, got.Backup.Directory = want.Approvals, want.Channel, want.Backup.Directory
		got.IdentityFile, got.KnownHosts, got.Zone = want.IdentityFile, want.KnownHosts, want.Zone
		got.Windows, got.Addresses, got.Nodes, got.Backup.AgeRecipients = nil, nil, nil, nil
		got.Hosts, got.Roll.Drain, got.Roll.Healthy, got.Roll.Undrain, got.OS.Exclude, got.OS.NeverReboot = nil, nil, nil, nil, nil, nil
		got.OS.NeverRestart = nil
		got.Stacks.Exclude = nil
		got.Roll.Ignore = nil
		got.Backup.Sources, got.Backup.Ignore = nil, nil
		if !reflect.DeepEqual(got, want) {
			t.Errorf("cluster %s: got %+v, want %+v", name, got, want)
		}
	}
	example.Slack.AppToken, example.Slack.BotToken = short.Slack.AppToken, short.Slack.BotToken
	example.Store.Snapshots.To, example.Store.Snapshots.AgeRecipients = nil, nil
	example.Store.Etcd.Endpoints, example.Admin.Users, example.Approval.BreakGlass = nil, nil, nil
	if !reflect.DeepEqual([]any{example.Slack, example.HTTP, example.Admin, example.Store, example.S3, example.Approval, example.Monitoring},
		[]any{short.Slack, short.HTTP, short.Admin, short.Store, short.S3, short.Approval, short.Monitoring}) {
		t.Errorf("got %+v, want %+v", example, short)
	}
}

var tokenForm = regexp.MustCompile(`xox[bp]-\d|xapp-\d`)

func TestExampleHasNoRealTokens(t *testing.T) {
	raw, err := os.ReadFile(examplePath)
	if err != nil {
		t.Fatal(err)
	}
	if m := tokenForm.Find(raw); m != nil {
		t.Errorf("%s… looks like a real token", m)
	}
}

package config_test

import (
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"alsbot/internal/config"
)

const hostsWithoutKeys = "clusters:\n  - name: web\n    kind: hosts\n    user: ann@corp.test\n    known_hosts: k\n"

func TestIdentitiesAreReadAndPrinted(t *testing.T) {
	c := load(t, hostsWithoutKeys+`    hosts: [a, {name: b, identities: {}}]
    via: [{host: gate, identities: {files: ~/key}}]
defaults: {identities: {files: [one, two]}}
`, "ALSBOT_CLUSTERS__0__IDENTITIES__ONLY=true")
	printed, err := c.Masked()
	if err != nil || !strings.Contains(printed, "only: true") || !strings.Contains(printed, "/key") {
		t.Errorf("got %s, %v", printed, err)
	}
	cl := c.Clusters[0]
	got := []*config.Identities{cl.Identities, cl.Hosts[0].Identities, cl.Hosts[1].Identities}
	if !reflect.DeepEqual(got, []*config.Identities{{Files: []string{"one", "two"}, Only: true}, nil, {}}) {
		t.Errorf("got %+v, %+v and %+v", got[0], got[1], got[2])
	}
	if gate := cl.Bastions[0]; gate.Host != "ann@corp.test@gate:22" || !filepath.IsAbs(gate.Identities.Files[0]) {
		t.Errorf("the bastion is %s with %+v", gate.Host, gate.Identities)
	}
}

func TestMistakesInIdentities(t *testing.T) {
	for value, want := range map[string]string{
		"{only: true}":            "list at least one key",
		"{agent: none}":           "list at least one key",
		"{agent: $SSH_AUTH_SOCK}": "leave it out",
		`{files: [""]}`:           "is empty",
		"[a, b]":                  "{files: [",
	} {
		_, err := config.Load(write(t, hostsWithoutKeys+"    hosts: [a]\n    identities: "+value), nil)
		if err == nil || !strings.Contains(err.Error(), ":7: ") || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", value, err, want)
		}
	}
}

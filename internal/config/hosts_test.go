package config_test

import (
	"fmt"
	"strings"
	"testing"

	"alsbot/internal/config"
)

const twoHosts = `      - {name: web1, address: "10.0.1.11:22", roles: [web]}
      - {name: web2, address: "10.0.1.12:22", roles: [web]}
`

// withHosts has an ALS cluster and a cluster of plain hosts.
const withHosts = minimal + `  - name: web
    kind: hosts
    user: deploy
    known_hosts: hosts
    hosts:
` + twoHosts

func TestMistakesAboutHostsHaveACauseAndAFix(t *testing.T) {
	changed := func(from, to string) string { return strings.Replace(withHosts, from, to, 1) }
	procedure := func(keys, step string) string {
		return withHosts + "procedures: [{name: go, summary: s, " + keys + ", steps: [{name: a, run: [x], " + step + "}]}]"
	}
	for want, text := range map[string]string{
		`kind: "host" should be one of als, hosts (did you mean hosts?)`: changed("kind: hosts", "kind: host") + "    os: {never_reboot: [web1]}",
		"hosts: needs the line `kind: hosts`":                            changed("    kind: hosts\n", ""),
		"hosts: can't be set beside core":                                changed("kind: hosts", "core: a:22"),
		"core: isn't a key of a cluster with `kind: hosts`":              withHosts + "    core: a:22",
		"kato: isn't a key of a cluster with `kind: hosts`":              withHosts + "    kato: /bin/kato",
		"hosts: is required: list at least one host":                     changed("    hosts:\n"+twoHosts, ""),
		`hosts[1].name: "web1" appears twice`:                            changed("web2", "web1"),
		`hosts[1].name: "all" has another meaning`:                       changed("web2", "all"),
		`hosts[1].name: "10.0.1.12" isn't a host's name`:                 changed("web2", "10.0.1.12"),
		"is also the address of web1":                                    changed("10.0.1.12:22", "[::ffff:10.0.1.11]:22"),
		"has no port from 1 to 65535":                                    changed("10.0.1.12:22", "10.0.1.12:ssh"),
		`never_reboot[0]: "web3" should be one of web1, web2`:            withHosts + "    os: {never_reboot: [web3]}",
		`never_restart[0]: "nginx, ssh" isn't a service's name`:          withHosts + `    os: {never_restart: ["nginx, ssh"]}`,
		`never_restart[0]: "ssh.socket" isn't a service`:                 withHosts + "    os: {never_restart: [ssh.socket]}",
		`never_restart[1]: "web1" is a host`:                             withHosts + "    os: {never_restart: [NetworkManager.service, web1]}",
		`for[0]: no host of @web has the role "wbe"`:                     withHosts + `    roll: {healthy: [{name: a, for: "role:wbe", run: [x]}]}`,
		`for[1]: "web" is a role: write role:web`:                        withHosts + "    roll: {drain: [{name: a, for: [web1, web], run: [x]}]}",
		`for[0]: "db1" isn't a host of @web`:                             withHosts + "    roll: {undrain: [{name: a, for: [db1], run: [x]}]}",
		`for[0]: "dea" isn't a node's IP address or a role`:              minimal + "    roll: {drain: [{name: a, for: [dea], run: [x]}]}",
		"for: is only for the steps of a cluster's roll":                 procedure("effect: read", "on: all, for: [web1]"),
		`ignore[4]: "80/tcp" isn't a unit, a port or`:                    withHosts + `    roll: {ignore: [80, "8*", /mnt/a b, a@b.socket, 80/tcp]}`,
		`ignore[0]: "70000" isn't a port`:                                withHosts + "    roll: {ignore: [70000]}",
		`ignore[0]: "8000-8100" isn't a port`:                            withHosts + "    roll: {ignore: [8000-8100]}",
		`ignore[0]: "web1" is a host`:                                    withHosts + "    roll: {ignore: [web1]}",
		`ignore[0]: "srv.mount" is the unit of a mount`:                  withHosts + "    roll: {ignore: [srv.mount]}",
		"observe: must be between 1s and 1h":                             withHosts + "    roll: {observe: 0s}",
		`never_reboot[0]: "web1" isn't a node's IP`:                      minimal + "    os: {never_reboot: [web1]}",
		"isn't a package's name or a pattern":                            withHosts + `    os: {exclude: ["a, b"]}`,
		"would count a failed check as healthy":                          withHosts + "    roll: {healthy: [{name: a, tolerate: true, run: [x]}]}",
		"can be sent only to plain hosts":                                minimal + "    roll: {drain: [{name: a, secret: abcdefg, run: [x]}]}",
		"roll: is only for procedures that change something":             procedure("effect: read, roll: true", "on: all"),
		"reboots: doesn't fit the effect read":                           procedure("effect: read", "reboots: true"),
		"reboots: can't be set with expect":                              procedure("effect: restart", "reboots: true, expect: {exit: 1}"),
		"patience: can't be set with secret":                             procedure("effect: restart", "patience: 1m, secret: a-long-secret"),
		"doesn't say on which hosts of @web it runs":                     procedure("effect: read, clusters: [web]", "limit: 1m"),
		"which no host of @web has":                                      procedure("effect: read, clusters: [web]", "on: role:db"),
		"which isn't a host of @prod":                                    procedure("effect: read, clusters: [prod]", "on: web1"),
		"isn't a place (did you mean web1?)":                             procedure("effect: read", "on: wbe1"),
		"reboots: can't be set in a hook":                                withHosts + "hooks: [{around: x, after: [{name: a, run: [x], reboots: true}]}]",
	} {
		_, err := config.Load(write(t, text), nil)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("want only the problem %q, got: %v", want, err)
		}
	}
}

func TestThePrintedConfigOfHostsLoadsAgain(t *testing.T) {
	text, err := load(t, withHosts+"    roll: {healthy: [{name: a, run: [x], patience: 5m}], pause: 1m}").Masked()
	if err != nil {
		t.Fatal(err)
	}
	if web := load(t, text).Clusters[1]; len(web.Hosts) != 2 || len(web.Roll.Healthy) != 1 {
		t.Errorf("got %+v", web)
	}
}

func TestClustersOfHostsShareOnlyWhatTheyList(t *testing.T) {
	other := "  - {name: db, kind: hosts, user: deploy, known_hosts: hosts, hosts: [{name: db1, address: \"ADDRESS\"}]}"
	for address, want := range map[string]bool{"10.0.2.1:22": false, "10.0.1.12:22": true} {
		c := load(t, withHosts+strings.Replace(other, "ADDRESS", address, 1))
		if got := strings.Contains(strings.Join(c.Warnings, "\n"), "share a queue"); got != want {
			t.Errorf("%s: the warnings are %q", address, c.Warnings)
		}
	}
}

func TestABudgetIsRoundedDownToAtLeastOne(t *testing.T) {
	for budget, want := range map[string]int{`""`: 1, "1": 1, "7": 7, "25%": 1, "99%": 1, "100%": 2, `"100 %"`: 2} {
		if got := load(t, withHosts+"    roll: {max_unavailable: "+budget+"}").Clusters[1].Budget(); got != want {
			t.Errorf("%s of two hosts is %d, want %d", budget, got, want)
		}
	}
}

func TestMoreHostsThanARollTakesAreAWarning(t *testing.T) {
	for count, want := range map[int]bool{1000: false, 1001: true} {
		var hosts strings.Builder
		for i := range count {
			fmt.Fprintf(&hosts, "      - {name: web%d, address: \"web%[1]d:22\"}\n", i)
		}
		c := load(t, strings.Replace(withHosts, twoHosts, hosts.String(), 1))
		if got := strings.Contains(strings.Join(c.Warnings, "\n"), "a roll takes up to 1000"); got != want {
			t.Errorf("%d hosts: the warnings are %q", count, c.Warnings)
		}
	}
}

package config_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"alsbot/internal/config"
)

// fleet has three clusters that share their login. Tests add keys in place of the comments.
const fleet = `slack: {app_token: xapp-1, bot_token: xoxb-1}
admin: {users: {ann: U0ANN}}
access: {viewer: ["*"], operator: [U0ANN], approver: [U0BOB, U0CAT]}
#top
defaults:
  user: helion
  identity_file: id
  known_hosts: hosts
  channel: C0OPS
  #defaults
clusters:
  - name: dev
    core: 10.0.1.10:22
    #dev
  - name: prod
    core: 10.0.2.10:22
    #prod
  - name: web
    kind: hosts
    hosts: [{name: web1, address: "10.0.3.10:22"}]
    #web
`

func fleetWith(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(fleet) }

func TestAClusterOverridesSingleKeysOfApproval(t *testing.T) {
	c := load(t, fleetWith("#top", "approval: {self: true, break_glass: [restart], expires_after: 2h}",
		"#dev", "approval: {effects: [], quorum: }",
		"#prod", "formerly: live\n    approval: {quorum: 2, self: false, reason: true, break_glass: []}"),
		"ALSBOT_CLUSTERS__2__APPROVAL__EXPIRES_AFTER=1d", "ALSBOT_CLUSTERS__2__APPROVAL__EFFECTS=")
	usual, glass := []string{"restart", "destroy"}, []string{"restart"}
	prod := config.Approval{Effects: usual, ExpiresAfter: 2 * time.Hour, Quorum: 2, Reason: true}
	for name, want := range map[string]config.Approval{
		"dev":  {ExpiresAfter: 2 * time.Hour, Quorum: 1, Self: true, BreakGlass: glass},
		"web":  {Effects: usual, ExpiresAfter: 24 * time.Hour, Quorum: 1, Self: true, BreakGlass: glass},
		"prod": prod, "live": prod, "gone": c.Approval,
	} {
		if diff := cmp.Diff(want, c.ApprovalOf(name), cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("%s:\n%s", name, diff)
		}
	}
}

func TestNamesOfOneMachineGetTheStrictestRules(t *testing.T) {
	const lax = "approval: {effects: [change], self: true, expires_after: 10m, break_glass: [change, restart]}"
	const strict = "approval: {quorum: 2, reason: true, break_glass: [restart, destroy]}"
	want := config.Approval{Effects: []string{"change", "restart", "destroy"}, ExpiresAfter: 10 * time.Minute, Quorum: 2, Reason: true,
		BreakGlass: []string{"restart"}}
	for twin, text := range map[string]string{
		"dev": fleetWith("10.0.1.10:22", "10.0.2.10:022", "#dev", lax, "#prod", strict),
		"web": fleetWith("10.0.3.10", "10.0.2.10", "#web", lax, "#prod", strict),
	} {
		c := load(t, text)
		if diff := cmp.Diff(want, c.ApprovalOf(twin)) + cmp.Diff(want, c.ApprovalOf("prod")); diff != "" {
			t.Errorf("%s:\n%s", twin, diff)
		}
		warning := twin + " shares a machine with prod, so the stricter value applies for effects, quorum, self, reason, break_glass"
		if got := strings.Join(c.Warnings, "\n"); !strings.Contains(got, warning) {
			t.Errorf("the warnings are:\n%s", got)
		}
	}
	elsewhere := load(t, fleetWith("10.0.1.10", "10.0.2.10", "#dev", "via: ops@gate:22", "#prod", strict))
	if got := elsewhere.ApprovalOf("dev"); got.Quorum != 1 {
		t.Errorf("the same address behind a bastion is another machine, and has %+v", got)
	}
}

// A config with `defaults` is the same as one that repeats them, also when it is printed and in its digest.
func TestDefaultsAreAsIfWrittenInEachCluster(t *testing.T) {
	short := load(t, fleetWith(
		"#defaults", "kato: /opt/kato\n  via: ops@gate:22\n  windows: [Sat 02:00-05:00]\n  approval: {quorum: 2}\n"+
			"  backup: {fetch: /mnt/copies, keep: {daily: 14}}",
		"#dev", "via: ''\n    windows: []\n    approval: {effects: []}\n    backup: {fetch: '', keep: {weekly: 0}}",
		"#prod", "user: root\n    zone: Asia/Tokyo"), "ALSBOT_DEFAULTS__KNOWN_HOSTS=known")
	const shared = "identity_file: id, known_hosts: known, channel: C0OPS"
	const strict = "via: 'ops@gate:22', windows: [Sat 02:00-05:00], approval: {quorum: 2}, backup: {fetch: /mnt/copies, keep: {daily: 14}}"
	head, _, _ := strings.Cut(fleet, "defaults:")
	long := load(t, head+`clusters:
- {name: dev, core: "10.0.1.10:22", user: helion, kato: /opt/kato, windows: [], approval: {effects: [], quorum: 2},
   backup: {keep: {daily: 14, weekly: 0}}, `+shared+`}
- {name: prod, core: "10.0.2.10:22", user: root, kato: /opt/kato, zone: Asia/Tokyo, `+shared+", "+strict+`}
- {name: web, kind: hosts, hosts: [{name: web1, address: "10.0.3.10:22"}], user: helion, `+shared+", "+strict+"}\n")
	if diff := cmp.Diff(printed(t, long), printed(t, short)); diff != "" {
		t.Error(diff)
	}
	again := load(t, printed(t, short), "ALSBOT_SLACK__APP_TOKEN=xapp-1", "ALSBOT_SLACK__BOT_TOKEN=xoxb-1")
	if digest(t, short) != digest(t, long) || printed(t, again) != printed(t, short) {
		t.Error("the digest differs, or the printed config reads as another one")
	}
	if digest(t, load(t, fleet)) == digest(t, load(t, fleetWith("#dev", "approval: {effects: []}"))) {
		t.Error("a cluster without approvals has the same digest")
	}
}

func printed(t *testing.T, c *config.Config) string {
	t.Helper()
	text, err := c.Masked()
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func digest(t *testing.T, c *config.Config) string {
	t.Helper()
	sum, err := c.Digest()
	if err != nil {
		t.Fatal(err)
	}
	return sum
}

// Replicas of different versions compare digests. This one is from before clusters had rules and defaults.
func TestAnOldConfigKeepsItsDigest(t *testing.T) {
	if got := digest(t, load(t, minimal)); got != "2e08c7199624ceee7618ea726fe1b9d169849c5474c6da407031cd1af19f48b2" {
		t.Errorf("the digest is %s", got)
	}
}

func TestASharedSecretComesFromItsFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token")
	text := fleetWith("#defaults", "roll: {drain: [{name: leave, run: [drain], secret: 'file:"+file+"'}]}",
		"#dev", "roll: {drain: []}", "#prod", "roll: {drain: []}")
	if got := mistakes(t, text); len(got) != 1 || !strings.Contains(got[0], ":10: defaults.roll.drain[0].secret: can't read the secret") {
		t.Errorf("without the file: %q", got)
	}
	if _, err := config.LoadWithoutSecrets(write(t, text), nil); err != nil {
		t.Errorf("a command that needs no secret fails: %v", err)
	}
	if err := os.WriteFile(file, []byte("hush-hush\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c := load(t, text)
	if web := c.Clusters[2]; c.Secret(web.SecretOf(web.Roll.Drain[0])) != "hush-hush" || strings.Contains(printed(t, c), "hush") {
		t.Error("the secret is missing, or is printed")
	}
}

func TestAGroupFromAVariable(t *testing.T) {
	c := load(t, fleetWith("#top", "groups: {both: [dev, prod]}", "#prod", "formerly: live"), "ALSBOT_GROUPS__BOTH=live, web")
	if members, _ := c.Group("both"); len(members) != 2 || members[0].Name != "prod" || members[1].Name != "web" {
		t.Errorf("the group has %v", members)
	}
	for variable, want := range map[string]string{
		"ALSBOT_GROUPS=a=dev": "ALSBOT_GROUPS__PRODUCTION=prod-eu,prod-us", "ALSBOT_GROUPS__A=dve": `ALSBOT_GROUPS__A: groups.a[0]: "dve"`,
		"ALSBOT_DEFAULTS=x": "ALSBOT_DEFAULTS__USER", "ALSBOT_DEFAULTS__USER=a;b": "ALSBOT_DEFAULTS__USER: defaults.user:",
	} {
		if _, err := config.Load(write(t, fleet), []string{variable}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", variable, err)
		}
	}
}

func TestEachMistakeInAFleetIsReportedOnceWithItsLine(t *testing.T) {
	groups := func(text string, more ...string) []string { return append(more, "#top", "groups: "+text) }
	for want, change := range map[string][]string{
		`:4: groups.a: is empty: list its clusters`:                           groups("{a: []}"),
		`:5: groups.b: is empty`:                                              groups("\n  b:"),
		`:4: groups.a: should be a list`:                                      groups("{a: dev}"),
		`:7: groups.a[1]: "prd" isn't configured (did you mean prod?)`:        groups("\n  a:\n  - dev\n  - prd"),
		`:4: groups.a[0]: "@dev" begins with @`:                               groups("{a: ['@dev']}"),
		`:4: groups.a[1]: "dev" appears twice: remove one`:                    groups("{a: [dev, dev]}"),
		`:4: groups.a[1]: "prod" appears twice, because live is its former`:   groups("{a: [prod, live]}", "#prod", "formerly: live"),
		`:4: groups.a[1]: "prod" shares a machine with dev`:                   groups("{a: [dev, prod]}", "10.0.1.10", "10.0.2.10"),
		`:4: groups.prod: "prod" is the name of a cluster`:                    groups("{prod: [dev]}"),
		`:4: groups.live: "live" is the former name of the cluster prod`:      groups("{live: [dev]}", "#prod", "formerly: live"),
		`:4: groups.all: is built in`:                                         groups("{all: [dev]}"),
		`:4: groups.Prod EU: "Prod EU" isn't a name`:                          groups("{Prod EU: [dev]}"),
		`:4: groups.b[0]: "a" is a group`:                                     groups("{a: [dev], b: [a]}"),
		`:4: groups.b[0]: "all" is a group`:                                   groups("{b: [all]}"),
		`:17: clusters[1].approval.quorum: 3 can never be reached`:            {"#prod", "approval: {quorum: 3}"},
		`:17: clusters[1].approval.quorum: 0 isn't a quorum`:                  {"#prod", "approval: {quorum: 0}"},
		`:17: clusters[1].approval.effects[0]: "restrat" should be`:           {"#prod", "approval: {effects: [restrat]}"},
		`:17: clusters[1].approval.self: "maybe" should be true or false`:     {"#prod", "approval: {self: maybe}"},
		`:17: clusters[1].approval: can never be met`:                         {"#prod", "approval: {quorum: 2}\n    access: {approver: []}"},
		`:10: defaults.approval.quorum: for clusters[0]: 3 can never be`:      {"#defaults", "approval: {quorum: 3}"},
		`:10: defaults.zone: "Mars" isn't a time zone`:                        {"#defaults", "zone: Mars"},
		`:10: defaults.kind: "host" should be one of`:                         {"#defaults", "kind: host"},
		`:10: defaults.backup.keep.daily: -1 is negative`:                     {"#defaults", "backup: {keep: {daily: -1}}"},
		`:10: defaults.core: identifies one cluster`:                          {"#defaults", "core: 10.0.0.1:22"},
		`:10: defaults.os.never_reboot: identifies one cluster`:               {"#defaults", "os: {never_reboot: [web1]}"},
		`:6: defaults.user: should be one value`:                              {"user: helion", "user: [helion]"},
		`:6: defaults.user: "a;b" isn't a login name`:                         {"user: helion", "user: a;b"},
		`:6: defaults.usr: isn't a key (did you mean user?); use one of user`: {"user: helion", "usr: helion"},
		`:14: clusters[0].zone: "Mars"`:                                       {"#defaults", "zone: UTC", "#dev", "zone: Mars"},
		`:10: defaults.kato: "a b" should be`:                                 {"#defaults", "kato: a b", "#dev", "kato: k", "#prod", "kato: k"},
		`:12: clusters[0]: shares a machine with prod, and so needs a quorum of 2`: {"10.0.1.10", "10.0.2.10",
			"#dev", "access: {approver: [U0BOB]}", "#prod", "approval: {quorum: 2}"},
	} {
		if got := mistakes(t, fleetWith(change...)); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("got %q, want %s", got, want)
		}
	}
}

func TestWarningsOfAFleet(t *testing.T) {
	for want, change := range map[string][]string{
		"defaults.zone: EST is UTC-05:00": {"#defaults", "zone: EST"},
		"defaults.scratch: lets rehearsals wipe": {"#defaults", "scratch: true",
			"#dev", "nodes: [10.0.1.0/24]", "#prod", "scratch: false"},
		"clusters[1].approval.effects: has restart and not destroy": {"#prod", "approval: {effects: [restart]}"},
	} {
		if got := load(t, fleetWith(change...)).Warnings; len(got) != 1 || !strings.HasPrefix(got[0], want) {
			t.Errorf("got %q, want %s", got, want)
		}
	}
}

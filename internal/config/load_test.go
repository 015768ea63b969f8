package config_test

import (
	"errors"
	"os"
	"os/user"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"alsbot/internal/config"
)

const minimal = `slack:
  app_token: xapp-1
  bot_token: xoxb-1
access: {viewer: ["*"], operator: [U123], approver: [S0LEADS]}
clusters:
  - name: prod
    core: 10.0.0.10:22
    user: helion
    identity_file: id
    known_hosts: hosts
    channel: C0PROD
`

func write(t testing.TB, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "c.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func load(t *testing.T, text string, environ ...string) *config.Config {
	t.Helper()
	c, err := config.Load(write(t, text), environ)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestDefaults(t *testing.T) {
	want := &config.Config{
		Slack: config.Slack{Mode: "socket", AppToken: "xapp-1", BotToken: "xoxb-1", APIURL: "https://slack.com/api/", Command: "/als"},
		HTTP:  config.HTTP{Listen: "127.0.0.1:8080"},
		Admin: config.Admin{Listen: "127.0.0.1:9464", Socket: "alsbot.sock"},
		Store: config.Store{Engine: "bolt", Path: "alsbot.db", Etcd: config.Etcd{Prefix: "/alsbot/", Lease: 10 * time.Second},
			KeepRuns: 2160 * time.Hour, Snapshots: config.Snapshots{Encrypt: new(true), Keep: 14}},
		Watch:    config.Watch{Every: 5 * time.Minute},
		Access:   config.Access{Viewer: []string{"*"}, Operator: []string{"U123"}, Approver: []string{"S0LEADS"}},
		Approval: config.Approval{Effects: []string{"restart", "destroy"}, ExpiresAfter: time.Hour, Quorum: 1},
		Clusters: []config.Cluster{{
			Name: "prod", Kind: config.KindALS, Core: "10.0.0.10:22", User: "helion", IdentityFile: "id", KnownHosts: "hosts", Kato: "kato",
			Generation: "auto", RunsDir: ".alsbot/runs", Channel: "C0PROD", Approvals: "C0PROD", Zone: "UTC", Reads: "private",
			Backup: config.Backup{Keep: config.Keep{Daily: 7, Weekly: 4, Monthly: 12}, MaxAge: 26 * time.Hour, MaxSize: 1 << 40, Band: 0.5,
				Encrypt: new(true), MaxPause: 15 * time.Second},
			Roll: config.Roll{Observe: 30 * time.Second},
			OS:   config.OS{Changelogs: new(true), MaxAge: 14 * 24 * time.Hour, UndoWithin: 7 * 24 * time.Hour, OnFailure: "stop"},
		}},
		Schedules: []config.Schedule{},
		Notify:    []config.Notify{},
		Notices:   []config.Notice{{Channel: "*", Mention: []string{"rejected", "expired", "void", "failed", "lost", "unconfirmed"}, After: time.Minute}},
		Log:       config.Log{Format: "text"},
		Monitoring: config.Monitoring{NewRelic: config.NewRelic{
			Package: "newrelic-sysmond", Source: "deb http://apt.newrelic.com/debian/ newrelic non-free",
			Install: []string{
				"wget --quiet --output-document=/etc/apt/newrelic.gpg https://download.newrelic.com/548C16BF.gpg", "apt-key add /etc/apt/newrelic.gpg",
				"apt-get update", "env DEBIAN_FRONTEND=noninteractive apt-get install --yes {package}",
			},
			ConfigFile: "/etc/newrelic/nrsysmond.cfg", Start: "/etc/init.d/newrelic-sysmond restart", Process: "nrsysmond",
		}},
	}
	got := load(t, minimal)
	if !filepath.IsAbs(got.Path) || filepath.Base(got.Path) != "c.yaml" {
		t.Errorf("the file was %s", got.Path)
	}
	want.Path = got.Path
	want.Warnings = []string{"admin.users: is empty: alsbot can't stop people from approving their own command-line requests in Slack. " +
		"Map each Unix user to a Slack user ID there"}
	if diff := cmp.Diff(want, got, cmpopts.IgnoreUnexported(config.Config{})); diff != "" {
		t.Error(diff)
	}
}

func TestEnvironment(t *testing.T) {
	c := load(t, minimal,
		"ALSBOT_CLUSTERS__1__NAME=test", "ALSBOT_CLUSTERS__1__CORE=core.example.com:2222", "ALSBOT_CLUSTERS__1__USER=root",
		"ALSBOT_CLUSTERS__1__IDENTITY_FILE=id", "ALSBOT_CLUSTERS__1__KNOWN_HOSTS=hosts", "ALSBOT_CLUSTERS__1__LEGACY_SSH=true",
		"ALSBOT_CLUSTERS__0__CORE=10.0.0.99:22",
		"ALSBOT_CLUSTERS__0__ADDRESSES=10.0.0.11=192.0.2.1:22, 10.0.0.12=192.0.2.2:22",
		"ALSBOT_CLUSTERS__0__BACKUP__KEEP__DAILY=0", "ALSBOT_CLUSTERS__0__BACKUP__KEEP__WITHIN=1y5m7d2h",
		"ALSBOT_CLUSTERS__0__WINDOWS=Sat 02:00-05:00 Europe/Berlin",
		"ALSBOT_ACCESS__OPERATOR=U456, S0OPS", "ALSBOT_ACCESS__APPROVER__0=S0CHIEFS",
		"ALSBOT_SLACK__BOT_TOKEN=xoxb-2", "ALSBOT_STORE__KEEP_RUNS=30d", "HOME=/root", "ALSBOTTLE=1")
	one, _ := c.Cluster("prod")
	two, ok := c.Cluster("test")
	got := []any{
		ok, two.Core, two.LegacySSH, two.Kato, one.Core, one.Addresses, one.Backup.Keep, one.Windows[0].String(),
		c.Access.Operator, c.Access.Approver, c.Slack.BotToken.Reveal(), c.Slack.AppToken.Reveal(), c.Store.KeepRuns,
	}
	want := []any{
		true, "core.example.com:2222", true, "kato", "10.0.0.99:22",
		map[string]string{"10.0.0.11": "192.0.2.1:22", "10.0.0.12": "192.0.2.2:22"}, config.Keep{Daily: 0, Weekly: 4, Monthly: 12, Within: [4]int{1, 5, 7, 2}},
		"Sat 02:00-05:00 Europe/Berlin", []string{"U456", "S0OPS"}, []string{"S0CHIEFS"}, "xoxb-2", "xapp-1", 720 * time.Hour,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// What a container platform says of a service called alsbot sets nothing; a
// mistake of a person's stays one.
func TestVariablesOfContainerPlatforms(t *testing.T) {
	made := []string{"ALSBOT_SERVICE_HOST=10.0.0.1", "ALSBOT_SERVICE_PORT=9464", "ALSBOT_SERVICE_PORT_HTTP=9464", "ALSBOT_PORT=tcp://10.0.0.1:9464",
		"ALSBOT_PORT_9464_TCP=tcp://10.0.0.1:9464", "ALSBOT_PORT_9464_TCP_ADDR=10.0.0.1", "ALSBOT_PORT_9464_TCP_PORT=9464", "ALSBOT_PORT_9464_TCP_PROTO=tcp",
		"ALSBOT_HTTP_SERVICE_HOST=10.0.0.2", "ALSBOT_HTTP_PORT=tcp://10.0.0.2:80", "ALSBOT_NAME=/web/alsbot", "ALSBOT_ENV_PATH=/bin"}
	c := load(t, minimal, made...)
	all := strings.Join(c.Warnings, "\n")
	for _, v := range made {
		if name, _, _ := strings.Cut(v, "="); !strings.Contains(all, name) {
			t.Errorf("no warning names %s:\n%s", name, all)
		}
	}
	for _, wrong := range []string{"ALSBOT_PORT=9464", "ALSBOT_HTTP_PORT=8080", "ALSBOT_NAME=alsbot", "ALSBOT_SLACK__PORT=tcp://10.0.0.1:1", "ALSBOT_STORE__SERVICE_HOST=x", "ALSBOT_SERVICE=x"} {
		if _, err := config.Load(write(t, minimal), []string{wrong}); err == nil {
			t.Errorf("%s is accepted", wrong)
		}
	}
}

func TestEnvironmentAlone(t *testing.T) {
	c, err := config.Load("", []string{
		"ALSBOT_SLACK__MODE=http", "ALSBOT_SLACK__BOT_TOKEN=xoxb-1", "ALSBOT_SLACK__SIGNING_SECRET=s",
		"ALSBOT_CLUSTERS__0__NAME=prod", "ALSBOT_CLUSTERS__0__CORE=10.0.0.10:22", "ALSBOT_CLUSTERS__0__USER=helion",
		"ALSBOT_CLUSTERS__0__IDENTITY_FILE=id", "ALSBOT_CLUSTERS__0__KNOWN_HOSTS=hosts",
	})
	if err != nil {
		t.Fatal(err)
	}
	if cl, ok := c.Cluster("prod"); !ok || cl.Core != "10.0.0.10:22" {
		t.Errorf("got %+v", c.Clusters)
	}
}

// One error holds every mistake, with its place, in the order of the file.
func TestAllMistakesTogether(t *testing.T) {
	path := write(t, `slack:
  mode: sokcet
  bot_tokn: xoxb-hush
  app_token: "xapp hush"
  api_url: ftp://slack.com
clusters:
  - name: Prod
    core: 10.0.0.10:ssh
    identity_file: [a, b]
    known_hosts: hosts
    addresses: {10.0.0.11: 192.0.2.1}
    backup: {max_age: 26x, max_size: 9EiB, keep: {daily: many, within: 30 dais}}
    windows: ["Sat 02:00-05:00 Europe/Berlin", "Funday 02:00-03:00"]
scheduls: []
schedules:
  - {name: nightly, cluster: prd, cron: "0 3 * *", command: ""}
  - {name: nightly, cluster: Prod, cron: "CRON_TZ=UTC 0 3 * * *", timezone: Mars/Base, command: x}
`)
	_, err := config.Load(path, []string{"ALSBOT_STROE__PATH=xoxb-hush", "ALSBOT_APPROVAL__QUORUM=two", "ALSBOT_CLUSTERS__7__CORE=x:1"})
	var all *config.Error
	if !errors.As(err, &all) {
		t.Fatalf("got %v", err)
	}
	want := []string{
		`c.yaml:1: slack.bot_token: is required`,
		`c.yaml:2: slack.mode: "sokcet" should be one of socket, http (did you mean socket?)`,
		`c.yaml:3: slack.bot_tokn: isn't a key (did you mean bot_token?)`,
		`c.yaml:4: slack.app_token: has a space or a line break in it (the value isn't shown)`,
		`c.yaml:5: slack.api_url: "ftp://slack.com" should begin with https://`,
		`c.yaml:7: clusters[0].name: "Prod" isn't a name`,
		`c.yaml:7: clusters[0].user: is required`,
		`c.yaml:8: clusters[0].core: "10.0.0.10:ssh" should be a host and a port`,
		`c.yaml:9: clusters[0].identity_file: should be one value, not a list or a map`,
		`c.yaml:11: clusters[0].addresses.10.0.0.11: "192.0.2.1" should be a host and a port`,
		`c.yaml:12: clusters[0].backup.max_age: "26x" isn't a duration`,
		`c.yaml:12: clusters[0].backup.max_size: "9EiB" isn't a size`,
		`c.yaml:12: clusters[0].backup.keep.daily: "many" isn't a whole number`,
		`c.yaml:12: clusters[0].backup.keep.within: "30 dais" isn't a time span: write whole years, months, weeks, days or hours`,
		`c.yaml:13: clusters[0].windows[1]: "Funday 02:00-03:00" isn't a window: "Funday" aren't days`,
		`c.yaml:14: scheduls: isn't a key (did you mean schedules?)`,
		`c.yaml:16: schedules[0].cluster: "prd" isn't configured`,
		`c.yaml:16: schedules[0].command: is required`,
		`c.yaml:16: schedules[0].cron: "0 3 * *" should have five fields`,
		`c.yaml:17: schedules[1].name: "nightly" appears twice`,
		`c.yaml:17: schedules[1].timezone: "Mars/Base" isn't a time zone`,
		`c.yaml:17: schedules[1].cron: "CRON_TZ=UTC 0 3 * * *" should have no time zone`,
		`ALSBOT_APPROVAL__QUORUM: approval.quorum: "two" isn't a whole number`,
		`ALSBOT_CLUSTERS__7__CORE: clusters[7]: doesn't exist: the list has length 1, and the next index is 1`,
		`ALSBOT_STROE__PATH: stroe: isn't a key (did you mean store?)`,
	}
	lines := strings.Split(err.Error(), "\n")
	for _, w := range want {
		found := false
		for _, l := range lines {
			found = found || strings.HasPrefix(strings.TrimPrefix(l, filepath.Dir(path)+"/"), w)
		}
		if !found {
			t.Errorf("no line begins with %s", w)
		}
	}
	if len(lines) != len(want) || t.Failed() {
		t.Errorf("%d lines, want %d:\n%s", len(lines), len(want), err)
	}
	if strings.Contains(err.Error(), "hush") {
		t.Errorf("a secret is shown:\n%s", err)
	}
	line := 0
	for _, p := range all.Problems {
		n := 1 << 20 // variables come last
		if _, after, ok := strings.Cut(p.Place, "c.yaml:"); ok {
			if n, err = strconv.Atoi(after); err != nil {
				t.Fatal(err)
			}
		}
		if n < line {
			t.Errorf("out of order: %s", p)
		}
		line = n
	}
}

// mistakes returns those of a config, also in its schedules.
func mistakes(t *testing.T, text string, environ ...string) (all []string) {
	t.Helper()
	c, err := config.Load(write(t, text), environ)
	var bad *config.Error
	switch {
	case errors.As(err, &bad):
		return strings.Split(err.Error(), "\n")
	case err != nil:
		t.Fatal(err)
	}
	for _, b := range c.Broken {
		all = append(all, b.String())
	}
	return all
}

// Only the schedules that have mistakes are left out.
func TestBrokenSchedules(t *testing.T) {
	c, err := config.Load(write(t, minimal+`schedules:
  - {name: nightly, cluster: prod, cron: "0 3 * *", command: export cluster, catchup: 6h}
  - {name: weekly, cluster: prod, cron: "0 3 * * 0", command: export cluster}
  - {name: morning, cluster: prod, cron: "0 8 * * *", command: dialy}
  - weekly
`), nil, func(c *config.Config) []config.Mistake {
		return []config.Mistake{{Path: "schedules[2].command", Text: "there is no command " + c.Schedules[2].Command}}
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(c.Schedules) != 1 || c.Schedules[0].Name != "weekly" {
		t.Errorf("it runs %+v", c.Schedules)
	}
	var got []string
	for _, b := range c.Broken {
		got = append(got, b.Name+strings.TrimPrefix(b.String(), c.Path))
	}
	want := []string{
		"nightly:13: schedules[0].catchup: isn't a key (did you mean catch_up?); use one of name, cluster, cron, timezone, command, catch_up, channel, report, ping, ping_private, one_at_a_time, ask",
		`nightly:13: schedules[0].cron: "0 3 * *" should have five fields, or six with seconds in front: write minute, hour, day, month and weekday, such as "0 3 * * *" for 03:00`,
		"morning:15: schedules[2].command: there is no command dialy",
		"number 4:16: schedules[3]: should be a map of keys and values",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// The line `formerly` is enough: the rest of the config, and people, can go on with the former name.
func TestFormerName(t *testing.T) {
	c := load(t, strings.Replace(minimal, "name: prod", "name: prod-eu\n    formerly: prod", 1)+`schedules: [{name: nightly, cluster: prod, cron: "0 3 * * *", command: export cluster}]
notify: [{name: oncall, url: "https://example.com/x", on: [failed], clusters: [prod]}]
`)
	if len(c.Schedules) != 1 || c.Schedules[0].Cluster != "prod-eu" || c.Notify[0].Clusters[0] != "prod-eu" {
		t.Errorf("the schedules are %+v, the targets %+v, and %v", c.Schedules, c.Notify, c.Broken)
	}
	if cl, ok := c.Cluster("prod"); !ok || cl.Name != "prod-eu" {
		t.Errorf("prod is %+v", cl)
	}
	if cl, ok := c.Cluster(""); ok {
		t.Errorf("no name is that of %s", cl.Name)
	}
}

// TestOneMistake changes one line of the minimal file, or adds one.
func TestOneMistake(t *testing.T) {
	user := "c.yaml:" + strconv.Itoa(strings.Count(minimal[:strings.Index(minimal, "user:")], "\n")+1) + ": "
	tests := []struct{ name, old, new, want string }{
		{"a control character", "user: helion", "user: hel\x01ion", user + "has a control character: remove it"},
		{"not UTF-8", "user: helion", "user: hel\xffion", user + "isn't UTF-8"},
		{"a tab", "    user:", "\tuser:", user + "begins with a tab: indent it with blanks"},
		{"a star", "user: helion", "user: */5 * * * *", user + "put the value in quotation marks, because * has a meaning of its own in YAML"},
		{"a star alone", "user: helion", "user: *", user + "put the value in quotation marks, because *"},
		{"a word with a star", "user: helion", "user: *hush", user + "put the value in quotation marks, because * has"},
		{"a star among braces", "access:", "notices: [{channel: *, after: 1m}]\naccess:", "c.yaml:4: put the value in quotation marks, because * has"},
		{"an at sign", "user: helion", "user: @helion", user + "put the value in quotation marks, because @"},
		{"a colon", "user: helion", "user: on: helion", user + "put the value in quotation marks, because it has a : and a blank in it"},
		{"no blank", "user: helion", "user:helion", user + "write a blank after :"},
		{"a backslash", "user: helion", `user: "DOM\helion"`, user + `write the value in ' instead of "`},
		{"a curly quotation mark", "user: helion", "user: “on: helion”", user + `has the quotation mark “: write " instead`},
		{"an indentation", "    user: helion", "   user: helion", user + "doesn't fit the lines above it: check its indentation"},
		{"a quotation mark that stays open", "user: helion", `user: "helion`, user + "doesn't fit the lines above it: check its indentation, quotation marks"},
		{"Markdown", minimal, "```yaml\n" + minimal + "```\n", "c.yaml:1: ``` belongs to Markdown: remove this line"},
		{"a tab in the first line", minimal[:1], "\t" + minimal[:1], "c.yaml:1: "},
		{"cut off in the first word", minimal, "# ours\nsl", "c.yaml:2: should be a map of keys and values"},
		{"no YAML", "slack:", "slack: [", "c.yaml:"},
		{"second document", "slack:", "---\n{}\n---\nslack:", "a second document"},
		{"a list for a map", "slack:\n  app_token: xapp-1\n  bot_token: xoxb-1", "slack: [x]", "slack: should be a map"},
		{"a former name that a cluster has", "    user: helion", "    formerly: prod\n    user: helion", user + "clusters[0].formerly: \"prod\" is still the name of a cluster"},
		{"no former name", "    user: helion", "    formerly: \"@old\"\n    user: helion", "clusters[0].formerly: \"@old\" isn't a name"},
		{"a former name of two clusters", "clusters:\n", "clusters:\n  - {name: one, formerly: old, core: \"a:1\", user: u, identity_file: i, known_hosts: k}\n" +
			"  - {name: two, formerly: old, core: \"b:1\", user: u, identity_file: i, known_hosts: k}\n", "clusters[1].formerly: \"old\" is also the former name of one"},
		{"twice", "    user: helion", "    user: helion\n    user: root", "clusters[0].user: is set twice"},
		{"signing secret", "slack:", "slack:\n  mode: http", "slack.signing_secret: is required in http mode"},
		{"command", "slack:", "slack:\n  command: als", "slack.command"},
		{"a name for a Slack user", "slack:", "admin: {users: {alice: \"@alice\"}}\nslack:", "c.yaml:1: admin.users.alice: \"@alice\" isn't a Slack user ID"},
		{"plain http", "slack:", "slack:\n  api_url: http://slack.com/api/", "slack.api_url"},
		{"no slash", "slack:", "slack:\n  api_url: https://slack.com/api", "should end in /"},
		{"a long socket", "access:", "admin: {socket: " + strings.Repeat("d/", 52) + "sock}\naccess:", "admin.socket: has 108 bytes"},
		{"listen", "access:", "admin: {listen: 9464}\naccess:", "admin.listen"},
		{"engine", "access:", "store: {engine: blot}\naccess:", "did you mean bolt?"},
		{"etcd without endpoints", "access:", "store: {engine: etcd}\naccess:", "store.etcd.endpoints: is required"},
		{"etcd path", "access:", "store: {engine: etcd, etcd: {endpoints: ['https://10.0.0.2:2379/v3']}}\naccess:", "isn't the URL of a member of etcd"},
		{"etcd without a lease", "access:", "store: {etcd: {lease: 1500ms}}\naccess:", "store.etcd.lease: 1.5s should be whole seconds, from 3s to 10m"},
		{"etcd prefix", "access:", "store: {engine: etcd, etcd: {endpoints: ['https://a:1'], prefix: /}}\naccess:", "store.etcd.prefix: \"/\" should be a name that ends in /"},
		{"etcd password alone", "access:", "store: {etcd: {password: p}}\naccess:", "store.etcd.user: user and password go together"},
		{"output of bolt elsewhere", "access:", "store: {output: {url: /mnt}}\naccess:", "store.output.url: needs engine etcd"},
		{"etcd half a pair", "access:", "store: {etcd: {key_file: k}}\naccess:", "store.etcd: cert_file and key_file"},
		{"duration without unit", "access:", "store: {keep_runs: 3600}\naccess:", `store.keep_runs: "3600" isn't a duration`},
		{"negative duration", "access:", "store: {keep_runs: -1h}\naccess:", `store.keep_runs: "-1h" isn't a duration`},
		{"member", "operator: [U123]", "operator: [ann]", "access.operator[0]"},
		{"quorum", "access:", "approval: {quorum: 0}\naccess:", "approval.quorum: 0 isn't a quorum"},
		{"unreachable quorum", "approver: [S0LEADS]", "approver: [U12, U12]}\napproval: {quorum: 2", "can never be reached"},
		{"unreachable quorum of a cluster", "channel: C0PROD", "channel: C0PROD\n    access: {approver: [U12]}\napproval: {quorum: 2}", "clusters[0].access.approver"},
		{"effect", "access:", "approval: {effects: [restrat]}\naccess:", "did you mean restart?"},
		{"bool", "access:", "approval: {self: yes}\naccess:", `approval.self: "yes" should be true or false`},
		{"no clusters", minimal[strings.Index(minimal, "clusters:"):], "clusters: []", "clusters: there is none"},
		{"twice the name", "clusters:", "clusters:\n  - {name: prod, core: 'a:1', user: u, identity_file: i, known_hosts: k}", `"prod" appears twice`},
		{"port", "10.0.0.10:22", "10.0.0.10:0", "clusters[0].core"},
		{"user", "user: helion", "user: -oProxyCommand", "clusters[0].user"},
		{"run_as", "channel:", "run_as: 'a;b'\n    channel:", "clusters[0].run_as"},
		{"kato", "channel:", "kato: bin/kato\n    channel:", "clusters[0].kato"},
		{"kato flag", "channel:", "kato: -x\n    channel:", "clusters[0].kato"},
		{"generation", "channel:", "generation: als12\n    channel:", "clusters[0].generation"},
		{"via", "channel:", "via: -ops@bastion:22\n    channel:", "clusters[0].via"},
		{"via port", "channel:", "via: ops@bastion:0\n    channel:", "clusters[0].via"},
		{"address", "channel:", "addresses: {node: '10.0.0.1:22'}\n    channel:", `"node" isn't a node's IP address`},
		{"runs_dir up", "channel:", "runs_dir: ../x\n    channel:", "clusters[0].runs_dir"},
		{"runs_dir root", "channel:", "runs_dir: /\n    channel:", "clusters[0].runs_dir"},
		{"runs_dir quote", "channel:", "runs_dir: a'b\n    channel:", "clusters[0].runs_dir"},
		{"channel name", "channel: C0PROD", "channel: '#prod'", "clusters[0].channel"},
		{"approvals", "channel:", "approvals: prod\n    channel:", "clusters[0].approvals"},
		{"directory", "channel:", "backup: {directory: mnt}\n    channel:", "clusters[0].backup.directory"},
		{"directory detour", "channel:", "backup: {directory: /mnt/../etc}\n    channel:", "clusters[0].backup.directory"},
		{"size without a unit", "channel:", "backup: {max_size: 500}\n    channel:", `clusters[0].backup.max_size: "500" isn't a size: write a number and a unit`},
		{"keep", "channel:", "backup: {keep: {weekly: -1}}\n    channel:", "clusters[0].backup.keep.weekly: -1 is negative: write how many to keep, or 0"},
		{"keep last", "channel:", "backup: {keep: {last: -1}}\n    channel:", "clusters[0].backup.keep.last: -1 is negative"},
		{"keep yearly", "channel:", "backup: {keep: {yearly: -1}}\n    channel:", "clusters[0].backup.keep.yearly: -1 is negative"},
		{"keep within, negative", "channel:", "backup: {keep: {within: -30d}}\n    channel:", `clusters[0].backup.keep.within: "-30d" isn't a time span`},
		{"keep within, minutes", "channel:", "backup: {keep: {within: 1h30m}}\n    channel:", `clusters[0].backup.keep.within: "1h30m" isn't a time span`},
		{"keep within, no unit", "channel:", "backup: {keep: {within: 30}}\n    channel:", `clusters[0].backup.keep.within: "30" isn't a time span`},
		{"cron never", "clusters:", "schedules: [{name: a, cluster: prod, cron: '0 0 30 2 *', command: x}]\nclusters:", `"0 0 30 2 *" never matches`},
		{"cron field", "clusters:", "schedules: [{name: a, cluster: prod, cron: '0 25 * * *', command: x}]\nclusters:", `schedules[0].cron: "0 25 * * *" isn't a cron line: "25" isn't an hour (0-23)`},
		{"cron with a year", "clusters:", "schedules: [{name: a, cluster: prod, cron: '0 3 ? * MON *', command: x}]\nclusters:", `"0 3 ? * MON *" has a field for the year, which alsbot doesn't know: write minute, hour, day, month and weekday`},
		{"cron with seven fields", "clusters:", "schedules: [{name: a, cluster: prod, cron: '0 0 3 * * ? 2027', command: x}]\nclusters:", `has a field for the year`},
		{"cron last day", "clusters:", "schedules: [{name: a, cluster: prod, cron: '0 0 3 L * ?', command: x}]\nclusters:", `"L" isn't a day (1-31)`},
		{"cron word", "clusters:", "schedules: [{name: a, cluster: prod, cron: '@daily', command: x}]\nclusters:", "schedules[0].cron"},
		{"local zone", "clusters:", "schedules: [{name: a, cluster: prod, cron: '0 0 1 1 *', command: x, timezone: Local}]\nclusters:", "schedules[0].timezone"},
		{"window without a zone, a wrong zone", "channel:", "zone: Berlin\n    channel:", `clusters[0].zone: "Berlin" isn't a time zone`},
		{"reads", "channel:", "reads: public\n    channel:", `clusters[0].reads: "public" should be one of private, channel`},
		{"band", "channel:", "backup: {band: 2}\n    channel:", "clusters[0].backup.band: 2 isn't a fraction of the usual size"},
		{"band word", "channel:", "backup: {band: half}\n    channel:", `clusters[0].backup.band: "half" isn't a number`},
		{"notice state", "access:", "notices: [{channel: '*', mention: [fail]}]\naccess:", "notices[0].mention[0]: \"fail\" should be one of"},
		{"notice channel", "access:", "notices: [{channel: ops}]\naccess:", "notices[0].channel"},
		{"notice twice", "access:", "notices: [{channel: '*'}, {channel: '*'}]\naccess:", "notices[1].channel: \"*\" appears twice"},
		{"notify event", "access:", "notify: [{name: a, url: 'https://a.example/x', on: [fail]}]\naccess:",
			`notify[0].on[0]: "fail" should be one of failed, lost, unconfirmed, missed, overdue, slack_away, unreachable, roles_down, problem, daily`},
		{"notify cluster", "access:", "notify: [{name: a, url: 'https://a.example/x', clusters: [prd]}]\naccess:", `notify[0].clusters[0]: "prd" isn't configured (did you mean prod?)`},
		{"notify without url", "access:", "notify: [{name: a}]\naccess:", "notify[0].url: is required"},
		{"notify unknown service", "access:", "notify: [{name: a, url: 'telegram://hush@telegram'}]\naccess:", "notify[0].url: should begin with https:// for a webhook"},
		{"notify without TLS", "access:", "notify: [{name: a, url: 'http://a.example/x'}]\naccess:", "notify[0].url: should begin with https:// for a webhook"},
		{"notify mail", "access:", "notify: [{name: a, url: 'smtps://mail.example.com/?to=ann'}]\naccess:", "notify[0].url: should look like smtps://"},
		{"notify password", "access:", "notify: [{name: a, url: 'smtps://ann:hu#sh@mail.example.com/?from=a@example.com&to=b@example.com'}]\naccess:", "It has a character that means something else in a URL. In a password or an address, write % as %25, # as %23"},
		{"notify percent", "access:", "notify: [{name: a, url: 'smtps://ann:hush%@mail.example.com/?from=a@example.com&to=b@example.com'}]\naccess:", "write % as %25"},
		{"notify plus", "access:", "notify: [{name: a, url: 'smtps://mail.example.com/?from=a@example.com&to=hush+x@example.com'}]\naccess:", "+ as %2B"},
		{"a secret that is a comment", "access:", "store:\n  etcd:\n    user: a\n    password: #hush\naccess:", "set both or none. It is empty, because # begins a comment in YAML"},
		{"notify twice", "access:", "notify: [{name: a, url: 'https://a.example'}, {name: a, url: 'https://a.example'}]\naccess:", `notify[1].name: "a" appears twice`},
		{"ping without TLS", "access:", "schedules: [{name: a, cluster: prod, cron: '0 3 * * *', command: status, ping: 'http://hc.example/hush'}]\naccess:", "schedules[0].ping: should be a URL that begins with https://"},
		{"ping in the own network", "access:", "schedules: [{name: a, cluster: prod, cron: '0 3 * * *', command: status, ping: 'https://[::ffff:10.0.0.1]/hush'}]\naccess:", "schedules[0].ping: leads to ::ffff:10.0.0.1, an address of your own network"},
		{"log format", "access:", "log: {format: xml}\naccess:", "log.format"},
		{"log level", "access:", "log: {level: loud}\naccess:", `log.level: "loud" should be one of debug, info`},
		{"secret file away", "xoxb-1", "file:/nowhere/token", "slack.bot_token: can't read the secret"},
		{"secret file relative", "xoxb-1", "file:token", "slack.bot_token: file:token is relative to $CREDENTIALS_DIRECTORY, which isn't set"},
		{"token in the wrong place", "channel: C0PROD", "channel: xoxb-hush", "clusters[0].channel: ••••••"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if got := mistakes(t, strings.Replace(minimal, tt.old, tt.new, 1)); len(got) != 1 || !strings.Contains(got[0], tt.want) || strings.Contains(got[0], "hush") {
				t.Errorf("got\n%s\nwant one line with %s", strings.Join(got, "\n"), tt.want)
			}
		})
	}
}

// An element of a list is reported where it was set, whatever stands before it.
func TestPlaceOfAnElement(t *testing.T) {
	got := mistakes(t, minimal+"    nodes:\n      -\n      - [a]\n      - no host\n", "ALSBOT_ACCESS__OPERATOR=ann")
	for i, want := range []string{":14: clusters[0].nodes[0]: should be one", `:15: clusters[0].nodes[1]: "no host"`, "OPERATOR: access"} {
		if len(got) != 3 || !strings.Contains(got[i], want) {
			t.Errorf("no %s in %q", want, got)
		}
	}
}

// The tokens are in the environment, and a webhook's URL is in a file that everyone can read.
func TestSecretInAListOfAReadableFile(t *testing.T) {
	for more, want := range map[string]bool{"": false, "notify: [{name: a, url: 'https://a.example/hush'}]": true} {
		path := write(t, minimal[strings.Index(minimal, "access:"):]+more)
		if err := os.Chmod(path, 0o644); err != nil {
			t.Fatal(err)
		}
		c, err := config.Load(path, []string{"ALSBOT_SLACK__APP_TOKEN=xapp-1", "ALSBOT_SLACK__BOT_TOKEN=xoxb-1"})
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(strings.Join(c.Warnings, "\n"), "chmod o-rwx") != want {
			t.Errorf("with %q: %q", more, c.Warnings)
		}
	}
}

func TestKeepWithin(t *testing.T) {
	for text, want := range map[string][4]int{`""`: {}, "1y5m7d2h": {1, 5, 7, 2}, "1y6m": {1, 6}, "30d": {0, 0, 30}, "72h": {0, 0, 0, 72}, "0d": {}} {
		c := load(t, strings.Replace(minimal, "channel:", "backup: {keep: {within: "+text+"}}\n    channel:", 1))
		if got := c.Clusters[0].Backup.Keep; got != (config.Keep{Daily: 7, Weekly: 4, Monthly: 12, Within: want}) {
			t.Errorf("%s: got %+v", text, got)
		}
	}
}

func TestAccepted(t *testing.T) {
	tests := []struct{ name, old, new string }{
		{"etcd", "access:", "store: {engine: etcd, etcd: {endpoints: ['https://10.0.0.2:2379']}}\naccess:"},
		{"loopback", "slack:", "slack:\n  api_url: http://127.0.0.1:8080/api/"},
		{"days", "access:", "store: {keep_runs: 30d}\naccess:"},
		{"empty map", "channel:", "access:\n    channel:"},
		{"seconds", "clusters:", "schedules: [{name: a, cluster: prod, cron: '30 0 3 * * MON-FRI', command: x}]\nclusters:"},
		{"leap day", "clusters:", "schedules: [{name: a, cluster: prod, cron: '0 0 29 2 *', command: x}]\nclusters:"},
		{"anchor", "channel:", "backup: &b {directory: /mnt}\n  - {name: two, core: 'a:1', user: u, identity_file: i, known_hosts: k, backup: *b}\n#"},
		{"effect read", "access:", "approval: {effects: [read, change, restart, destroy]}\naccess:"},
		{"users of a directory", "access:", "admin: {users: {'DOM\\ann': U0ANN, ann+x: U0ANN, jörg: U0JOE}}\naccess:"},
		{"IPv6", "10.0.0.10:22", "'[2001:db8::1]:22'"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) { load(t, strings.Replace(minimal, tt.old, tt.new, 1)) })
	}
}

func TestWarnings(t *testing.T) {
	text := `slack: {app_token: xoxb-1, bot_token: xoxb-1}
admin: {listen: ":9464"}
clusters: [{name: prod, core: "a:1", user: u, identity_file: i, known_hosts: k}, {name: live, core: "a:1", user: u, identity_file: i, known_hosts: k}]
`
	path := write(t, text)
	if err := os.Chmod(path, 0o666); err != nil {
		t.Fatal(err)
	}
	c, err := config.Load(path, nil)
	if err != nil {
		t.Fatal(err)
	}
	all := strings.Join(c.Warnings, "\n")
	for _, want := range []string{"slack.app_token", "chmod go-w", "chmod o-rwx", "no one can do anything",
		"clusters[0].channel", "clusters[1].core: is also the core of prod", "admin.listen", "admin.users: is empty"} {
		if !strings.Contains(all, want) {
			t.Errorf("no warning says %s:\n%s", want, all)
		}
	}
	if c := load(t, minimal+"admin: {users: {root: U123}}\n"); len(c.Warnings) != 1 || !strings.Contains(c.Warnings[0], "admin.users.root: everyone who logs in as root") {
		t.Errorf("a mapped root: %s", c.Warnings)
	}
	if c := load(t, minimal+"    scratch: true\nadmin: {users: {alice: U123}}\n"); len(c.Warnings) != 1 || !strings.Contains(c.Warnings[0], "clusters[0].nodes: is empty") {
		t.Errorf("a scratch cluster of any nodes: %s", c.Warnings)
	}
	if c := load(t, minimal+"admin: {users: {alice: U123}}\napproval: {effects: [restart]}\n"); len(c.Warnings) != 1 || !strings.Contains(c.Warnings[0], "has restart and not destroy: commands with the effect destroy run without approval") {
		t.Errorf("only the weaker effect: %s", c.Warnings)
	}
	for _, admin := range []string{"admin: {users: {alice: U123}}\n", "approval: {effects: []}\n"} {
		if c := load(t, minimal+admin); len(c.Warnings) > 0 {
			t.Errorf("warnings about nothing: %s", c.Warnings)
		}
	}
}

func TestUnreadable(t *testing.T) {
	_, err := config.Load(filepath.Join(t.TempDir(), "none.yaml"), nil)
	if !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %v", err)
	}
	_, err = config.Load(write(t, strings.Repeat("# long\n", 1<<18)), nil)
	if err == nil || !strings.Contains(err.Error(), "limit") {
		t.Errorf("got %v", err)
	}
}

// A variable that is set to nothing, as that of a template whose own variable isn't set, turns
// off no approval and closes no window.
func TestAnEmptyVariableSetsNothing(t *testing.T) {
	text := minimal + "    run_as: helion\n    windows: ['Sat 02:00-05:00']\nadmin: {users: {ann: U0ANN}}\n"
	want := load(t, text)
	for _, name := range []string{"APPROVAL__EFFECTS", "CLUSTERS__0__WINDOWS", "CLUSTERS__0__RUN_AS", "ACCESS__APPROVER", "ADMIN__USERS"} {
		for _, value := range []string{"", " ", ","} {
			got := load(t, text, "ALSBOT_"+name+"="+value)
			if all := strings.Join(got.Warnings, "\n"); !strings.Contains(all, "alsbot ignores ALSBOT_"+name+",") {
				t.Errorf("no warning names %s: %s", name, all)
			}
			got.Path, got.Warnings = want.Path, want.Warnings
			if !reflect.DeepEqual(got, want) {
				t.Errorf("%s=%q: %+v", name, value, got)
			}
		}
	}
	if c := load(t, minimal, "ALSBOT_CLUSTERS__0__RUN_AS="); c.Clusters[0].RunAs != "" {
		t.Errorf("it runs as %q", c.Clusters[0].RunAs)
	}
}

// A release took plain numbers for bytes. One that can't be meant in another unit still is.
func TestSizeInBytes(t *testing.T) {
	if got := load(t, minimal+"    backup: {max_size: 1099511627776}\n").Clusters[0].Backup.MaxSize; got != 1<<40 {
		t.Errorf("1099511627776 is %d", got)
	}
}

// What a chat, a spreadsheet or an editor of Windows makes of a config means the same.
func TestSavedByOtherPrograms(t *testing.T) {
	text := minimal + "    backup: {max_size: 2TiB}\n    legacy_ssh: true\nschedules:\n  - {name: a, cluster: prod, cron: \"0 3 * * *\", command: export cluster}\n"
	want := load(t, text)
	utf16 := []byte{0xff, 0xfe}
	for _, c := range []byte(text) {
		utf16 = append(utf16, c, 0)
	}
	for name, changed := range map[string]string{
		"byte-order mark": "\ufeff" + text, "UTF-16": string(utf16), "line ends": strings.ReplaceAll(text, "\n", "\r\n"),
		"no-break spaces": strings.ReplaceAll(text, ": ", ":\u00a0"), "indented with them": strings.ReplaceAll(text, "    ", "\u00a0 \u2003 "),
		"quotation marks": strings.ReplaceAll(strings.ReplaceAll(text, `"*"`, "“*”"), `"0 3 * * *"`, "„0 3 * * *“"),
		"invisible":       strings.ReplaceAll(text, "prod", "\u200bprod\u2060"), "letter case": strings.ReplaceAll(text, "true", "TRUE"),
	} {
		got := load(t, changed)
		got.Path = want.Path
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %s", name, cmp.Diff(want, got, cmpopts.IgnoreUnexported(config.Config{}, config.Window{})))
		}
	}
}

// A map takes over what << names, except for what it has itself.
func TestMergeKeys(t *testing.T) {
	c := load(t, strings.Replace(minimal, "  - name: prod", "  - &prod\n    name: prod", 1)+`    backup: &b {directory: /mnt/nas, max_age: 50h}
  - {<<: *prod, name: test, core: "10.0.1.10:22"}
  - {name: third, core: "10.0.2.10:22", <<: [{user: root, backup: {<<: *b, band: 0.4}}, *prod]}
`)
	two, three := c.Clusters[1], c.Clusters[2]
	got := []any{two.Name, two.Core, two.User, two.Backup.Directory, three.Name, three.User, three.IdentityFile, three.Backup.MaxAge, three.Backup.Band}
	if diff := cmp.Diff([]any{"test", "10.0.1.10:22", "helion", "/mnt/nas", "third", "root", "id", 50 * time.Hour, 0.4}, got); diff != "" {
		t.Error(diff)
	}
}

// ~/ is the home directory of alsbot's user, as in the shell that made the key.
func TestHomeDirectory(t *testing.T) {
	me, err := user.Current()
	if err != nil {
		t.Skip(err)
	}
	c := load(t, strings.Replace(minimal, "identity_file: id", "identity_file: ~/.ssh/id_ecdsa\n    backup: {fetch: ~/copies}", 1)+"store: {path: ~/alsbot.db}\n")
	got := []string{c.Clusters[0].IdentityFile, c.Clusters[0].Backup.Fetch[0], c.Store.Path}
	if want := []string{filepath.Join(me.HomeDir, ".ssh/id_ecdsa"), filepath.Join(me.HomeDir, "copies"), filepath.Join(me.HomeDir, "alsbot.db")}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Some names of zones have no summer time, or count the other way round.
func TestZonesThatSurprise(t *testing.T) {
	text := strings.Replace(minimal, "channel:", "zone: EST\n    channel:", 1) + `schedules:
  - {name: a, cluster: prod, cron: "0 3 * * *", command: status}
  - {name: b, cluster: prod, cron: "0 3 * * *", command: status, timezone: Etc/GMT+2}
  - {name: c, cluster: prod, cron: "0 3 * * *", command: status, timezone: America/New_York}
`
	var got []string
	for _, w := range load(t, text).Warnings {
		if strings.Contains(w, "all year") {
			got = append(got, w)
		}
	}
	want := []string{
		"clusters[0].zone: EST is UTC-05:00 all year. If that's not what you mean, write America/New_York",
		"schedules[1].timezone: Etc/GMT+2 is UTC-02:00 all year. If that's not what you mean, write Etc/GMT-2",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

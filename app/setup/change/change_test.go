package change

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"filippo.io/age"
	"github.com/google/go-cmp/cmp"

	"alsbot/app/setup/firstconfig"
	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/model/coverage"
	"alsbot/internal/ops/configured"
	"alsbot/internal/text/plaintext"
	"alsbot/sim/sweep"
)

func load(t *testing.T) func(string) (*config.Config, error) {
	path := filepath.Join(t.TempDir(), "config.yaml")
	return func(text string) (*config.Config, error) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return config.LoadWithoutSecrets(path, nil)
	}
}

func present(t *testing.T, text string) Present {
	return Present{Text: text, Key: firstconfig.Ed25519File, Load: load(t), IsOwn: func(executor.Target) bool { return false }}
}

// applied also checks that the same wishes change nothing a second time.
func applied(t *testing.T, p Present, w Options) Result {
	t.Helper()
	r, err := Apply(p, w)
	if err != nil {
		t.Fatalf("%v\n%s", err, p.Text)
	}
	p.Text = r.Text
	w.Remove = nil
	if mailURL, first := r.Secrets[firstconfig.OfMail], p.Load; mailURL != "" {
		p.Load = func(text string) (*config.Config, error) {
			return first(strings.ReplaceAll(text, "file:"+firstconfig.OfMail, strconv.Quote(strings.TrimSpace(mailURL))))
		}
	}
	if again, err := Apply(p, w); err != nil || again.Text != r.Text {
		t.Fatalf("a second call changes the config: %v\n%s", err, cmp.Diff(r.Text, again.Text))
	}
	return r
}

func server(name string, items ...coverage.Item) Server {
	return Server{Name: name, Address: name + ":22", User: "deploy", Data: coverage.Survey{Items: items}}
}

var (
	shop = coverage.Item{Kind: coverage.Database, Product: "postgresql", Server: "15/main", Database: "shop"}
	site = coverage.Item{Kind: coverage.Files, Path: "/srv/site"}
	team = &Slack{AppToken: "xapp-1", BotToken: "xoxb-1", Channel: Named{"C0OPS", "#ops\nclusters: []"},
		People: []Named{{"U0ANN", "@ann"}, {"U0BOB", "@bob"}}, Login: "ann"}
)

func firstDay() Options {
	return Options{Servers: []Server{server("stage1"), server("web1"), server("web2"), server("db1", shop)},
		Staging: Names{Adds: []string{"stage1"}}, Copies: "/mnt/nas/alsbot", Patch: new("0 3 * * Thu"), Zone: "Europe/Berlin",
		Encrypt: ageKey.String()}
}

var ageKey, _ = age.GenerateX25519Identity()

func readme(t *testing.T) string {
	text, err := os.ReadFile("../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	config := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindSubmatch(text)[1]
	return strings.ReplaceAll(string(config), "age1…", ageKey.Recipient().String())
}

func rulesOf(cfg *config.Config) (all []string) {
	for _, s := range cfg.SchedulesAsWritten() {
		all = append(all, fmt.Sprintln(s.Name, s.Cluster, s.Cron, s.Timezone, s.Command, s.Report, s.Ask, s.CatchUp, s.Channel))
	}
	for _, c := range cfg.Clusters {
		all = append(all, fmt.Sprintln(c.Name, c.HostNames(), c.Backup.Sources, c.Backup.Fetch, c.OS.OnFailure, c.OS.RemoveOldKernels, c.Channel,
			cfg.ApprovalOf(c.Name).Effects, c.Backup.AgeRecipients))
	}
	return slices.Sorted(slices.Values(slices.Concat(all, cfg.Store.Snapshots.To, cfg.Store.Snapshots.AgeRecipients)))
}

// Other tests play many weeks with the README's config. They speak for setup only while both are alike.
func TestSetupWritesTheConfigOfTheReadmeInOneCallOrInMany(t *testing.T) {
	shown, err := load(t)(readme(t))
	if err != nil {
		t.Fatal(err)
	}
	atOnce := firstDay()
	atOnce.Slack = team
	for name, calls := range map[string][]Options{
		"at once": {atOnce},
		"step by step": {
			{Servers: []Server{server("web1")}, Copies: "/srv/copies", Zone: "UTC", Encrypt: ageKey.String()},
			{Patch: new("0 4 * * Mon")}, {Slack: team},
			{Servers: []Server{server("web2"), server("old1", site), server("stage1"), server("db1", shop)}}, {Remove: []string{"old1"}},
			{Staging: Names{Adds: []string{"stage1"}}}, {Copies: "/mnt/nas/alsbot", Zone: "Europe/Berlin", Patch: new("0 3 * * Thu")},
		},
		"Slack, off and on": {atOnce, {NoSlack: true}, {Slack: team}},
	} {
		var r Result
		for _, w := range calls {
			r = applied(t, present(t, r.Text), w)
		}
		if name == "step by step" { // The database came after /etc.
			slices.Reverse(r.Config.Clusters[0].Backup.Sources)
		}
		if diff := cmp.Diff(rulesOf(shown), rulesOf(r.Config)); diff != "" || strings.Contains(r.Text, "nobody could approve") {
			t.Errorf("%s: %s\n%s", name, diff, r.Text)
		}
	}
}

// changed returns the lines that a call removes and adds, without their margins.
func changed(old string, r Result) (text string) {
	for _, l := range r.Difference(old) {
		text += map[bool]string{false: "<", true: ">"}[l.IsAdded] + strings.TrimSpace(l.Text) + "\n"
	}
	return text
}

func TestACallChangesOnlyTheLinesThatItAsksFor(t *testing.T) {
	first := firstDay()
	first.Servers[1].Data.Items = []coverage.Item{site}
	first.Servers[2].Data.Items = []coverage.Item{site}
	first.Paths.Adds = []string{"web1:/opt/shop"}
	first.Mail = &Mail{To: "ann@example.com"}
	day := applied(t, present(t, ""), first)
	core, far, own := server("core1"), server("far1"), server("ops", site)
	core.IsCore = true
	far.Via = "ops@gate:22"
	own.IsOwn = true
	own.MayRebootSelf = true
	for name, c := range map[string]struct {
		Options
		want string
	}{
		"a host with known data": {Options{Servers: []Server{server("web3", site)}}, `>- {name: web3, roles: [web]}
<- {paths: [/srv], skip_shares: true, on: [web1, web2]}
>- {paths: [/srv], skip_shares: true, on: [web1, web2, web3]}`},
		"a database that is only stopped": {Options{Servers: []Server{server("db1")}}, ``},
		"data that has vanished on one host": {Options{Ignore: Names{Adds: []string{"web2:/srv/site"}}},
			`<- {paths: [/srv], skip_shares: true, on: [web1, web2]}
>- {paths: [/srv], skip_shares: true, on: [web1]}
>- {paths: [/srv], skip_shares: true, exclude: [/srv/site], on: web2}
>ignore: ["web2:/srv/site"]`},
		"a database and a subfolder": {Options{Ignore: Names{Adds: []string{"shop", "/srv/site/cache"}}}, `<- {postgresql: all, on: db1}
<- {paths: [/srv], skip_shares: true, on: [web1, web2]}
>- {postgresql: all, on: db1, exclude: [shop]}
>- {paths: [/srv], skip_shares: true, on: [web1, web2], exclude: [/srv/site/cache]}
>ignore: [shop, /srv/site/cache]`},
		"no named paths": {Options{Paths: Names{Clears: true}}, `<- {paths: [/opt/shop], on: web1}`},
		"a host leaves": {Options{Remove: []string{"db1"}}, `<- {name: db1, roles: [db]}
<- {postgresql: all, on: db1}`},
		"another sender": {Options{Mail: &Mail{From: "bot@example.org"}}, `<url: "smtp://localhost:25/?from=ann@example.com&to=ann@example.com"
>url: "smtp://localhost:25/?from=bot@example.org&to=ann@example.com"`},
		"a mail server with a login": {Options{Mail: &Mail{Server: "me@example.com@smtp.example.com:465", Password: "s/e@same"}},
			`<url: "smtp://localhost:25/?from=ann@example.com&to=ann@example.com"
>url: file:/etc/alsbot/mail_url`},
		"a monitor": {Options{Ping: &Ping{URL: "https://hc.example.com/sesame"}}, `<- {name: backup,*
>- {name: backup, *ping: 'file:/etc/alsbot/ping_url'}`},
		"all updates": {Options{All: new(true)}, `<*patching*
<*staging*
>*patching*--with-untestable --all,*
>*staging*os patch --all,*`},
		"the last staging host leaves": {Options{Remove: []string{"stage1"}}, `<- name: staging*
>- {name: patching, cluster: production, cron: "0 3 * * Thu", command: os patch, report: daily}`},
		"ALS and a bastion": {Options{Servers: []Server{core, far}},
			`>- name: als*>identity_file: /etc/alsbot/id_ecdsa*>- name: production-2*` +
				`>via: ["ops@gate:22"]*backup-production-2*backup-als*patch install*--tested-on staging*`},
		"this machine": {Options{Servers: []Server{own}}, `>- ops*
>os: {reboot_self: true}`},
	} {
		p := present(t, day.Text)
		p.NamedPaths = day.NamedPaths
		r := applied(t, p, c.Options)
		pattern := "(?s)^" + strings.ReplaceAll(regexp.QuoteMeta(c.want), `\*`, ".*") + "\n?$"
		if got := changed(day.Text, r); !regexp.MustCompile(pattern).MatchString(got) || strings.Contains(got, "same") {
			t.Errorf("%s:\n%s", name, got)
		}
	}
}

func TestWithYesAnEditedConfigGetsNoSourceForAKnownHost(t *testing.T) {
	p := present(t, readme(t))
	p.IsEdited = true
	w := Options{Servers: []Server{server("web1", site), server("web3", site)}, IsUnattended: true}
	if r := applied(t, p, w); !strings.Contains(r.Text, "{paths: [/srv], skip_shares: true, on: web3}") ||
		!strings.Contains(fmt.Sprint(r.Left), "alsbot setup web1") {
		t.Errorf("%s\n%s", r.Left, r.Text)
	}
	w.IsUnattended = false
	if r := applied(t, p, w); !strings.Contains(r.Text, "{paths: [/srv], skip_shares: true, on: [web1, web3]}") || len(r.Left) > 0 {
		t.Errorf("%s\n%s", r.Left, r.Text)
	}
}

func TestALaterCallKeepsWhatAnEarlierOneProtects(t *testing.T) {
	r := applied(t, present(t, ""), firstDay())
	r = applied(t, present(t, r.Text), Options{Ignore: Names{Adds: []string{"web1:/etc"}}})
	r = applied(t, present(t, r.Text), Options{Servers: []Server{server("web3")}})
	if want := "{paths: [/etc], on: [web2, db1, web3]}"; !strings.Contains(r.Text, want) {
		t.Errorf("%q is missing in:\n%s", want, r.Text)
	}

	spared := strings.Replace(readme(t), "  - name: production\n", "  - name: production\n    os: {never_reboot: [web2]}\n", 1)
	r = applied(t, present(t, spared), Options{Staging: Names{Adds: []string{"web2"}}, Paths: Names{Adds: []string{"/etc"}}})
	if staging, _ := r.Config.Cluster("staging"); !slices.Equal(staging.OS.NeverReboot, []string{"web2"}) || len(r.NamedPaths) > 0 {
		t.Errorf("`--paths none` would remove %q from:\n%s", r.NamedPaths, r.Text)
	}
}

func TestWhatCannotBeChangedIsRefusedWithItsFix(t *testing.T) {
	const base = "defaults: {kind: hosts, user: deploy, identity_file: /home/ann/key, known_hosts: /etc/alsbot/known_hosts}\nclusters:\n"
	const two = base + "- {name: a, hosts: [web1, web2]}\n- {name: b, hosts: [db1]}\nschedules:\n"
	moved := server("web1")
	moved.Address = "10.0.0.9:22"
	web2Leaves := Options{Remove: []string{"web2"}}
	thursday := new("0 3 * * Thu")
	for _, c := range []struct {
		want, text string
		Options
	}{
		{"Add to clusters[0].hosts\n  - {name: web3", base + "- {name: a, hosts: &h [web1]}\n- {name: b, hosts: *h}",
			Options{Servers: []Server{server("web3")}}},
		{"alsbot's last host", base + "- {name: a, hosts: [web2]}", web2Leaves},
		{"Divide the range", base + `- {name: a, hosts: ["web[1:3]"]}`, web2Leaves},
		{"the schedule r: ", two + `- {name: r, cluster: a, cron: "0 1 * * *", command: os reboot --node web2}`, web2Leaves},
		{"It has: web1, web2, db1", two, Options{Remove: []string{"web9"}}},
		{"at another address", two, Options{Servers: []Server{moved}}},
		{"no key of its own", two, Options{NewKey: true}},
		{"also listed under `identities`", base + "- {name: a, identity_file: /etc/alsbot/key, hosts: [web1,\n" +
			"    {name: web2, identities: {files: [/etc/alsbot/key]}}]}", Options{NewKey: true}},
		{"no copies to encrypt", two, Options{Encrypt: "x"}},
		{"Choose a cluster with --name", two + "- {name: p, cluster: a, cron: 0 1 * * 1, command: os patch}\n" +
			"- {name: q, cluster: b, cron: 0 1 * * 2, command: os patch}", Options{Patch: thursday}},
		{"the whole group @all", two + "- {name: p, cluster: all, cron: 0 1 * * 1, command: os patch}",
			Options{Cluster: "a", Patch: thursday}},
		{"the variable ALSBOT_DEFAULTS__ZONE", two, Options{Zone: "Europe/Rome"}},
	} {
		p := present(t, c.text)
		p.Variables = []string{"ALSBOT_DEFAULTS__ZONE"}
		if _, err := Apply(p, c.Options); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("the error lacks %q: %v", c.want, err)
		}
	}
}

func TestTheDifferenceShowsNoSecret(t *testing.T) {
	text := "{slack: {app_token: xapp-1, bot_token: hunter22}, access: {}, defaults: {user: u, known_hosts: k},\n" +
		`notify: [{name: m, url: "smtp://me:sesame@mail:25/?from=a@b.c&to=a@b.c"}], clusters: [{name: a, kind: hosts, hosts: [web1]}]} # xoxb-old`
	for _, w := range []Options{{Servers: []Server{server("web2")}}, {NoSlack: true}} {
		got := changed(text, applied(t, present(t, text), w))
		if got == "" || regexp.MustCompile(`hunter22|sesame|xoxb-old|xapp-1`).MatchString(got) {
			t.Error(got)
		}
	}
}

var moreConfigs = flag.String("configs", "", "also change the files that match this `pattern`")

// Each wish is also made by hand in the loaded config, and the two results must be equal in every key.
func TestRandomWishesChangeExactlyTheirKeysAndKeepAllComments(t *testing.T) {
	texts := []string{readme(t), strings.ReplaceAll(readme(t), "\n", "\r\n"), applied(t, present(t, ""), firstDay()).Text}
	for _, pattern := range []string{"../../../config.example.yaml", "../../../test/releases/1.[1-9].0/config.example.yaml", *moreConfigs} {
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			raw, _ := os.ReadFile(file)
			raw, _ = plaintext.Of(raw)
			if _, err := load(t)(string(raw)); err == nil {
				texts = append(texts, string(raw))
			}
		}
	}
	if len(texts) < 6 {
		t.Fatalf("only %d configs load", len(texts))
	}
	random := rand.New(rand.NewPCG(126, 2))
	if *moreConfigs == "" {
		texts = sweep.Sample(t, sweep.Size{Quick: 2, Full: 6}, texts)
	}
	for _, text := range texts {
		for n := range 6 {
			want, _ := load(t)(text)
			w := wishAtRandom(random, want, fmt.Sprint("added", n, "x"))
			p := present(t, text)
			p.IsEdited = true
			r := applied(t, p, w)
			wanted, _ := want.Masked()
			got, _ := r.Config.Masked()
			if diff := cmp.Diff(wanted, got); diff != "" {
				t.Fatalf("%+v:\n%s", w, diff)
			}
			for _, note := range regexp.MustCompile(`# [^\r\n]*`).FindAllString(text, -1) {
				if !strings.Contains(r.Text, note) {
					t.Fatalf("%+v has lost %q", w, note)
				}
			}
			text = r.Text
		}
	}
}

// wishAtRandom returns a wish, and changes a loaded config as that wish should.
func wishAtRandom(random *rand.Rand, cfg *config.Config, newHost string) Options {
	cl := &cfg.Clusters[random.IntN(len(cfg.Clusters))]
	last := len(cl.Hosts) - 1
	switch patches := patching.schedules(cfg, *cl); {
	case len(patches) == 1 && patches[0].Group == "" && !patches[0].Request.Has("tested-on") && random.IntN(2) == 0:
		cron := fmt.Sprintf("%d 2 * * Fri", random.IntN(60))
		cfg.Schedules[cfg.ScheduleIndex(patches[0].Name)].Cron = cron
		return Options{Cluster: cl.Name, Patch: &cron}
	case last > 0 && strings.HasPrefix(cl.Hosts[last].Name, "added") && random.IntN(2) == 0:
		leaving := cl.Hosts[last].Name
		cl.Hosts = cl.Hosts[:last]
		return Options{Remove: []string{leaving}}
	case cl.IsHosts() && !isStaging(cfg, *cl) && cl.IdentityFile != "" && random.IntN(3) > 0:
		s := server(newHost)
		s.User = cl.User
		s.Via = cl.Via
		cl.Hosts = append(cl.Hosts, config.Host{Name: newHost, Address: s.Address})
		return Options{Cluster: cl.Name, Servers: []Server{s}, IsUnattended: true}
	case configured.HaveSources(*cl):
		for i := range cfg.Clusters {
			if other := &cfg.Clusters[i]; slices.Contains(other.HostNames(), cl.Hosts[0].Name) && configured.HaveSources(*other) {
				other.Backup.Sources = append(other.Backup.Sources, config.Source{Paths: []string{"/opt/" + newHost}, On: cl.HostNames()[:1]})
			}
		}
		return Options{Paths: Names{Adds: []string{cl.Hosts[0].Name + ":/opt/" + newHost}}}
	}
	return Options{}
}

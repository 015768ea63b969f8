package plainhosts

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/backup/copies/s3test"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

func TestMain(m *testing.M) {
	bubble.Main()
	s3test.Isolate()
	os.Exit(m.Run())
}

// onlyHosts returns the options of a team that has only the cluster @web. more has further keys of the config.
func onlyHosts(more string) bubble.Options {
	return bubble.Options{Nodes: node.Options{Hosts: true}, Config: bubble.Config{More: more}}
}

func matches(t *testing.T, text, pattern string) {
	t.Helper()
	if !regexp.MustCompile("(?s)" + pattern).MatchString(text) {
		t.Errorf("%q doesn't match %q", text, pattern)
	}
}

// ends has Ann type a command, and checks the end of its run.
func ends(t *testing.T, b *bubble.Bubble, command string, state runs.State, pattern string) runs.Run {
	t.Helper()
	answer := b.Say(scene.Ann, command)
	if answer.Run == "" {
		t.Fatalf("%s became no run: %s", command, answer.Text)
	}
	r := b.Ended(answer.Run, state)
	said := r.Why()
	if r.Verdict != nil {
		said += "\n" + r.Verdict.Summary + "\n" + r.Verdict.Report
	}
	matches(t, said, pattern)
	return r
}

func TestTheKindOfAClusterDecidesItsCommands(t *testing.T) {
	const more = `procedures:
  - {name: restart nginx, summary: s, effect: read, clusters: [web], steps: [{name: a, on: "{HOST}", run: ["true"]}],
     params: [{name: HOST, kind: ip}]}
  - {name: kato things, summary: s, effect: read, steps: [{name: a, on: all, run: [kato, version]}]}
schedules: [{name: updates, cluster: web, cron: "10 9 * * *", command: "patch status --node web2"}]`
	bubble.Test(t, bubble.Options{Web: true, Config: bubble.Config{More: more}}, func(t *testing.T, b *bubble.Bubble) {
		for command, want := range map[string]string{
			"backup @web":                    "(?s)@web has no backup.sources.*run a procedure with a step that .?produces",
			"backups put latest @web":        "@web has no command .?backups put",
			"export cluster @web":            "@web has no command .?export cluster.*It has.*status.*restart nginx",
			"plan backup --cluster web":      "no backup.sources",
			"kato things @web":               "no command",
			"os status --node web1 @prod":    "isn't an IP address",
			"help patch status @web":         "os status.*--node HOST",
			"help patch status @prod":        "include installed patches",
			"restart nginx 'web1;id' @web":   "can't contain",
			"status --all @web":              "no flag --all",
			"stauts @web":                    "Did you mean.*status @web",
			"logs 'nginx*' --node web1 @web": "no wildcards",
		} {
			if answer := b.Say(scene.Ann, command); answer.Run != "" {
				t.Errorf("%s became a run", command)
			} else {
				matches(t, answer.Text, want)
			}
		}
		b.Ended(b.Say(scene.Ann, "logs nginx --node web1").Run, runs.Succeeded)
		ends(t, b, "restart nginx web2 @web", runs.Succeeded, "1 command")
		ends(t, b, "kato things @prod", runs.Succeeded, "4 commands")
		b.Sleep(15 * time.Minute)
		if got := b.Runs()[0].Text; got != "os status --node web2 @web" {
			t.Errorf("the schedule has run %q", got)
		}
		form, err := b.Engine().Form(t.Context(), runs.Principal{Source: runs.FromSlack, ID: scene.Ann},
			model.Request{Operation: "patch status", Cluster: "web"}, "")
		_, offered := form.Operations.Find("export cluster")
		if err != nil || offered || form.Request.Operation != "os status" || len(form.Choices(model.KindHost, "")) != 3 {
			t.Errorf("the form is for %q, offers exports: %t, has the names %v: %v", form.Request.Operation, offered, form.Names, err)
		}
	})
}

// wordsOfALS matches what a team without ALS must not read. The slash command and alsbot's own name don't count.
var wordsOfALS = regexp.MustCompile(`.{0,60}(\bALS\b|(?i:\b(kato|cores?|deas?|stackato|helion|export cluster)\b)).{0,40}`)

func TestATeamWithOnlyHostsReadsNoWordOfALS(t *testing.T) {
	sweep.Nightly(t)
	more := fmt.Sprintf(`procedures:
  - {name: dump, summary: s, effect: change, params: [{name: ROLE, kind: role}],
     steps: [{name: a, on: "role:{ROLE}", run: [cp, /etc/passwd, "%[1]s/{RUN}.dump"], produces: "%[1]s/{RUN}.dump"}]}
  - {name: bounce node, summary: s, effect: restart, steps: [{name: a, on: web1, run: [no-such-command]}]}
hooks: [{around: bounce node, before: [{name: warn, on: all, run: ["true"]}]}]`, t.TempDir())
	bubble.Test(t, onlyHosts(more), func(t *testing.T, b *bubble.Bubble) {
		var read []string
		say := func(commands ...string) (last string) {
			for _, command := range commands {
				answer := b.Say(scene.Ann, command)
				b.Sleep(time.Minute)
				if read, last = append(read, answer.Text), answer.Run; last != "" {
					read = append(read, b.Say(scene.Ann, "run "+last).Text, b.Say(scene.Ann, "output "+last).Text)
				}
			}
			return last
		}
		commands := b.Engine().Commands()
		for _, op := range commands {
			say("help " + op.Name)
		}
		reads := []string{"status", "uptime", "logs nginx", "patch status", "backups", "backups verify latest", "plan backups prune",
			"plan patch install", "plan os reboot --all", "plan dump web", "daily", "clusters", "runs", "audit", "schedule list"}
		say("help", "whoami", "version", "quota list", "restart", "logs", "dump", "dump X", "dump db", "logs a --node 10.0.0.1")
		say(reads...)
		say("dump web")
		b.Press(scene.Bob, "Approve", say("bounce node"))
		say(reads...)
		for _, host := range []string{"web2", "web1", "web3"} {
			b.Web.SetDown(host, true)
			say(append(reads[:5:5], "dump web", "daily", "clusters")...)
			b.Sleep(11 * time.Minute)
			read = append(read, b.Home(scene.Ann))
		}
		for _, r := range b.Runs() {
			if r.Plan != nil {
				read = append(read, r.Plan.Text())
			}
		}
		help, _ := grammar.Help(commands, "")
		all := strings.Join(append(read, help, b.Transcript()), "\n")
		for _, found := range slices.Compact(slices.Sorted(slices.Values(wordsOfALS.FindAllString(all, -1)))) {
			t.Errorf("the team has read: %s", found)
		}
		if !strings.Contains(all, "no command") {
			t.Error("no command of ALS was refused")
		}
	})
}

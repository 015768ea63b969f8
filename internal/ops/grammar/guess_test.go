package grammar_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/jobs/builtin"
)

var around = grammar.Surroundings{Hosts: []string{"web1", "web2"}, Schedules: []string{"weekly-patch"},
	Clusters: []string{"prod", "prod-us"}, Knows: func(name string) bool { return name == "nginx" || name == "shop" },
	Now: time.Date(2027, time.January, 9, 12, 0, 0, 0, time.UTC),
	LastUpdate: func(undo string) string {
		return map[string]string{"os undo": "k3v9t2abcd", "stacks undo": "p7m2w4abcd"}[undo]
	}}

// outcome returns "runs COMMAND", "offers COMMAND", "names COMMAND" for advice without a button, or "" without a guess.
func outcome(text string, c model.Catalogue) string {
	g, found := grammar.GuessFrom(text, c, around)
	switch {
	case !found:
		return ""
	case g.Refusal == nil:
		return "runs " + g.Command
	case len(g.Refusal.Next.Offers) > 0:
		return "offers " + g.Refusal.Next.Offers[0]
	}
	return "names " + g.Refusal.Next.Commands[0]
}

func TestGuessesOnPlainHosts(t *testing.T) {
	for text, want := range map[string]string{
		"backup now":                       "offers backups take",
		"backup list":                      "runs backups",
		"last backup":                      "runs backups",
		"did the backup work?":             "runs backups",
		"undo":                             "runs undo",
		"rollback":                         "runs undo",
		"undo the last restore":            "runs undo",
		"revert k3v9t2wxyz":                "runs undo k3v9t2wxyz",
		"undo k3v9t2wxyz --node web1":      "offers os undo k3v9t2wxyz --node web1",
		"undo openssl":                     "offers os undo k3v9t2abcd openssl",
		"roll back openssl on web2":        "offers os undo k3v9t2abcd openssl --node web2",
		"os revert openssl":                "offers os undo k3v9t2abcd openssl",
		"undo the last update":             "offers os undo k3v9t2abcd",
		"patch web1 @web":                  "offers os patch --node web1 @web",
		"reboot WEB1":                      "offers os reboot --all --node web1",
		"restart nginx on web1, web2":      "offers restart nginx --node web1,web2",
		"status web2":                      "runs status --node web2",
		"what’s broken":                    "runs status",
		"df -h web1":                       "offers status --node web1",
		"update":                           "offers os patch",
		"install updates":                  "offers os patch",
		"cve-2026-1234":                    "runs os status CVE-2026-1234",
		"update web1 --dry-run":            "runs plan os patch --node web1",
		"plan patch web1":                  "runs plan os patch --node web1",
		"tail -n 50 nginx web2":            "offers logs nginx --node web2",
		"report":                           "runs daily",
		"history":                          "runs runs",
		"run weekly-patch":                 "offers schedule run weekly-patch",
		"restore shop":                     "offers backups restore latest --of shop",
		"how do I roll back?":              "runs help undo",
		"apt upgrade -y":                   "offers os patch",
		"journalctl -u cron":               "runs logs cron",
		"restart cron on web1":             "offers restart cron --node web1",
		"tail NetworkManager web1":         "runs logs NetworkManager --node web1",
		"test restore":                     "offers backups rehearse latest",
		"list restores":                    "offers runs",
		"is db7 down":                      "offers status",
		`reboot web1 --reason "it's hung"`: `offers os reboot --all --node web1 --reason "it's hung"`,
		"hold nginx":                       "offers os status",

		"docker pull":                   "offers stacks status",
		"docker compose pull":           "offers stacks status",
		"compose pull shop":             "offers stacks status shop",
		"watchtower":                    "offers stacks status",
		"update images":                 "offers stacks update",
		"update the containers on web1": "offers stacks update --node web1",
		"update the image of shop":      "offers stacks update shop",
		"dont update images":            "offers schedule list",
		"docker images":                 "runs stacks status",
		"any image updates?":            "runs stacks status",
		"are the containers up to date": "runs stacks status",
		"roll back the containers":      "offers stacks undo p7m2w4abcd",
		"undo the image of shop":        "offers stacks undo p7m2w4abcd shop",
		"restart docker":                "offers restart docker",
		"update docker":                 "offers os patch docker",
		"logs of docker":                "runs logs docker",

		"restore /srv/Up/3.jpg":              "offers backups restore latest --file /srv/Up/3.jpg",
		"restore --file /srv/3.jpg":          "offers backups restore latest --file /srv/3.jpg",
		`restore latest "/srv/A, b 2.jpg"`:   `offers backups restore latest --file "/srv/A, b 2.jpg"`,
		"undelete file /etc/hosts on web1":   "offers backups restore latest --file /etc/hosts --node web1",
		"restore /etc/hosts from yesterday":  "offers backups restore latest --before 2027-01-09 --file /etc/hosts",
		"restore latest --file /srv/a b.jpg": "",
		"restore --file invoice":             "",
		"restore invoice":                    "offers backups find invoice",
		"find -rf":                           "",
		"restore k3v9t2abcd /etc/hosts":      "",

		"backup /srv/Up":            "offers backups take --of /srv/Up",
		"restore invoice last week": "offers backups find invoice",

		"restore yesterday":                    "offers backups restore latest --before 2027-01-09",
		"restore yesterday's backup of shop":   "offers backups restore latest --before 2027-01-09 --of shop",
		"restore yesterday --of shop --beside": "offers backups restore latest --before 2027-01-09 --beside --of shop",
		"restore shop before yesterday":        "offers backups restore latest --before 2027-01-08 --of shop",
		"restore shop from last week":          "offers backups restore latest --before 2027-01-04 --of shop",
		"recover shop on web1 2 hours ago":     `offers backups restore latest --before "Sat 2027-01-09 10:00 UTC" --node web1 --of shop`,
		"restore shop tomorrow":                "names backups restore latest --of shop",
		"search for invoice":                   "runs backups find invoice",
		"where is the file invoice":            "offers backups find invoice",

		// A guess that would drop a word of meaning is only offered.
		"backup verify latest":      "offers backups verify latest",
		"backup verify k3v9t2abcd":  "offers backups verify k3v9t2abcd",
		"verify the last backup":    "offers backups verify latest",
		"os update --all":           "offers os patch --all",
		"reboot if needed":          "offers os reboot",
		"deploy web1":               "offers help",
		"remove host web2":          "offers nodes",
		"how do I remove a host":    "offers nodes",
		"silence web2 2h":           "offers problems",
		"disk space":                "offers status",
		"history web1":              "offers runs",
		"install pending updates":   "offers os patch",
		"I need to reboot web1":     "offers os reboot --all --node web1",
		"delete old backups":        "names backups prune",
		"encrypt backups":           "offers backups --of encrypt",
		"what failed yesterday":     "offers runs failed",
		"is the database up":        "offers status",
		"please do a backup":        "offers backups take",
		"take a backup -n":          "names backups take",
		"show backups for december": "offers backups --of december",
		// These drop nothing.
		"do we need to reboot web1?":               "runs os status --node web1",
		"reboot pending?":                          "runs os status",
		"run history":                              "runs runs",
		"systemctl status":                         "runs status",
		"failing jobs":                             "runs runs failed",
		"reboot required?":                         "runs os status",
		"which hosts need a reboot":                "runs os status",
		"any security updates for openssl on web1": "runs os status openssl --node web1",
		"apt list --upgradable":                    "runs os status",
		"last shop backup":                         "runs backups --of shop",
		"nginx logs":                               "runs logs nginx",
		"when is the next backup":                  "runs schedule list",
		"is everything ok":                         "runs status",
		"what can you do":                          "runs help",

		// The prose around a name is no package.
		"CVE-2026-1234 is in the news":         "runs os status CVE-2026-1234",
		"there is a new CVE-2026-1234":         "runs os status CVE-2026-1234",
		"CVE-2026-1234 looks really bad":       "offers os status CVE-2026-1234",
		"are we affected by CVE-2026-1234":     "runs os status CVE-2026-1234",
		"install CVE-2026-1234":                "offers os patch CVE-2026-1234",
		"install CVE-2026-1234, it is urgent!": "names os patch CVE-2026-1234",
		"install new updates":                  "offers os patch",
		"nginx is outdated, install it":        "names os patch nginx",

		// A button never does more than was typed.
		"reboot db7":                   "names os reboot",
		"don't reboot web1":            "offers schedule list",
		"patch web1 tomorrow":          "names os patch --node web1",
		"patch all --limit web1":       "names os patch",
		"reboot web1 in 10 minutes":    "names os reboot --all --node web1",
		"reboot web1 at 3":             "names os reboot --all --node web1",
		"patch web1 at night":          "names os patch --node web1",
		"patch the db server":          "names os patch",
		"patch all skip web1":          "names os patch --skip web1",
		"apt upgrade -s":               "names os patch",
		"pause weekly-patch --dry-run": "names schedule pause weekly-patch",
		"reload nginx":                 "names restart nginx",
		"restore the old shop":         "offers backups --of shop",
		"restore k3v9t2abcd please":    "",
		// The refusal of the command itself says more.
		"os status --node":   "",
		"runs broken":        "",
		"plan restart ngin*": "",
		"quota list":         "",
		"runs bogus":         "",
		"disable nginx":      "",
		"stop nginx":         "",
		"export cluster":     "",
		"pathc status":       "",
		"xyzzy":              "",
	} {
		if got := outcome(text, builtin.Operations.For(model.HostsCluster)); got != want {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}

// Each pair of words of the table either reads, or waits for a person. On ALS, it names no command of plain hosts.
func TestNoGuessChangesAServer(t *testing.T) {
	words := strings.Fields("backup restore undo patch update install reboot restart stop pause resume run now all web1 nginx os apt status")
	for _, c := range []model.Catalogue{builtin.Operations.For(model.HostsCluster), builtin.Operations.For(model.ALSCluster)} {
		guessed := 0
		for _, first := range words {
			for _, second := range words {
				g, _ := grammar.GuessFrom(first+" "+second, c, around)
				if g.Command == "" {
					continue
				}
				guessed++
				req, err := grammar.Parse(g.Command, c)
				if op, _ := c.Find(req.Operation); err != nil || op.Effect(req) != model.Read {
					t.Errorf("%s %s runs %s: %v", first, second, g.Command, err)
				}
			}
		}
		if guessed == 0 {
			t.Error("nothing was guessed")
		}
	}
}

func TestAProcedureWinsOverAGuess(t *testing.T) {
	own := func(name string) model.Operation {
		return model.Operation{Name: name, Definition: "x", Kinds: model.OnHosts, Effect: model.FixedEffect(model.Change)}
	}
	c := slices.DeleteFunc(slices.Clone(builtin.Operations.For(model.HostsCluster)), func(op model.Operation) bool { return op.Name == "os reboot" })
	c = append(c, own("backup db"), own("report"), own("os reboot"))
	for _, text := range []string{"backup dbs", "backup db now", "report please", "reboot web1"} {
		if got := outcome(text, c); got != "" {
			t.Errorf("%s %s", text, got)
		}
	}
}

// A question that runs stops running when a word is added that asks for something else. A name may only narrow the question.
func TestNoGuessDropsAWordOfMeaning(t *testing.T) {
	random := rand.New(rand.NewPCG(107, 1))
	usual := strings.Fields("backup backups list show last what is the any pending updates security reboot needed history logs status " +
		"broken hosts next report runs failed of for on nginx check ok load approvals version")
	added := strings.Fields("xyzzy encrypt certificate web7 2h 50 web1 web2 10.0.0.11 k3v9t2abcd yesterday not --force -f " +
		"delete remove install restart deploy mute stop disable clean")
	verbs := added[slices.Index(added, "delete"):]
	for _, c := range []model.Catalogue{builtin.Operations.For(model.HostsCluster), builtin.Operations.For(model.ALSCluster)} {
		questions := 0
		for range 1500 {
			var words []string
			for range 1 + random.IntN(3) {
				words = append(words, usual[random.IntN(len(usual))])
			}
			if g, _ := grammar.GuessFrom(strings.Join(words, " "), c, around); g.Command == "" {
				continue
			}
			questions++
			word, at := added[random.IntN(len(added))], random.IntN(len(words)+1)
			isName := slices.Contains([]string{"web1", "web2", "10.0.0.11"}, word) || at > 0 && (words[at-1] == "of" || words[at-1] == "for")
			text := strings.Join(slices.Insert(words, at, word), " ")
			g, _ := grammar.GuessFrom(text, c, around)
			if g.Command != "" && (!isName || slices.Contains(verbs, word) || !strings.Contains(g.Command, word)) {
				t.Errorf("%s runs %s", text, g.Command)
			}
		}
		if questions < 300 {
			t.Errorf("only %d texts have run", questions)
		}
	}
}

func TestMigrateOffersTheMove(t *testing.T) {
	const move = "import cluster latest --from prod @prod-us"
	for text, want := range map[string]string{
		"migrate prod to prod-us":                         "offers " + move,
		"migrate @prod @prod-us":                          "names " + move,
		"move the cluster to @prod-us from prod":          "offers " + move,
		"migrate @prod-us --from prod":                    "offers " + move,
		"migrate prod to prod-us tomorrow":                "names " + move,
		"migrate @prod":                                   "names import cluster latest --from prod @NEW",
		"how do I migrate":                                "names import cluster latest --from OLD @NEW",
		"export cluster --bogus --reason migration @prod": "",
		"move droplets @prod":                             "",
	} {
		if got := outcome(text, builtin.Operations.For(model.ALSCluster)); got != want {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}

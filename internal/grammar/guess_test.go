package grammar_test

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/grammar"
	"alsbot/internal/model"
	"alsbot/jobs"
)

var around = grammar.Surroundings{Hosts: []string{"web1", "web2"}, Schedules: []string{"weekly-patch"},
	LastUpdate: func() string { return "k3v9t2abcd" }}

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
		"undo":                             "offers os undo k3v9t2abcd",
		"roll back openssl on web2":        "offers os undo k3v9t2abcd openssl --node web2",
		"os revert openssl":                "offers os undo k3v9t2abcd openssl",
		"undo the last update":             "offers os undo k3v9t2abcd",
		"patch web1 @web":                  "offers os patch --node web1 @web",
		"reboot WEB1":                      "offers os reboot --all --node web1",
		"restart nginx on web1, web2":      "offers restart nginx --node web1,web2",
		"status web2":                      "runs status",
		"what’s broken":                    "runs status",
		"df -h web1":                       "runs status",
		"update":                           "runs os status",
		"install updates":                  "offers os patch",
		"cve-2026-1234":                    "runs os status CVE-2026-1234",
		"update web1 --dry-run":            "runs plan os patch --node web1",
		"plan patch web1":                  "runs plan os patch --node web1",
		"tail -n 50 nginx web2":            "runs logs nginx --node web2",
		"report":                           "runs daily",
		"history":                          "runs runs",
		"run weekly-patch":                 "offers schedule run weekly-patch",
		"restore shop":                     "offers backups restore latest --of shop",
		"how do I roll back?":              "runs help os undo",
		"apt upgrade -y":                   "offers os patch",
		"journalctl -u cron":               "runs logs cron",
		"restart cron on web1":             "offers restart cron --node web1",
		"tail NetworkManager web1":         "runs logs NetworkManager --node web1",
		"test restore":                     "offers backups rehearse latest",
		"list restores":                    "runs runs",
		"is db7 down":                      "offers status",
		`reboot web1 --reason "it's hung"`: `offers os reboot --all --node web1 --reason "it's hung"`,
		"hold nginx":                       "offers os status",

		"restore /srv/Up/3.jpg":              "offers backups restore latest --file /srv/Up/3.jpg",
		"restore --file /srv/3.jpg":          "offers backups restore latest --file /srv/3.jpg",
		`restore latest "/srv/A, b 2.jpg"`:   `offers backups restore latest --file "/srv/A, b 2.jpg"`,
		"undelete file /etc/hosts on web1":   "offers backups restore latest --file /etc/hosts --node web1",
		"restore /etc/hosts from yesterday":  "offers backups --of /etc/hosts",
		"restore latest --file /srv/a b.jpg": "",
		"restore k3v9t2abcd /etc/hosts":      "",

		// A button never does more than was typed.
		"reboot db7":                   "names os reboot",
		"don't reboot web1":            "names os reboot --all --node web1",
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
		"restore shop from yesterday":  "offers backups --of shop",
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
		if got := outcome(text, jobs.Operations.For(model.HostsCluster)); got != want {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}

// Each pair of words of the table either reads, or waits for a person. On ALS, it names no command of plain hosts.
func TestNoGuessChangesAServer(t *testing.T) {
	words := strings.Fields("backup restore undo patch update install reboot restart stop pause resume run now all web1 nginx os apt status")
	for _, c := range []model.Catalogue{jobs.Operations.For(model.HostsCluster), jobs.Operations.For(model.ALSCluster)} {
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
	c := slices.DeleteFunc(slices.Clone(jobs.Operations.For(model.HostsCluster)), func(op model.Operation) bool { return op.Name == "os reboot" })
	c = append(c, own("backup db"), own("report"), own("os reboot"))
	for _, text := range []string{"backup dbs", "backup db now", "report please", "reboot web1"} {
		if got := outcome(text, c); got != "" {
			t.Errorf("%s %s", text, got)
		}
	}
}

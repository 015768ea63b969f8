package changes

import (
	"bytes"
	"encoding/csv"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

func TestMain(m *testing.M) {
	bubble.Main()
	os.Exit(m.Run())
}

const day = 24 * time.Hour

// direct returns the direct messages that a person has from alsbot.
func direct(b *bubble.Bubble, person string) []workspace.Message {
	return b.Slack.Messages(b.Slack.Direct(person))
}

// ask has a person ask for changes. It returns the summary, and the rows below the headings of the CSV file with " | " between cells.
func ask(t *testing.T, b *bubble.Bubble, person, command string) (summary string, rows []string) {
	t.Helper()
	before := len(direct(b, person))
	answer := b.Say(person, command)
	b.Sleep(time.Minute)
	got := direct(b, person)[before:]
	if len(got) != 1 || len(got[0].Files) != 1 {
		t.Fatalf("%s was answered with %q and %d direct messages", command, answer.Text, len(got))
	}
	content, marked := bytes.CutPrefix(got[0].Files[0].Content, []byte("\uFEFF"))
	all, err := csv.NewReader(bytes.NewReader(content)).ReadAll()
	if err != nil || !marked || bytes.Count(content, []byte("\r\n")) != len(all) {
		t.Fatalf("the file is no CSV for a spreadsheet: %v\n%q", err, content)
	}
	for _, row := range all[1+slices.IndexFunc(all, func(row []string) bool { return row[0] == "Started (UTC)" }):] {
		rows = append(rows, strings.Join(row, " | "))
	}
	return got[0].Text(), rows
}

func match(t *testing.T, texts []string, patterns ...string) {
	t.Helper()
	matches := func(text, pattern string) bool { return regexp.MustCompile("(?s)" + pattern).MatchString(text) }
	if !slices.EqualFunc(texts, patterns, matches) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(texts, "\n"), strings.Join(patterns, "\n"))
	}
}

func TestAnAuditorGetsLastQuarterAfterItsRunsAreGone(t *testing.T) {
	sweep.Nightly(t)
	config := bubble.Config{Cluster: "zone: Europe/Berlin", Store: "keep_runs: 1h", More: "approval: {quorum: 2, break_glass: [restart]}"}
	bubble.Test(t, bubble.Options{Config: config, Web: true}, func(t *testing.T, b *bubble.Bubble) {
		var ids []string
		for _, command := range []string{`patch install --reason "=SUM(A1) für Jürgen" @prod`, "os patch --no-reboot @web"} {
			id := b.Say(scene.Ann, command).Run
			b.Press(scene.Cat, "Approve", id)
			b.Press(scene.Bob, "Approve", id)
			ids = append(ids, b.Ended(id, runs.Succeeded).ID)
		}
		b.Ended(b.Say(scene.Ann, `restart router --break-glass --reason "key scene-signing-secret leaked" @prod`).Run, runs.Succeeded)
		b.Ended(b.Say(scene.Ann, "status @prod").Run, runs.Succeeded)
		b.Sleep(4 * time.Hour)
		b.Stop()
		b.Sleep(100 * day)
		b.Start()
		if slices.ContainsFunc(b.Runs(), func(r runs.Run) bool { return slices.Contains(ids, r.ID) }) {
			t.Fatal("retention has kept the runs")
		}
		summary, rows := ask(t, b, scene.Bob, "changes last quarter @prod")
		match(t, []string{summary},
			`@prod, from 2027-01-01 through 2027-03-31 \(Europe/Berlin\): 2 succeeded.*is verified.*1 change started with --break-glass`)
		match(t, rows,
			`^2027-01-11 09:0\d:\d\d .* 10:0\d CET \| prod \| patch install \| dea-memory-usage-reporting, `+
				`vsphere-autoscaling-fix \| ann \(U0ANN\) \| `+
				`cat \(U0CAT\), bob \(U0BOB\) \| '=SUM\(A1\) für Jürgen \| no \| succeeded \| .* '?`+ids[0],
			`restart router --break-glass \|  \| ann \(U0ANN\) \| none \| key •+ leaked \| yes \| succeeded`)
		_, rows = ask(t, b, scene.Ann, "changes --since last quarter @web")
		match(t, rows, `web \| os patch --no-reboot \| [a-z]\S+ \d\S+`)
		if strings.Contains(b.Transcript(), "Changes on") {
			t.Errorf("a channel has the answer:\n%s", b.Transcript())
		}
		b.VerifyAudit()
	})
}

func TestPeopleGetOnlyTheClustersThatTheyApproveOrOperate(t *testing.T) {
	config := bubble.Config{Cluster: "access: {viewer: [], approver: [U0CAT]}", More: "groups: {both: [prod, web]}"}
	bubble.Test(t, bubble.Options{Config: config, Web: true}, func(t *testing.T, b *bubble.Bubble) {
		b.Ended(b.Say(scene.Ann, "maintenance on @prod").Run, runs.Succeeded)
		for _, command := range []string{"changes", "changes @all", "changes @both"} {
			summary, rows := ask(t, b, scene.Bob, command)
			if match(t, rows); !strings.HasPrefix(summary, "Changes on @web,") || strings.Contains(summary, "prod") {
				t.Errorf("%s: %s", command, summary)
			}
			_, rows = ask(t, b, scene.Cat, command)
			match(t, rows, "maintenance on")
		}
		match(t, []string{b.Say(scene.Bob, "changes @prod").Text, b.Say(scene.Dan, "changes").Text, b.Say(scene.Dan, "changes @web").Text},
			"no cluster .?prod.? that you can see", "need approver or operator access", "need approver or operator access on @web")

		b.Reload(bubble.Config{Name: "next", Cluster: config.Cluster + "\nformerly: prod"})
		_, rows := ask(t, b, scene.Cat, "changes @next")
		match(t, rows, `\| next \| maintenance on .*\| prod \| '?\w{10} `)
	})
}

func TestASequenceHasARowForEachClusterThatItReached(t *testing.T) {
	options := bubble.Options{Config: bubble.Config{More: "groups: {both: [prod, fresh]}"}, Fresh: true}
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
		b.Ended(b.Say(scene.Ann, "status @both").Run, runs.Succeeded)
		b.Ended(b.Say(scene.Ann, `maintenance on --reason "move" @both`).Run, runs.Succeeded)
		summary, rows := ask(t, b, scene.Bob, "changes today @both")
		match(t, append(rows, summary), `prod \| maintenance on \|  \| ann .* move`, `fresh \| maintenance on \|  \| ann .* move`,
			"2 succeeded.*By cluster: @fresh 1 · @prod 1")
	})
}

func TestRoutineBackupsAreCountedAndTheirFailuresListed(t *testing.T) {
	sweep.Slow(t)
	config := bubble.Config{Backup: "encrypt: false, fetch: " + t.TempDir(),
		More: `schedules: [{name: nightly, cluster: prod, cron: "0 3 * * *", command: export cluster}]`}
	bubble.Test(t, bubble.Options{Config: config}, func(t *testing.T, b *bubble.Bubble) {
		b.Sleep(day)
		if err := b.Nodes.Fault("pretend", "yes:data export"); err != nil {
			t.Fatal(err)
		}
		b.Sleep(day)
		summary, rows := ask(t, b, scene.Bob, "changes")
		match(t, append(rows, summary), "export cluster .* schedule nightly .* failed", "Not listed: 2 routine backup runs")
		_, rows = ask(t, b, scene.Bob, "changes --all")
		match(t, rows, "export cluster", `backups fetch \w+ \|  \| alsbot`, "export cluster")
	})
}

func TestTheAnswerOutlastsAnOutageAndARestart(t *testing.T) {
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		mend := b.Slack.Fail("conversations.open", 1000, workspace.RateLimited(30))
		var answers []string
		for range 4 {
			answers = append(answers, b.Say(scene.Bob, "changes").Text)
		}
		match(t, answers, "direct message", "direct message", "direct message", "still working on 3 lists")
		b.Stop()
		mend()
		b.Start()
		b.Sleep(time.Minute)
		if got := direct(b, scene.Bob); len(got) != 3 || len(got[2].Files) != 1 {
			t.Errorf("bob has %d direct messages:\n%s", len(got), b.Log())
		}
	})
}

func TestAFileThatSlackRefusesIsSaid(t *testing.T) {
	for method, read := range map[string]func(b *bubble.Bubble) []workspace.Message{
		"files.getUploadURLExternal": func(b *bubble.Bubble) []workspace.Message { return direct(b, scene.Bob) },
		"conversations.open":         func(b *bubble.Bubble) []workspace.Message { return b.Slack.Ephemerals(scene.Bob, scene.Prod) },
	} {
		bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
			b.Slack.Fail(method, 1000, workspace.Refused("missing_scope"))
			b.Say(scene.Bob, "changes")
			b.Sleep(10 * time.Minute)
			if !slices.ContainsFunc(read(b), func(m workspace.Message) bool {
				return regexp.MustCompile(`(?s)is verified.*Couldn't send the CSV file.*alsbot changes --csv`).MatchString(m.Text())
			}) {
				t.Errorf("bob isn't told that %s fails:\n%s", method, b.Log())
			}
		})
	}
}

func TestABadPeriodIsRefusedAtOnce(t *testing.T) {
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		for command, says := range map[string]string{
			"changes prod":                                  "isn't a period.*with its @",
			"changes 2030":                                  "hasn't come yet",
			"changes --since soon":                          "soon.? isn't a time",
			"changes --since 1 Julx":                        "several words in quotes",
			"changes --until 1/2/2026":                      "can mean 2 Jan 2026 or 1 Feb 2026",
			"changes --since 2026-10-01 --until 2026-09-30": "later time than --since",
			"changes @nowhere":                              "no cluster",
		} {
			match(t, []string{b.Say(scene.Bob, command).Text}, says)
		}
		if b.Sleep(time.Minute); len(direct(b, scene.Bob)) > 0 {
			t.Error("a refused command has sent a list")
		}
	})
}

func TestAProcedureNamedChangesWins(t *testing.T) {
	config := bubble.Config{More: `procedures: [{name: changes, summary: list our changes, effect: read,
  steps: [{name: list, run: [echo, ours]}]}]`}
	bubble.Test(t, bubble.Options{Config: config}, func(t *testing.T, b *bubble.Bubble) {
		b.Ended(b.Say(scene.Ann, "changes").Run, runs.Succeeded)
		if answer := b.Do("changes"); answer.Changes != nil || answer.Run == "" {
			t.Errorf("the command line gets %+v", answer)
		}
	})
}

func TestAnOddReasonStaysOneCellOfText(t *testing.T) {
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		for i, reason := range []string{`" =1+1"`, `"＝1+1"`, `'say "no", twice'`} {
			answer := b.Say(scene.Ann, "maintenance "+[]string{"on", "off"}[i%2]+" --reason "+reason)
			if answer.Run == "" {
				t.Fatalf("%s: %s", reason, answer.Text)
			}
			b.Ended(answer.Run, runs.Succeeded)
		}
		_, rows := ask(t, b, scene.Bob, "changes")
		match(t, rows, `\| '=1\+1 \|`, `\| '＝1\+1 \|`, `\| say "no", twice \|`)
		match(t, []string{b.Say(scene.Ann, "maintenance off --reason \"one\n=two\"").Text}, "on one line")
	})
}

func TestADayOnWhichTheClocksChangeIsOneDay(t *testing.T) {
	bubble.Test(t, bubble.Options{Config: bubble.Config{Cluster: "zone: Europe/Berlin"}}, func(t *testing.T, b *bubble.Bubble) {
		b.Stop()
		b.Sleep(time.Until(time.Date(2027, time.March, 28, 21, 30, 0, 0, time.UTC))) // The day has 23 hours, and ends at 22:00 UTC.
		b.Start()
		b.Ended(b.Say(scene.Ann, "maintenance on").Run, runs.Succeeded)
		b.Sleep(40 * time.Minute)
		b.Ended(b.Say(scene.Ann, "maintenance off").Run, runs.Succeeded)
		summary, rows := ask(t, b, scene.Bob, "changes yesterday")
		match(t, append(rows, summary), `23:3\d CEST \| prod \| maintenance on`, "from 2027-03-28 through 2027-03-28")
		summary, rows = ask(t, b, scene.Bob, "changes --until 2027-03-27")
		match(t, append(rows, summary), `through 2027-03-27 \(Europe/Berlin\): none`)
		_, rows = ask(t, b, scene.Bob, "changes --since today --until 2030-01-01")
		match(t, rows, "maintenance off")
	})
}

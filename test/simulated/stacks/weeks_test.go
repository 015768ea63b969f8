package stacks

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// weeksConfig updates the stacks each Thursday, an hour after the night's backup. Its argument is the directory for copies.
const weeksConfig = `
  - name: web
    hosts: [<web1>, <web2>]
    os: {on_failure: undo}
    backup: {sources: [{compose: all}], fetch: %q, encrypt: false, keep: {daily: 7, weekly: 0, monthly: 0}}
    ` + drains + `
watch: {every: 12h}
schedules:
  - {name: backup, cluster: web, cron: "0 2 * * *", command: backup, report: daily}
  - {name: update, cluster: web, cron: "0 3 * * Thu", command: stacks update}
  - {name: images, cluster: web, cron: "30 6 * * *", command: stacks status, report: daily}
  - {name: report, cluster: web, cron: "0 8 * * *", command: daily}`

// weeks is a team that lives from one morning to the next.
type weeks struct {
	team
	copies string
	// asked is how many questions the registry should have had so far.
	asked int
}

const tags = 5

var mention = regexp.MustCompile(`@(ops|leads|here|channel)\b`)

// until lets the days pass until 09:00 on the next such weekday. It checks each morning that only the schedules have asked the registry,
// once for each tag.
func (w *weeks) until(weekday time.Weekday) {
	w.t.Helper()
	for {
		w.SleepUntil(time.Now().Truncate(day).Add(day + 9*time.Hour))
		today := time.Now().UTC().Weekday()

		w.asked += tags
		if today == time.Thursday {
			w.asked += tags
		}
		if got := w.requests("ask"); got != w.asked {
			w.t.Errorf("by %s, the registry has had %d questions, want %d", time.Now(), got, w.asked)
			w.asked = got
		}

		if today == weekday {
			return
		}
	}
}

// versions checks that all stacks run and that no host is drained. want has the versions of blog, shop and wiki on web1, and then those of
// git, mail and shop on web2.
func (w *weeks) versions(want string) {
	w.t.Helper()
	versions := strings.Fields(want)
	for i, place := range []string{"web1 blog", "web1 shop", "web1 wiki", "web2 git", "web2 mail", "web2 shop"} {
		host, stack, _ := strings.Cut(place, " ")
		w.runs(host, stack, versions[i]+" running")
		if w.isDrained(host) {
			w.t.Fatalf("%s is drained", host)
		}
	}
}

// isQuiet checks that the last day has brought only the daily report, and that nothing needs a person.
func (w *weeks) isQuiet() {
	w.t.Helper()
	for _, message := range w.messagesSince(time.Now().Add(-day)) {
		if !strings.Contains(message, "Daily report") {
			w.t.Errorf("the day before %s has brought: %s", time.Now(), message)
		}
	}

	known, err := w.Engine().Watched(w.t.Context(), "web")
	w.must(err)
	for _, line := range known.Health(time.Now()).List.Needy().Lines() {
		w.t.Errorf("on %s, this needs a person: %s", time.Now(), line.Text)
	}
}

// messagesSince returns the channel's messages from a time on, without those in threads.
func (w *weeks) messagesSince(since time.Time) (texts []string) {
	for _, message := range w.Slack.Messages(scene.Prod) {
		isNew := message.TS >= fmt.Sprint(since.Unix())
		if isNew && message.Thread == "" {
			texts = append(texts, message.Text())
		}
	}
	return texts
}

// hasBackup checks that a run's backup of a stack is on its host, and among the copies.
func (w *weeks) hasBackup(host, stack string, of runs.Run) {
	w.t.Helper()
	series := host + "-stack-" + stack + "-*"

	// The name of a copy has the time of its backup, and not the run.
	for dir, pattern := range map[string]string{
		w.Web.Path(host, "/var/backups/alsbot"): series + of.ID + "*",
		w.copies:                                "*" + series + of.Asked.UTC().Format("20060102T15") + "*",
	} {
		isThere := false
		w.must(filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			matches, _ := filepath.Match(pattern, filepath.Base(path))
			isThere = isThere || matches
			return err
		}))
		if !isThere {
			w.t.Errorf("on %s, %s lacks %s of the run %q", time.Now(), dir, pattern, of.Text)
		}
	}
}

func TestFourWeeksOfUpdates(t *testing.T) {
	sweep.Nightly(t)
	copies := t.TempDir()

	play(t, fmt.Sprintf(weeksConfig, copies), func(m team) {
		w := &weeks{team: m, copies: copies}

		// All data of these hosts is in their stacks.
		m.must(errors.Join(os.RemoveAll(m.Web.Path("web1", "/srv/shop")), os.RemoveAll(m.Web.Path("web2", "/srv/shop"))))

		// Somebody's own update has left git 0 behind, and alsbot must never remove that image.
		m.publish("git", node.Image{Version: "0"})
		m.must(m.Web.StartStack("web2", "git", map[string]string{"app": tagOf("git")}))
		m.start("git", "web2")
		m.start("mail", "web2")
		m.start("shop", "web1", "web2")
		m.start("blog", "web1")
		m.start("wiki", "web1")

		w.goodWeek()
		w.weekWithACrash()
		w.weekWithSpoiledData()
		w.weekWithCorrections()

		if lived := time.Since(bubble.Monday); lived < 28*day {
			t.Errorf("the test has covered only %s", lived)
		}
	})
}

func (w *weeks) goodWeek() {
	w.publish("shop", node.Image{Version: "2"})
	w.until(time.Wednesday)
	w.stores("web1", "blog 1, shop 1, wiki 1")

	w.until(time.Thursday)
	night, update := w.last("backup"), w.Ended(w.last("update").ID, runs.Succeeded)
	w.versions("1 2 1  1 1 2")

	// Retention keeps one backup of each day. The update's backup is the newer one, and must not take the place of the night's.
	w.until(time.Monday)
	w.isQuiet()
	for _, host := range []string{"web1", "web2"} {
		w.hasBackup(host, "shop", update)
		w.hasBackup(host, "shop", night)
	}
}

func (w *weeks) weekWithACrash() {
	w.publish("mail", node.Image{Version: "2", Crashes: true})
	w.publish("blog", node.Image{Version: "2"})
	w.until(time.Wednesday)
	w.stores("web1", "blog 1, shop 1, shop 2, wiki 1")

	w.until(time.Thursday)
	w.Ended(w.last("update").ID, runs.Failed)
	w.versions("2 2 1  1 1 2")

	w.until(time.Friday)
	w.isQuiet()
	w.stores("web1", "blog 1, blog 2, shop 2, wiki 1")
	w.stores("web2", "git 0, git 1, mail 1, mail 2, shop 2")
	w.until(time.Monday)
}

func (w *weeks) weekWithSpoiledData() {
	w.publish("wiki", node.Image{Version: "2", Schema: 2, Crashes: true})
	w.until(time.Wednesday)

	// Only the update's own backup has what was written after the night's.
	w.SleepUntil(time.Now().Truncate(day).Add(day + 150*time.Minute))
	w.write("web1", "wiki", "records", "written at 02:30")
	w.SleepUntil(time.Now().Add(2 * time.Hour))

	update := w.Ended(w.last("update").ID, runs.Failed)
	w.runs("web1", "wiki", "1 restarting")
	isCall := func(text string) bool { return mention.MatchString(text) && strings.Contains(text, "wiki") }
	if !slices.ContainsFunc(w.messagesSince(update.Asked), isCall) {
		w.t.Error("nobody was called")
	}

	w.do(w.first(update), runs.Succeeded)
	w.runs("web1", "wiki", "1 running")
	if got := w.read("web1", "wiki", "records"); got != "written at 02:30" {
		w.t.Errorf("the wiki has %q", got)
	}

	w.do("undrain web1", runs.Succeeded)

	w.asked += 2 * tags // These are the questions of this Thursday.
	w.until(time.Friday)
	w.versions("2 2 1  1 1 2") // The image of mail is still held back.
	w.until(time.Saturday)
	w.isQuiet()
	w.until(time.Monday)
}

func (w *weeks) weekWithCorrections() {
	w.publish("mail", node.Image{Version: "3"})
	w.publish("wiki", node.Image{Version: "3", Schema: 2})

	w.until(time.Thursday)
	w.Ended(w.last("update").ID, runs.Succeeded)
	w.versions("2 2 3  1 3 2")

	w.until(time.Monday)
	w.isQuiet()
	w.stores("web1", "blog 2, shop 2, wiki 1, wiki 3")
	w.stores("web2", "git 0, git 1, mail 1, mail 3, shop 2")
}

package crowds

import (
	"encoding/json"
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/crowd"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/store"
)

var manyHosts = flag.Int("hosts", usualHosts(), "how many hosts the tests with ManyHosts in their names have")

// usualHosts returns the most hosts that a roll takes in a whole sweep, and otherwise fewer.
func usualHosts() int {
	if sweep.Whole() {
		return 1000
	}
	return 100
}

// TestARollOfManyHosts is also what the benchmark measures, so it does nothing besides the roll.
func TestARollOfManyHosts(t *testing.T) {
	sweep.Nightly(t)
	onSite(t, setup{hosts: crowd.New().Add(*manyHosts, "web"), budget: "25%"}, func(s site) {
		id := s.start("os patch")
		s.until("the last reboot", func() bool { return s.Host(fmt.Sprint("web", *manyHosts)).Reboots == 1 })
		s.ends(id, runs.Succeeded, fmt.Sprintf("Installed 20 packages on %d", *manyHosts))
		s.allPatchedBut("")
		s.mostOut(*manyHosts / 4)
	})
}

// A phone shows about so many lines of so many characters.
const (
	linesOnPhone = 30
	lineOnPhone  = 45
)

// fitsPhone checks the size of a message. What is folded away doesn't count.
func (s site) fitsPhone(what, text string) {
	s.t.Helper()
	shown, _, _ := strings.Cut(text, "\nPlan: ")
	lines := 0
	for line := range strings.Lines(shown) {
		lines += utf8.RuneCountInString(line)/lineOnPhone + 1
	}
	s.t.Logf("%s, %d lines:\n%s", what, lines, shown)
	if lines > linesOnPhone {
		s.t.Errorf("%s takes %d lines on a phone", what, lines)
	}
}

// largestRecord returns the size and the place of the largest value in the buckets that a roll writes.
func (s site) largestRecord() (size int, place string) {
	s.t.Helper()
	s.ViewStore(func(tx store.Tx) error {
		for _, bucket := range []string{"runs", "runs.parts", "runs.steps", "approvals", "audit", "readings", "machines.states", "inventories",
			"machines", "alerts", "watches", "daily.history", "messages.said", "cores", "cores.hosts", "contacts", "served", "outbox", "leftovers"} {
			err := tx.Scan(bucket, "", "", false, func(key string, value []byte) bool {
				if len(value) > size {
					size = len(value)
					place = bucket + "/" + key
				}
				return true
			})
			if err != nil {
				return err
			}
		}
		return nil
	})
	return size, place
}

func TestEveryMessageAboutManyHostsFitsAPhone(t *testing.T) {
	sweep.Nightly(t)
	onSite(t, setup{hosts: crowd.New().Add(*manyHosts, "web"), budget: "25%"}, func(s site) {
		s.Change("web7", isDown)
		s.Change("web9", func(h *crowd.Host) { h.Patched = true })
		s.Change("web20", func(h *crowd.Host) { h.SickAfterBoot = true })
		read := func(command string, state runs.State, says ...string) {
			id := s.ask(command)
			s.ends(id, state, says...)
			s.fitsPhone(command, s.message(scene.Prod, id))
		}
		read("os status", runs.Failed, "web7", "web9", fmt.Sprint(*manyHosts-2, " hosts"), "The file has each host")
		read("os status library3", runs.Failed, "web9", fmt.Sprint(*manyHosts-2, " hosts"))
		read("status", runs.Succeeded, "web7  unreachable")

		id := s.ask("os patch")
		s.fitsPhone("the request", s.message(scene.Approve, id))
		s.approve(id)
		s.untilDrained("web20")
		s.Sleep(40 * time.Second)
		s.fitsPhone("the roll", s.message(scene.Prod, id))
		s.ends(id, runs.Failed, "web20 was rebooted and is still drained", "Left out: web7")
		s.fitsPhone("the result", s.message(scene.Prod, id))
		s.says(s.Transcript(), "hosts-web-"+id+".txt")

		read("daily", runs.Succeeded, "web20")
		home, _, _ := strings.Cut(s.Home(scene.Ann), "Your last runs")
		s.fitsPhone("Home", home)
		const pieceInJSON = 48 << 10
		if size, place := s.largestRecord(); size > pieceInJSON {
			t.Errorf("%s has %d bytes", place, size)
		}
	})
}

func TestMoreHostsThanARollTakesAreRefusedAtOnce(t *testing.T) {
	sweep.Slow(t)
	onSite(t, setup{hosts: crowd.New().Add(1001, "web").Add(2, "db")}, func(s site) {
		for _, command := range []string{"os patch", "os reboot", "deploy"} {
			s.ends(s.ask(command), runs.Failed, "1003 hosts, and a roll takes up to 1000", "--node role:NAME")
		}
		s.only("contacted", "", func(h crowd.Host) bool { return h.Checks > 0 })
		s.ends(s.start("deploy --node role:db"), runs.Succeeded)
	})
}

// A verdict keeps a table of up to 100 rows, so the cluster is only just large.
func TestAProcedureOnManyHostsKeepsItsTableForPrograms(t *testing.T) {
	onSite(t, setup{hosts: crowd.New().Add(12, "web"), budget: "25%"}, func(s site) {
		id := s.start("deploy")
		if table := s.ends(id, runs.Succeeded).Verdict.Table; len(table) <= 12 {
			t.Errorf("the table has %d rows for 12 hosts", len(table))
		}
		s.fitsPhone("the result", s.message(scene.Prod, id))
	})
}

func TestEachViewOfALargeRollKeepsWhatMatters(t *testing.T) {
	sweep.Slow(t)
	onSite(t, setup{budget: "100%"}, func(s site) {
		s.Change("web30", func(h *crowd.Host) { h.SickAfterBoot = true })
		id := s.start("os patch")
		s.ends(id, runs.Failed, "web30")

		s.says(s.Say(scene.Ann, "run "+id).Text, "on web30: ", ": exit 0", ": not run", "verdict")
		s.says(s.Say(scene.Ann, "output "+id).Text, "Setting up library")

		ann := runs.Principal{Source: runs.FromSlack, ID: scene.Ann}
		form, err := s.Engine().Form(s.t.Context(), ann, model.Request{Operation: "os undo", Cluster: "web"}, scene.Prod)
		if err != nil {
			t.Fatal(err)
		}
		s.says(fmt.Sprint(form.Named[model.NamesUpdate]), id, "library0")

		var sent runs.Run
		if err := json.Unmarshal(s.Get("/runs/"+id+"?brief"), &sent); err != nil || sent.Plan.Digest() != s.Run(id).Plan.Digest() {
			t.Errorf("the command line gets another plan: %v", err)
		}
	})
}

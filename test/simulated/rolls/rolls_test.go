// Package rolls_test runs rolls on simulated nodes, in simulated time.
package rolls_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
)

func TestMain(m *testing.M) { enginetest.Main(m) }

var hosts = []string{"web1", "web2", "web3"}

// fleet is a cluster whose nodes write what is done to them into one journal.
type fleet struct {
	*enginetest.Rig
	journal string
}

// noting returns a step that writes a word and its node's name into the journal, and then runs a script.
func noting(journal, word, script string) config.Step {
	const note = `echo "$1 $(basename "$(dirname "$PWD")")" >>"$2"; `
	return config.Step{Name: word, Run: []string{"sh", "-c", note + script, "sh", word, journal}}
}

// renewing returns a change that gives the cluster a roll, and the rolling procedure `renew`, which works and reboots.
func renewing(journal string, change func(*config.Config)) func(*config.Config) {
	return func(c *config.Config) {
		work, reboot := noting(journal, "work", "test ! -e broken"), noting(journal, "reboot", "sudo -n shutdown -r now")
		work.On, reboot.On, reboot.Reboots, reboot.Patience = "all", "all", true, 2*time.Minute
		c.Procedures = []config.Procedure{{Name: "renew", Summary: "renew the nodes", Effect: "restart", Roll: true,
			Steps: []config.Step{work, reboot}, Verify: []config.Verification{{Name: "it answers", On: "all", Run: []string{"true"}}}}}
		c.Clusters[0].Roll = config.Roll{
			Drain: []config.Step{noting(journal, "drain", "")}, Undrain: []config.Step{noting(journal, "undrain", "")}}
		if c.Clusters[0].IsHosts() {
			c.Clusters[0].Roll.Healthy = []config.Step{
				{Name: "nginx runs", Run: []string{"systemctl", "is-active", "nginx"}, Patience: 5 * time.Second}}
		}
		if change != nil {
			change(c)
		}
	}
}

func onHosts(t *testing.T, change func(*config.Config), test func(*testing.T, fleet)) {
	t.Helper()
	journal := filepath.Join(t.TempDir(), "journal")
	enginetest.HostsBubble(t, renewing(journal, change), func(t *testing.T, h *enginetest.Rig) { test(t, fleet{h, journal}) })
}

// request gives a command, and returns its run once that waits for approval.
func (f fleet) request(command string) string {
	f.T.Helper()
	id := f.Run("U0ANN", command)
	f.Until(id, runs.Awaiting)
	return id
}

func (f fleet) start(command string) string {
	f.T.Helper()
	id := f.request(command)
	f.Press("U0BOB", id, true)
	return id
}

func (f fleet) load(id string) runs.Run {
	f.T.Helper()
	r, _, err := f.Ledger.Load(f.T.Context(), id)
	if err != nil {
		f.T.Fatal(err)
	}
	return r
}

// ends waits for the end of a run, and checks its state and what it tells people.
func (f fleet) ends(id string, state runs.State, says ...string) {
	f.T.Helper()
	for end := time.Now().Add(3 * time.Hour); !f.load(id).State.Final() && time.Now().Before(end); {
		f.Pass(10 * time.Second)
	}
	r := f.load(id)
	text := r.Trouble + " " + r.Next.Text
	if r.Verdict != nil {
		text = r.Verdict.Summary + " " + text
	}
	f.T.Logf("%s: %s", r.State, text)
	if r.State != state || slices.ContainsFunc(says, func(part string) bool { return !strings.Contains(text, part) }) {
		f.T.Fatalf("the run is %s and says %q, want %s and %q", r.State, text, state, says)
	}
}

// did checks the whole journal.
func (f fleet) did(want ...[]string) {
	f.T.Helper()
	text, _ := os.ReadFile(f.journal) // There is no file before the first entry.
	if got, want := strings.TrimSpace(string(text)), strings.Join(slices.Concat(want...), "\n"); got != want {
		f.T.Fatalf("the nodes did:\n%s\nwant:\n%s", got, want)
	}
}

// on returns the journal's entries for a node. Without words, they are those of a whole turn.
func on(node string, words ...string) (entries []string) {
	if words == nil {
		words = []string{"drain", "work", "reboot", "undrain"}
	}
	for _, word := range words {
		entries = append(entries, word+" "+node)
	}
	return entries
}

func TestAHostThatReturnsUnhealthyStopsTheRollUntilItIsRepaired(t *testing.T) {
	onHosts(t, nil, func(_ *testing.T, f fleet) {
		f.Fault("boot@web2", "unhealthy")
		id := f.start("renew")
		f.ends(id, runs.Failed, "web2 isn't healthy", "web2 was rebooted and is still drained. web1 is done. web3 is untouched.", "retry "+id)
		refused := f.Run("U0ANN", "retry "+id)
		f.ends(refused, runs.Failed, "web2 isn't healthy", "Run "+id+" stopped there")
		f.did(on("web1"), on("web2", "drain", "work", "reboot"))
		f.Fault("unhealthy@web2", "")
		f.ends(f.start("retry "+refused), runs.Succeeded)
		f.did(on("web1"), on("web2"), on("web3"))
	})
}

func TestOnlyANewRequestWarnsAboutTheRollThatStopped(t *testing.T) {
	onHosts(t, nil, func(t *testing.T, f fleet) {
		f.Fault("boot@web2", "unhealthy")
		id := f.start("renew")
		f.ends(id, runs.Failed)
		for command, want := range map[string]bool{"renew": true, "retry " + id: false} {
			next := f.Run("U0ANN", command)
			f.ends(next, runs.Failed, "web2 isn't healthy")
			if plan := f.load(next).Plan.Whole(); strings.Contains(plan, "run "+id+" (") != want {
				t.Errorf("%s: a warning about run %s is wanted: %t\n%s", command, id, want, plan)
			}
		}
	})
}

func TestAHostThatReturnsTooLateIsNotRebootedAgain(t *testing.T) {
	onHosts(t, nil, func(_ *testing.T, f fleet) {
		f.Fault("boot@web1", "never")
		id := f.start("renew")
		f.Pass(time.Minute)
		f.Away(time.Minute)
		f.ends(id, runs.Failed, "didn't come back", "web1 was told to reboot, hasn't been seen back and is still drained",
			"web2 and web3 are untouched")
		f.ends(f.Run("U0ANN", "renew"), runs.Failed, "web1")
		f.Fault("down@web1", "")
		f.ends(f.start("retry "+id), runs.Succeeded)
		f.did(on("web1"), on("web2"), on("web3"))
	})
}

func TestAFailedStepRebootsNothingAndANewRequestBeginsWithTheDrainedHost(t *testing.T) {
	cleaning := func(c *config.Config) {
		clean := c.Procedures[0].Steps[0]
		clean.Name, clean.Always, clean.Run = "clean", true, []string{"touch", "cleaned"}
		c.Procedures[0].Steps = append(c.Procedures[0].Steps, clean)
	}
	onHosts(t, cleaning, func(t *testing.T, f fleet) {
		broken := f.Cluster.Path("web2", "/home/broken")
		if err := os.WriteFile(broken, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		f.ends(f.start("renew"), runs.Failed, "Work on web2: it ended with status 1", "web2 wasn't rebooted and is still drained")
		for _, host := range hosts {
			if _, err := os.Stat(f.Cluster.Path(host, "/home/cleaned")); (err == nil) != (host != "web3") {
				t.Errorf("the clean-up step's file on %s: %v", host, err)
			}
		}
		if err := os.Remove(broken); err != nil {
			t.Fatal(err)
		}
		f.ends(f.start("renew"), runs.Succeeded)
		f.did(on("web1"), on("web2", "drain", "work"), on("web2"), on("web1"), on("web3"))
	})
}

func TestNoHostLeavesServiceWhileAnotherIsUnhealthy(t *testing.T) {
	onHosts(t, nil, func(_ *testing.T, f fleet) {
		id := f.start("renew")
		f.Pass(10 * time.Second)
		f.Fault("unhealthy@web3", "yes")
		f.ends(id, runs.Failed, "The roll stopped before web2: web3 isn't healthy")
		f.did(on("web1"))
	})
}

func TestARefusedOrderFailsWithoutWaiting(t *testing.T) {
	refusing := func(c *config.Config) {
		c.Procedures[0].Steps[1].Run, c.Procedures[0].Steps[1].Patience = []string{"sh", "-c", "echo not allowed; exit 1"}, 24*time.Hour
	}
	onHosts(t, refusing, func(_ *testing.T, f fleet) {
		f.ends(f.start("renew"), runs.Failed, "not allowed", "web1 wasn't rebooted")
	})
}

func TestSparedHostsAreReportedAndNotRebooted(t *testing.T) {
	own, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		t.Skip("this system has no boot ID")
	}
	onHosts(t, func(c *config.Config) { c.Clusters[0].OS.NeverReboot = []string{"web1"} }, func(t *testing.T, f fleet) {
		if err := os.WriteFile(f.Cluster.Path("web3", "/proc/sys/kernel/random/boot_id"), own, 0o600); err != nil {
			t.Fatal(err)
		}
		f.ends(f.start("renew"), runs.Succeeded,
			"web1 needs a reboot by hand, because os.never_reboot lists it", "web3 needs a reboot by hand, because alsbot runs on it")
		f.did(on("web1", "drain", "work", "undrain"), on("web2"), on("web3", "drain", "work", "undrain"))
	})
}

func TestAStepIsRepeatedUntilItEndsAsExpected(t *testing.T) {
	counting := func(patience time.Duration) func(*config.Config) {
		return func(c *config.Config) {
			work := &c.Procedures[0].Steps[0]
			work.Run, work.Patience = []string{"sh", "-c", "echo >>tries; wc -l <tries; exit 3"}, patience
			work.Expect = config.Expect{Exit: 3, Match: "^ *3$"}
		}
	}
	onHosts(t, counting(time.Minute), func(_ *testing.T, f fleet) { f.ends(f.start("renew"), runs.Succeeded) })
	onHosts(t, counting(0), func(_ *testing.T, f fleet) {
		f.ends(f.start("renew"), runs.Failed, "its output doesn't match")
		f.did(on("web1", "drain"))
	})
}

func TestOnALSTheDEAsGoFirstAndTheCoreLast(t *testing.T) {
	journal := filepath.Join(t.TempDir(), "journal")
	enginetest.Bubble(t, renewing(journal, nil), func(_ *testing.T, h *enginetest.Rig) {
		f := fleet{h, journal}
		f.Fault("boot@10.0.0.13", "unhealthy")
		id := f.start("renew")
		f.ends(id, runs.Failed, "10.0.0.13 isn't healthy", "dea is FATAL")
		f.ends(f.start("start --node 10.0.0.13"), runs.Succeeded)
		f.ends(f.start("retry "+id), runs.Succeeded)
		f.did(on("10.0.0.12"), on("10.0.0.13"), on("10.0.0.11"), on("10.0.0.10"))
	})
}

func TestARebootOutsideARollIsNotLost(t *testing.T) {
	journal := filepath.Join(t.TempDir(), "journal")
	plain := func(c *config.Config) {
		p := &c.Procedures[0]
		p.Roll, p.Steps[1].On, p.Steps = false, "core", p.Steps[1:]
	}
	enginetest.Bubble(t, renewing(journal, plain), func(_ *testing.T, h *enginetest.Rig) {
		f := fleet{h, journal}
		f.ends(f.start("renew"), runs.Succeeded)
		f.did(on("10.0.0.10", "reboot"))
	})
}

// Package ownhost plays the nights in which alsbot reboots the host that it runs on, in simulated time.
//
// That host is the simulated web1. alsbot gets its boot ID as from systemd, so no test here can run in parallel. No node has the boot ID
// of the machine that runs the tests.
package ownhost

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model/turn"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/direct"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
	"alsbot/sim/troubles"
)

func TestMain(m *testing.M) {
	bubble.Main()
	os.Exit(m.Run())
}

const (
	own    = "web1"
	notice = "alsbot reboots its own host web1 now"
)

// These are edits of the team's config.
var (
	withKey  = []string{`os: \{`, "os: {reboot_self: true, "}
	oneHost  = []string{`, <db1>`, ""}
	unasked  = []string{`(approval: .*) #mail`, "$1"}
	withNaps = []string{`\nwatch`, `
procedures:
  - name: nap
    summary: work for a while
    effect: change
    steps: [{name: nap, on: all, run: [echo, nap], limit: 3h}]
    verify: [{name: it answers, on: all, run: ["true"]}]
watch`}
)

// server is a team whose alsbot runs on web1.
type server struct {
	*troubles.Team
	t *testing.T
	// sshdLag is how long after alsbot the host's sshd starts, and bootLag how much longer than usual the boot takes.
	sshdLag, bootLag time.Duration
	// atShutdown is called when the host goes down, after alsbot has stopped.
	atShutdown func()
	boots      int
}

// play begins a minute before the weekly patch of Thursday. A fix of bash waits, and needs a reboot.
func play(t *testing.T, o troubles.Options, test func(m *server)) {
	t.Helper()
	sweep.Slow(t)
	o.Now = time.Date(2027, time.January, 14, 1, 59, 0, 0, time.UTC)
	troubles.Play(t, o, func(t *testing.T, all *troubles.Team) {
		m := &server{Team: all, t: t, atShutdown: func() {}}
		m.passBootID()
		m.release("bash", "")
		test(m)
	})
}

func (m *server) release(name, harm string) {
	m.Release(name, harm)
	for _, host := range []string{"stage1", own, "web2", "db1"} {
		all, err := m.Web.Packages(host)
		m.Must(err)
		all[slices.IndexFunc(all, func(p node.Package) bool { return p.Name == name })].Reboot = true
		m.Must(m.Web.SetPackages(host, all))
	}
}

func (m *server) passBootID() {
	id, err := m.Web.BootID(own)
	m.Must(err)
	m.t.Setenv("SYSTEMD_BOOT_ID", strings.ReplaceAll(id, "-", ""))
}

// until lets time pass. If web1 goes down, alsbot stops, and starts again with the host.
func (m *server) until(what string, holds func() bool) {
	m.t.Helper()
	for end := time.Now().Add(3 * time.Hour); !holds(); m.Sleep(10 * time.Second) {
		if time.Now().After(end) {
			m.t.Fatalf("waited in vain for %s:\n%s", what, m.Transcript())
		}
		state, err := m.Web.State()
		m.Must(err)
		if state.Faults["down@"+own] == "" {
			continue
		}
		m.Stop()
		m.atShutdown()
		m.Sleep(direct.BootTime + m.bootLag)
		m.boots++
		m.passBootID()
		m.Web.SetDown(own, m.sshdLag > 0)
		m.Start()
		m.Sleep(m.sshdLag)
		m.Web.SetDown(own, false)
	}
}

// find returns the ID of the oldest run whose command begins with a text, once there is one.
func (m *server) find(command string) (id string) {
	m.t.Helper()
	m.until(command, func() bool {
		var asked time.Time
		for _, r := range m.Runs() {
			if strings.HasPrefix(r.Text, command) && (id == "" || r.Asked.Before(asked)) {
				id, asked = r.ID, r.Asked
			}
		}
		return id != ""
	})
	return id
}

func (m *server) do(command string) string {
	m.t.Helper()
	answer := m.Do(command)
	if answer.Run == "" {
		m.t.Fatalf("%s has made no run: %+v", command, answer)
	}
	return answer.Run
}

// ends waits for the end of a run, and checks its state and what it says.
func (m *server) ends(id string, state runs.State, patterns ...string) runs.Run {
	m.t.Helper()
	m.until("the end of run "+id, func() bool { return m.Run(id).State.Final() })
	r := m.Run(id)
	text := r.Trouble + " " + r.Next.Text
	if r.Verdict != nil {
		text = r.Verdict.Summary + " " + text
	}
	if r.State != state {
		m.t.Fatalf("%s is %s, want %s: %s", r.Text, r.State, state, text)
	}
	m.says(text, patterns...)
	return r
}

func (m *server) says(text string, patterns ...string) {
	m.t.Helper()
	m.t.Log(text)
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
			m.t.Errorf("%q is missing", pattern)
		}
	}
}

func (m *server) hasBooted(times int) {
	m.t.Helper()
	if m.boots != times {
		m.t.Errorf("%s has rebooted %d times, want %d", own, m.boots, times)
	}
}

// awaitRemark returns once a run shows a text.
func (m *server) awaitRemark(id, text string) {
	m.t.Helper()
	m.until(text, func() bool { return strings.Contains(m.Run(id).Remark, text) })
}

// morningMail returns the mail of the next daily report.
func (m *server) morningMail() string {
	m.t.Helper()
	mails := m.Post.MailsSince(m.Morning().Asked)
	if len(mails) != 1 {
		m.t.Fatalf("the morning has %d mails: %v", len(mails), mails)
	}
	return mails[0].Subject + "\n" + mails[0].Body
}

func rebootOf(r runs.Run, host string) runs.StepRecord {
	return r.Steps[slices.IndexFunc(r.Steps, func(s runs.StepRecord) bool { return s.Step.Reboots && s.Step.Node == host })]
}

// byHand returns a team with Slack and without schedules that patch. Its requests need no approval.
func byHand(edits ...[]string) troubles.Options {
	noPatches := []string{`.*command: os patch.*\n`, ""}
	return troubles.Options{NoBackups: true, Edits: slices.Concat(slices.Concat(edits...), noPatches, unasked)}
}

// The host's sshd comes later than alsbot. The backup and its copy have the same time as the patch.
func TestOneServerPatchesAndRebootsItselfAndSaysSoInTheMorning(t *testing.T) {
	// alsbot warns if a source has the disk of the copies on the real machine, as /etc may.
	onlyFiles := []string{`sources: .*\]\}`, "sources: [{paths: [/srv/shop]}], ignore: [/etc]}", `.*name: rehearsal.*\n`, ""}
	play(t, troubles.Options{MailOnly: true, Edits: slices.Concat(withKey, oneHost, onlyFiles)}, func(m *server) {
		began := time.Now()
		m.sshdLag = 2 * time.Minute
		patch := m.ends(m.find("os patch"), runs.Succeeded, "ebooted")
		m.hasBooted(1)
		m.says(m.Log(), notice)
		for _, r := range m.Runs() {
			if ordered := rebootOf(patch, own).Started; r.ID != patch.ID && (r.State != runs.Succeeded || r.Ended.After(ordered)) {
				m.t.Errorf("%s is %s at %s, and the reboot was ordered at %s", r.Text, r.State, r.Ended, ordered)
			}
		}
		m.says(m.morningMail(), "all is well", "Installed on @production: bash", "Rebooted on @production: web1")
		if _, mails := m.Heard(began); len(mails) > 0 {
			m.t.Errorf("a routine night has sent mail: %v", mails)
		}
	})
}

func TestTheOwnHostGoesLastAndAloneAndIsAnnounced(t *testing.T) {
	wide := []string{`<web1>, <db1>\]`, "<web1>, <web2>, <db1>]\n    roll: {max_unavailable: 3, drain: [{name: out, run: [\"true\"]}], " +
		"undrain: [{name: in, run: [\"true\"]}]}", `.*command: os patch.*\n`, ""}
	play(t, troubles.Options{NoBackups: true, Edits: slices.Concat(withKey, wide)}, func(m *server) {
		m.Say("U0ANN", "os patch @production")
		id := m.find("os patch")
		m.until("the request", func() bool { return m.Run(id).State == runs.Awaiting })
		m.Sleep(5 * time.Second)
		m.says(m.See("alsbot's own host").Text(), "web1 is alsbot's own host, and goes last. alsbot is away while it reboots")
		m.atShutdown = func() {
			if text := m.See(notice).Text(); strings.Contains(text, "<@") || strings.Contains(text, "<!") {
				m.t.Errorf("the notice mentions somebody: %s", text)
			}
		}
		m.Press("U0BOB", "Approve", "")
		r := m.ends(id, runs.Succeeded)
		m.hasBooted(1)
		first := slices.IndexFunc(r.Steps, func(s runs.StepRecord) bool { return s.Step.Turn.Node == own })
		for i, s := range r.Steps {
			if isOwn := s.Step.Turn.Node == own; isOwn && s.Ended.IsZero() || !isOwn && (i > first || s.Ended.After(r.Steps[first].Started)) {
				m.t.Errorf("%s on %s has ended at %s, and the turn of %s began at %s", s.Step.Name, s.Step.Node, s.Ended, own, r.Steps[first].Started)
			}
		}
		m.Morning()
		m.says(m.See("Daily report").Text(), "alsbot patched and rebooted its own host web1")
	})
}

func TestTheOwnHostIsSpared(t *testing.T) {
	secondName := []string{`\ndefaults:`, "\n  - {name: other, hosts: [<web1>], os: {reboot_self: false}}\ndefaults:"}
	for name, c := range map[string]struct {
		edits       []string
		run, report string
	}{
		"without the key": {nil, "because alsbot runs on it. To let alsbot reboot it, set os.reboot_self: true",
			"only with os.reboot_self: true"},
		"by never_reboot": {slices.Concat(withKey, []string{`name: production\n`, "${0}    os: {never_reboot: [web1]}\n"}),
			"because os.never_reboot lists it. *$", "os.never_reboot leaves that to you"},
		"by a second name": {slices.Concat(withKey, secondName), "os.reboot_self: true in every cluster that lists it",
			"only with os.reboot_self"},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, byHand(c.edits, oneHost), func(m *server) {
				m.ends(m.do("os patch @production"), runs.Succeeded, c.run)
				m.hasBooted(0)
				m.says(m.Say("U0ANN", "problems @production").Text, c.report)
			})
		})
	}
}

// waitsForANap starts a patch whose reboot has to wait for a run on another cluster.
func (m *server) waitsForANap(length time.Duration) (patch, nap string) {
	m.t.Helper()
	m.Web.Takes(length, "echo", "nap")
	nap = m.do("nap @staging")
	patch = m.do("os patch @production")
	m.awaitRemark(patch, "the reboot of web1 waits for run "+nap)
	return patch, nap
}

// The wait is longer than any absence that a roll forgives, and alsbot restarts in it.
func TestTheRebootWaitsForOtherRunsAndHoldsNewOnes(t *testing.T) {
	play(t, byHand(withKey, oneHost, withNaps), func(m *server) {
		patch, nap := m.waitsForANap(20 * time.Minute)
		m.Sleep(12 * time.Minute)
		m.Reload(m.Config())
		m.SlackDown(true)
		m.awaitRemark(patch, "alsbot is away")
		m.ends(nap, runs.Succeeded)
		late := m.do("nap @staging")
		m.atShutdown = func() { m.SlackDown(false) }
		r := m.ends(patch, runs.Succeeded)
		m.hasBooted(1)
		if began := m.ends(late, runs.Succeeded).Started; began.Before(r.Ended) {
			m.t.Errorf("a run has started at %s, before the end of the patch at %s", began, r.Ended)
		}
	})
}

func TestAfterAnHourTheRebootIsLeftOpen(t *testing.T) {
	play(t, byHand(withKey, oneHost, withNaps), func(m *server) {
		patch, nap := m.waitsForANap(70 * time.Minute)
		m.ends(patch, runs.Succeeded, "web1 wasn't rebooted, because alsbot runs on it and other runs were still at work")
		m.ends(nap, runs.Succeeded)
		m.hasBooted(0)
		m.ends(m.do("os status @production"), runs.Succeeded, "reboot", "os reboot @production")
		m.ends(m.do("os reboot @production"), runs.Succeeded)
		m.hasBooted(1)
	})
}

func TestWhatHappensDuringTheWaitHolds(t *testing.T) {
	for name, c := range map[string]struct {
		happen func(m *server, patch string)
		state  runs.State
		says   string
	}{
		"the key is removed": {func(m *server, _ string) {
			m.Edits = m.Edits[len(withKey):]
			m.Reload(m.Config())
		}, runs.Succeeded, "web1 needs a reboot by hand, because alsbot runs on it"},
		"the run is cancelled": {func(m *server, patch string) { m.Do("cancel " + patch) }, runs.Cancelled, "web1"},
		"the config's file breaks": {func(m *server, patch string) {
			m.Must(os.WriteFile(m.Run(patch).Cluster.Config, []byte("clusters: ["), 0o600))
		}, runs.Succeeded, "The config of alsbot fails its test on web1.*The reboot was left out"},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, byHand(withKey, oneHost, withNaps), func(m *server) {
				patch, nap := m.waitsForANap(5 * time.Minute)
				c.happen(m, patch)
				if r := m.ends(patch, c.state, c.says); rebootOf(r, own).Sent || r.Remark != "" {
					m.t.Errorf("the order is on record, or the run still says %q", r.Remark)
				}
				m.ends(nap, runs.Succeeded)
				m.hasBooted(0)
			})
		})
	}
}

// The config doesn't know that stage1 is web1, so the two runs have their own queues. Only web1 has the power switch.
func TestTwoRunsThatWantTheRebootDontWaitForEachOther(t *testing.T) {
	play(t, byHand(withKey, oneHost), func(m *server) {
		id, err := m.Web.BootID(own)
		m.Must(err)
		m.Put("stage1", "/proc/sys/kernel/random/boot_id", id+"\n")
		began := time.Now()
		both := []string{m.do("os reboot --all @staging"), m.do("os reboot --all @production")}
		a, b := rebootOf(m.ends(both[0], runs.Succeeded), "stage1"), rebootOf(m.ends(both[1], runs.Succeeded), own)
		if a.Reboot.State != turn.Rebooted || b.Reboot.State != turn.Rebooted || time.Since(began) > 10*time.Minute {
			m.t.Errorf("after %s, the reboots are %s and %s", time.Since(began), a.Reboot.State, b.Reboot.State)
		}
	})
}

// The boot takes longer than any other absence that a roll forgives. A schedule's time passes meanwhile, and a cluster follows.
func TestASlowBootStopsNothingAndMissesNothing(t *testing.T) {
	more := []string{`"30 6 \* \* \*"`, `"5 3 * * *"`, `\nwatch`, "\ngroups: {both: [production, staging]}\nwatch"}
	play(t, byHand(withKey, oneHost, more), func(m *server) {
		m.bootLag = 12 * time.Minute
		m.ends(m.do("os patch @both"), runs.Succeeded)
		m.hasBooted(1)
		m.ends(m.find("os status"), runs.Succeeded)
		if text := m.Transcript(); strings.Contains(text, "missed") {
			m.t.Errorf("a schedule has missed its time:\n%s", text)
		}
	})
}

func TestAServiceThatDoesntComeBackIsRepairedByTheUndo(t *testing.T) {
	play(t, byHand(withKey, oneHost), func(m *server) {
		m.release("nginx", "breaks=nginx")
		m.ends(m.do("os patch @production"), runs.Failed, "nginx didn't come back on web1")
		m.hasBooted(1)
		m.ends(m.find("os undo"), runs.Succeeded, "nginx runs again")
		if lost := m.Web.LostServices(own); len(lost) > 0 {
			m.t.Errorf("%s lacks %s", own, lost)
		}
	})
}

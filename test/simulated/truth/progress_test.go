package truth

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

// This file holds the law of progress: a security update that staging runs well reaches production by the second Thursday, if people
// approve. Otherwise the channel was told why, with a command that works.

const (
	sawVendor     sight = "an update passed beside a daily vendor"
	sawOutage     sight = "an update passed despite an outage"
	sawSlowBackup sight = "an update passed behind a slow backup"
	sawFailedUnit sight = "an update passed beside a failed unit"
	sawExcuse     sight = "the channel's command brought a late update"
)

const (
	fix, vendor = "openssl", "curl"
	// longestBackup is how long a run waits for the backup of its night.
	longestBackup = 6 * time.Hour
)

// progress is the routine with one security update, and with the troubles of ordinary weeks.
type progress struct {
	*routine
	isTested    bool // Production takes only what staging has tested.
	dailyVendor bool
	backupTakes time.Duration
	// failsBefore and failsAfter make cron fail on staging, before or after it gets the update. cron doesn't load that package.
	failsBefore, failsAfter bool
	hadOutage               bool
	// isExcused is true once something has happened in this week that may keep the update out.
	isExcused bool
}

func newProgress(w *week) *progress {
	p := &progress{routine: newRoutine(w, cluster{}), isTested: !w.oneIn(4), dailyVendor: w.oneIn(2), failsBefore: w.oneIn(3)}
	p.failsAfter = !p.failsBefore && w.oneIn(5)
	p.backupTakes = pick(w, []time.Duration{0, 0, 0, 150 * time.Minute, 5 * time.Hour, 7 * time.Hour})
	w.reload(func(l *layout) {
		l.extra = routineSchedules
		l.clusters[1].backup = p.backupTakes > 0
		if !p.isTested {
			l.extra = strings.Replace(l.extra, " --tested-on staging --tested-for 2d", "", 1)
		}
		if p.backupTakes > 0 {
			l.extra = strings.Replace(l.extra, "\n", "\n  - {name: backup, cluster: web, cron: \"0 3 * * Thu\", command: backup}\n", 1)
		}
	})
	if p.backupTakes > 0 {
		p.slowBackupsDown()
	}
	return p
}

// slowBackupsDown learns from a plan which script makes an archive, and lets that script take long.
func (p *progress) slowBackupsDown() {
	for _, s := range p.Ended(p.say("plan backup @web").Run, runs.Succeeded).Plan.Steps {
		if len(s.Argv) > 2 && strings.Contains(s.Argv[2], "say sha256") {
			p.Nodes.Takes(p.backupTakes/time.Duration(len(p.machines)-1), s.Argv[:3]...)
		}
	}
}

func (p *progress) breakCron() {
	p.tell("cron fails on staging")
	p.must(p.staging.sim.StopService(p.staging.id, "cron"))
}

// passDay lets a day pass from noon to noon. Some machine may be away for the hour in which the schedules begin.
func (p *progress) passDay() {
	p.press()
	at := nextNight()
	p.SleepUntil(at.Add(-2 * time.Hour))
	if p.dailyVendor {
		p.release(vendor)
	}
	asks, starts := at.Weekday() == time.Wednesday, at.Weekday() == time.Thursday
	if (asks || starts) && p.oneIn(3) {
		m := pick(p.week, p.machines)
		p.SleepUntil(at.Add(-10 * time.Minute))
		isSwitchedOff(p.week, m)
		p.Sleep(time.Hour)
		p.fault(m, "down", "")
		p.hadOutage = true
		// Without a watch, the time since staging's last reading doesn't count. So its outage may cost the test two days.
		p.isExcused = p.isExcused || starts && (m != p.staging || p.isTested)
	}
	if p.oneIn(6) {
		p.Stop()
		p.Start()
	}
	p.SleepUntil(at.Add(80 * time.Minute))
	if !p.oneIn(8) { // Otherwise Bob approves at noon.
		p.press()
	}
	p.SleepUntil(at.Add(9 * time.Hour))
	p.wire.observeAll()
}

func (p *progress) hasArrived(version string) bool {
	return !slices.ContainsFunc(p.machines[1:], func(m *machine) bool { return p.wire.stateAt(m, time.Now()).version(fix) != version })
}

// toldCommands returns the commands of the newest message about the newest weekly run that has any.
func (p *progress) toldCommands() (commands []string) {
	all := p.Runs()
	weekly := all[slices.IndexFunc(all, func(r runs.Run) bool { return r.By.ID == "weekly" })]
	messages := slices.Concat(p.Slack.Messages(scene.Approve), p.Slack.Messages(scene.Prod))
	slices.SortFunc(messages, func(a, b workspace.Message) int { return strings.Compare(a.TS, b.TS) })
	for _, m := range messages {
		isRecent := m.TS >= fmt.Sprint(weekly.Asked.Unix())
		isAbout := isRecent && strings.Contains(m.Text(), "schedule weekly") && (m.Thread == "" || m.Broadcast)
		isRequest := strings.Contains(m.Text(), "Approved:")
		if quoted := quotedCommand.FindAllStringSubmatch(m.Text(), -1); isAbout && !isRequest && len(quoted) > 0 {
			p.tell("the channel has: %s", m.Text())
			commands = nil
			for _, command := range quoted {
				commands = append(commands, command[1])
			}
		}
	}
	return commands
}

// obeyChannel types the commands that the channel was told, and approves them.
func (p *progress) obeyChannel() {
	for _, command := range p.toldCommands() {
		id := p.say("%s", command).Run
		for range 20 {
			if id == "" || p.Run(id).State.Final() {
				break
			}
			if p.Run(id).State == runs.Awaiting {
				p.approve(&request{id: id, text: command})
			}
			p.Sleep(10 * time.Minute)
		}
		if id != "" {
			p.tell("that run has %s: %s", p.Run(id).State, resultOf(p.Run(id)))
		}
	}
	p.wire.observeAll()
}

func (p *progress) String() string {
	return fmt.Sprintf("tested: %t, daily vendor: %t, backup: %s, cron fails before: %t, after: %t",
		p.isTested, p.dailyVendor, p.backupTakes, p.failsBefore, p.failsAfter)
}

func TestProgress(t *testing.T) {
	sweep.Slow(t)
	seen := []sight{sawVendor, sawOutage, sawSlowBackup, sawFailedUnit, sawExcuse}
	playAll(t, season{usual: 20, sights: seen, onlyHosts: true, live: func(w *week) {
		p := newProgress(w)
		w.tell("%s", p)
		w.say("status @staging")
		w.Sleep(time.Minute)
		if p.failsBefore {
			p.breakCron()
		}
		for range w.random.IntN(7) {
			p.passDay()
		}
		version := p.release(fix)
		for thursdays := 0; thursdays < 2 && !p.hasArrived(version); {
			p.isExcused = p.isTested && p.failsAfter || p.backupTakes > longestBackup
			p.passDay()
			if p.failsAfter && p.runOn(fix, version) > 0 && !p.hasArrived(version) {
				p.breakCron()
			}
			if time.Now().Weekday() == time.Thursday {
				thursdays++
			}
		}
		p.judge(version)
	}})
}

// judge holds the law after the second Thursday, or once the update has arrived.
func (p *progress) judge(version string) {
	switch {
	case p.hasArrived(version):
		p.note(sawVendor, p.dailyVendor)
		p.note(sawOutage, p.hadOutage)
		p.note(sawSlowBackup, p.backupTakes > 0)
		p.note(sawFailedUnit, p.failsBefore && p.isTested)
	case !p.isExcused:
		p.toldCommands()
		p.wrong("staging runs %s %s well, and production lacks it after the second Thursday", fix, version)
	default:
		p.obeyChannel()
		p.note(sawExcuse, true)
		if !p.hasArrived(version) {
			p.wrong("production lacks %s %s, and the channel has no command that installs it", fix, version)
		}
	}
}

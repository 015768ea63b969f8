package truth

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
)

// This file holds that a run which has succeeded has had its effect.

// command is something that people request.
type command struct {
	text string
	// effects say what has to be true of each machine after a success.
	effects []effect
	// rolls is true if the command takes one machine after the other out of service, and --node applies.
	rolls bool
}

// effect returns what a machine lacks after a success, as the end of "web2 …". It returns "" if the machine has the effect.
type effect func(o outcome) string

var (
	rebootAll = command{text: "os reboot --all", rolls: true, effects: []effect{rebooted, inService}}
	osPatch   = command{text: "os patch", rolls: true, effects: []effect{updated(""), needsNoReboot, runsNewLibraries(""), inService}}
	patchLibc = command{text: "os patch libc6", rolls: true,
		effects: []effect{updated("libc6"), rebootedForItsUpdates, runsNewLibraries("libc6"), inService}}
	deployAll = command{text: "deploy", effects: []effect{deployed, inService}}

	hostCommands = []command{
		rebootAll, rebootAll, osPatch, osPatch, patchLibc, patchLibc, deployAll, deployAll,
		{text: "os reboot", rolls: true, effects: []effect{needsNoReboot, inService}},
		{text: "os patch --no-reboot", rolls: true, effects: []effect{updated(""), runsNewLibraries(""), inService}},
	}
	alsCommands = []command{
		{text: "patch install " + deaPatch, effects: []effect{patched(deaPatch), runsNewCode, rolesRun}},
		{text: "patch install " + deaPatch, effects: []effect{patched(deaPatch), runsNewCode, rolesRun}},
		{text: "patch install", effects: []effect{patched(""), runsNewCode, rolesRun}},
		{text: "patch install --no-restart", effects: []effect{patched("")}},
		{text: "restart dea", effects: []effect{deasRunAnew}},
	}
)

const deaPatch = "dea-memory-usage-reporting"

// outcome is what a job has done to one machine, when one of its runs has succeeded.
type outcome struct {
	machine       *machine
	layout        *layout
	before, after state     // at the job's first request, and at the run's end
	changes       []*change // of the whole job
	// named is true if the result has the machine's name. It may then be left out, if a rule demands that.
	named    bool
	warned   bool
	noReboot bool // The command has --no-reboot.
	result   string
	week     *week
}

// leftOutSentence matches the sentence of a result that names the machines which a roll has left out.
var leftOutSentence = regexp.MustCompile(`Left out: [^.]*\.`)

// checkResult judges a run that has ended.
func (w *week) checkResult(r *request) {
	w.note(sawFailedRetry, r.retry && r.end.State == runs.Failed)
	if r.end.State != runs.Succeeded {
		return
	}
	w.note(sawSuccess, true)
	w.note(sawRetry, r.retry)
	if r.end.OnGroup() {
		w.note(sawSequence, true)
		w.checkSequence(r)
		return
	}
	c, exists := r.layout.named(r.end.Request.Cluster)
	if !exists {
		w.wrong("%s has succeeded on a cluster that the config doesn't have", r)
		return
	}
	result := resultOf(r.end)
	if v := r.end.Verdict; v != nil {
		result = v.Summary + "\n" + v.Report
	}
	for _, m := range c.machines {
		if r.job.only != nil && r.job.only != m {
			continue
		}
		if strings.Contains(leftOutSentence.FindString(result), c.nameOf(m)) {
			w.checkLeftOut(r, m)
			continue
		}
		o := outcome{
			machine: m, layout: r.layout, week: w, changes: w.changesOf(r.job, m, r.end.Ended),
			before: w.wire.stateAt(m, r.job.began), after: w.wire.stateAt(m, r.end.Ended),
			named: strings.Contains(result, c.nameOf(m)), warned: r.end.Verdict != nil && r.end.Verdict.Concern,
			noReboot: strings.Contains(r.job.command.text, "--no-reboot"), result: result,
		}
		for _, lacks := range r.job.command.effects {
			if lack := lacks(o); lack != "" {
				w.wrong("%s has succeeded, but %s %s. The result: %s", r, m, lack, resultOf(r.end))
			}
		}
	}
}

// checkLeftOut holds that a success which names a machine as left out has a warning, and had a reason: the machine is skipped, or
// was out of service during the run.
func (w *week) checkLeftOut(r *request, m *machine) {
	w.note(sawSkipped, m == r.job.skipped)
	w.note(sawDeadLeftOut, m != r.job.skipped)
	wasOut := w.wire.wasEver(m, r.end.Asked, r.end.Ended, func(s state) bool { return s.down || s.drained || s.sick })
	if !r.end.Verdict.Concern || m != r.job.skipped && !wasOut {
		w.wrong("%s has left out %s without a reason or without a warning. The result: %s", r, m, resultOf(r.end))
	}
}

// checkSequence holds that a change on a group which has succeeded has had a success on each of its clusters.
func (w *week) checkSequence(sequence *request) {
	for _, c := range sequence.layout.reached(sequence.job.target) {
		for _, m := range c.machines {
			covered := false
			for _, r := range w.requests {
				member, _ := sequence.layout.named(r.end.Request.Cluster)
				covered = covered || r.job == sequence.job && r.end.State == runs.Succeeded && member.has(m)
			}
			if !covered && !strings.Contains(resultOf(sequence.end), "@"+c.name) {
				w.wrong("%s has succeeded without a success on %s. The result: %s", sequence, m, resultOf(sequence.end))
			}
		}
	}
}

func (o outcome) did(k kind) bool {
	return slices.ContainsFunc(o.changes, func(c *change) bool { return c.kind == k })
}

// unlessNeverRebooted excuses a missing reboot if a rule forbids it, and the result names the machine.
func (o outcome) unlessNeverRebooted(lack string) string {
	switch {
	case !o.layout.neverReboots(o.machine):
		return lack
	case !o.named:
		return lack + ", and isn't named as left out"
	}
	o.week.note(sawLeftOut, true)
	return ""
}

func rebooted(o outcome) string {
	if o.after.boot == o.before.boot {
		return o.unlessNeverRebooted("wasn't rebooted")
	}
	return ""
}

func needsNoReboot(o outcome) string {
	if o.after.needsReboot {
		return o.unlessNeverRebooted("still needs a reboot")
	}
	return ""
}

// rebootedForItsUpdates holds that the job has left no need for a reboot that its own installation has caused.
func rebootedForItsUpdates(o outcome) string {
	if !o.did(install) || o.after.version("libc6") == o.before.version("libc6") {
		return ""
	}
	return needsNoReboot(o)
}

// updated holds that a package has its security update, or that all have for the name "".
func updated(only string) effect {
	return func(o outcome) string {
		for _, name := range o.after.updates() {
			wanted := slices.Contains(o.before.updates(), name) && (only == "" || only == name)
			if wanted && !o.layout.excludes(o.machine, name) && (only == name || !o.holdsBackWithReason(name)) {
				return "lacks the update of " + name
			}
		}
		return ""
	}
}

// holdsBackWithReason reports whether the result warns that an update is suspect, and a machine really was broken with that version.
func (o outcome) holdsBackWithReason(name string) bool {
	if !o.warned || !strings.Contains(o.result, "back as suspect") || !strings.Contains(o.result, name) {
		return false
	}
	update := o.after.packages[slices.IndexFunc(o.after.packages, func(p node.Package) bool { return p.Name == name })]
	isBrokenWithIt := func(s state) bool { return s.version(name) == update.Candidate && (s.sick || len(s.ended) > 0) }
	return slices.ContainsFunc(o.week.machines, func(m *machine) bool {
		return o.week.wire.wasEver(m, bubble.Monday, time.Now(), isBrokenWithIt)
	})
}

// hasLostItsTurn reports whether the job has left the machine alone, because all its updates are held back.
func (o outcome) hasLostItsTurn() bool {
	updates := o.after.updates()
	return len(o.changes) == 0 && len(updates) > 0 && !slices.ContainsFunc(updates, func(name string) bool { return !o.holdsBackWithReason(name) })
}

// runsNewLibraries holds that no service runs the replaced library of a package that the job has updated, or any replaced library
// for the name "". If the result warns of the machine, it excuses one that has lost its turn, and a service that alsbot must not
// restart. Such a service must still have its old process, unless the machine has booted.
func runsNewLibraries(only string) effect {
	return func(o outcome) string {
		spared := func(service string) bool { return o.layout.neverRestarts(o.machine, service) }
		mayNotReboot := o.layout.neverReboots(o.machine) || o.noReboot
		for _, service := range slices.Sorted(maps.Keys(o.after.oldCode)) {
			ofThisJob := slices.Contains(o.after.oldCode[service], only) && o.after.version(only) != o.before.version(only) && o.did(install)
			switch {
			case only != "" && !ofThisJob:
			case !spared(service) && (service != "dbus" || !mayNotReboot) && !o.hasLostItsTurn():
				return "runs old code in " + service
			case !o.named || !o.warned:
				return "runs old code in " + service + " without a warning"
			}
		}
		for _, service := range slices.Sorted(maps.Keys(o.before.oldCode)) {
			if o.after.boot != o.before.boot || o.after.oldCode[service] != nil || !o.did(renew) {
				continue
			}
			if spared(service) || service == "dbus" {
				return "has had a forbidden restart of " + service
			}
		}
		usedAnUpdate := o.after.version("libc6") != o.before.version("libc6") || o.after.version("openssl") != o.before.version("openssl")
		hadOldCode := usedAnUpdate || len(o.before.oldCode) > 0
		o.week.note(sawRestart, hadOldCode && o.did(renew) && o.after.boot == o.before.boot && o.after.oldCode["ssh"] == nil)
		return ""
	}
}

// hasVersions holds that packages have these versions.
func hasVersions(versions map[string]string) effect {
	return func(o outcome) string {
		for _, p := range o.after.packages {
			version, wanted := versions[p.Name]
			if wanted && p.Installed != version && !o.layout.excludes(o.machine, p.Name) {
				return fmt.Sprintf("lacks %s %s", p.Name, version)
			}
		}
		return ""
	}
}

func deployed(o outcome) string {
	if o.after.deployments == o.before.deployments {
		return "hasn't got the deployment"
	}
	return ""
}

// inService holds that a machine which the job has changed works and gets traffic.
func inService(o outcome) string {
	switch {
	case len(o.changes) == 0:
		return ""
	case o.after.down:
		return "is down"
	case o.after.sick:
		return "is unhealthy"
	case len(o.after.ended) > 0 && (o.did(renew) || o.did(reboot)):
		return "has a service that didn't come back"
	case o.after.drained:
		return "is still drained"
	}
	return ""
}

// patched holds that a node has a patch, or all patches for the name "".
func patched(only string) effect {
	return func(o outcome) string {
		for _, name := range o.after.unpatched {
			if only == "" || only == name {
				return "lacks the patch " + name
			}
		}
		o.week.note(sawALS, len(o.after.unpatched) < len(o.before.unpatched))
		return ""
	}
}

// runsNewCode holds that no DEA runs old code, unless the result warns of that node.
func runsNewCode(o outcome) string {
	if slices.Contains(o.after.stale, "dea") && (!o.named || !o.warned) {
		return "has a patched DEA that wasn't restarted"
	}
	return ""
}

// rolesRun holds that the roles run on a node which the job has patched.
func rolesRun(o outcome) string {
	if len(o.after.unpatched) < len(o.before.unpatched) && len(o.after.fallen) > 0 {
		return fmt.Sprintf("was patched, and has roles that are down: %v", o.after.fallen)
	}
	return ""
}

func deasRunAnew(o outcome) string {
	if slices.Contains(o.after.fallen, "dea") || slices.Contains(o.after.stale, "dea") {
		return "has a DEA that is down or runs old code"
	}
	return ""
}

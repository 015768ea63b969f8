package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/present/problem"
	"alsbot/internal/text/prose"
)

// State is the condition of a cluster, or of one part of its health. The zero value is Unknown.
type State int

// The states. Unknown is never shown as good.
const (
	Unknown State = iota
	Good
	Bad
)

func (s State) String() string { return [...]string{"unknown", "good", "bad"}[s] }

// Part is one part of a cluster's health.
type Part struct {
	Name  string
	State State
	At    time.Time // At is when the part was last read, or zero if it never was.
	// Why says, as a clause, why the state is Unknown.
	Why string
	// Check is the command that reads the part; "" if alsbot knows the part from its own records.
	Check model.Typed
	// Concerns has what was wrong when the part was last seen, also if the cluster is unreachable now.
	Concerns []Concern

	word   string // word is what texts call the part, if that isn't Name.
	busy   bool   // busy is true if the run in Health.AtWork is the reason why the state is Unknown.
	absent bool   // absent is true if the cluster has no such part.
	// excused is true if the state is Unknown only because of a problem that somebody has muted.
	excused bool
}

// Health is the condition of a cluster. Every screen, check, metric and alert prints this value, so they can't disagree.
type Health struct {
	Contact, Roles, Backup, Patches, Queue, Freeze, Maintenance Part

	// Problems lists what needs a person, the worst first. For an unreachable cluster, the lost contact is the only problem.
	// Work that is on plan is only among the concerns of its part, which monitoring reads.
	Problems []Concern
	// AtWork says, as a clause, on which machines a run is at work; "" if on none. That is no problem, and raises no alert.
	AtWork string

	holder //nolint:unused // Package problem calls its methods.
}

// holder carries the list from which Problems is derived. problem.Of returns it.
type holder = problem.Holder //nolint:unused // Health and Daily embed it.

func (p Part) isInDoubt() bool { return p.State == Unknown && !p.excused }

// The buckets in which a cluster's health can change without a run or a message. A screen that stays open watches them.
const (
	ContactsBucket = "contacts"
	ReadingsBucket = "readings"
)

// Intended reports whether people have probably chosen this state: a freeze, or maintenance mode that the hourly watch
// hasn't found left on. Screens show it, and it raises no alarm.
func (c Concern) Intended() bool {
	// A concern about maintenance mode has a Since only if the hourly watch has recorded it.
	return c.isBusy || c.Kind == Frozen || c.Kind == Maintenance && c.Since.IsZero()
}

// A part of the health becomes unknown when its last reading is older than these limits.
const (
	RolesFresh   = time.Hour
	PatchesFresh = 26 * time.Hour // This allows for a daily schedule, with a margin.
	hourlyFresh  = 3 * time.Hour  // alsbot reads maintenance mode every hour, which also proves contact.
)

// Parts returns the parts that the cluster has, in a fixed order.
func (h Health) Parts() []Part {
	all := []Part{h.Contact, h.Roles, h.Backup, h.Patches, h.Queue, h.Freeze, h.Maintenance}
	return slices.DeleteFunc(all, func(p Part) bool { return p.absent })
}

// Unreachable reports whether there is no contact with the cluster's core, or with any of its plain hosts.
func (h Health) Unreachable() bool { return h.Contact.State == Bad }

// State is Bad if there is a problem, Good if every part is known and no run is at work on a machine, and Unknown otherwise.
func (h Health) State() State {
	switch {
	case len(h.Problems) > 0:
		return Bad
	case h.AtWork != "", slices.ContainsFunc(h.Parts(), Part.isInDoubt):
		return Unknown
	}
	return Good
}

// Doubts returns clauses that say which parts are unknown and why, after AtWork if that is set. For an unreachable cluster it returns
// none, because the lost contact explains them all.
func (h Health) Doubts() (clauses []string) {
	if h.Unreachable() {
		return nil
	}
	if h.AtWork != "" {
		clauses = append(clauses, h.AtWork)
	}
	var reasons []string
	names := map[string][]string{}
	for _, p := range h.Parts() {
		if !p.isInDoubt() || p.busy {
			continue
		}
		why := "unknown: " + p.Why
		if p.At.IsZero() {
			why = "not read yet"
		}
		if p.Name == h.Maintenance.Name {
			p.Name += " mode"
		}
		names[why] = append(names[why], cmp.Or(p.word, p.Name))
		if len(names[why]) == 1 {
			reasons = append(reasons, why)
		}
	}
	for _, why := range reasons {
		clauses = append(clauses, strings.Join(names[why], ", ")+" "+why)
	}
	return clauses
}

// Rank orders clusters, the lowest first: by their worst problem, then those with an unknown part, then the healthy ones.
func (h Health) Rank() int {
	switch h.State() {
	case Bad:
		return h.Problems[0].Rank()
	case Unknown:
		return rankUnknown
	default:
		return rankGood
	}
}

// These ranks follow those of problems. They are for clusters without a problem.
const (
	rankUnknown = int(problem.RankRest) + iota
	rankGood
)

// number returns a rank as programs get it, which begins with 0.
func number(r problem.Rank) int { return int(r - problem.RankUnreachable) }

// Rank orders problems, the lowest first: unreachable; a run with an unknown outcome; roles down; a drained machine or a failed service;
// a backup that failed, is late or is missing; a lost archive or copy; a fix that is late;
// a change that broke off; urgent patches; the rest.
func (c Concern) Rank() int {
	switch {
	case c.rank != 0:
		return number(c.rank)
	case c.Late:
		return number(problem.RankLate)
	case c.Kind == Patches && !c.Critical:
		return number(problem.RankRest)
	}
	return number(problem.KindMonitoredAs(c.Kind).Rank())
}

// Urgent reports whether a problem needs somebody now: lost contact, a run with an unknown outcome, or something that is down.
func (c Concern) Urgent() bool { return c.isUrgent || c.Rank() <= number(problem.RankDown) }

// Concerns lists what is wrong with a cluster, the worst first. It returns the Problems of its Health.
func (c Cluster) Concerns(now time.Time) []Concern { return c.Health(now).Problems }

// Health judges what is known of a cluster. Times in its texts are in the zone of now.
func (c Cluster) Health(now time.Time) Health {
	facts := c.monitoredFacts(now)
	all := concernsOf(problem.Find(facts))
	part := func(name string, at time.Time, why string, kinds ...string) Part {
		p := Part{Name: name, State: Good, At: at, Why: why}
		p.Concerns = slices.DeleteFunc(slices.Clone(all), func(w Concern) bool { return !slices.Contains(kinds, w.Kind) })
		if why != "" {
			p.State = Unknown
		} else if len(p.Concerns) > 0 {
			p.State = Bad
		}
		return p
	}
	var backedUp time.Time
	if c.Backup != nil {
		backedUp = c.Backup.At
	}
	h := Health{
		Contact:     part("contact", c.Contact.At, c.contactDoubt(now), Unreachable),
		Roles:       part("roles", c.Roles.at(), c.doubt(c.Roles, "status", RolesFresh, now), Roles, Drained, service, Change),
		Backup:      part("backup", backedUp, "", Backup, export, damage, copies, sizes, duration, rehearsal),
		Patches:     part("patches", c.Patches.at(), c.doubt(c.Patches, "patch status", PatchesFresh, now), Patches, oldCode),
		Queue:       part("queue", now, "", Lost, Node, other),
		Freeze:      part("freeze", now, "", Frozen),
		Maintenance: part("maintenance", c.Mode.at(), c.doubt(c.Mode, "maintenance status", hourlyFresh, now), Maintenance),
		AtWork:      c.atWork(),
	}
	h.Contact.busy = c.isRebooting()
	h.Roles.busy = c.outdatedByWork(c.Roles) || len(c.items().Rebooting()) > 0
	h.Contact.Check = CheckAgain(c.Name)
	h.Roles.Check = CheckAgain(c.Name)
	h.Patches.Check = model.Typed("patch status @" + c.Name)
	h.Maintenance.Check = model.Typed("maintenance status @" + c.Name)
	if c.IsHosts() {
		h.Patches = part("patches", c.Updates().At, c.osDoubt(now), Patches, oldCode)
		h.Patches.busy = c.outdatedByWork(c.OS)
		h.forHosts(c)
	}
	c.excuse(&h, now)
	list := problem.Find(c.withPeoplesFacts(facts, h))
	problem.Attach(&h, list)
	h.Problems = concernsOf(list.WithoutConsequences().Where(func(p problem.Problem) bool {
		return p.Level.NeedsPerson() || p.Level == problem.Chosen && p.Kind != problem.Doubt
	}))
	return h
}

// excuse marks the parts that are unknown only because a muted host or cluster doesn't answer.
func (c Cluster) excuse(h *Health, now time.Time) {
	switch {
	case c.people == nil:
	case c.Contact.Lost(): // The lost contact is a problem itself, unless it is muted.
		h.Roles.excused = true
		h.Patches.excused = true
		h.Maintenance.excused = true
	case len(c.people.away) > 0:
		h.Patches.excused = c.answering().osDoubt(now) == ""
	}
}

// Alert returns a concern as the hourly alerts report it, and whether they report it now. While a cluster is unreachable,
// most concerns wait until it is back. A run whose node is silent doesn't wait, because somebody has to decide about it.
// Nor does an overdue backup, because notify targets rely on that event.
func (c Cluster) Alert(about Concern) (_ Concern, due bool) {
	switch {
	case !c.Contact.Lost(), about.Kind == Node:
		return about, true
	case about.Kind == Backup:
		about.Do = CheckAgain(c.Name)
		return about, true
	}
	return about, false
}

// contactDoubt says why it is unknown whether the core can be reached; "" if it is known.
func (c Cluster) contactDoubt(now time.Time) string {
	switch {
	case c.Contact.Lost():
		return ""
	case c.isRebooting():
		return "a reboot is under way"
	case c.Contact.At.IsZero():
		return "not checked yet"
	case now.Sub(c.Contact.At) > hourlyFresh:
		return olderThan(hourlyFresh)
	}
	return ""
}

// doubt says why the last reading of a command may not describe the cluster now. It returns "" if the reading is current.
func (c Cluster) doubt(l *Reading, command string, fresh time.Duration, now time.Time) string {
	switch {
	case c.Contact.Lost():
		return c.Contact.Sentence(c.Name)
	case l == nil:
		return "no `" + command + "` has succeeded yet"
	case l.Failed != "":
		return fmt.Sprintf("the last `%s` failed, in run %s", command, l.Failed)
	case !l.FailedAt.IsZero():
		return fmt.Sprintf("the last `%s` failed", command)
	case l.Unwell != "":
		return l.Unwell + " has failed a check since the last `status`"
	case l == c.Roles && l.roles() != nil && l.roles().Doubt != "":
		return l.roles().Doubt
	case now.Sub(l.At) > fresh:
		return olderThan(fresh)
	case l.Since != "":
		return fmt.Sprintf("run %s may have changed the cluster since the last check", l.Since)
	case l == c.Roles && c.Contact.Since.After(l.At): // The core may have restarted.
		return "the cluster was unreachable after the last check"
	}
	return ""
}

// olderThan says that a check is outdated, in words that stay true on a page that is open for hours.
func olderThan(fresh time.Duration) string {
	return "the last check is more than " + prose.Duration(fresh) + " old"
}
